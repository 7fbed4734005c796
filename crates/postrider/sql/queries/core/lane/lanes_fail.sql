-- Holds some ordered lanes because their first jobs, their *heads*, have failed permanently. Runs
-- between the settle and `lanes_free`, in their transaction. A head that was settled elsewhere has
-- no effect. For a head that ran in a shared lane, only its key is held, and the other keys go on.
--
-- Parameters:
--   :lanes   bigint[]  lanes that the caller has locked
--   :heads   bigint[]  the failed job of each
--   :causes  text[]    for each, 'parked' (the job is discarded and the lane waits for an operator)
--                      or 'blocked' (the lane waits while the job is retried)
--   :errors  text[]    the error of each
--
-- Indexes: lane_pkey, the primary keys of job, job_history and event. The result means nothing.
-- Frequent: keeps its plan behind a pooler.
with
-- The heads that are still in the state that their cause implies: pending if it is 'blocked', and
-- discarded if it is 'parked'.
failed as materialized (
  select f.lane_id, f.job_id, f.held, f.error, w.*
  from unnest(:lanes::bigint[], :heads::bigint[], :causes::text[], :errors::text[])
    f(lane_id, job_id, held, error)
  cross join lateral (
    select j.subscription_id, j.tenant, j.key, j.event_seq, j.event_occurred_at
    from {schema}.job j
    where j.id = f.job_id
      and f.held = 'blocked'
      and j.state = 'pending'
    union all
    select h.subscription_id, h.tenant, h.key, h.event_seq, h.event_occurred_at
    from {schema}.job_history h
    where h.id = f.job_id
      and f.held = 'parked'
      and h.state = 'discarded'
      and h.ended_because is distinct from 'skipped'
    limit 1) w
  -- The subscription may have given up its order while the job ran.
  where (select s.lane_on_failure from {schema}.subscription s where s.id = w.subscription_id)
    is not null
),

-- Adds the lane's key. A delivery has its event's key, and an enqueued job its own or none.
named as materialized (
  select f.lane_id, f.job_id, f.held::{schema}.lane_held, f.error, f.subscription_id, f.tenant,
    f.lane_id = {schema}.shared_lane(f.subscription_id) as is_shared,
    coalesce(
      f.key, (select e.key::text from {schema}.event_at(f.event_seq, f.event_occurred_at) e),
      '') as key
  from failed f
),

-- Holds the lanes that are not shared.
held as (
  update {schema}.lane l
  set held = n.held,
    held_reason = n.error,
    held_job_id = n.job_id,
    tenant = n.tenant,
    key = n.key,
    held_at = case when l.held_job_id = n.job_id then l.held_at else now() end,
    held_until = case n.held when 'parked' then timestamptz 'infinity' end,
    version = l.version + 1
  from named n
  where l.id = any(:lanes) and l.id = n.lane_id and not n.is_shared
)

-- Holds the keys of the heads that ran in a shared lane.
select count({schema}.hold_key(n.subscription_id, n.tenant, n.key, n.held, n.error, n.job_id))
from named n
where n.is_shared

-- Retries a discarded or cancelled job under its old id: due now, with fresh attempts, in the lane
-- that its subscription currently defines. Returns that lane, which `lanes_free` may now unblock.
--
-- The caller holds the routing lock in share mode, because retention assumes that no unfinished job
-- appears for an old event while it runs.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job_history and event.
--
-- No row: the job is erased, moved or in another state, its event is gone, or its subscription is
-- deleted.
with
-- The job's event, unless it is gone or erased.
fact as materialized (
  select e.seq, e.key
  from {schema}.job_history h
  cross join {schema}.event_at(h.event_seq, h.event_occurred_at) e
  where h.id = :id and e.headers -> 'postrider-erased' is null
),

-- Takes the job out of the history. `extra_anew` is the `extra_attempts` that gives it a fresh set
-- of attempts.
gone as (
  delete from {schema}.job_history h
  using {schema}.subscription s
  where h.id = :id
    and h.state in ('discarded', 'cancelled')
    and s.id = h.subscription_id
    and s.deleted_at is null
    and h.last_error is distinct from '[erased]'
    and (h.state = 'cancelled' and h.last_error ~ '^moved to [^ ]+:[0-9]+$') is not true
    and (h.event_seq is null or exists (select from fact))
  returning h.*, s.lane_on_failure,
    least(
      h.attempt::bigint +
        greatest(h.extra_attempts - coalesce(h.attempts_before, 0), 1 - s.max_attempts),
      2147483647)::integer as extra_anew,
    {schema}.lane_of(s.id, s.lane_by, h.tenant, coalesce(h.key, (select key from fact))) as lane_id
),

-- Calls the job's lane, so that it gets a turn.
called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select g.subscription_id, g.lane_id, {now}
  from gone g
  where g.lane_id is not null
)

insert into {schema}.job (
  id, event_seq, event_occurred_at, due_at, created_at, subscription_id, attempt, extra_attempts,
  attempts_before, origin, priority, tenant, last_error, arguments, key, tick_at, lane_id, place)
select g.id, g.event_seq, g.event_occurred_at, {now}, g.created_at, g.subscription_id, g.attempt,
  g.extra_anew, g.attempt, g.origin, g.priority, g.tenant, g.last_error, g.arguments, g.key,
  g.tick_at, g.lane_id, case when g.lane_on_failure is not null then coalesce(g.event_seq, g.id) end
from gone g
returning lane_id

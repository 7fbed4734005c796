-- Makes a pending job due now. `was_due` is true if it was already due.
--
-- Parameters:
--   :id  bigint  the job
--
-- Index: job_pkey. No row: the job is not pending.
with locked as materialized (
  select j.id, j.due_at <= {now} as was_due
  from {schema}.job j
  where j.id = :id and j.state = 'pending'
  for no key update
),

made_due as (
  update {schema}.job j
  set due_at = least(j.due_at, {now})
  from locked k
  where j.id = k.id and j.state = 'pending'
  returning k.was_due, j.subscription_id, j.lane_id
),

-- Wakes the job's lane, so that it gets a turn.
woken as (
  {wake_lanes(jobs => made_due, due_at => {now})}
)

select was_due
from made_due

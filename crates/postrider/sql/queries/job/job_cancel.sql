-- Cancels a pending job, or asks a running job to stop.
-- $1 id, $2 reason, $3 clock shift in microseconds. Index: job_pkey.
-- Returns the previous state and a pending job's lane, which lanes_free may now unblock.
-- No row: the job is finished or does not exist.
with held as materialized (
  select j.id, j.state from {schema}.job j where j.id = $1 for no key update
), gone as (
  delete from {schema}.job j using held h
  where j.id = h.id and h.state = 'pending'
  returning j.*
), asked as (
  -- CHECKs run on the snapshot's version of the row before they run on the locked version.
  update {schema}.job j
  set cancel_requested_at = case j.state when 'running' then coalesce(j.cancel_requested_at, now()) end
  from held h
  where j.id = h.id and h.state = 'running'
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct g.subscription_id, g.lane_id, now() + $3 * interval '1 microsecond' from gone g
  where g.lane_id is not null
), kept as (
  insert into {schema}.job_history
    (id, event_seq, event_occurred_at, finished_at, started_at, created_at, subscription_id,
     attempt, extra_attempts, attempts_before, state, origin, priority, tenant, last_error,
     arguments, key, tick_at)
  select g.id, g.event_seq, g.event_occurred_at, now() + $3 * interval '1 microsecond', null,
    g.created_at, g.subscription_id, g.attempt, g.extra_attempts, g.attempts_before, 'cancelled', g.origin,
    g.priority, g.tenant, coalesce(g.last_error, $2), g.arguments, g.key, g.tick_at
  from gone g
)
select h.state::text as was, (select lane_id from gone) as lane_id from held h

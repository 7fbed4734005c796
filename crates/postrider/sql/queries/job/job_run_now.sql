-- Makes a pending job due now. $1 id, $2 clock shift in microseconds. Index: job_pkey.
-- `was_due` is true if the job was already due. No row: the job is not pending.
with held as materialized (
  select j.id, j.due_at <= now() + $2 * interval '1 microsecond' as was_due from {schema}.job j
  where j.id = $1 and j.state = 'pending' for no key update
), made_due as (
  update {schema}.job j set due_at = least(j.due_at, now() + $2 * interval '1 microsecond')
  from held h where j.id = h.id and j.state = 'pending'
  returning h.was_due, j.subscription_id, j.lane_id
), called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select distinct h.subscription_id, h.lane_id, now() + $2 * interval '1 microsecond' from made_due h
  where h.lane_id is not null
)
select was_due from made_due

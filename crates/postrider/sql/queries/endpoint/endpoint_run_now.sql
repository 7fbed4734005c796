-- Ends the backoff of an endpoint's deliveries. Deliveries that were never attempted keep their time.
-- $1 the kind of deliveries, $2 tenant, $3 endpoint, $4 clock shift in microseconds, $5 maximum jobs
-- per priority. Indexes: job_due_in_lane, job_attempt_of_job, job_pkey. No row.
with later as materialized (
  select j.id from generate_series(1, 4) p(priority) cross join lateral (
    select j.id from {schema}.job j
    where j.lane_id = (select {schema}.lane_of(s.id, s.lane_by, $2, $3, false) from {schema}.subscription s where s.id = $1)
      and j.place is null and j.priority = p.priority and j.due_at > now() + $4 * interval '1 microsecond'
    order by j.due_at, j.id limit $5) j
  where (select true from {schema}.job_attempt a where a.job_id = j.id limit 1)
), locked as materialized (
  select j.id from {schema}.job j where j.id = any(array(select id from later)) and j.state = 'pending'
  for no key update skip locked
), made_due as (
  update {schema}.job j set due_at = now() + $4 * interval '1 microsecond'
  where j.id = any(array(select id from locked))
  returning j.subscription_id, j.lane_id, j.due_at
)
insert into {schema}.lane_call (subscription_id, lane_id, due_at)
select distinct d.subscription_id, d.lane_id, d.due_at from made_due d

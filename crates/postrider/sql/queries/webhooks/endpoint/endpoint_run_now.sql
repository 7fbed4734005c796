-- Ends the backoff of an endpoint's deliveries. Those that were never attempted keep their time.
--
-- Parameters:
--   :kind_id  integer  the job kind of deliveries
--   :tenant   text
--   :key      text     the endpoint's id, which is the key of its lane
--   :limit    bigint   the maximum number of jobs per priority
--
-- Indexes: job_due_in_lane, job_attempt_of_job, job_pkey. Returns no rows.
with
-- The deliveries that were attempted and are not due yet. Reads one range of job_due_in_lane for
-- each priority. That index requires `place is null`.
later as materialized (
  select j.id
  from generate_series(1, 4) p(priority)
  cross join lateral (
    select j.id
    from {schema}.job j
    where j.lane_id = (
        select {schema}.lane_of(s.id, s.lane_by, :tenant, :key, is_batched => false)
        from {schema}.subscription s
        where s.id = :kind_id
      )
      and j.place is null
      and j.priority = p.priority
      and j.due_at > {now}
    order by j.due_at, j.id limit :limit
  ) j
  where (select true from {schema}.job_attempt a where a.job_id = j.id limit 1)
),

locked as materialized (
  select j.id
  from {schema}.job j
  where j.id = any(array(select id from later)) and j.state = 'pending'
  for no key update skip locked
),

made_due as (
  update {schema}.job j
  set due_at = {now}
  where j.id = any(array(select id from locked))
  returning j.subscription_id, j.lane_id, j.due_at
)

{wake_lanes(jobs => made_due)}

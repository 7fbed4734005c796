-- Finds the jobs with steps among the next 2,000 rows of `job`. `versions` has a job's first and
-- highest workflow version, and `is_held` says that it is held for a difference.
--
-- Parameters:
--   :subscriptions  integer[]  only jobs of these, or null for any
--   :after_id       bigint     the `last_id` of the previous chunk
--
-- Indexes: job_pkey, a range; a_step_is_stored_once, two probes per job.
--
-- At least one row, whose `id` is null if no job has steps. `last_id` is null at the end.
with chunk as materialized (
  select j.id, j.subscription_id
  from {schema}.job j
  where j.id > :after_id
  order by j.id
  limit 2000
),

described as materialized (
  select c.id, c.subscription_id, {schema}.versions_of_job(c.id) as versions
  from chunk c
  where coalesce(c.subscription_id = any(:subscriptions), true)
)

-- The left join returns `last_id` even if no job of the chunk has steps.
select chunk_end.last_id, d.id, d.subscription_id, d.versions,
  (select s.hold is not null from {schema}.job_step s where s.job_id = d.id and s.name = '')
    is true as is_held
from (select case when count(*) = 2000 then max(c.id) end as last_id from chunk c) chunk_end
left join described d on d.versions is not null
order by d.id

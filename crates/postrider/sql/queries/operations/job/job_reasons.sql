-- Reads why jobs, or their last attempts, have ended.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Indexes: the primary keys of job and job_discarded. No row for a job without a reason. A job in a
-- batch has none.
select found.id, found.reason::text
from (
  select j.id, {reason_of(job => j)} as reason
  from {schema}.job j
  where j.id = any(:ids)
  union all
  select h.id, {reason_of(job => h)}
  from {schema}.job_discarded h
  where h.id = any(:ids)) found
where found.reason is not null

-- Finds the open conditions that no known source of events will wake.
--
-- Parameters:
--   :job_ids  bigint[]  null for a sample of all jobs
--
-- No row: there is none.
select c.job_id, c.step, c.types, c.template
from {schema}.unwatched_conditions(:job_ids) c
order by c.job_id, c.step

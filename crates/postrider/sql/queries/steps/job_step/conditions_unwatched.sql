-- Finds the open conditions that no known source of events will wake. `types` are the types that a
-- condition awaits. If a watch records such a type with another subject, `template` is that watch's
-- subject.
--
-- Parameters:
--   :job_ids  bigint[]  null for a sample of all jobs
--
-- No row: there is none.
select c.job_id, c.step, c.types, c.template
from {schema}.unwatched_conditions(:job_ids) c
order by c.job_id, c.step

-- Lists the newest jobs that have completed although a step failed *unseen*: the handler never
-- looked at the failure.
--
-- Parameters:
--   :jobs_max  bigint  the most jobs to examine
--
-- Indexes: job_step_unseen, a_step_is_stored_once, and the primary key of job_history.
-- No row: none of the examined jobs has completed with such a failure.
select r.job_id
from (
  select s.job_id, s.unseen_steps from {schema}.job_step s
  where s.unseen_steps is not null
  order by s.job_id desc limit :jobs_max) r
where cardinality({unseen_failures(record => r)}) > 0
order by r.job_id desc

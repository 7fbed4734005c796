-- Tells unique jobs about steps: whether a job has stored any. Its row without a name is no step.
--
-- Takes:
--   {job_id}
--
-- Gives a condition.
exists (select from {schema}.job_step s where s.job_id = {job_id} and s.name <> '')

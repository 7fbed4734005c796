-- Tells unique jobs about steps: whether a job has stored any. A row of `job_step` with an empty
-- name is no step, but has data about the whole job, such as its progress.
--
-- Takes:
--   {job_id}
--
-- Gives a condition.
exists (select from {schema}.job_step s where s.job_id = {job_id} and s.name <> '')

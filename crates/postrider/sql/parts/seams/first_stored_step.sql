-- Tells timers about steps: whether a job has stored one. A row of `job_step` with an empty name is
-- no step, but has data about the whole job, such as its progress.
--
-- Takes:
--   {job_id}  the job
--
-- Gives the clauses after `from` of a query with at most one row.
{schema}.job_step s
where s.job_id = {job_id} and s.name <> ''
limit 1

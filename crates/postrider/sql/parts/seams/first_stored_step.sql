-- Tells timers about steps: whether a job has stored one. Its row without a name is no step.
--
-- Takes:
--   {job_id}  the job
--
-- Gives the clauses after `from` of a query with at most one row.
{schema}.job_step s
where s.job_id = {job_id} and s.name <> ''
limit 1

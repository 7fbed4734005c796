-- Discards jobs that have not started by their deadline.
--
-- Parameters:
--   :jobs_max  integer
--
-- Index: job_to_expire. Always one row: how many jobs it has looked at.
select {schema}.expire_jobs({now}, :jobs_max) as looked_at

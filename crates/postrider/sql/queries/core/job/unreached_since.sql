-- Finds since when the receivers of running jobs have been unreachable.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Index: job_pkey. No row for a job that has not been tried before, or whose last attempt reached
-- the receiver.
select j.id, j.unreached_since, {now} as now
from {schema}.job j
where j.id = any(:ids) and j.unreached_since is not null

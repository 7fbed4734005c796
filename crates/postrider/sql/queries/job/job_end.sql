-- Reads a job's state and result.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: the job does not exist or is past its retention.
select j.state::text as state, j.output, j.last_error
from {find_job(id => :id)} j

-- Reads a job's state and result.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: the job does not exist or is past its retention.
select j.state::text as state, j.last_error,
  coalesce(j.output, {erased_output(id => :id)}) as output
from {find_job(id => :id)} j

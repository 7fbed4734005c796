-- Reads one job, with the same columns as `job_page`.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: the job does not exist or is past its retention.
{job_summaries(jobs => {find_job(id => :id)})}

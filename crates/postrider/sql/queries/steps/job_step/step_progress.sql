-- Stores a job's progress, without waiting for the disk.
--
-- Parameters:
--   :job_id    bigint
--   :token     bigint  of the job's lease
--   :progress  jsonb
--
-- Always one row.
select set_config('synchronous_commit', 'off', true),
  {schema}.report_progress(:job_id, :token, :progress)

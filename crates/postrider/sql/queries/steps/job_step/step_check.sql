-- Tells whether a running job is cancelled, and so must begin no step.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--
-- Always one row.
select {schema}.notice_cancellation(:job_id, :token) as is_cancelled

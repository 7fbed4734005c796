-- Keeps events from ending an open wait that its handler has given up.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--   :name    text    of the step
--
-- Always one row.
select {schema}.leave_wait(:job_id, :token, :name)

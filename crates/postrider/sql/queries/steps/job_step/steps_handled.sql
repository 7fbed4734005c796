-- Notes that a handler has gone on after the failures of some steps.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--   :names   text[]  of the steps
--
-- Always one row.
select {schema}.handle_failures(:job_id, :token, :names)

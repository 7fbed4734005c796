-- Returns the status of a job as JSON, or null if there is no such job.
--
-- Parameters:
--   :job_id  text
--   :tenant  text
--   :kind    text  or null for any
select (select to_json(s) from {schema}.job_details(:job_id::bigint, :tenant, :kind) s)::text

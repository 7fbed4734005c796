-- Cancels a job of the application, and returns the result as JSON.
--
-- Parameters:
--   :job_id  text
--   :tenant  text
--   :kind    text  or null for any
select to_json({schema}.cancel_job(:job_id::bigint, :tenant, :kind))::text

-- Completes a job in its handler's transaction.
--
-- Parameters:
--   :job_id  text
--   :token   text  of its lease
--   :output  text  JSON, or null
--
-- Raises PR005 when the lease was lost.
select {schema}.complete(:job_id::bigint, :token::bigint, :output::jsonb)::text

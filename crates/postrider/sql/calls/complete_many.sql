-- Completes jobs of one lease in their handler's transaction.
--
-- Parameters:
--   :job_ids  text  an array literal
--   :token    text  of their lease
--
-- Raises PR005 when the lease was lost.
select {schema}.complete_many(:job_ids::bigint[], :token::bigint)::text

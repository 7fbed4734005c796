-- Stores a step's result in the transaction of its work.
--
-- Parameters:
--   :job_id    text
--   :token     text  of its lease
--   :name      text
--   :result    text  JSON
--   :duration  text  an interval
--
-- Raises PR005 when the lease was lost.
select {schema}.save_step_text(
  :job_id::bigint, :token::bigint, :name, :result, :duration::interval)::text

-- Decides whether a claimed debounced job must wait for an earlier job of its key.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--
-- Always one row, whose `delay_us` is null if the job may run.
select (extract(epoch from {schema}.await_predecessors(:job_id, :token)) * 1000000)::bigint
  as delay_us

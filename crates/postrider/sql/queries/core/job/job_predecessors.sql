-- Decides whether a claimed debounced job must wait for an earlier job of its key. An earlier job
-- that is pending and has no steps is cancelled instead; see `await_predecessors`.
--
-- Parameters:
--   :job_id  bigint
--   :token   bigint  of the job's lease
--
-- Always one row: `delay_us` is how long to put the job off, or null if it may run.
select (extract(epoch from {schema}.await_predecessors(:job_id, :token)) * 1000000)::bigint
  as delay_us

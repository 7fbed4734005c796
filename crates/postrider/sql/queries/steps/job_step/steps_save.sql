-- Stores steps of several jobs, all or none. It waits at most 10 milliseconds for a locked job,
-- because it holds the locks of the other jobs meanwhile. Each array has one element per step.
--
-- Parameters:
--   :job_ids       bigint[]
--   :tokens        bigint[]  of each job's lease
--   :names         text[]
--   :outputs       text[]    the results, as JSON text
--   :durations_us  bigint[]
--
-- Always one row, with the jobs among them that are cancelled.
select array(
  select saved.job_id
  from (
    select s.job_id, s.token, {schema}.save_step_text(
      s.job_id, s.token, s.name, s.output, s.duration_us * interval '1 microsecond')
    from unnest((select :job_ids), :tokens, :names, :outputs, :durations_us)
      s(job_id, token, name, output, duration_us)
    -- Sets the timeout once, before the first step is stored.
    where (select set_config('lock_timeout', '10ms', true)) is not null
    offset 0) saved
  where {schema}.notice_cancellation(saved.job_id, saved.token)) as cancelled

-- The names of a completed job's steps that have failed without the handler looking at the failure.
-- A step does not count if it has succeeded in a later run.
--
-- Takes:
--   {record}  the job's row of `job_step` that has no name
--
-- Gives an expression for an array of names, which is empty until the job has completed.
array(
  select unseen.name
  from unnest({record}.unseen_steps) unseen(name)
  where (
      select true
      from {schema}.job_history ended
      where ended.id = {record}.job_id and ended.state = 'completed'
      limit 1)
    -- The step has not succeeded since: it has no row, is unfinished, or has finished as a failure
    -- or with failed children.
    and (
      select done.finished_at is not null and (done.kind is null or coalesce(done.failures, 0) = 0)
      from {schema}.job_step done
      where done.job_id = {record}.job_id and done.name = unseen.name) is not true)

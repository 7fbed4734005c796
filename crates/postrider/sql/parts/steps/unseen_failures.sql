-- The steps without which a job has completed, because they failed unseen. A step does not count
-- if a later run has done it.
--
-- Takes:
--   {record}  the job's row of `job_step` that has no name
--
-- Gives an expression for an array of names, which is empty until the job has completed.
array(
  select unseen.name from unnest({record}.unseen_steps) unseen(name)
  where (select true from {schema}.job_history ended
      where ended.id = {record}.job_id and ended.state = 'completed' limit 1)
    and (
      select done.finished_at is not null and (done.kind is null or coalesce(done.failures, 0) = 0)
      from {schema}.job_step done
      where done.job_id = {record}.job_id and done.name = unseen.name) is not true)

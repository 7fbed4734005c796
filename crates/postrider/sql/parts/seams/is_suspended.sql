-- Tells the core whether a step has suspended a pending job until the deadline of a sleep or a
-- wait. Such a job is not waiting for a retry, even if earlier attempts have failed.
--
-- The step's deadline must still be ahead, and at most a second after the job's due time. A row of
-- the kind 'failure' is a step that has failed, and neither sleeps nor waits.
--
-- Takes:
--   {job}         a row with `id` and `due_at`
--   {at} = {now}  the present time
--
-- Gives a condition. Its subquery has a limit, so that `job_step` is probed and never joined.
((select true
  from {schema}.job_step x
  where x.job_id = {job}.id
    and x.finished_at is null
    and x.kind is distinct from 'failure'
    and x.due_at between {at} and {job}.due_at + interval '1 second'
  limit 1) is not null)

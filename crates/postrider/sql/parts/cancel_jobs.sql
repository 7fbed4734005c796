-- Cancels pending jobs and asks running jobs to stop.
--
-- Takes:
--   {jobs}  a table with the `id` of each job
--
-- Gives the CTEs `held` (the jobs that it locked), `gone` (cancelled) and `asked` (asked to stop),
-- and the helpers `called` and `kept`.

-- Locks the jobs. The state comes from the locked row, because a job may have been claimed since
-- the statement began. Jobs that others have locked are skipped: waiting could deadlock with a
-- business transaction that has locked one job and wants another.
held as materialized (
  select j.id, j.state
  from {schema}.job j
  where j.id = any(array(select id from {jobs}))
  order by j.id
  for no key update skip locked
),

-- Deletes the pending jobs.
gone as (
  delete from {schema}.job j
  using held h
  where j.id = h.id and h.state = 'pending'
  returning j.*
),

-- Asks the running jobs to stop.
asked as (
  update {schema}.job j
  -- Tests the state again, because CHECK constraints run on the snapshot's version of the row,
  -- which may be pending, before they run on the locked version.
  set cancel_requested_at = case j.state
    when 'running' then coalesce(j.cancel_requested_at, now())
  end
  from held h
  where j.id = h.id and h.state = 'running'
  returning j.id
),

{end_pending_jobs(
  jobs => gone,
  state => 'cancelled',
  at => {now},
  error => coalesce(j.last_error, 'cancelled by a person'))}

-- Writes jobs that were deleted from `job` to the history. It leaves their lanes alone. For running
-- jobs, the caller then runs `lanes_free`. For pending jobs, use `end_pending_jobs`, which also
-- wakes their lanes.
--
-- By default, deleting the row of a batch ends only its first job, and the trigger `split_changed`
-- gives the other jobs new rows. To end all of them, the transaction calls `keep_batches_whole` and
-- passes `whole_batches`. That is only for completed jobs: no others may share a row of the
-- history.
--
-- Takes a table, and expressions over its rows, which are `j`:
--   {jobs}                                 the deleted rows
--   {state}                                'completed', 'discarded' or 'cancelled'
--   {at}                                   when the jobs ended
--   {reason} = null                        why they ended, unless they completed
--   {error} = j.last_error
--   {output} = null
--   {session} = null                       the session that ran the job
--   {started_at} = j.started_at
--   {attempt} = j.attempt
--   {attempts_before} = j.attempts_before  the earlier attempts that no longer count
--   {whole_batches} = false                whether a batch's row ends with all its jobs
--
-- Gives an insert, to which `returning` may be added.
insert into {schema}.job_history (
  id, event_seq, event_occurred_at, tenant,
  {kept_columns},
  state, finished_at, ended_because, last_error, output, session_id, started_at,
  attempt, extra_attempts, attempts_before, batch_size, batch)
select j.id, j.event_seq, j.event_occurred_at, j.tenant,
  {kept_columns},
  {state}, {at}, {reason}, {error}, {output}, {session}, {started_at},
  {attempt}, j.extra_attempts, {attempts_before},
  case when {whole_batches} then j.batch_size end,
  case when {whole_batches} then j.batch end
from {jobs} j

-- Writes completed jobs to the history, each batch as one row.
--
-- If the jobs may include a batch, the transaction must have called `keep_batches_whole`, and the
-- delete must call `count_batch` for each row. This part does not call it, because a volatile
-- function would add a step to the plan of the insert.
--
-- Takes:
--   {jobs}           a table with the deleted rows, or the columns that `delete_completed` gives
--   {session}        the session that ran them
--   {at} = {now}     when they ended
--   {output} = null  the result, as an expression over those rows, which are `j`
--
-- Gives an insert, to which `returning` may be added.
{end_jobs(
  jobs => {jobs},
  state => 'completed',
  at => {at},
  output => {output},
  session => {session},
  attempts_before => null,
  whole_batches => true)}

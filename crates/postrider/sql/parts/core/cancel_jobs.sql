-- Cancels the pending jobs of a chunk, asks its running ones to stop, and reports what it did. A
-- *chunk* is the jobs that one transaction of a bulk action looks at.
--
-- Takes:
--   {scanned}           a table with the `id` of each job of the chunk
--   {jobs} = {scanned}  those of them to cancel
--
-- Gives the rest of a statement: CTEs, and a query with one row. Its columns are:
--   last_id           the chunk's last job
--   looked_at         the size of the chunk
--   changed           the number of jobs that were cancelled or asked to stop
--   lanes             the lanes that `lanes_free` must recheck
--   locked_by_others  the jobs that were skipped

-- Locks the jobs. The state comes from the locked row, because a job may have been claimed since
-- the statement began. Jobs that others have locked are skipped: waiting could deadlock with a
-- business transaction that has locked one job and wants another.
locked as materialized (
  select j.id, j.state
  from {schema}.job j
  where j.id = any(array(select id from {jobs}))
  order by j.id
  for no key update skip locked
),

-- Deletes the pending jobs.
deleted as (
  delete from {schema}.job j
  using locked k
  where j.id = k.id and k.state = 'pending'
  returning j.*
),

-- Asks the running jobs to stop.
asked_to_stop as (
  update {schema}.job j
  -- Tests the state again, because CHECK constraints run on the snapshot's row version, which may
  -- be pending, before they run on the locked one.
  set cancel_requested_at = case j.state
    when 'running' then coalesce(j.cancel_requested_at, now())
  end
  from locked k
  where j.id = k.id and k.state = 'running'
  returning j.id
),

{end_pending_jobs(
  jobs => deleted,
  state => 'cancelled',
  at => {now},
  reason => 'cancelled',
  error => coalesce(j.last_error, 'cancelled by a person'))}

select max(l.id) as last_id, count(*) as looked_at,
  (select count(*) from deleted) + (select count(*) from asked_to_stop) as changed,
  array(select distinct lane_id from deleted where lane_id is not null) as lanes,
  array(
    select p.id
    from {jobs} p
    where p.id not in (select k.id from locked k)) as locked_by_others
from {scanned} l

-- Makes the selected pending jobs of a chunk due now.
--
-- `job_selection` declares the parameters. Indexes: job_pkey and job_batches, a range of each.
--
-- Always one row. `looked_at` counts the jobs of the chunk, and `changed` those that were made due.
-- The next chunk starts after `last_id`, which is null if no job was left to scan.
-- `locked_by_others` lists the jobs that were skipped.
--
-- `selected_unfinished` gives `scanned`, the whole chunk, and `picked`, its selected jobs.
with {selected_unfinished},

-- Locks the jobs. Those that others have locked are skipped, because waiting could deadlock with a
-- business transaction.
locked as materialized (
  select j.id
  from {schema}.job j
  where j.id = any(array(select id from picked))
  order by j.id
  for no key update skip locked
),

changed as (
  update {schema}.job j
  set due_at = {now}
  where j.id = any(array(select id from locked))
    and j.state = 'pending'
    and j.due_at > {now}
  returning j.id, j.subscription_id, j.lane_id
),

-- Wakes the jobs' lanes, so that their next turns match the new due times.
woken as (
  {wake_lanes(jobs => changed, due_at => {now})}
)

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  -- A job in a batch is due already, so it does not count as skipped.
  array(
    select p.id
    from picked p
    where not p.is_batched and p.id not in (select k.id from locked k)) as locked_by_others
from scanned l

-- Deletes the selected finished jobs of a chunk ahead of their retention. A unique key may outlast
-- its job. If that job did not complete, the key notes how it ended, as when a partition is
-- dropped.
--
-- `job_selection` declares the parameters. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row. `looked_at` counts the jobs of the chunk, and `changed` those that were deleted.
-- The next chunk starts after `last_id`, which is null if no job was left to scan.
-- `locked_by_others` lists the jobs that were skipped.
--
-- `selected_finished` gives `scanned`, the whole chunk, and `picked`, its selected jobs.
with {selected_finished},

-- The unique keys that are kept beyond the end of these jobs.
keyed as materialized (
  select u.hash, u.job_id
  from {schema}.unique_key u
  where u.job_id = any(array(select id from picked))
    and u.kept_until is not null
),

-- Locks those keys. A key that another transaction has locked is skipped with its job, because
-- waiting could deadlock with a business transaction.
locked as materialized (
  select u.job_id
  from {schema}.unique_key u
  where u.hash = any(array(select hash from keyed))
  order by u.hash
  for no key update skip locked
),

-- Deletes the jobs that have rows of their own, which `bulk_split_completed` has given them. The
-- inner `except` gives the jobs whose key could not be locked, and those stay.
changed as (
  delete from {schema}.job_history h
  where h.id = any(array(
    select id
    from picked
    where not is_batched
    except (select job_id from keyed except select job_id from locked)))
  returning h.id, h.state, h.origin
),

-- Notes in each key how its job ended, unless it completed, because the history can no longer tell.
noted as (
  update {schema}.unique_key u
  set ended_as = c.state
  from changed c
  where c.origin = 'enqueue'
    and c.state <> 'completed'
    and u.job_id = c.id
    and u.kept_until is not null
)

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from changed) as changed,
  array(select job_id from keyed except select job_id from locked) as locked_by_others
from scanned l

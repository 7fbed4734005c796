-- Finds the lowest id to scan for a page of jobs whose filter has no index. Without this bound, a
-- filter that few jobs match would read all of `job` and `job_history`.
--
-- A row may be a batch of many jobs, so each table is counted twice, from the newest job down: once
-- by its rows, and once by the jobs in its batches. A single count of jobs would have to read
-- `batch_size` from each row, whereas rows can be counted in the index.
--
-- Parameters:
--   :before_id  bigint  the scan starts below this id; null for the newest job
--   :states     text[]  stored states, or null for any
--   :rows_max   bigint  the most rows, and the most jobs in batches, to scan in each table
--
-- Indexes: the primary keys of job and job_history, job_batches and job_history_batches, backwards.
--
-- Always one row. `down_to` is null if all jobs can be scanned.
with finished as materialized (
  select h.id
  from {schema}.job_history h
  where (:before_id is null or h.id < :before_id)
    and (:states is null
      or h.state = 'completed' and 'completed' = any(:states)
      or h.state = 'discarded' and 'discarded' = any(:states)
      or h.state = 'cancelled' and 'cancelled' = any(:states))
  order by h.id desc
  offset :rows_max
  limit 1
)

-- Each of the four counts gives the id at which it passes `:rows_max`, or null if it does not. The
-- highest id is the bound. `generate_series` repeats a batch's row once for each of its jobs.
select greatest(
  (select id from finished),
  (select j.id
   from {schema}.job j
   where (:before_id is null or j.id < :before_id)
     and (:states is null or 'pending' = any(:states) or 'running' = any(:states))
     -- Stops at the history's bound, because unfinished jobs below it cannot raise the result.
     and j.id > coalesce((select id from finished), 0)
   order by j.id desc
   offset :rows_max
   limit 1),
  (select j.id
   from {schema}.job j
   cross join lateral (select generate_series(1, j.batch_size)) n
   where j.batch_size is not null
     and (:before_id is null or j.id < :before_id)
     and (:states is null or 'pending' = any(:states) or 'running' = any(:states))
   order by j.id desc
   offset :rows_max
   limit 1),
  (select h.id
   from {schema}.job_history h
   cross join lateral (select generate_series(1, h.batch_size)) n
   where h.batch_size is not null
     and h.state = 'completed'
     and (:before_id is null or h.id < :before_id)
     and (:states is null or 'completed' = any(:states))
   order by h.id desc
   offset :rows_max
   limit 1)) as down_to

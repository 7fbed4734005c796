-- Retries the selected finished jobs of a chunk, like `job_retry`. The caller holds the routing
-- lock in share mode.
--
-- Parameters:
--   :is_by_id  boolean  whether the operator has named the job
--
-- `job_selection` declares the others. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row. `looked_at` counts the jobs of the chunk, and `changed` those that were retried.
-- The next chunk starts after `last_id`, which is null if no job was left to scan. `lanes` lists
-- the lanes that `lanes_free` must recheck.
--
-- `selected_finished` gives `scanned` and `picked`. `retry_jobs` calls each job `h`, and gives
-- `retried`.
with {selected_finished},

retryable as materialized (
  {retryable_jobs(jobs => picked, error => :error, is_by_id => :is_by_id)}
),

{retry_jobs(which => h.id = any(array(select id from retryable)))}

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from retried) as changed,
  array(select distinct lane_id from retried where lane_id is not null) as lanes
from scanned l

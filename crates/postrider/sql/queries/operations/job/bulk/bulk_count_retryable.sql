-- Counts the selected finished jobs of a chunk that `bulk_retry` would retry, for a dry run.
--
-- Parameters:
--   :is_by_id  boolean  whether the operator has named the job
--
-- `job_selection` declares the others. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row. `looked_at` counts the jobs of the chunk, and `changed` those that would be
-- retried. The next chunk starts after `last_id`, which is null if no job was left to scan.
--
-- `selected_finished` gives `scanned`, the whole chunk, and `picked`, its selected jobs.
with {selected_finished},

retryable as materialized (
  {retryable_jobs(jobs => picked, error => :error, is_by_id => :is_by_id)}
)

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from retryable) as changed
from scanned l

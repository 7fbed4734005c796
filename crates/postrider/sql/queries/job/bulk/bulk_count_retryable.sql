-- Counts the selected finished jobs of a chunk that `bulk_retry` would retry, for a dry run.
--
-- `job_selection` declares the parameters. Indexes: the primary key of job_history and
-- job_history_batches, a range in each partition.
--
-- Always one row. `last_id` is where the next chunk starts, or null if no job was left to scan.
with {selected_finished},

able as materialized (
  {retryable_jobs(jobs => picked, error => :error, is_by_id => false)}
)

select max(l.id) as last_id, count(*) as looked_at, (select count(*) from able) as changed
from scanned l

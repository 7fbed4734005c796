-- The next entries of a job's log: up to 1,000, and about 256 KiB.
--
-- Takes:
--   {job_id}  the job
--   {after}   the number of the last entry that the reader has
--
-- Gives a query with `number`, `at`, `attempt`, `level`, `value` and `dropped`, in order.
--
-- Index: an_entry_is_numbered_once.
select e.number, e.at, e.attempt, e.level, e.data as value, e.dropped
from {schema}.log_entry e
where e.job_id = {job_id}
  and e.number > {after}
  -- Counts 256 KiB from the end of the page's first entry, so that even a large one is returned.
  and e.bytes_so_far <= 262144 + (
    select f.bytes_so_far
    from {schema}.log_entry f
    where f.job_id = {job_id} and f.number > {after}
    order by f.number limit 1)
order by e.number limit 1000

-- Decides whether pending jobs can be counted from the index job_next alone, which is ten times
-- cheaper than reading their rows. The index has entries for running jobs too, so the caller
-- subtracts those that it has found through the leases.
--
-- - `is_bound`: that count is a lower bound, because the leases list at most `ids_max` jobs, and so
--   all running jobs were found.
-- - `is_exact`: it is exact, because there is also no batch, whose one entry stands for many jobs.
--
-- Takes:
--   {leased}   the CTE `leased` of `lease_running`
--   {ids_max}  the limit that `lease_running` was given
--
-- Gives the CTE `by_index (is_bound, is_exact)`, which has one row.
--
-- Index: job_batches.
by_index as materialized (
  select running_jobs.are_known as is_bound,
    running_jobs.are_known
      and not exists (select from {newest_batches(batches_max => 1)} b) as is_exact
  from (select count(*) <= {ids_max} as are_known from {leased}) running_jobs
)

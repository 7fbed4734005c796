-- Decides whether waiting jobs can be counted without reading their rows, which is ten times
-- cheaper: as the entries of job_next, less the running jobs. That count is a lower bound
-- (`is_bound`) if all running jobs are known, and exact (`is_exact`) if there is no batch either.
--
-- Takes:
--   {leased}   the CTE `leased` of `lease_running`
--   {ids_max}  the limit that `lease_running` was given
--
-- Gives the CTE `by_index (is_bound, is_exact)`, which has one row.
--
-- Index: job_batches.
by_index as materialized (
  select r.is_whole as is_bound,
    r.is_whole
      and not exists (select from {newest_batches(batches_max => 1)} b) as is_exact
  from (select count(*) <= {ids_max} as is_whole from {leased}) r
)

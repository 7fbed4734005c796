-- Reads the newest unfinished batches. A count of the rows of `job` misses their `further_jobs`.
--
-- Takes:
--   {batches_max}
--
-- Gives a subquery with a row for each batch. `further_jobs` counts its jobs but the first.
--
-- Index: job_batches, backwards.
(select j.batch_size - 1 as further_jobs
 from {schema}.job j
 where j.batch_size is not null
 order by j.id desc
 limit {batches_max})

-- Lists the ids of the rows of `job` that may store some jobs. A job is in the row with its own id,
-- or in a batch whose id is less than 1,000 below its own. The caller expands the rows with
-- `jobs_in_row`, and keeps the jobs that it asked for.
--
-- Takes:
--   {ids}  the jobs, a bigint[]
--
-- Gives a bigint[].
--
-- Index: job_batches, one range for each thousand of ids.
{ids} || array(
  select b.id
  from (select min(i), max(i) from unnest({ids}) i group by i / 1000) span
  cross join lateral (
    select b.id
    from {schema}.job b
    where b.batch_size is not null and b.id > greatest(span.min, 0) - 1000 and b.id <= span.max
    offset 0) b)

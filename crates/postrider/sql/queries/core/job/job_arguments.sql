-- Reads the arguments of enqueued jobs, for a list.
--
-- Parameters:
--   :ids        bigint[]  the jobs
--   :bytes_max  integer   the largest size of one job's arguments as text
--
-- Indexes: the primary keys of job and job_history, one probe per job.
--
-- No row for a job without arguments, or with larger ones.
select n.id, j.arguments
from unnest(:ids) n(id)
cross join lateral (
  select j.arguments
  from {schema}.job j
  where j.id = n.id
  union all
  select h.arguments
  from {schema}.job_history h
  where h.id = n.id
  limit 1) j
-- Checks the sizes that are cheapest to know first: stored, then decompressed, then as text. `#>
-- '{}'` yields the whole value, decompressed.
where case
  when pg_column_size(j.arguments) > :bytes_max / 2 then false
  when pg_column_size(j.arguments #> '{}') > :bytes_max then false
  else octet_length(j.arguments::text) <= :bytes_max
end

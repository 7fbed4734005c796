-- Middle part: whether waiting jobs can be counted without reading their rows, which is ten times
-- cheaper: as the entries of job_next, less the running ones. That is a lower bound if all running
-- jobs are known, and exact if there is no batch either. Index: job_batches. Always one row.
by_index as materialized (
  select r.is_whole as is_bound, r.is_whole and (
    select j.id from {schema}.job j where j.batch_size is not null order by j.id desc limit 1) is null as is_exact
  from (select count(*) <= $1 as is_whole from leased) r
),

-- Counts jobs. `count(*)` would miscount, because a batch is one row for several jobs.
--
-- Takes:
--   {which} = true                 the text after `where`: conditions on the row `j`, and an order
--   {table} = {schema}.job         or other rows with the columns of `job` or `job_history`
--   {for_each} = (select) one_row  a FROM clause; `table` is scanned once for each of its rows
--   {rows_max} = all               the most rows to read, in all scans together
--   {only} = true                  a condition on `j`; other rows are read, but add no jobs
--
-- Gives a query with one row: `jobs`, and `rows_read`. `jobs` may exceed `rows_max`.
select coalesce(sum(scanned.jobs), 0) as jobs, count(*) as rows_read
from (
  select one_scan.jobs
  from {for_each}
  cross join lateral (
    select case when {only} then coalesce(j.batch_size, 1) else 0 end as jobs
    from {table} j
    where {which}
    limit {rows_max}) one_scan
  limit {rows_max}) scanned

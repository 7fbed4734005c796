-- Which optional features have anything that could need attention. Always one row.
-- Indexes: wait_feed_pkey, wait_call_pkey and job_group_closed, one probe each; the other tables are small.
select exists (select from {schema}.backlog_limit) as backlog_limits,
  exists (select from {schema}.erasure) as erasures,
  exists (select from {schema}.fleet_process) as fleet,
  exists (select from {schema}.source) as sources,
  exists (select from {schema}.watch) as watches,
  num_nonnulls(
    (select f.id from {schema}.wait_feed f order by f.id limit 1),
    (select c.id from {schema}.wait_call c order by c.due_at limit 1),
    (select g.id from {schema}.job_group g where g.finished_at is null and g.closed_at is not null
     order by g.id limit 1)) > 0 as waits

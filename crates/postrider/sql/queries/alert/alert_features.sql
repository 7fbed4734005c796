-- Tells which optional features have anything that could need attention.
--
-- Indexes: those on the ids of wait_feed, wait_call and group_call, from their scan positions. The
-- other tables are small. Always one row.
select exists (select from {schema}.backlog_limit) as backlog_limits,
  exists (select from {schema}.erasure) as erasures,
  exists (select from {schema}.fleet_process) as fleet,
  exists (select from {schema}.tenant_move m where m.finished_at is null) as moves,
  exists (select from {schema}.source) as sources,
  exists (select from {schema}.watch) as watches,
  exists (select from {schema}.next_wait_feeds(1))
    or exists (select from {schema}.next_wait_calls(1, 'infinity'))
    or exists (select from {schema}.next_group_calls(1, 0)) as waits

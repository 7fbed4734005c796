-- Lists the schedules that are due, the longest due first, so that an engine can compute their
-- ticks for `schedules_fire`. Those that a transaction is changing are skipped, so that they keep
-- no others waiting. `bytes` is the stored size of the arguments, and `now` the database's time.
--
-- Parameters:
--   :rows_max  bigint
--
-- Index: schedule_due. No row: none is due.
select c.id, c.revision, c.cron, c.time_zone, c.catch_up, c.counts_from, c.next_tick_at,
  pg_column_size(c.arguments) as bytes, {now} as now
from {schema}.schedule c
where c.due_at <= {now}
order by c.due_at limit :rows_max
for no key update skip locked

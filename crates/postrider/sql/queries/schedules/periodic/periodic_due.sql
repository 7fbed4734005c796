-- Lists up to 100 periodic jobs whose next tick has come, the longest due first. `now` is the
-- database's time.
--
-- Parameters:
--   :overdue_max_us  bigint  leaves out those that have been due for longer, or null for no limit
--
-- The limit keeps the frequent scans short: without it, a scan also reads the index entries of all
-- past ticks that an old snapshot keeps. An engine passes null from time to time.
--
-- Index: periodic_due. No row: none is due.
select p.id, p.name, p.cron, p.time_zone, p.catch_up, p.catch_up_max, p.next_due_at,
  clock_timestamp() + :clock_shift * interval '1 microsecond' as now
from {schema}.periodic p
where p.paused_at is null
  and p.next_due_at >= coalesce({now} - :overdue_max_us * interval '1 microsecond', '-infinity')
  and p.next_due_at <= clock_timestamp() + :clock_shift * interval '1 microsecond'
order by p.next_due_at limit 100

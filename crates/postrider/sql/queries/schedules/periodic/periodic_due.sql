-- The periodic jobs whose next tick has come, the longest due first, and the time.
--
-- Parameters:
--   :overdue_max_us  bigint  how far back to look, or null for no limit. That also reads the index
--                            entries of all past ticks that an old snapshot keeps.
--
-- Index: periodic_due. No row: none is due.
select p.id, p.name, p.cron, p.time_zone, p.catch_up, p.catch_up_max, p.next_due_at,
  clock_timestamp() + :clock_shift * interval '1 microsecond' as now
from {schema}.periodic p
where p.paused_at is null
  and p.next_due_at >= coalesce({now} - :overdue_max_us * interval '1 microsecond', '-infinity')
  and p.next_due_at <= clock_timestamp() + :clock_shift * interval '1 microsecond'
order by p.next_due_at limit 100

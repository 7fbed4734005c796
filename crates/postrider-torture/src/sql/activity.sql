-- What the busy backends are doing, for the timeline of a stall.
select application_name, format('backend %s is %s since %s, waits for %s, is blocked by %s: %s', pid,
  state, xact_start::time(0), coalesce(wait_event, 'nothing'), pg_blocking_pids(pid),
  left(regexp_replace(query, '\s+', ' ', 'g'), 70))
from pg_stat_activity
where xact_start < now() - interval '3 seconds' and backend_type = 'client backend'
order by xact_start limit 10

-- What the busy backends are doing and which jobs are overdue, for the timeline of a stall.
(select application_name, format('backend %s is %s since %s, waits for %s, is blocked by %s: %s', pid,
  state, xact_start::time(0), coalesce(wait_event, 'nothing'), pg_blocking_pids(pid),
  left(regexp_replace(query, '\s+', ' ', 'g'), 70))
from pg_stat_activity
where xact_start < now() - interval '3 seconds' and backend_type = 'client backend'
order by xact_start limit 10)
union all
(select s.name, format('has %s %s jobs that have been due for over 10 s, the first since %s',
  count(*), j.state, min(j.due_at)::time(0))
from postrider.job j join postrider.subscription s on s.id = j.subscription_id
where j.due_at < now() - interval '10 seconds' group by s.name, j.state order by min(j.due_at) limit 10)

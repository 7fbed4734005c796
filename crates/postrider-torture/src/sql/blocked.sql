-- Business writes that wait for a program. A row that keeps appearing is the same wait.
select format('a business write of %s waited for %s', a.query_start::time(3), b.application_name)
from pg_stat_activity a join pg_stat_activity b on b.pid = any(pg_blocking_pids(a.pid))
where a.usename = 'app' and a.wait_event_type = 'Lock' and b.usename in ('engine', 'owner')

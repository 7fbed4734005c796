-- Ends the server processes of connections whose process is silent: of those whose session was lost, and of those
-- that have waited for half a minute for their client to read while somebody waits for what they have locked. No
-- time-out of PostgreSQL ends a statement whose answer nobody reads, and none at all a connection on a unix socket.
-- $1 sessions that were lost. One whose process has opened another since is alive, and has let go by itself.
-- Of other roles only those are ended for which this one may act. Always one row: how many were ended.
select count(pg_terminate_backend(a.pid)) as ended
from pg_locks l join pg_stat_activity a on a.pid = l.pid
where l.locktype = 'advisory' and l.objsubid = 2 and l.classid = ({mark_class})::integer::oid and l.granted
  and a.datname = current_database() and l.database = a.datid and a.pid <> pg_backend_pid()
  and pg_has_role(a.usesysid, 'usage')
  and (l.objid in (
      select ('x' || left(s.id::text, 8))::bit(32)::integer::oid from unnest($1) s(id)
      where not exists (
        select from {schema}.session o where o.ended_at is null and left(o.id::text, 8) = left(s.id::text, 8)))
    or a.wait_event = 'ClientWrite' and a.query_start < clock_timestamp() - interval '30 seconds'
      and exists (select from pg_locks w where not w.granted and a.pid = any(pg_blocking_pids(w.pid))))

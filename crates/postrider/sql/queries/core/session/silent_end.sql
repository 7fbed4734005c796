-- Terminates the backends of unresponsive processes, which frees their handlers' locks and their
-- relay's leadership. No PostgreSQL timeout ends a statement whose result is not being read, or a
-- dead connection on a Unix socket.
--
-- Each backend of Postrider holds an advisory lock whose key has the first 32 bits of its session's
-- id; see `session/mark.sql`. Behind a pooler in transaction mode, only the transactions of
-- handlers hold it. Of the backends with that lock, two kinds are terminated:
--
-- - Those of a lost session. A process that has since opened a new session is spared, because it
--   has cleaned up itself.
-- - Any other, such as an administrator's, whose client has not read for 30 seconds while it blocks
--   another backend.
--
-- Only backends that the current role may signal are affected.
--
-- Parameters:
--   :lost_sessions  uuid[]
--
-- Always one row: the number terminated.
select count(pg_terminate_backend(a.pid)) as ended
from pg_locks l
join pg_stat_activity a on a.pid = l.pid
where l.locktype = 'advisory'
  -- The lock's key is two integers, which appear as `classid` and `objid`.
  and l.objsubid = 2
  and l.classid = ({mark_class})::integer::oid
  and l.granted
  and a.datname = current_database()
  and l.database = a.datid
  and a.pid <> pg_backend_pid()
  and pg_has_role(a.usesysid, 'usage')
  and (
    l.objid in (
      select ('x' || left(s.id::text, 8))::bit(32)::integer::oid
      from unnest(:lost_sessions) s(id)
      where not exists (
        select from {schema}.session o
        where o.ended_at is null and left(o.id::text, 8) = left(s.id::text, 8)))
    or a.wait_event = 'ClientWrite'
      and a.query_start < clock_timestamp() - interval '30 seconds'
      and exists (
        select from pg_locks w where not w.granted and a.pid = any(pg_blocking_pids(w.pid))))

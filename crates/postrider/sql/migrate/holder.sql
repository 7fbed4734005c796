-- Finds the likely blocker of a migration: the oldest other transaction that holds the migration
-- lock or a lock on one of the schema's tables. Returns no row if there is none. Its start time is
-- visible only to the same role and to members of pg_read_all_stats.
select l.pid, coalesce(nullif(concat_ws(', ', nullif(a.application_name, ''), a.usename), ''), 'autovacuum') as who,
  case when l.locktype = 'advisory' then 'the migration lock'
    else l.relation::regclass::text end as uses,
  to_char(a.xact_start at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"') as since,
  coalesce(a.xact_start < now() - interval '1 second', true) as may_be_long
from pg_locks l join pg_stat_activity a on a.pid = l.pid
where l.granted and l.pid <> pg_backend_pid()
  and l.database = (select d.oid from pg_database d where d.datname = current_database())
  and (l.relation in (
      select c.oid from pg_class c
      where c.relnamespace = to_regnamespace({schema_literal}) and c.relkind in ('r', 'p'))
    or l.locktype = 'advisory' and l.objsubid = 1
      and (l.classid::bigint << 32) + l.objid::bigint = {migrate_key})
-- Prefer to name a table that the transaction writes.
order by a.xact_start, l.mode in ('AccessShareLock', 'RowShareLock'), l.relation limit 1

-- Tells whether an idle transaction has recorded events or enqueued jobs. It is meant for tests.
--
-- Reads only the server's locks and sessions. Always one row.
select exists (
  select from pg_locks l
  join pg_stat_activity a on a.pid = l.pid
  where a.datname = current_database()
    and a.state = 'idle in transaction'
    and l.mode = 'RowExclusiveLock'
    and l.relation in ('{schema_in_literal}.owed'::regclass, '{schema_in_literal}.job'::regclass)
) as has_uncommitted_work

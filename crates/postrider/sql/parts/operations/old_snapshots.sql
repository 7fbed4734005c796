-- The sessions, prepared transactions, replication slots and standbys that keep the vacuum horizon
-- from advancing. Omits this session, and sessions of other databases, which do not matter here.
--
-- Gives a query. `open_ms` is the transaction's age, or null if that is unknown; `query_ms` is the
-- time since the last statement began or ended.
select 'session' as kind, a.pid::text as name,
  coalesce(a.application_name, '') as application,
  concat_ws(', ', nullif(a.usename, ''), a.datname, a.state) as detail,
  coalesce(a.backend_xmin, a.backend_xid) as xid,
  (extract(epoch from clock_timestamp() - a.xact_start) * 1000)::bigint as open_ms,
  (extract(epoch from clock_timestamp()
    - case a.state when 'active' then a.query_start else a.state_change end
  ) * 1000)::bigint as query_ms
from pg_stat_activity a
where a.pid <> pg_backend_pid()
  and a.datname = current_database()
  and coalesce(a.backend_xmin, a.backend_xid) is not null
  and a.backend_type = 'client backend'

union all

select 'prepared', x.gid, '', x.owner || ', ' || x.database, x.transaction,
  (extract(epoch from clock_timestamp() - x.prepared) * 1000)::bigint,
  null
from pg_prepared_xacts x
where x.database = current_database()

union all

select 'slot', r.slot_name::text, '',
  case when r.active then 'active' else 'not in use' end,
  r.xmin, null, null
from pg_replication_slots r
where r.xmin is not null

union all

select 'standby', w.pid::text, coalesce(w.application_name, ''), coalesce(w.state, ''),
  w.backend_xmin, null, null
from pg_stat_replication w
where w.backend_xmin is not null

-- Reads the size of all events and fan-out records, and the inbox's retention if any consumer uses
-- the inbox. It reads only file sizes, which keeps no lock.
--
-- Always one row.
select coalesce(
    sum(pg_total_relation_size(i.inhrelid)) filter (where p.relname <> 'inbox'),
    0)::bigint as stored_bytes,
  case
    when bool_or(p.relname = 'inbox' and pg_relation_size(i.inhrelid) > 0)
      then (select (extract(epoch from s.inbox_retention) * 1000)::bigint from {schema}.setting s)
  end as inbox_ms
from pg_class p
join pg_inherits i on i.inhparent = p.oid
where p.relnamespace = to_regnamespace({schema_literal})
  and p.relname in ('event', 'fanout', 'inbox')

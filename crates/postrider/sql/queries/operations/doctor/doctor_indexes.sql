-- Lists the bloated indexes, and the invalid ones that an interrupted rebuild has left, largest
-- first. Leaves out daily partitions, which retention drops whole.
--
-- The size that an index needs is estimated from the statistics, and each unknown is taken to be
-- large: dead rows count, pages that no vacuum is known to have seen are full of the smallest rows,
-- and a column without statistics has 1,024 bytes. So a burst, an old snapshot, lost statistics or
-- a missing privilege can hide bloat, but do not feign it.
--
-- Parameters:
--   :waste_min   bigint  the bytes that a bloated index wastes at least
--   :factor_min  bigint  how many times as large as necessary it is at least
--
-- Reads the catalog and the statistics, and no page of a table or index. No row: all is well.
with sized as materialized (
  select i.indexrelid, i.indrelid,
    i.indpred is not null as is_partial,
    not i.indisvalid as is_leftover,
    pg_relation_size(i.indexrelid) as bytes
  from pg_index i
  join pg_class t on t.oid = i.indrelid
  join pg_class x on x.oid = i.indexrelid
  where t.relnamespace = to_regnamespace({schema_literal})
    and t.relkind = 'r'
    and x.relam = (select a.oid from pg_am a where a.amname = 'btree')
    and case
      when i.indisvalid then not t.relispartition or t.relname ~ '_default$'
      else x.relname ~ '_cc(new|old)[0-9]*$'
    end
),

estimated as (
  select format('%I.%I', n.nspname, x.relname) as name, z.is_leftover, z.bytes,
    (e.entries * w.entry_bytes * 100 / coalesce(f.fill_percent, 90))::bigint as needed_bytes
  from sized z
  join pg_class x on x.oid = z.indexrelid
  join pg_class t on t.oid = z.indrelid
  join pg_namespace n on n.oid = t.relnamespace
  cross join lateral (
    select case when pg_stat_get_vacuum_count(t.oid) + pg_stat_get_autovacuum_count(t.oid) > 0
      then t.relpages * current_setting('block_size')::bigint
      else 0
    end as known_bytes
  ) v
  -- A partial index has fewer entries than its table has rows.
  cross join lateral (
    select least(
        greatest(t.reltuples, pg_stat_get_live_tuples(t.oid)),
        case when z.is_partial and x.reltuples >= 0
          then x.reltuples + pg_stat_get_mod_since_analyze(t.oid)
        end
      )::numeric
      + pg_stat_get_dead_tuples(t.oid)
      -- No row takes less than 32 bytes.
      + greatest(pg_relation_size(t.oid) - v.known_bytes, 0) / 32 as entries
  ) e
  -- An entry has 12 bytes beside its columns, and each of those may be padded.
  cross join lateral (
    select 12 + sum(
      case when a.attlen > 0 then greatest(a.attlen, 8) else 8 + coalesce(s.avg_width, 1024) end
    ) as entry_bytes
    from pg_attribute a
    left join pg_stats s
      on s.schemaname = n.nspname and s.tablename = t.relname and s.attname = a.attname
        and not s.inherited and s.avg_width > 0
    where a.attrelid = x.oid
  ) w
  cross join lateral (
    select max(o.option_value)::integer as fill_percent
    from pg_options_to_table(x.reloptions) o
    where o.option_name = 'fillfactor'
  ) f
  where z.is_leftover or z.bytes >= :waste_min
)

select e.name, e.is_leftover, e.bytes, e.needed_bytes
from estimated e
where e.bytes is not null
  and (
    e.is_leftover
    or e.bytes - e.needed_bytes >= :waste_min and e.bytes >= e.needed_bytes * :factor_min
  )
order by e.bytes desc, e.name

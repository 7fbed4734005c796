-- Lists the bloated indexes, and the invalid ones that an interrupted rebuild has left, largest
-- first. Leaves out daily partitions, which retention drops whole.
--
-- The size that an index needs is estimated from the statistics, and the estimate errs on the large
-- side. Dead rows count, pages that no vacuum is known to have seen count as full of the smallest
-- rows, and a column without statistics counts as 1,024 bytes. So a burst, an old snapshot, lost
-- statistics or a missing privilege can hide bloat, but never cause a false report.
--
-- Parameters:
--   :waste_min   bigint  the bytes that a bloated index wastes at least
--   :factor_min  bigint  how many times as large as necessary it is at least
--
-- Reads the catalog and the statistics, and no page of a table or index. No row: all is well.
with
-- The B-tree indexes of the schema. An interrupted rebuild leaves a name that ends in `_ccnew` or
-- `_ccold`.
sized as materialized (
  select i.indexrelid, i.indrelid,
    i.indpred is not null as is_partial,
    not i.indisvalid as is_leftover,
    pg_relation_size(i.indexrelid) as bytes
  from pg_index i
  join pg_class table_class on table_class.oid = i.indrelid
  join pg_class index_class on index_class.oid = i.indexrelid
  where table_class.relnamespace = to_regnamespace({schema_literal})
    and table_class.relkind = 'r'
    and index_class.relam = (select a.oid from pg_am a where a.amname = 'btree')
    and case
      when i.indisvalid then not table_class.relispartition or table_class.relname ~ '_default$'
      else index_class.relname ~ '_cc(new|old)[0-9]*$'
    end
),

-- The size that each large index needs. 90 is the default fill factor of a B-tree.
estimated as (
  select format('%I.%I', n.nspname, index_class.relname) as name,
    candidate.is_leftover,
    candidate.bytes,
    (counted.entries * width.entry_bytes * 100 / coalesce(fill.fill_percent, 90))::bigint
      as needed_bytes
  from sized candidate
  join pg_class index_class on index_class.oid = candidate.indexrelid
  join pg_class table_class on table_class.oid = candidate.indrelid
  join pg_namespace n on n.oid = table_class.relnamespace
  -- The size of the table that its statistics are known to cover.
  cross join lateral (
    select case
      when pg_stat_get_vacuum_count(table_class.oid)
        + pg_stat_get_autovacuum_count(table_class.oid) > 0
        then table_class.relpages * current_setting('block_size')::bigint
      else 0
    end as known_bytes
  ) vacuumed
  -- The number of entries. A partial index has fewer than its table has rows.
  cross join lateral (
    select least(
        greatest(table_class.reltuples, pg_stat_get_live_tuples(table_class.oid)),
        case when candidate.is_partial and index_class.reltuples >= 0
          then index_class.reltuples + pg_stat_get_mod_since_analyze(table_class.oid)
        end
      )::numeric
      + pg_stat_get_dead_tuples(table_class.oid)
      -- No row takes less than 32 bytes.
      + greatest(pg_relation_size(table_class.oid) - vacuumed.known_bytes, 0) / 32 as entries
  ) counted
  -- An entry has 12 bytes beside its columns, and each of those may be padded.
  cross join lateral (
    select 12 + sum(
      case when a.attlen > 0 then greatest(a.attlen, 8) else 8 + coalesce(s.avg_width, 1024) end
    ) as entry_bytes
    from pg_attribute a
    left join pg_stats s
      on s.schemaname = n.nspname and s.tablename = table_class.relname and s.attname = a.attname
        and not s.inherited and s.avg_width > 0
    where a.attrelid = index_class.oid
  ) width
  cross join lateral (
    select max(o.option_value)::integer as fill_percent
    from pg_options_to_table(index_class.reloptions) o
    where o.option_name = 'fillfactor'
  ) fill
  where candidate.is_leftover or candidate.bytes >= :waste_min
)

select e.name, e.is_leftover, e.bytes, e.needed_bytes
from estimated e
where e.bytes is not null
  and (
    e.is_leftover
    or (e.bytes - e.needed_bytes >= :waste_min and e.bytes >= e.needed_bytes * :factor_min)
  )
order by e.bytes desc, e.name

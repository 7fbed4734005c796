-- Reads whether autovacuum is on and, for each table, its own setting, dead rows, threshold and
-- last run. Leaves out partitions, which retention drops whole.
--
-- `enabled` is the table's own setting, and `server_enabled` the server's. `threshold` is the
-- number of dead rows at which autovacuum starts. `vacuumed_ms` is the time since the last vacuum,
-- or null if none is known. `is_always_busy` marks the tables for which a disabled autovacuum is a
-- problem, and not just a warning.
--
-- Reads the catalog and the statistics.
select c.relname::text as table, coalesce(s.n_dead_tup, 0) as dead,
  c.relname in ('owed', 'job', 'lease', 'session', 'fanout_failure') as is_always_busy,
  (
    extract(epoch from clock_timestamp() - greatest(s.last_autovacuum, s.last_vacuum)) * 1000
  )::bigint as vacuumed_ms,
  coalesce(o.enabled, true) as enabled,
  current_setting('autovacuum')::boolean
    and current_setting('track_counts')::boolean as server_enabled,
  coalesce(o.threshold, current_setting('autovacuum_vacuum_threshold')::bigint) + (
    coalesce(o.scale, current_setting('autovacuum_vacuum_scale_factor')::float8)
      * greatest(c.reltuples, 0)
  )::bigint as threshold
from pg_class c
left join pg_stat_user_tables s on s.relid = c.oid
cross join lateral (
  select
    max(p.option_value) filter (where p.option_name = 'autovacuum_enabled')::boolean as enabled,
    max(p.option_value) filter (where p.option_name = 'autovacuum_vacuum_threshold')::bigint
      as threshold,
    max(p.option_value) filter (where p.option_name = 'autovacuum_vacuum_scale_factor')::float8
      as scale
  from pg_options_to_table(c.reloptions) p
) o
where c.relnamespace = to_regnamespace({schema_literal})
  and c.relkind = 'r'
  and not c.relispartition
order by is_always_busy desc, c.relname

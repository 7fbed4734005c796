-- One migration at a time per schema. The lock timeout bounds how long writers queue behind it.
-- Autovacuum yields only to a session that has waited for `deadlock_timeout`.
set local lock_timeout = '100ms';
select pg_advisory_xact_lock({migrate_key});
select set_config('lock_timeout', (s.setting::integer + 200)::text, true) from pg_settings s
where s.name = 'deadlock_timeout' and exists (
  select from pg_locks l
  join pg_stat_activity a on a.pid = l.pid and a.usesysid is null
  join pg_class c on c.oid = l.relation and c.relnamespace = to_regnamespace({schema_literal})
  where l.granted and l.mode = 'ShareUpdateExclusiveLock');
-- Each node of a Citus cluster is migrated by itself.
select set_config('citus.enable_ddl_propagation', 'off', true) where current_setting('citus.enable_ddl_propagation', true) = 'on';

-- The settings that our statements rely on. Defaults of the server, database and role are meant for
-- applications, so every connection overrides them from this one list.
--
-- `own` applies the settings to a dedicated connection. `each` applies them to one transaction
-- behind a pooler, where a plain SET would leak to other clients. An engine adds `for_kept_plans`
-- there. `isolation` is the role's default, used only for user code in our transactions.
-- `read_only` is `t` if transactions must request write access. A server-wide read-only setting is
-- respected, because the disk may be full or another server may be the primary. Settings unknown to
-- the server are omitted.
--
-- Always one row. The first setting keeps a short timeout from cancelling this query.
set local statement_timeout = 0;
select string_agg(format('set %s = %L', s.name, s.value), '; ') filter (where s.is_own)
    -- These two are checked on every connection, because defaults can change at runtime.
    || format(min(durable.template), 'false')
    || '; select set_config(''default_transaction_read_only'', ''off'', false)
      where current_setting(''default_transaction_read_only'')::boolean and exists (
        select from pg_settings g where g.name = ''default_transaction_read_only''
          and g.source in (''database'', ''user'', ''database user''))' as own,
  string_agg(format('set local %s = %L', s.name, s.value), '; ') filter (where s.is_each)
    || format(min(durable.template), 'true') as each,
  string_agg(format('set local %s = %L', s.name, s.value), '; ')
    filter (where s.name in ('enable_seqscan', 'plan_cache_mode')) as for_kept_plans,
  current_setting('default_transaction_isolation') as isolation,
  bool_or(writes.by_default) as read_only
from (
  select exists (select from pg_settings g
    where g.name = 'default_transaction_read_only' and g.setting = 'on'
      and g.source in ('database', 'user', 'database user')) as by_default) writes
-- A claim must be durable before its jobs start. Stricter levels are kept.
cross join (values ('; select set_config(''synchronous_commit'', ''local'', %s)
  where current_setting(''synchronous_commit'') = ''off''')) durable(template)
cross join lateral (values
  -- The client has its own timeouts and cancels the statement itself.
  ('statement_timeout', '0', true, true),
  ('lock_timeout', '0', true, true),
  ('transaction_timeout', '0', true, true),
  -- Some proxies do not pass a cancel request on. The statement then ends with its connection.
  ('client_connection_check_interval', '5s', true, true),
  -- A process that is stopped in the middle of a transaction must not keep its locks.
  ('idle_in_transaction_session_timeout', '30s', true, true),
  -- A statement that follows a lock wait must see the holder's changes.
  ('default_transaction_isolation', 'read committed', true, false),
  -- Backslashes in string literals are not escapes.
  ('standard_conforming_strings', 'on', true, true),
  -- JIT compilation takes longer than our small statements run, and the planner would use it on
  -- tables that were never analyzed.
  ('jit', 'off', true, true),
  -- Starting parallel workers takes tens of milliseconds, even if every partition is then pruned.
  ('max_parallel_workers_per_gather', '0', true, true),
  -- Our rows are recent and cached.
  ('random_page_cost', '1.1', true, true),
  -- A queue is usually almost empty. A plan that is cached then would read the whole table, and
  -- go on doing so during a burst, until the table is next analyzed.
  ('enable_seqscan', 'off', true, false),
  -- Planning on every call can take longer than executing.
  ('plan_cache_mode', 'auto', true, false),
  -- Idle connections must stay open, but the server must soon notice a vanished client.
  ('idle_session_timeout', '0', true, false),
  ('tcp_keepalives_idle', '10', true, false),
  ('tcp_keepalives_interval', '5', true, false),
  ('tcp_keepalives_count', '3', true, false),
  ('tcp_user_timeout', '30s', true, false)
) s(name, value, is_own, is_each)
where current_setting(s.name, true) is not null
  -- Other systems refuse any value but zero.
  and (s.name <> 'client_connection_check_interval' or version() ~ 'linux')

-- Reads facts about the server and this connection.
--
-- Always one row.
select current_setting('server_version') as version,
  current_setting('server_version_num')::integer as number,
  pg_is_in_recovery() as in_recovery,
  -- `reset_val` is the default for other connections, which this one may have overridden.
  (
    select s.reset_val::boolean
    from pg_settings s
    where s.name = 'default_transaction_read_only'
  ) as read_only,
  clock_timestamp() as now, inet_server_port() as port,
  pg_notification_queue_usage() as notification_queue_usage,
  current_user::text as role, quote_ident(current_user) as quoted_role,
  pg_has_role('pg_read_all_stats', 'usage') as sees_all_sessions


-- {what}
do {quote}
declare
  lock_timeout text := current_setting('lock_timeout');
  -- If the script runs in one transaction, earlier statements still hold locks, so do not retry.
  tries integer := case when pg_current_xact_id_if_assigned() is null then 100 else 1 end;
  propagates boolean := current_setting('citus.enable_ddl_propagation', true) = 'on';
begin
  for n in 1..tries loop
    begin
      perform set_config('lock_timeout', '100ms', true), pg_advisory_xact_lock({migrate_key});
      if exists (select from ({version_query}) v where {is_missing}) then
        perform set_config('citus.enable_ddl_propagation', 'off', true) where propagates;
        execute {text};
        perform set_config('citus.enable_ddl_propagation', 'on', true) where propagates;
      end if;
      perform set_config('lock_timeout', lock_timeout, true);
      return;
    exception when lock_not_available or deadlock_detected then
      if n = tries then
        raise;
      end if;
      perform pg_sleep(least(0.05 * n, 2));
    end;
  end loop;
end
{quote};

-- How a writer wakes the relay.
--
-- A notification slows the commit that sends it, and only a sleeping relay needs one. One relay is
-- the *leader*, and holds the *wake lock* while it sleeps. Every writer tries to share that lock,
-- and sends a notification only if that fails. So a busy system sends none.

-- Returns this schema's notification channel, and the keys of three advisory locks:
--
--   bell     the wake lock
--   duty     held by the leader, the only relay that may take the wake lock
--   routing  shared by fan-outs, and exclusive for changes to types, subscriptions or routes
create or replace function {schema}.wake_keys(
  out channel text, out bell bigint, out duty bigint, out routing bigint)
  language sql immutable set search_path = pg_catalog, pg_temp as $$
  select {channel}, {bell_key}, {duty_key}, {routing_key}
$$;

-- Wakes the leader at commit if it is asleep. If the writer has set `postrider.wake` to `off`, or
-- the notification queue is half full, the leader is left to find the work by polling. `record` and
-- `enqueue` do the same inline, to save a call.
create or replace function {schema}.wake_relay(reason text) returns void language plpgsql as $$
begin
  if not pg_try_advisory_xact_lock_shared({bell_key})
     and current_setting('postrider.wake', true) is distinct from 'off'
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify({channel}, reason);
  end if;
end
$$;

-- Returns this schema's notification channel and advisory lock keys. `bell` is the wake lock, held
-- by a sleeping relay. `duty` is held by the leader, the only relay that may take the wake lock.
-- `routing` is shared by fan-outs, and exclusive for changes to types, subscriptions or routes.
create or replace function {schema}.wake_keys(
  out channel text, out bell bigint, out duty bigint, out routing bigint)
  language sql immutable set search_path = pg_catalog, pg_temp as $$
  select {channel}, {bell_key}, {duty_key}, {routing_key}
$$;

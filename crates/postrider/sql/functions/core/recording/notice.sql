-- The events that Postrider records itself, such as those for a discarded job, a finished group or
-- a disabled endpoint. SQL functions call `record_own`, and the engine's statements call `notice`.

-- Records an event without the checks of `record`, for callers that must not fail. Returns its id.
create or replace function {schema}.record_own(type text, subject text, key text, tenant text,
  data jsonb, body bytea, content_type text, headers jsonb) returns uuid language plpgsql as $$
declare
  seq bigint;
  occurred_at timestamptz;
  id uuid;
begin
  {draw_event_seq(variable => seq)};
  occurred_at := clock_timestamp();
  id := {schema}.event_id(occurred_at);

  insert into {schema}.event as e
    (seq, occurred_at, id, type, subject, key, tenant, data, body, content_type, headers)
  values (
    seq, occurred_at, id, record_own.type, record_own.subject, record_own.key, record_own.tenant,
    record_own.data, record_own.body, record_own.content_type, record_own.headers);
  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);

  perform {schema}.wake_relay('owed');
  return id;
end
$$;

-- Records an event of a reserved type, which `record` would reject.
create or replace function {schema}.notice(type text, subject text, tenant text, data jsonb)
  returns void language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  -- An engine's role may call this function, but must not record the application's events. A null
  -- type is refused too.
  if starts_with(type, 'postrider.') is not true then
    raise insufficient_privilege using message = 'notice records only the types postrider.*';
  end if;

  perform {schema}.record_own(type, subject, key => subject, tenant => tenant, data => data,
    body => null, content_type => null, headers => null);
end
$$;

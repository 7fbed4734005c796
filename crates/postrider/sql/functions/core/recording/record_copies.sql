-- `record_copies`: lets an operator record the events that a command such as `postrider tail` has
-- printed, for example in another database. Such an event is a *copy*.
--
-- `record` would refuse some copies. A source of incoming webhooks may have accepted a payload over
-- `data_bytes_max`, and some types are reserved, or declared only once their first event arrives. A
-- producer must not get around these limits, so only operators may call this.

-- Records a batch element like `record_element`, but with a payload of up to 64 MiB, the highest
-- `data_bytes_max`. Its type may be a reserved one.
create or replace function {schema}.record_copy(event jsonb, batch_position integer) returns uuid
  language plpgsql as $$
declare
  copied record;
  is_declared boolean;
  is_left_to_relay boolean;
  seq bigint;
  occurred_at timestamptz;
begin
  perform {schema}.check_element(event, batch_position);

  select event ->> 'type' as type, event ->> 'subject' as subject, event ->> 'key' as key,
      coalesce(event ->> 'tenant', '') as tenant, (event ->> 'id')::uuid as id,
      case when event ->> 'body' is null then coalesce(event -> 'data', '{}') end as data,
      decode(event ->> 'body', 'hex') as body, event ->> 'content_type' as content_type,
      nullif(nullif(event -> 'headers', 'null'), '{}') as headers
    into copied;

  perform {schema}.check_large_event(copied.subject, copied.data, copied.key, copied.tenant,
    copied.headers, copied.body, copied.content_type, 64 << 20, batch_position);

  is_declared := exists (select from {schema}.event_type t where t.type = copied.type);

  -- The relay declares the types of incoming webhooks, and those of discard and cancel events.
  is_left_to_relay :=
    copied.type ~ '^incoming([.][A-Za-z0-9_-]+){2,}$' and length(copied.type) <= 255
    or exists (
      select from {schema}.subscription s where copied.type in (s.discard_event, s.cancel_event));

  -- Checks the type and its schema with `check_unfit`, unless the type is undeclared and left to
  -- the relay. An undeclared type of endpoint events gets an error with a hint of its own.
  if not is_declared and starts_with(copied.type, 'postrider.endpoint.') then
    perform {schema}.refuse('PR001', 'type',
      format('type: %s is not declared', to_json(copied.type)),
      'Postrider declares its types for endpoints when the first endpoint is created.',
      batch_position);
  elsif is_declared or is_left_to_relay is not true then
    perform {schema}.check_unfit(copied.type, copied.data, batch_position);
  end if;

  {draw_event_seq(variable => seq)};
  occurred_at := clock_timestamp();

  -- As in `record`, an id that was recorded before with the same content records nothing.
  if copied.id is null then
    copied.id := {schema}.event_id(occurred_at);
  elsif not {schema}.claim_record_key(
    copied.id,
    {schema}.content_hash(copied.type, copied.subject, copied.data, copied.key, copied.tenant,
      copied.headers, copied.body, copied.content_type),
    seq, occurred_at, batch_position)
  then
    return copied.id;
  end if;

  perform {schema}.check_backlog(copied.type, copied.tenant, seq, batch_position);

  insert into {schema}.event as e
    (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
  values (
    seq, occurred_at, copied.id, copied.tenant, copied.type, copied.subject,
    coalesce(copied.key, copied.subject), copied.data, copied.body, copied.content_type,
    copied.headers);
  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);

  perform {schema}.wake_relay('owed');
  return copied.id;
end
$$;

-- Public API: records a batch like `record_many`, for `postrider record --ndjson`. `is_copy` says
-- for each element whether Postrider has printed it. A copy may be over the payload limit, and have
-- the type of a source or of a discard event.
create or replace function {schema}.record_copies(events jsonb, is_copy boolean[]) returns uuid[]
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if jsonb_typeof(events) is distinct from 'array' or jsonb_array_length(events) > 10000 then
    perform {schema}.refuse('PR002', 'events', 'events: must be an array of up to 10000 objects');
  elsif {schema}.citus_router() is not null and {schema}.citus_is_coordinator() then
    raise feature_not_supported
      using message = 'record_copies does not route events to the nodes of their tenants';
  end if;

  return array(
    select case
      when is_copy[e.place] then {schema}.record_copy(e.event, e.place::integer)
      else {schema}.record_element(e.event, e.place::integer)
    end
    from jsonb_array_elements(events) with ordinality e(event, place));
end
$$;

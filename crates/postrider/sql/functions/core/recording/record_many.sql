-- `record_many`: records a batch of events with a few statements.
--
-- One scan finds the elements that need the full checks of `record`, and one statement writes the
-- batch. A batch with an invalid event, an undeclared type, a backlog limit or a schema warning
-- goes through `record` event by event, because the outcome may then depend on the events before.

-- Returns whether a text is a UUID in its standard form. The planner inlines this function.
create or replace function {schema}.is_uuid(value text) returns boolean language sql immutable as $$
  select value ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
$$;

-- Rejects a batch element with unknown or malformed fields.
create or replace function {schema}.check_element(event jsonb, batch_position integer) returns void
  language plpgsql as $$
declare
  bad_field text;
begin
  if jsonb_typeof(event) <> 'object' then
    perform {schema}.refuse('PR002', 'events',
      format('must be an object, not a JSON %s', jsonb_typeof(event)), null, batch_position);
  end if;

  select string_agg(k, ', ' order by k) into bad_field
  from jsonb_object_keys(event) k
  where k not in (
    'type', 'subject', 'data', 'body', 'content_type', 'key', 'tenant', 'headers', 'id');
  if bad_field is not null then
    perform {schema}.refuse('PR002', 'events',
      'unknown field: ' || bad_field, null, batch_position);
  end if;

  select f.key into bad_field
  from jsonb_each(event) f
  where f.key not in ('data', 'headers') and jsonb_typeof(f.value) not in ('string', 'null')
  limit 1;
  if bad_field is not null then
    perform {schema}.refuse('PR002', bad_field,
      format('%s: must be a string, not a JSON %s', bad_field, jsonb_typeof(event -> bad_field)),
      null, batch_position);
  end if;

  if not {schema}.is_uuid(event ->> 'id') then
    perform {schema}.refuse('PR002', 'id', format('id: %s is not a UUID', event -> 'id'), null,
      batch_position);
  end if;

  if event ->> 'body' ~* '[^0-9a-f]' or length(event ->> 'body') % 2 = 1 then
    perform {schema}.refuse('PR002', 'body', 'body: is not valid hex', null, batch_position);
  end if;
end
$$;

-- Records a batch element with `record`, and returns its id.
create or replace function {schema}.record_element(event jsonb, batch_position integer) returns uuid
  language plpgsql as $$
begin
  perform {schema}.check_element(event, batch_position);
  return {schema}.record(
    event ->> 'type', event ->> 'subject', coalesce(event -> 'data', '{}'), event ->> 'key',
    coalesce(event ->> 'tenant', ''), nullif(event -> 'headers', 'null'),
    (event ->> 'id')::uuid, decode(event ->> 'body', 'hex'), event ->> 'content_type',
    batch_position);
end
$$;

-- Returns whether a field of a batch element is missing, null, or a string that passes `is_name`.
-- `->> 0` gives the text of a JSON string. The planner inlines this function.
create or replace function {schema}.is_name_or_absent(field jsonb, bytes_max integer)
  returns boolean language sql immutable as $$
  select case jsonb_typeof(field)
    when 'string' then {schema}.is_name(field ->> 0, bytes_max)
    else field is null or field = 'null'
  end
$$;

-- Returns whether one statement can write a batch: every event is valid, and its type is declared,
-- has no backlog limit and accepts its data.
--
-- For an invalid event it returns false instead of raising the error, because the caller must get
-- the batch's first error. That may belong to an earlier event whose id was already recorded with
-- other content, which only `record` detects.
create or replace function {schema}.check_events(events jsonb) returns boolean
  language plpgsql as $$
declare
  event jsonb;
  place integer;
  data jsonb;

  -- The times that `check_id_time` allows in a chosen id.
  oldest timestamptz := clock_timestamp() - (select s.idempotency_window from {schema}.setting s);
  newest timestamptz := clock_timestamp() + interval '1 day';

  -- Most batches have one type, so the first event's is looked up once. It is null here if it is
  -- undeclared, or has a schema or a backlog limit.
  usual_type jsonb := (
    select to_jsonb(t.type) from {schema}.event_type t
    where t.type = events -> 0 ->> 'type' and t.rules is null and not t.is_limited);
begin
  -- The loop checks in full only the events that a quick test cannot accept. That test, the `case`,
  -- is true if the fields are usual and valid (`when`), and the type is declared, has no backlog
  -- limit and accepts the data (`then`). Otherwise it is false or null.
  --
  -- `->> 0` gives the text of a JSON string, and `offset 0` has each field extracted only once.
  for event, place in
    select b.event, b.place
    from (
      select e.event, e.place, e.event -> 'type' as type, e.event -> 'subject' as subject,
        e.event -> 'key' as key, nullif(e.event -> 'tenant', '""') as tenant, e.event -> 'id' as id,
        coalesce(e.event -> 'data', '{}') as data, e.event -> 'headers' as headers
      from jsonb_array_elements(events) with ordinality e(event, place)
      offset 0) b
    where case
      when jsonb_typeof(b.event) = 'object'
        and jsonb_typeof(b.type) = 'string'
        and jsonb_typeof(b.subject) = 'string'
        and b.event - '{type,subject,data,key,tenant,headers,id}'::text[] = '{}'
        and {schema}.is_name(b.subject ->> 0, 1024)
        and {schema}.is_name_or_absent(b.key, 1024)
        and {schema}.is_name_or_absent(b.tenant, 255)
        and {schema}.is_short(b.data)
        and (b.id is null
          or jsonb_typeof(b.id) = 'string' and {schema}.is_uuid(b.id ->> 0)
            and coalesce({schema}.id_time(b.id ->> 0), oldest) between oldest and newest)
        and (b.headers is null or {schema}.is_trace_only(b.headers))
        and not starts_with(b.type ->> 0, 'postrider.')
      then b.type = usual_type or (
        select t.rules is null or {schema}.data_fit(b.data, t.broken, t.texts)
        from {schema}.event_type t
        where t.type = b.type ->> 0 and not t.is_limited)
    end is not true
  loop
    perform {schema}.check_element(event, place);
    data := {schema}.checked_data(
      event ->> 'type', event ->> 'subject', coalesce(event -> 'data', '{}'), event ->> 'key',
      coalesce(event ->> 'tenant', ''), nullif(event -> 'headers', 'null'),
      decode(event ->> 'body', 'hex'), event ->> 'content_type', place);
    perform {schema}.check_id_time((event ->> 'id')::uuid, place);

    if not exists (
      select from {schema}.event_type t
      where t.type = event ->> 'type'
        and not t.is_limited
        and (t.rules is null or {schema}.data_fit(data, t.broken, t.texts)))
    then
      return false;
    end if;
  end loop;

  return true;
exception when sqlstate 'PR002' or sqlstate 'PR003' then
  return false;
end
$$;

-- Public API: records an array of up to 10,000 events in order, all or none, and returns their ids
-- in the same order. Each is an object with the arguments of `record`, and a `body` is written in
-- hex. An error gives the position in the array, starting at 1.
create or replace function {schema}.record_many(events jsonb) returns uuid[]
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  ids uuid[];
  -- The positions of the events whose chosen id was known already.
  repeats integer[];
begin
  if jsonb_typeof(events) is distinct from 'array' then
    perform {schema}.refuse('PR002', 'events', 'events: must be an array of objects');
  end if;
  if jsonb_array_length(events) > 10000 then
    perform {schema}.refuse('PR002', 'events',
      format('events: %s in one batch; the limit is 10000', jsonb_array_length(events)));
  end if;

  -- Records the events one by one if the statement below cannot write them. Also for a single
  -- event, because setting that statement up costs more than `record`.
  if jsonb_array_length(events) < 2 or not {schema}.check_events(events) then
    -- A refusal tells client libraries whether the transaction it aborts had written anything. If
    -- it had not before this call, this setting keeps the batch's earlier events from counting as
    -- such writes: the caller expects to lose them with the batch.
    if pg_current_xact_id_if_assigned() is null then
      perform set_config('postrider.is_first_write', 'on', true);
    end if;

    ids := array(
      select {schema}.record_element(e.event, e.place::integer)
      from jsonb_array_elements(events) with ordinality e(event, place));

    perform set_config('postrider.is_first_write', '', true);
    return ids;
  end if;

  -- Takes a transaction id before any seq is drawn. The relay relies on this order to know which
  -- running transactions may still commit a lower seq; see `relay_checkpoint`.
  perform pg_current_xact_id();

  with batch as materialized (
    select e.place::integer, e.seq, e.occurred_at, e.chosen_id,
      coalesce(e.chosen_id, {schema}.event_id(e.occurred_at)) as id,
      e.event ->> 'type' as type, e.event ->> 'subject' as subject, e.event ->> 'key' as key,
      coalesce(e.event ->> 'tenant', '') as tenant,
      case when e.event ->> 'body' is null then coalesce(e.event -> 'data', '{}') end as data,
      decode(e.event ->> 'body', 'hex') as body, e.event ->> 'content_type' as content_type,
      nullif(nullif(e.event -> 'headers', 'null'), '{}') as headers
    from (
      select e.*, nextval('{schema_in_literal}.event_seq') as seq, clock_timestamp() as occurred_at,
        (e.event ->> 'id')::uuid as chosen_id
      from jsonb_array_elements(events) with ordinality e(event, place)) e
  ),

  -- Stores the chosen ids, and returns the events whose id was free.
  claimed as (
    insert into {schema}.record_key (id, content_hash, seq, occurred_at)
    select b.chosen_id,
      {schema}.content_hash(b.type, b.subject, b.data, b.key, b.tenant, b.headers, b.body,
        b.content_type),
      b.seq, b.occurred_at
    from batch b where b.chosen_id is not null
    on conflict do nothing
    returning seq
  ),

  judged as not materialized (
    select b.*, b.chosen_id is null or b.seq in (select c.seq from claimed c) as is_new
    from batch b
  ),

  recorded as (
    insert into {schema}.event
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select j.seq, j.occurred_at, j.id, j.tenant, j.type, j.subject, coalesce(j.key, j.subject),
      j.data, j.body, j.content_type, j.headers
    from judged j
    where j.is_new
  ),

  made_owed as (
    insert into {schema}.owed (seq, occurred_at)
    select j.seq, j.occurred_at from judged j where j.is_new
  )

  select array_agg(j.id), array_agg(j.place) filter (where not j.is_new) into ids, repeats
  from judged j;

  -- The events whose id was known have not been written. Each now goes through `record`, which does
  -- nothing if the content is the same as before, and otherwise refuses the whole batch.
  if repeats is not null then
    -- Appending nothing makes an uncompressed copy. If `events` came from a table, it would
    -- otherwise be decompressed again for each repeat.
    events := events || '[]';
    perform {schema}.record_element(events -> (r.place - 1), r.place) from unnest(repeats) r(place);
  end if;

  if cardinality(ids) > coalesce(cardinality(repeats), 0) then
    perform {schema}.wake_relay('owed');
  end if;

  return ids;
end
$$;

-- `record`: writes an event and marks it as owed (awaiting fan-out), in the caller's transaction.
--
-- The entry points `record` and `record_many` are SECURITY DEFINER and set the search_path. Their
-- helpers are granted to no role and inherit it, which saves the cost of setting it again.

-- Suggests declared types similar to an undeclared one. There may be thousands, so only
-- alphabetical neighbours and some names with the same ending are compared.
create or replace function {schema}.nearest_types(wanted text) returns text
  language sql stable as $$
  select {schema}.most_alike(wanted, array(
    (select t.type from {schema}.event_type t where t.type >= wanted order by t.type limit 200)
    union
    (select t.type from {schema}.event_type t where t.type < wanted order by t.type desc limit 200)
    union
    (select t.type from {schema}.event_type t where right(t.type, 6) = right(wanted, 6) limit 100)))
$$;

-- Rejects headers that are not an object of strings, are too large, or use reserved names.
create or replace function {schema}.check_headers(headers jsonb, batch_position integer)
  returns void language plpgsql as $$
declare
  header record;
begin
  if jsonb_typeof(headers) <> 'object' then
    perform {schema}.refuse('PR002', 'headers',
      format('headers: must be an object of strings, not a JSON %s', jsonb_typeof(headers)),
      null, batch_position);
  end if;

  -- Stored strings take at most twice their text size, so reject early what is far over the limit.
  if pg_column_size(headers) > 20000 then
    perform {schema}.refuse('PR002', 'headers',
      format('headers: take over %s bytes in total; the limit is 8192',
        pg_column_size(headers) / 2),
      null, batch_position);
  end if;

  for header in select h.key as name, h.value from jsonb_each(headers) h loop
    if header.name !~ '^[A-Za-z0-9!#$%&''*+.^_`|~-]{1,128}$' then
      perform {schema}.refuse('PR002', 'headers',
        format('headers: %s is not a valid header name', to_json(header.name)), null,
        batch_position);
    end if;

    -- Position 0 inside a trigger is the mark of a watch.
    continue when header.name = 'postrider-tombstone' and batch_position = 0
      and pg_trigger_depth() > 0 and header.value::text ~ '^"[a-z,]{1,18}"$';

    if lower(header.name) = 'content-type' or lower(header.name) ~ '^(postrider-|webhook-|ce-)' then
      perform {schema}.refuse('PR002', 'headers', format('headers: %s is reserved', header.name),
        'Names that begin with postrider-, webhook- or ce-, and content-type, '
        'are set by Postrider.',
        batch_position);
    end if;

    if jsonb_typeof(header.value) <> 'string'
       or (header.value #>> '{}') ~ '[\u0001-\u001f\u007f-\u009f]' then
      perform {schema}.refuse('PR002', 'headers',
        format('headers: the value of %s must be a string without control characters', header.name),
        null, batch_position);
    end if;
  end loop;

  -- All values are strings, so the text is about as long as the input.
  if octet_length(headers::text) > 8192 then
    perform {schema}.refuse('PR002', 'headers',
      format('headers: take %s bytes in total; the limit is 8192', octet_length(headers::text)),
      null, batch_position);
  end if;
end
$$;

-- Returns whether the headers are a lone `traceparent`, which is common and needs no further check.
-- A value of 55 characters fills the pattern, which leaves no room for another header. One regular
-- expression with a counted repetition would cost several times as much. The planner inlines this
-- function.
create or replace function {schema}.is_trace_only(headers jsonb) returns boolean
  language sql stable as $$
  select pg_column_size(headers) <= 100
    and headers::text like '{"traceparent": "' || repeat('_', 55) || '"}'
    and octet_length(headers ->> 'traceparent') = 55 and headers ->> 'traceparent' ~ '^[0-9a-f-]+$'
$$;

-- Returns whether a text is a valid name: not empty, within `bytes_max`, and free of control
-- characters. The planner inlines this function.
create or replace function {schema}.is_name(value text, bytes_max integer) returns boolean
  language sql immutable as $$
  select value ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length(value) <= bytes_max
$$;

-- Rejects a text that fails `is_name`, and says why.
create or replace function {schema}.check_text(
  field text, value text, bytes_max integer, batch_position integer) returns void
  language plpgsql as $$
begin
  if value is null or value = '' and field <> 'tenant' then
    perform {schema}.refuse('PR002', field, field || ': is empty', null, batch_position);
  elsif octet_length(value) > bytes_max then
    perform {schema}.refuse('PR002', field,
      format('%s: is %s bytes long; the limit is %s', field, octet_length(value), bytes_max),
      null, batch_position);
  elsif value ~ '[\u0001-\u001f\u007f-\u009f]' then
    perform {schema}.refuse('PR002', field,
      field || ': contains a control character, such as a line break or tab', null, batch_position);
  end if;
end
$$;

-- Rejects a binary payload that lacks a media type or is combined with JSON data.
create or replace function {schema}.check_bytes(
  data jsonb, body bytea, content_type text, batch_position integer) returns void
  language plpgsql as $$
begin
  if body is null then
    perform {schema}.refuse('PR002', 'body', 'body: is required with content_type', null,
      batch_position);
  elsif data is distinct from '{}' then
    perform {schema}.refuse('PR002', 'data', 'data: an event has data or a body, not both', null,
      batch_position);
  end if;
  perform {schema}.check_text('content_type', content_type, 255, batch_position);
  if content_type !~ '^[^/]+/[^/]+$' then
    perform {schema}.refuse('PR002', 'content_type',
      format('content_type: %s is not a media type such as image/png', to_json(content_type)), null,
      batch_position);
  end if;
end
$$;

-- Rejects a type that may not be recorded; only called when it is reserved or not declared.
create or replace function {schema}.check_undeclared(
  type text, batch_position integer) returns void
  language plpgsql as $$
declare
  nearest text;
begin
  perform {schema}.check_text('type', check_undeclared.type, 255, batch_position);
  if check_undeclared.type !~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$' then
    perform {schema}.refuse('PR002', 'type',
      format('type: %s is not a dotted name of letters, digits, _ and -',
        to_json(check_undeclared.type)),
      null, batch_position);
  end if;

  if check_undeclared.type ~ '^postrider(\.|$)' then
    perform {schema}.refuse('PR002', 'type',
      format('type: %s is reserved: only Postrider uses the prefix postrider.',
        check_undeclared.type),
      null, batch_position);
  end if;

  if not (select s.undeclared_types from {schema}.setting s) then
    nearest := {schema}.nearest_types(check_undeclared.type);
    perform {schema}.refuse('PR001', 'type',
      format('type: %s is not declared', check_undeclared.type),
      case when nearest is not null then 'Similar declared types: ' || nearest || '.'
           when exists (select from {schema}.event_type)
             then 'No declared type is similar: see `postrider types list`.'
           else 'No type is declared yet: see `postrider types declare`.' end,
      batch_position);
  end if;
end
$$;

-- Returns whether the data meets a schema's limits on string length, property count and duplicate
-- array items.
create or replace function {schema}.texts_fit(data jsonb, texts jsonb) returns boolean
  language sql immutable as $$
  select not exists (
    select from jsonb_array_elements(texts) t
    cross join lateral jsonb_path_query(data, (t ->> 'path')::jsonpath, '{}', true) v
    where jsonb_typeof(v) = coalesce(t ->> 'of', 'string')
      and case jsonb_typeof(v) when 'string' then length(v #>> '{}')
        when 'object' then (select count(*) from jsonb_object_keys(v))
        when 'array' then
          jsonb_array_length(v) - (select count(distinct i) from jsonb_array_elements(v) i) end
        not between (t -> 'length' ->> 0)::integer and (t -> 'length' ->> 1)::integer)
$$;

-- Returns whether the data satisfies a compiled schema. Written in PL/pgSQL to prevent inlining,
-- which would slow down types without a schema too.
create or replace function {schema}.data_fit(data jsonb, broken jsonpath, texts jsonb)
  returns boolean language plpgsql immutable as $$
begin
  if texts is null then
    return jsonb_path_match(data, broken, '{}', true) is not true;
  end if;
  return jsonb_path_match(data, broken, '{}', true) is not true and {schema}.texts_fit(data, texts);
end
$$;

-- Rejects an event that was not inserted because its type is undeclared or its data violates the
-- schema. Returns normally if only a warning is due. Schema violations from a watched table
-- (position 0) always just warn, because the write must not fail. That exemption applies only
-- inside a trigger, so that other callers cannot use it to bypass a schema.
create or replace function {schema}.check_unfit(type text, data jsonb, batch_position integer)
  returns void language plpgsql as $$
declare
  declared {schema}.event_type;
  problem text;
begin
  select * into declared from {schema}.event_type t where t.type = check_unfit.type;
  if not found then
    perform {schema}.check_undeclared(type, batch_position);
    return;
  elsif declared.rules is null or {schema}.data_fit(data, declared.broken, declared.texts) then
    -- The event is valid: its type has a backlog limit, or the relay has just declared it.
    return;
  end if;

  select format('data: %s must %s', case r ->> 'at' when '' then 'it' else r ->> 'at' end,
    r ->> 'must')
    into problem
    from jsonb_array_elements(declared.rules || coalesce(declared.texts, '[]')) r
    where case when r ? 'length' then not {schema}.texts_fit(data, jsonb_build_array(r))
      else jsonb_path_match(data, ('strict ' || (r ->> 'path'))::jsonpath, '{}', true) end
    limit 1;
  if problem is null then
    return;
  end if;

  if declared.schema_check = 'enforce'
      and (batch_position is distinct from 0 or pg_trigger_depth() = 0) then
    perform {schema}.refuse('PR002', 'data', problem,
      format('See the schema of %s: postrider types show %1$s', type), batch_position);
  end if;

  raise warning '%: %', type, problem;
end
$$;

-- Hashes an event's content, to recognize a repeated call. Trace headers are left out, because a
-- retried request has a new span. The planner inlines this function.
create or replace function {schema}.content_hash(
  type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea,
  content_type text) returns bytea language sql stable as $$
  select sha256(convert_to(jsonb_build_array(type, subject, data, encode(body, 'base64'),
    content_type, coalesce(key, subject), tenant,
    nullif(headers - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'))
$$;

-- Stores a caller-chosen id and returns whether the event is new. Rejects a known id with different
-- content.
create or replace function {schema}.claim_record_key(
  id uuid, hash bytea, seq bigint, occurred_at timestamptz, batch_position integer) returns boolean
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  known bytea;
begin
  perform {schema}.check_id_time(id, batch_position);
  loop
    insert into {schema}.record_key as k (id, content_hash, seq, occurred_at)
      values (claim_record_key.id, hash, claim_record_key.seq, claim_record_key.occurred_at)
      on conflict do nothing;
    if found then
      return true;
    end if;
    select k.content_hash into known from {schema}.record_key k where k.id = claim_record_key.id;
    exit when found;
    -- The row was deleted between the two statements, so the id is free again.
  end loop;

  if known = hash then
    return false;
  end if;

  perform {schema}.refuse('PR004', 'id',
    format('id: %s was already recorded with different content', id),
    'An id identifies one event; use a new id for a new event.', batch_position);
end
$$;

-- Returns the time in a UUIDv7, or null for another version. The planner inlines this function.
create or replace function {schema}.id_time(id text) returns timestamptz
  language sql immutable as $$
  select case when id ~* '^.{14}7.{4}[89ab]'
    then to_timestamp(('x' || left(replace(id, '-', ''), 12))::bit(48)::bigint / 1000.0) end
$$;

-- Rejects a caller-chosen UUIDv7 whose timestamp is not recent, because inboxes rely on it and
-- would treat the event as expired. Ids within the idempotency window are accepted, for retries.
create or replace function {schema}.check_id_time(id uuid, batch_position integer) returns void
  language plpgsql as $$
declare
  made_at timestamptz := {schema}.id_time(id::text);
begin
  if made_at is null then
    return;
  end if;
  if made_at < clock_timestamp() - (select s.idempotency_window from {schema}.setting s)
     or made_at > clock_timestamp() + interval '1 day' then
    perform {schema}.refuse('PR002', 'id',
      format('id: %s is a UUIDv7 dated %s', id, to_char(made_at at time zone 'UTC', 'YYYY-MM-DD')),
      'Consumers read the age of an event from its id. Use a new UUIDv7, '
      'or a UUID of another version.', batch_position);
  end if;
end
$$;

-- Generates a UUIDv7 for `occurred_at`: twelve hex digits of milliseconds (the first is 0 until the
-- year 2527), then the version. The planner inlines this function.
create or replace function {schema}.event_id(occurred_at timestamptz) returns uuid
  language sql volatile as $$
  select ('0' || to_hex(floor(date_part('epoch', occurred_at) * 1000)::bigint) || '7'
    || substr(gen_random_uuid()::text, 16))::uuid
$$;

-- Validates every field of an event and returns its `data`. Strings are checked inline first,
-- because a function call costs more than checking most of them.
create or replace function {schema}.checked_data(
  type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea,
  content_type text, batch_position integer) returns jsonb
  language plpgsql as $$
begin
  if starts_with(type, 'postrider.') then
    perform {schema}.check_undeclared(type, batch_position);
  end if;

  if ({schema}.is_name(subject, 1024) and {schema}.is_name(coalesce(key, subject), 1024)
      and (tenant = '' or {schema}.is_name(tenant, 255))) is not true then
    perform {schema}.check_text('subject', subject, 1024, batch_position);
    perform {schema}.check_text('key', coalesce(key, subject), 1024, batch_position);
    perform {schema}.check_text('tenant', tenant, 255, batch_position);
  end if;

  if body is not null or content_type is not null then
    perform {schema}.check_bytes(data, body, content_type, batch_position);
    perform {schema}.check_size('data', octet_length(body), batch_position);
  elsif data is null then
    perform {schema}.refuse('PR002', 'data', 'data: is missing',
      'JSON null is written ''null''::jsonb.', batch_position);
  elsif not {schema}.is_short(data) then
    perform {schema}.check_json('data', data, batch_position);
  end if;

  if not {schema}.is_trace_only(headers) then
    perform {schema}.check_headers(headers, batch_position);
  end if;

  return case when body is null then data end;
end
$$;

-- Obsolete functions. Dropped here rather than in a migration, so that their callers are replaced
-- in the same transaction.
drop function if exists {schema}.check_event(text, text, jsonb, text, text, jsonb, bytea,
  text, integer);
drop function if exists {schema}.check_size(integer, integer);

-- Public API: records an event in the caller's transaction, and returns its id.
-- - `type`: A declared event type, such as `order.placed`.
-- - `subject`: What the event is about, such as `order:42`.
-- - `data`: A JSON payload. Numbers keep their precision.
-- - `key`: The ordering key. By default it is the subject.
-- - `tenant`: The owner of the event. Leave it empty if you have no tenants.
-- - `headers`: An object of strings, up to 8 KiB. `content-type` and the prefixes `postrider-`,
--   `webhook-` and `ce-` are reserved.
-- - `id`: The event's id, by default a new UUIDv7. Repeating a call with the same id within
--   `idempotency_window` records nothing.
-- - `body`, `content_type`: A payload that is not JSON, and its media type.
-- - `batch_position`: Omit it. It is only for `record_many` and watched tables.
create or replace function {schema}.record(
  type text, subject text, data jsonb default '{}', key text default null, tenant text default '',
  headers jsonb default null, id uuid default null, body bytea default null,
  content_type text default null, batch_position integer default null) returns uuid
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  event_id uuid;
  seq bigint;
  occurred_at timestamptz;
  earlier_xid xid8 := pg_current_xact_id_if_assigned();
  batch_setting text;
begin
  -- Typical events pass without a call of another function. Each transaction sets up the whole of
  -- every expression that it reaches, so the optional fields have expressions of their own. The
  -- limit on `data` is never below 1024 bytes.
  if (body is null and content_type is null and {schema}.is_name(subject, 1024)
      and not starts_with(type, 'postrider.') and {schema}.is_short(data)) is not true then
    data := {schema}.checked_data(type, subject, data, key, tenant, headers, body, content_type,
      batch_position);
    headers := nullif(headers, '{}');
  elsif key is not null or tenant is distinct from '' or headers is not null then
    if ((key is null or {schema}.is_name(key, 1024))
        and (tenant = '' or {schema}.is_name(tenant, 255))) is not true then
      perform {schema}.check_text('key', coalesce(key, subject), 1024, batch_position);
      perform {schema}.check_text('tenant', tenant, 255, batch_position);
    end if;

    if headers is not null then
      if not {schema}.is_trace_only(headers) then
        perform {schema}.check_headers(headers, batch_position);
        headers := nullif(headers, '{}');
      end if;
    end if;
  end if;

  {draw_event_seq(variable => seq)};
  occurred_at := clock_timestamp();

  if id is null then
    event_id := {schema}.event_id(occurred_at);
  elsif {schema}.claim_record_key(id,
      {schema}.content_hash(type, subject, data, key, tenant, headers, body, content_type),
      seq, occurred_at, batch_position) then
    event_id := id;
  else
    return id;
  end if;

  -- Look up the type within the insert: a separate statement costs more than the lookup itself.
  insert into {schema}.event as e
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select seq, occurred_at, event_id, record.tenant, t.type, record.subject,
      coalesce(record.key, record.subject), record.data, record.body, record.content_type,
      record.headers
    from {schema}.event_type t where t.type = record.type and not t.is_limited
      and (t.rules is null or {schema}.data_fit(record.data, t.broken, t.texts));
  if not found then
    if earlier_xid is null then
      batch_setting := coalesce(current_setting('postrider.is_first_write', true), '');
      perform set_config('postrider.is_first_write', 'on', true);
    end if;
    perform {schema}.check_unfit(type, data, batch_position);
    perform {schema}.check_backlog(type, tenant, seq, batch_position);
    if earlier_xid is null then
      perform set_config('postrider.is_first_write', batch_setting, true);
    end if;

    insert into {schema}.event as e
        (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
      values (seq, occurred_at, event_id, record.tenant, record.type, record.subject,
        coalesce(record.key, record.subject), record.data, record.body, record.content_type,
        record.headers);
  end if;

  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);

  -- Every writer tries to share the wake lock. That fails only while a relay is asleep or about to
  -- sleep, and only then is a notification sent. If the notification queue is half full, none is
  -- sent and the relay finds the event by polling.
  if not pg_try_advisory_xact_lock_shared({bell_key}) then
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5 then
      perform pg_notify({channel}, 'owed');
    end if;
  end if;

  return event_id;
end
$$;

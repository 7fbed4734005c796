-- Turns a row of an adopted outbox table into an event, without recording it. The entry point is
-- `adopt_decode`, at the end, which the table's trigger, the takeover of older rows and the preview
-- all call. Wolverine and MassTransit are .NET libraries, whose messages must first be unpacked.
--
-- `fields` is a JSON object with the values that the adoption takes from the row's columns, such as
-- `id`, `type`, and `payload` or `bytes`; see `adopt_mapping.sql`. The event `e` has the type of an
-- `adoption_row`.
--
-- Nothing here may write. Each block that catches errors is a subtransaction, and one that writes
-- takes a transaction id. A writer that inserts many rows would take one for each.

-- Reads an unsigned little-endian integer of four bytes.
create or replace function {schema}.adopt_integer(bytes bytea, at integer) returns bigint
  language sql immutable as $$
  select get_byte(bytes, at) + get_byte(bytes, at + 1) * 256 + get_byte(bytes, at + 2) * 65536
    + get_byte(bytes, at + 3) * 16777216::bigint
$$;

-- Unpacks the Wolverine envelope in the field `bytes`, and returns the fields with its contents.
-- .NET's BinaryWriter has written it: the time in eight bytes, the number of headers in four, their
-- names and values, the length of the message in four, and the message.
create or replace function {schema}.adopt_wolverine(fields jsonb) returns jsonb
  language plpgsql stable as $$
declare
  envelope bytea := (fields ->> 'bytes')::bytea;
  -- The offset of the next byte to read.
  at integer := 12;
  size integer;
  texts text[] := '{}';
  headers jsonb;
  ticks bigint;
begin
  for n in 1..2 * {schema}.adopt_integer(envelope, 8) loop
    -- Each name and value begins with its length, which has seven bits in each byte. The eighth bit
    -- says that another byte follows.
    size := 0;
    for shift in 0..28 by 7 loop
      size := size | ((get_byte(envelope, at) & 127) << shift);
      at := at + 1;
      exit when get_byte(envelope, at - 1) < 128;
    end loop;

    texts := texts || convert_from(substr(envelope, at + 1, size), 'UTF8');
    at := at + size;
  end loop;

  -- The message must fill exactly the rest of the envelope.
  if {schema}.adopt_integer(envelope, at) <> length(envelope) - at - 4 then
    raise data_exception;
  end if;

  headers := jsonb_object(texts);

  -- Ticks are units of 100 ns since the year 1. The mask 2^30 - 1 removes the top two bits, which
  -- say that the time is in UTC.
  ticks := (({schema}.adopt_integer(envelope, 4) & 1073741823) << 32)
    + {schema}.adopt_integer(envelope, 0);

  -- A field of the mapping wins over the envelope's.
  return jsonb_build_object(
      -- Microseconds since 1970, whose start has this many ticks.
      'time', (ticks - 621355968000000000) / 10,
      'subject', coalesce(headers -> 'partition-key', headers -> 'group-id', headers -> 'saga-id'),
      'tenant', nullif(headers ->> 'tenant-id', '*DEFAULT*'),
      'content_type', headers -> 'content-type',
      'not_before', headers -> 'time-to-send',
      'headers', headers - '{id,content-type,attempts,accepted-content-types}'::text[]
        || jsonb_build_object('traceparent',
          substring(headers ->> 'parent-id', '^00-[0-9a-f-]{52}$')))
    || fields
    || jsonb_build_object('bytes', substr(envelope, at + 5));
exception when data_exception then
  raise 'payload: is not a Wolverine envelope';
end
$$;

-- Decodes a binary body, which MassTransit stores in its text column as Base64.
create or replace function {schema}.adopt_base64(payload text) returns bytea
  language plpgsql immutable as $$
begin
  return decode(payload, 'base64');
exception when data_exception then
  raise 'payload: is not Base64, although its content type is binary';
end
$$;

-- Returns the fields of a MassTransit row, with the message taken out of its JSON envelope or
-- decoded from Base64. Its types are URNs joined by semicolons, the most specific one first.
create or replace function {schema}.adopt_masstransit(fields jsonb) returns jsonb
  language plpgsql stable as $$
declare
  envelope jsonb;
  headers jsonb := (fields ->> 'headers')::jsonb;
begin
  if starts_with(fields ->> 'content_type', 'application/vnd.masstransit+json') then
    envelope := (fields ->> 'payload')::jsonb;
    fields := fields || jsonb_build_object(
      'content_type', 'application/json',
      'payload', case when fields ? 'verbatim'
        then ((fields ->> 'payload')::json -> 'message')::text
        else (envelope -> 'message')::text end);
  elsif fields ->> 'content_type' ~* '^[^;]*(msgpack|bson|\+aes)'
      and fields ->> 'payload' is not null then
    fields := fields - 'payload'
      || jsonb_build_object('bytes', {schema}.adopt_base64(fields ->> 'payload'));
  end if;

  return fields || jsonb_build_object(
    'type', regexp_replace(coalesce(nullif(fields ->> 'type', ''), envelope #>> '{messageType,0}'),
      'urn:message:|;.*', '', 'g'),
    'headers',
      jsonb_build_object('traceparent',
        substring(headers ->> 'MT-Activity-Id', '^00-[0-9a-f-]{52}$'))
      || headers);
end
$$;

-- Makes an object valid as headers: values become text without control characters, and reserved
-- names get a prefix. Raises the error of `check_headers` for anything but an object or null.
create or replace function {schema}.adopt_headers(headers jsonb) returns jsonb
  language plpgsql stable as $$
begin
  if jsonb_typeof(headers) not in ('object', 'null') then
    perform {schema}.check_headers(headers, null);
  end if;

  return (
    select jsonb_object_agg(
      case when h.key ~* '^(postrider-|webhook-|ce-|content-type$)' then 'outbox-' else '' end
        || regexp_replace(h.key, '[^A-Za-z0-9._-]', '-', 'g'),
      regexp_replace(h.value, '[\u0001-\u001f\u007f-\u009f]', ' ', 'g'))
    from jsonb_each_text(nullif(headers, 'null')) h
    where h.value is not null);
end
$$;

-- Parses a timestamp, or a Unix time in s, ms, us or ns, which has 10, 13, 16 or 19 digits. `rpad`
-- pads or cuts a Unix time to the 16 digits of microseconds.
create or replace function {schema}.adopt_time(value text) returns timestamptz
  language plpgsql stable as $$
begin
  if value ~ '^[0-9]{10}([0-9]{3})*$' then
    return timestamptz 'epoch' + rpad(value, 16, '0')::bigint * interval '1 microsecond';
  elsif value::timestamptz < 'epoch' then
    -- A placeholder, such as the default of a .NET DateTime.
    return null;
  end if;
  return value::timestamptz;
end
$$;

-- Returns the event with its payload. JSON becomes its `data`, unless it is to stay `verbatim`.
-- Anything else becomes its `body`, unchanged.
create or replace function {schema}.adopt_payload(e {schema}.adoption_row, fields jsonb)
  returns {schema}.adoption_row language plpgsql stable as $$
begin
  -- JSON is tried if the content type is `application/json` or empty. If the content type is null,
  -- JSON is tried unless the payload is binary.
  if coalesce(fields ->> 'content_type' ~* '^(application/json *(;.*)?)?$',
      fields ->> 'bytes' is null) then
    begin
      e.data := coalesce(fields ->> 'payload', convert_from((fields ->> 'bytes')::bytea, 'UTF8'),
        'null')::jsonb;
      if not fields ? 'verbatim' or coalesce(fields ->> 'payload', fields ->> 'bytes') is null then
        return e;
      end if;

      -- Valid JSON that is to stay verbatim becomes a body with JSON's content type.
      e.data := null;
      fields := fields || jsonb_build_object('content_type',
        coalesce(nullif(fields ->> 'content_type', ''), 'application/json'));
    exception when data_exception then null;
    end;
  end if;

  e.body := coalesce((fields ->> 'bytes')::bytea, convert_to(fields ->> 'payload', 'UTF8'), '');
  e.content_type := coalesce(nullif(fields ->> 'content_type', ''),
    case when fields ? 'bytes' then 'application/octet-stream'
      else 'text/plain; charset=utf-8' end);
  return e;
end
$$;

-- Returns the event for a row. An invalid row must not fail the application's insert, so any error
-- about the row is caught at the end, and returned as the event's `problem`. `origin` names the
-- table, and `seen_at` is the latest time that the event can have.
create or replace function {schema}.adopt_decode(origin text, fields jsonb, seen_at timestamptz)
  returns {schema}.adoption_row language plpgsql as $$
declare
  e {schema}.adoption_row;
  id text := fields ->> 'id';
begin
  if fields ->> 'layout' in ('wolverine', 'masstransit') then
    fields := case fields ->> 'layout' when 'wolverine' then {schema}.adopt_wolverine(fields)
      else {schema}.adopt_masstransit(fields) end;
  end if;

  -- Characters that a type cannot have become dots.
  e.type := btrim(regexp_replace(fields ->> 'type', '[^A-Za-z0-9_\u0080-\U0010ffff-]+', '.', 'g'),
    '.');
  e.subject := coalesce(nullif(fields ->> 'subject', ''), e.type);
  e.key := coalesce(nullif(fields ->> 'key', ''), e.subject);
  e.tenant := coalesce(fields ->> 'tenant', '');

  -- One cheap check spares most rows the three calls of `watch_fit`, which makes any text valid.
  if not {schema}.is_name(e.subject || e.key || e.tenant, 255) then
    e.subject := {schema}.watch_fit(e.subject, 1024);
    e.key := {schema}.watch_fit(e.key, 1024);
    e.tenant := coalesce({schema}.watch_fit(nullif(e.tenant, ''), 255), '');
  end if;

  e := {schema}.adopt_payload(e, fields);
  e.headers := coalesce(jsonb_strip_nulls(fields -> 'named'), '{}');

  -- A UUID becomes the event's id. From any other id, one is derived.
  if {schema}.adopt_is_uuid(id) then
    e.event_id := id::uuid;
  elsif id <> '' then
    -- The time is part of the hash, because a table whose sequence was restarted repeats its ids.
    -- `adopt_record` later makes the id differ between databases.
    e.event_id := {schema}.adopt_hash(concat_ws(' ', origin, id, fields ->> 'time'));
    e.headers := e.headers || jsonb_build_object('outbox-id', id);
  else
    -- `adopt_fields_sql` yields null if the row lacks a mapped column.
    raise '%', case when fields is null
      then 'a column was renamed or dropped: adopt the table again'
      else 'id: is empty' end;
  end if;

  e.occurred_at := least(seen_at,
    case when fields ? 'time' then {schema}.adopt_time(fields ->> 'time') end);

  if fields ->> 'trace' <> '' then
    -- Debezium's column holds Java properties, one of which is the W3C header.
    e.headers := jsonb_strip_nulls(jsonb_build_object('traceparent',
      substring(fields ->> 'trace', '(?n)^(?:traceparent=)?(00-[0-9a-f-]{52})\r?$'))) || e.headers;
  end if;

  if fields ->> 'headers' <> '' then
    e.headers := coalesce({schema}.adopt_headers((fields ->> 'headers')::jsonb), '{}') || e.headers;
  end if;

  -- The full check of `record` is slow, so a typical row skips it. The parentheses describe such a
  -- row, and the check runs if they are false or null. A typical row has only mapped headers, whose
  -- names were checked with the mapping, and whose values are short and free of control characters
  -- (which JSON prints with a backslash). It has short JSON data, its type is not reserved, and it
  -- is not scheduled.
  if (fields ->> 'headers' is null
      and e.headers::text !~ '[\\\u007f-\u009f]'
      and pg_column_size(e.headers) < 2000
      and {schema}.is_short(e.data)
      and not starts_with(e.type, 'postrider.')
      and not fields ? 'not_before') is not true then
    perform {schema}.check_text('type', e.type, 255, null);
    -- The header that `adopt_record` adds counts towards the limit, here with the longest id.
    perform {schema}.checked_data(e.type, e.subject, coalesce(e.data, '{}'), e.key, e.tenant,
      e.headers || '{"outbox-adoption": "2147483647"}', e.body, e.content_type, null);
    if (fields ->> 'not_before')::timestamptz > clock_timestamp() then
      raise 'the message is scheduled for %', (fields ->> 'not_before')::timestamptz;
    end if;
  end if;

  -- The type must be declared, and the data must fit its schema.
  perform from {schema}.event_type t
    where t.type = e.type and (t.rules is null or {schema}.data_fit(e.data, t.broken, t.texts));
  if not found then
    -- `check_unfit` would reject an undeclared type too. But it searches for a similar type to
    -- suggest, which is too slow to do for each row.
    if e.type ~ '^[A-Za-z0-9_.-]{1,255}$'
        and not exists (select from {schema}.event_type t where t.type = e.type)
        and not (select s.undeclared_types from {schema}.setting s) then
      raise 'type: % is not declared', e.type;
    end if;
    perform {schema}.check_unfit(e.type, e.data, null);
  end if;

  return e;
exception
  -- These errors say nothing about the row.
  when lock_not_available or transaction_rollback then
    raise;

  -- The row keeps its key and tenant, so that later rows of that key can wait behind it.
  when others then
    e.problem := left(sqlerrm, 1000);
    e.key := {schema}.watch_fit(e.key, 1024);
    e.tenant := coalesce(
      {schema}.watch_fit(nullif(coalesce(e.tenant, fields ->> 'tenant'), ''), 255), '');
    e.occurred_at := coalesce(e.occurred_at, seen_at);
    return e;
end
$$;

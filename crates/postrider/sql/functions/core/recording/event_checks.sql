-- The checks of an event's fields, of its type, and of its data against the type's schema. Jobs use
-- those of texts and headers too.
--
-- A `check_` function raises an error through `refuse`. Its `batch_position` is the position in a
-- batch, null for a single call, or 0 for the trigger of a watched table.
--
-- A type's JSON Schema is stored in three compiled forms, as columns of `event_type`:
--
--   broken  one JSON path predicate, which is true if the data violates the schema
--   rules   the same conditions one by one, with the words for an error; null if nothing is checked
--   texts   the rules that no JSON path can express; see `texts_fit`
--
-- In calls of `jsonb_path_` functions, `'{}', true` passes no variables and suppresses errors.

-- Returns whether a text is a valid name: not empty, within `bytes_max`, and free of control
-- characters. The planner inlines this function.
create or replace function {schema}.is_name(value text, bytes_max integer) returns boolean
  language sql immutable as $$
  select value ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length(value) <= bytes_max
$$;

-- Rejects a text that fails `is_name`, and says why. Only a tenant may be empty.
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

-- Returns whether the headers are a lone `traceparent`, which is common and needs no further check.
--
-- A `traceparent` has 55 bytes. The `like` pattern allows exactly 55 characters between the quotes,
-- so a value of that length leaves no room for another header. One regular expression with `{55}`
-- would cost several times as much. The planner inlines this function.
create or replace function {schema}.is_trace_only(headers jsonb) returns boolean
  language sql stable as $$
  select pg_column_size(headers) <= 100
    and headers::text like '{"traceparent": "' || repeat('_', 55) || '"}'
    and octet_length(headers ->> 'traceparent') = 55
    and headers ->> 'traceparent' ~ '^[0-9a-f-]+$'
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

  -- Rejects headers that are far over the limit before the loop reads them. Strings are stored in
  -- at most twice the bytes of their text, so half the stored size is a lower bound.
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

    -- Only the trigger of a watched table, which passes the position 0, may set this header.
    continue when header.name = 'postrider-tombstone'
      and batch_position = 0 and pg_trigger_depth() > 0
      and header.value::text ~ '^"[a-z,]{1,18}"$';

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

-- Validates every field of an event. Returns its `data`, or null if it has a `body`. Strings are
-- checked inline first, because a function call costs more than checking most of them.
create or replace function {schema}.checked_data(
  type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea,
  content_type text, batch_position integer) returns jsonb
  language plpgsql as $$
begin
  if starts_with(type, 'postrider.') then
    perform {schema}.check_undeclared(type, batch_position);
  end if;

  -- If this quick test fails or is null, `check_text` raises the error for the field at fault.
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

  -- For null headers the condition is null, and nothing is checked.
  if not {schema}.is_trace_only(headers) then
    perform {schema}.check_headers(headers, batch_position);
  end if;

  return case when body is null then data end;
end
$$;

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

-- Checks a type that is reserved or not declared. Rejects it, unless it is a valid name outside
-- `postrider.` and the setting `undeclared_types` allows it.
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
      case
        when nearest is not null then 'Similar declared types: ' || nearest || '.'
        when exists (select from {schema}.event_type)
          then 'No declared type is similar: see `postrider types list`.'
        else 'No type is declared yet: see `postrider types declare`.'
      end,
      batch_position);
  end if;
end
$$;

-- Returns whether the data meets those rules of a schema that no JSON path can express. Each rule
-- in the array `texts` has these members:
--
--   path    selects the values to check
--   of      their JSON type, by default 'string'. Values of other types pass
--   length  the least and the most characters of a string, properties of an object, or duplicate
--           items of an array
create or replace function {schema}.texts_fit(data jsonb, texts jsonb) returns boolean
  language sql immutable as $$
  select not exists (
    select from jsonb_array_elements(texts) rule
    cross join lateral jsonb_path_query(data, (rule ->> 'path')::jsonpath, '{}', true) v
    where jsonb_typeof(v) = coalesce(rule ->> 'of', 'string')
      and case jsonb_typeof(v)
        when 'string' then length(v #>> '{}')
        when 'object' then (select count(*) from jsonb_object_keys(v))
        when 'array' then
          jsonb_array_length(v) - (select count(distinct i) from jsonb_array_elements(v) i)
      end not between (rule -> 'length' ->> 0)::integer and (rule -> 'length' ->> 1)::integer)
$$;

-- Returns whether the data satisfies a compiled schema. Only a `broken` that is true is a
-- violation, and not one that is null or unknown. Written in PL/pgSQL to prevent inlining, which
-- would slow down types without a schema too.
create or replace function {schema}.data_fit(data jsonb, broken jsonpath, texts jsonb)
  returns boolean language plpgsql immutable as $$
begin
  if texts is null then
    return jsonb_path_match(data, broken, '{}', true) is not true;
  end if;
  return jsonb_path_match(data, broken, '{}', true) is not true and {schema}.texts_fit(data, texts);
end
$$;

-- Checks an event that `record` could not insert at once. Rejects it if its type may not be
-- recorded, or if its data violates an enforced schema. Another violation raises a warning.
--
-- A violation from a watched table (position 0) always just warns, because the application's write
-- must not fail. That exemption applies only inside a trigger (`pg_trigger_depth() > 0`), so that
-- other callers cannot pass 0 to bypass a schema.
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
    -- The event is valid. `record` did not insert it only because its type has a backlog limit, or
    -- was declared a moment later.
    return;
  end if;

  -- Describes the first rule that the data breaks, from the rule's members `at` (where in the data,
  -- or '' for all of it) and `must` (what it demands). A rule with a `length` is one for
  -- `texts_fit`. Any other has a `path` that is true for a violation.
  select format('data: %s must %s',
    case rule ->> 'at' when '' then 'it' else rule ->> 'at' end, rule ->> 'must')
  into problem
  from jsonb_array_elements(declared.rules || coalesce(declared.texts, '[]')) rule
  where case
    when rule ? 'length' then not {schema}.texts_fit(data, jsonb_build_array(rule))
    else jsonb_path_match(data, ('strict ' || (rule ->> 'path'))::jsonpath, '{}', true)
  end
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

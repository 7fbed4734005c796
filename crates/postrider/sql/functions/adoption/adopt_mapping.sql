-- Works out which columns of an application's outbox table make up an event, and compiles that into
-- SQL for the adoption's trigger and for the queries that read existing rows. The choice of columns
-- is the *mapping*. It is guessed from their names, and the user can override each member.
--
-- A mapping is a JSON object. These members describe the table:
--
--   layout                   the library that has created it, or 'custom'
--   order                    the column that orders its rows
--   only                     `COLUMN=PATTERN`, which selects the rows to forward
--   unsent                   an SQL condition for the rows that the old relay has not sent
--   request_id, destination  the columns that tell MassTransit's events from its other rows
--   verbatim                 present if a JSON payload is to be kept byte for byte
--
-- Every other member is a template for a field of the event, such as `order:{id}`, or for one
-- header if it is named `header:NAME`.
--
-- The generated SQL reads a row in two steps. The row's `source` is a JSON object with the text of
-- each column. Its `fields` are the templates filled in from that: if the mapping's `subject` is
-- `order:{id}`, and `id` is 7 in `source`, then `subject` is `order:7` in `fields`.

-- Returns the first of `names` that is a column, of one of the `types` if they are given. `names`
-- are separated by spaces. Case and underscores are ignored, because ORMs vary in both.
create or replace function {schema}.adopt_column(
  relation regclass, names text, types regtype[] default null)
  returns text language sql stable as $$
  select a.attname::text
  from string_to_table(names, ' ') with ordinality n(name, place)
  join pg_attribute a on a.attrelid = relation and a.attnum > 0 and not a.attisdropped
    and replace(lower(a.attname), '_', '') = n.name
  where types is null or a.atttypid = any(types)
  order by n.place, a.attnum limit 1
$$;

-- Recognizes the library that created a table.
create or replace function {schema}.adopt_layout(relation regclass) returns text
  language sql stable as $$
  select case
    when exact_names @> '{id,aggregatetype,aggregateid,payload}' then 'debezium'
    when loose_names @> '{id,ownerid,destination,body,messagetype}' then 'wolverine'
    when loose_names @> '{sequencenumber,messageid,senttime,contenttype,body}' then 'masstransit'
    when loose_names @> '{id,listenerid,eventtype,serializedevent,publicationdate}' then 'modulith'
    else 'custom'
  end
  from (
    select array_agg(a.attname::text) as exact_names,
      array_agg(replace(lower(a.attname), '_', '')) as loose_names
    from pg_attribute a
    where a.attrelid = relation and a.attnum > 0 and not a.attisdropped
  ) c
$$;

-- Returns the mapping that a layout's column names suggest.
create or replace function {schema}.adopt_defaults(relation regclass, layout text) returns jsonb
  language plpgsql stable as $$
declare
  guessed jsonb;
begin
  -- Each field with the usual names of its column. A row applies to one layout, or to all if its
  -- first value is null. The fields `aggregate`, `sent_time` and `correlation` only serve to
  -- compose others below.
  select jsonb_strip_nulls(
    jsonb_object_agg(d.field, '{' || {schema}.adopt_column(relation, d.names) || '}'))
  into guessed
  from (values
    (null, 'id', 'eventid messageid uuid id'),
    (null, 'type', 'eventtype messagetype type eventname topic'),
    (null, 'payload', 'payload serializedevent body data content'),
    (null, 'time',
      'occurredat occurredon occurredonutc createdat insertedat publicationdate timestamp'),
    (null, 'content_type', 'contenttype'),
    (null, 'headers', 'headers'),
    (null, 'tenant', 'tenantid tenant'),
    (null, 'aggregate', 'aggregatetype'),
    (null, 'subject', 'aggregateid subject partitionkey key'),
    (null, 'trace', 'tracingspancontext traceparent'),
    ('debezium', 'key', 'aggregateid'),
    ('debezium', 'header:id', 'id'),
    ('wolverine', 'header:destination', 'destination'),
    ('masstransit', 'sent_time', 'senttime'),
    ('masstransit', 'correlation', 'correlationid'),
    ('masstransit', 'request_id', 'requestid'),
    ('masstransit', 'destination', 'destinationaddress'),
    ('masstransit', 'not_before', 'enqueuetime'),
    ('masstransit', 'header:destination', 'destinationaddress'),
    ('masstransit', 'header:correlation-id', 'correlationid'),
    ('masstransit', 'header:conversation-id', 'conversationid'),
    ('modulith', 'header:listener', 'listenerid')
  ) d(of_layout, field, names)
  where coalesce(d.of_layout, layout) = layout;

  if layout = 'wolverine' then
    -- This layout's optional timestamp column is only for recovery. The envelope has the time of
    -- the message.
    guessed := guessed - 'time';
  end if;

  -- A composed field replaces the guess of the same name, unless it is null for lack of a column.
  return guessed - '{aggregate,sent_time,correlation}'::text[]
    || jsonb_strip_nulls(jsonb_build_object(
      'layout', layout,
      'time', guessed ->> 'sent_time',
      'subject', coalesce(
        guessed ->> 'correlation',
        (guessed ->> 'aggregate') || ':' || (guessed ->> 'subject')),
      'type', case layout when 'debezium'
        then (guessed ->> 'aggregate') || coalesce('.' || (guessed ->> 'type'), '') end,
      'order', {schema}.adopt_column(relation, 'sequencenumber seq position id', '{int4,int8}'),

      -- The condition for unsent rows. It tests a column with the time of sending, or else one with
      -- a flag. A table with neither may have a layout in which no row is unsent, or every row.
      'unsent', coalesce(
        quote_ident({schema}.adopt_column(relation,
          'completiondate sentat publishedat processedat '
          'processedon processedonutc dispatchedat deliveredat')) || ' is null',
        quote_ident({schema}.adopt_column(relation,
          'sent published processed dispatched delivered', '{bool}')) || ' is not true',
        case
          -- Debezium reads the WAL and marks nothing.
          when layout = 'debezium' then 'false'
          -- Wolverine and MassTransit delete the rows that they have sent.
          when layout in ('wolverine', 'masstransit') then 'true'
        end)));
end
$$;

-- Validates one member of a mapping, and turns a bare column name into a template.
create or replace function {schema}.adopt_member(relation regclass, field text, value text)
  returns text language plpgsql as $$
begin
  if octet_length(value) > 4096 then
    perform {schema}.refuse('PR002', field,
      format('%s: is %s bytes long; the limit is 4096', field, octet_length(value)));
  elsif field in ('layout', 'unsent') then
    return value;
  elsif field = 'only' and value !~ '.=.' then
    perform {schema}.refuse('PR002', field, 'only: must be COLUMN=VALUE');
  elsif field in ('order', 'only') then
    perform {schema}.watch_column(relation, split_part(value, '=', 1), field);
    return value;
  elsif starts_with(field, 'header:') then
    perform {schema}.check_headers(jsonb_build_object(substr(field, 8), ''), null);
  end if;

  -- A value without braces is a column if the field cannot be a constant, or if there is a column
  -- of that name.
  if value !~ '[{}]'
      and (field in ('id', 'payload', 'time', 'headers') or exists (
        select from pg_attribute a
        where a.attrelid = relation and a.attnum > 0 and a.attname = value)) then
    value := '{' || value || '}';
  end if;

  if regexp_replace(value, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform {schema}.refuse('PR002', field,
      format('%s: %s has an unmatched brace', field, to_json(value)),
      'Columns are written in braces, such as order:{id}.');
  elsif field = 'payload' and value !~ '^\{[^{}]+\}$' then
    perform {schema}.refuse('PR002', field, 'payload: must be one column');
  end if;

  perform {schema}.watch_column(relation, p.name, field)
    from unnest({schema}.watch_parts(value)) p(name);
  return value;
end
$$;

-- Completes and validates a mapping. An empty member of `given` removes the default.
create or replace function {schema}.adopt_mapping(relation regclass, given jsonb) returns jsonb
  language plpgsql as $$
declare
  layout text := coalesce(given ->> 'layout', {schema}.adopt_layout(relation));
  mapping jsonb;
  field text;
begin
  if layout not in ('debezium', 'wolverine', 'masstransit', 'modulith', 'custom') then
    perform {schema}.refuse('PR002', 'layout',
      format('layout: %s is not one of debezium, wolverine, masstransit, modulith, custom',
        to_json(layout)));
  end if;

  select jsonb_object_agg(f.key, {schema}.adopt_member(relation, f.key, f.value)) into mapping
    from jsonb_each_text({schema}.adopt_defaults(relation, layout) || jsonb_strip_nulls(given)) f
    where f.value <> '';

  foreach field in array '{id,type,payload}'::text[] loop
    -- Older MassTransit tables have the type only in the envelope.
    continue when mapping ? field or (layout, field) = ('masstransit', 'type');
    perform {schema}.refuse('PR002', field,
      format('%s: no column of %s was recognized', field, relation),
      (select format('Name one with --%s: %s.',
         field, string_agg(a.attname, ', ' order by a.attnum))
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  end loop;

  if not mapping ? 'unsent' then
    perform {schema}.refuse('PR002', 'unsent',
      format('unsent: cannot tell which rows of %s were sent', relation),
      'Give a condition such as --unsent "status = ''new''", '
      'or --unsent true if sent rows are deleted.');
  end if;

  -- Large objects are refused. The trigger has the rights of Postrider's owner, so it would read
  -- any object whose oid a writer inserts.
  select f.key into field
    from jsonb_each_text(mapping - 'unsent') f, unnest({schema}.watch_parts(f.value)) p(name)
    where ({schema}.watch_type(relation, p.name)).id = 'oid'::regtype
      and f.key in ('payload', 'headers');
  if found then
    perform {schema}.refuse('PR002', field,
      format('%s: %s holds large objects (oid)', field, mapping ->> field),
      'Store the value in a text, jsonb or bytea column; in JPA, remove @Lob.');
  end if;

  -- A binary payload becomes the field `bytes`.
  if ({schema}.watch_type(relation, btrim(mapping ->> 'payload', '{}'))).id = 'bytea'::regtype then
    mapping := mapping - 'payload' || jsonb_build_object('bytes', mapping -> 'payload');
  end if;

  -- If `only` selects rows by their destination, the member `destination` is removed, so that
  -- `adopt_only_sql` does not also guess from it which rows are events. Removing '' changes
  -- nothing.
  return mapping - case
    when '{' || split_part(mapping ->> 'only', '=', 1) || '}' = mapping ->> 'destination'
      then 'destination'
    else ''
  end;
end
$$;

-- Returns the expression that turns the row `new` into its `source`. It uses only output functions,
-- so no cast written by the table's owner runs with the rights of Postrider's owner.
create or replace function {schema}.adopt_source_sql(relation regclass) returns text
  language sql stable as $$
  select format(E'jsonb_object(array[\n      %s])', string_agg(
    format('%1$L, case when num_nulls(new.%1$I) = 0 then concat(new.%1$I) end', a.attname),
    E',\n      ' order by a.attnum))
  from pg_attribute a
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v'
$$;

-- Returns the expression that turns `source` into `fields`. The mapped headers are together in the
-- field `named`. The expression yields null if `source` lacks a column that a template names, as
-- after a rename.
create or replace function {schema}.adopt_fields_sql(mapping jsonb) returns text
  language sql stable as $$
  with field as (
    select f.key as name, starts_with(f.key, 'header:') as is_header, parts,
      case
        -- A constant.
        when parts = '{}' then quote_literal(f.value)
        -- One column, which may be null.
        when f.value = '{' || parts[1] || '}' then format('source ->> %L', parts[1])
        -- A text with columns: `order:{id}` becomes `format('order:%s', source ->> 'id')`.
        else format('format(%L%s)',
          regexp_replace(replace(f.value, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
          (select string_agg(format(', source ->> %L', p.name), '' order by p.place)
           from unnest(parts) with ordinality p(name, place)))
      end as value
    from jsonb_each_text(mapping - '{order,only,unsent}'::text[]) f,
      {schema}.watch_parts(f.value) parts
  )

  select format(E'case when source ?& %L then jsonb_build_object(\n    %s%s) end',
    array(select distinct unnest(f.parts) from field f order by 1),
    string_agg(format('%L, %s', name, value), E',\n    ') filter (where not is_header),
    -- A header's name begins after the seven characters of `header:`.
    E',\n    ''named'', jsonb_object(array['
      || string_agg(format('%L, %s', substr(name, 8), value), ', ') filter (where is_header)
      || '])')
  from field
$$;

-- Returns the condition on `new` that selects the rows to forward, or null for all rows.
create or replace function {schema}.adopt_only_sql(mapping jsonb) returns text
  language sql stable as $$
  select string_agg(c.condition, ' and ')
  from (
    -- `only` is `COLUMN=PATTERN`, in which `*` is the only wildcard. So the wildcards of `like` are
    -- escaped, and `*` becomes `%`.
    select format('concat(new.%I) like %L', part[1],
      replace(regexp_replace(part[2], '[%_\\]', '\\\&', 'g'), '*', '%'))
    from regexp_match(mapping ->> 'only', '^([^=]+)=(.*)$') part
    where part is not null

    union all

    -- MassTransit's responses have a request id, and its events have none.
    select format('num_nulls(new.%I) = 1', btrim(mapping ->> 'request_id', '{}'))
    where mapping ? 'request_id'

    union all

    -- MassTransit's commands go to queues. An event has no destination, or goes to an exchange
    -- named `Namespace:Type`, or to a topic. The pattern has an alternative for each of the three.
    select format('concat(new.%I) ~* %L', btrim(mapping ->> 'destination', '{}'),
      '^$|^[^/]*//[^/]*/[^?]*(:|%3A)|[?&]type=topic')
    where mapping ? 'destination'
  ) c(condition)
$$;

-- Returns a query for the rows to forward that meet `condition`. Its columns are `source`,
-- `fields`, and two to sort by: `place` is the mapping's `order` column, or 0 without one, and
-- `address` is the row's `ctid`. A line break follows `condition`, which is the user's SQL and may
-- end in a comment. `offset 0` keeps the planner from building `source` again for each field.
create or replace function {schema}.adopt_rows_sql(relation regclass, mapping jsonb, condition text)
  returns text language sql stable as $$
  select format(
    E'select s.*, %s as fields from (select %s as source, %s as place, new.ctid as address '
      'from %s new where (%s\n) and %s offset 0) s',
    {schema}.adopt_fields_sql(mapping),
    {schema}.adopt_source_sql(relation),
    coalesce('new.' || quote_ident(mapping ->> 'order'), '0'),
    -- If row security applies to this role, reading the table would fail, because the callers set
    -- `row_security = off`. An empty set then stands in for the table. `adopt_row` allows that only
    -- if `unsent` is `false`, so that no existing row is needed.
    case when row_security_active(relation)
      then format('(select *, null::tid as ctid from jsonb_populate_recordset(null::%s, ''[]''))',
        relation)
      else relation::text end,
    condition,
    coalesce({schema}.adopt_only_sql(mapping), 'true'))
$$;

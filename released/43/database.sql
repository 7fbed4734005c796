SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA postrider;

CREATE DOMAIN postrider.event_headers AS jsonb
	CONSTRAINT headers_are_an_object CHECK ((jsonb_typeof(VALUE) = 'object'::text));

CREATE DOMAIN postrider.event_key AS text
	CONSTRAINT key_fits CHECK (((octet_length(VALUE) >= 1) AND (octet_length(VALUE) <= 1024)));

CREATE DOMAIN postrider.event_subject AS text
	CONSTRAINT subject_fits CHECK (((octet_length(VALUE) >= 1) AND (octet_length(VALUE) <= 1024)));

CREATE DOMAIN postrider.event_tenant AS text
	CONSTRAINT tenant_fits CHECK ((octet_length(VALUE) <= 255));

CREATE TYPE postrider.exposure AS ENUM (
    'internal',
    'external'
);

CREATE DOMAIN postrider.inbox_consumer AS text COLLATE pg_catalog."C"
	CONSTRAINT consumer_is_well_formed CHECK ((VALUE ~ '^[A-Za-z0-9._-]{1,128}$'::text));

CREATE DOMAIN postrider.inbox_replay AS text COLLATE pg_catalog."C"
	CONSTRAINT replay_is_short CHECK ((octet_length(VALUE) <= 128));

CREATE TYPE postrider.job_origin AS ENUM (
    'fanout',
    'replay',
    'redeliver',
    'test',
    'enqueue'
);

CREATE TYPE postrider.job_state AS ENUM (
    'pending',
    'running',
    'completed',
    'discarded',
    'cancelled'
);

CREATE TYPE postrider.lane_held AS ENUM (
    'paused',
    'failing',
    'blocked',
    'parked'
);

CREATE FUNCTION postrider.add_counts(one jsonb, other jsonb) RETURNS jsonb
    LANGUAGE sql IMMUTABLE
    AS $$
  select jsonb_object_agg(n, coalesce((one ->> n)::bigint, 0) + coalesce((other ->> n)::bigint, 0))
  from unnest('{events,skipped_events,jobs,cancelled_jobs,endpoints,other_rows}'::text[]) n
$$;

CREATE FUNCTION postrider.adopt_begin(relation regclass, given jsonb) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET row_security TO 'off'
    SET lock_timeout TO '50ms'
    AS $$
declare
  a "postrider".adoption;
  statement text;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      lock table "postrider".adoption in exclusive mode;
      a := "postrider".adopt_row(relation, given);
      foreach statement in array "postrider".adopt_statements(a, relation) loop
        execute statement;
      end loop;
      update "postrider".adoption k set mapping = a.mapping, phase = a.phase, continued_at = a.continued_at
        where k.id = a.id;
      if not found then
        insert into "postrider".adoption select (a).*;
        perform setval('"postrider".adoption_id_seq', a.id);
      end if;
      return a.id;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.adopt_column(relation regclass, names text, types regtype[] DEFAULT NULL::regtype[]) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select a.attname::text from string_to_table(names, ' ') with ordinality n(name, place)
  join pg_attribute a on a.attrelid = relation and a.attnum > 0 and not a.attisdropped
    and replace(lower(a.attname), '_', '') = n.name
  where types is null or a.atttypid = any(types)
  order by n.place, a.attnum limit 1
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE postrider.adoption (
    id integer NOT NULL,
    schema_name text NOT NULL,
    table_name text NOT NULL,
    mapping jsonb NOT NULL,
    phase text NOT NULL,
    taken_over bigint NOT NULL,
    adopted_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone,
    continued_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT phase_is_known CHECK ((phase = ANY (ARRAY['copying'::text, 'draining'::text, 'forwarding'::text])))
);

CREATE FUNCTION postrider.adopt_copy(a postrider.adoption, relation regclass) RETURNS void
    LANGUAGE plpgsql
    SET enable_nestloop TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  unsent record;
begin
  for unsent in execute format('select u.source, e from (%2$s) u
      cross join lateral %1$s.adopt_decode($2, u.fields, now()) e
      where not exists (select from %1$s.adoption_row r where r.adoption_id = $1 and %3$s = u.fields)
      order by u.place, e.occurred_at, u.address',
      '"postrider"', "postrider".adopt_rows_sql(relation, a.mapping, a.mapping ->> 'unsent'),
      "postrider".adopt_fields_sql(a.mapping))
    using a.id, format('%I.%I', a.schema_name, a.table_name)
  loop
    perform "postrider".adopt_keep(a.id, false, unsent.source, unsent.e);
  end loop;
end
$_$;

CREATE TABLE postrider.adoption_row (
    id bigint NOT NULL,
    adoption_id integer NOT NULL,
    is_new boolean NOT NULL,
    source jsonb NOT NULL,
    problem text,
    event_id uuid,
    occurred_at timestamp with time zone NOT NULL,
    type text,
    tenant text NOT NULL,
    subject text,
    key text,
    data jsonb,
    body bytea,
    content_type text,
    headers jsonb
);

CREATE FUNCTION postrider.adopt_decode(origin text, fields jsonb, seen_at timestamp with time zone) RETURNS postrider.adoption_row
    LANGUAGE plpgsql
    AS $_$
declare
  e "postrider".adoption_row;
  id text := fields ->> 'id';
begin
  if fields ->> 'layout' in ('wolverine', 'masstransit') then
    fields := case fields ->> 'layout' when 'wolverine' then "postrider".adopt_wolverine(fields)
      else "postrider".adopt_masstransit(fields) end;
  end if;
  e.type := btrim(regexp_replace(fields ->> 'type', '[^A-Za-z0-9_\u0080-\U0010ffff-]+', '.', 'g'), '.');
  e.subject := coalesce(nullif(fields ->> 'subject', ''), e.type);
  e.key := coalesce(nullif(fields ->> 'key', ''), e.subject);
  e.tenant := coalesce(fields ->> 'tenant', '');
  if not "postrider".is_name(e.subject || e.key || e.tenant, 255) then
    e.subject := "postrider".watch_fit(e.subject, 1024);
    e.key := "postrider".watch_fit(e.key, 1024);
    e.tenant := coalesce("postrider".watch_fit(nullif(e.tenant, ''), 255), '');
  end if;
  e := "postrider".adopt_payload(e, fields);
  e.headers := coalesce(jsonb_strip_nulls(fields -> 'named'), '{}');
  if id ~* '^[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}$' then
    e.event_id := id::uuid;
  elsif id <> '' then
    -- A UUIDv8. The time tells rows apart after the table's sequence was restarted.
    e.event_id := overlay(overlay(left(encode(sha256(convert_to(
      concat_ws(' ', origin, id, fields ->> 'time'), 'UTF8')), 'hex'), 32) placing '8' from 13) placing '8' from 17);
    e.headers := e.headers || jsonb_build_object('outbox-id', id);
  else
    raise '%', case when fields is null then 'a column was renamed or dropped: adopt the table again'
      else 'id: is empty' end;
  end if;
  e.occurred_at := least(seen_at, case when fields ? 'time' then "postrider".adopt_time(fields ->> 'time') end);
  if fields ->> 'headers' <> '' then
    e.headers := coalesce("postrider".adopt_headers((fields ->> 'headers')::jsonb), '{}') || e.headers;
  end if;
  -- Typical rows skip the full check: the names of mapped headers were checked with the mapping.
  if (fields ->> 'headers' is null and e.headers::text !~ '[\\\u007f-\u009f]' and pg_column_size(e.headers) < 2000
      and "postrider".is_short(e.data) and not starts_with(e.type, 'postrider.') and not fields ? 'not_before')
      is not true then
    perform "postrider".check_text('type', e.type, 255, null);
    -- The header that `adopt_record` adds counts towards the limit.
    perform "postrider".checked_data(e.type, e.subject, coalesce(e.data, '{}'), e.key, e.tenant,
      e.headers || '{"outbox-adoption": "2147483647"}', e.body, e.content_type, null);
    if (fields ->> 'not_before')::timestamptz > clock_timestamp() then
      raise 'the message is scheduled for %', (fields ->> 'not_before')::timestamptz;
    end if;
  end if;
  perform from "postrider".event_type t
    where t.type = e.type and (t.rules is null or "postrider".data_fit(e.data, t.broken, t.texts));
  if not found then
    -- `check_unfit` would search for similar types, which is too slow to do for each row.
    if e.type ~ '^[A-Za-z0-9_.-]{1,255}$' and not exists (select from "postrider".event_type t where t.type = e.type)
        and not (select s.undeclared_types from "postrider".setting s) then
      raise 'type: % is not declared', e.type;
    end if;
    perform "postrider".check_unfit(e.type, e.data, null);
  end if;
  return e;
exception when lock_not_available or transaction_rollback then
  raise;
when others then
  e.problem := left(sqlerrm, 1000);
  e.key := "postrider".watch_fit(e.key, 1024);
  e.tenant := coalesce("postrider".watch_fit(nullif(coalesce(e.tenant, fields ->> 'tenant'), ''), 255), '');
  e.occurred_at := coalesce(e.occurred_at, seen_at);
  return e;
end
$_$;

CREATE FUNCTION postrider.adopt_defaults(relation regclass, layout text) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$
declare
  m jsonb;
begin
  select jsonb_strip_nulls(jsonb_object_agg(d.field, '{' || "postrider".adopt_column(relation, d.names) || '}'))
  into m from (values
    (null, 'id', 'eventid messageid uuid id'),
    (null, 'type', 'eventtype messagetype type eventname topic'),
    (null, 'payload', 'payload serializedevent body data content'),
    (null, 'time', 'occurredat occurredon occurredonutc createdat insertedat publicationdate timestamp'),
    (null, 'content_type', 'contenttype'),
    (null, 'headers', 'headers'),
    (null, 'tenant', 'tenantid tenant'),
    (null, 'aggregate', 'aggregatetype'),
    (null, 'subject', 'aggregateid subject partitionkey key'),
    ('debezium', 'key', 'aggregateid'),
    ('debezium', 'header:id', 'id'),
    ('wolverine', 'header:destination', 'destination'),
    ('masstransit', 'sent_time', 'senttime'),
    ('masstransit', 'correlation', 'correlationid'),
    ('masstransit', 'not_before', 'enqueuetime'),
    ('masstransit', 'header:destination', 'destinationaddress'),
    ('masstransit', 'header:correlation-id', 'correlationid'),
    ('masstransit', 'header:conversation-id', 'conversationid'),
    ('modulith', 'header:listener', 'listenerid')
  ) d(of_layout, field, names) where coalesce(d.of_layout, layout) = layout;
  if layout = 'wolverine' then
    -- Its optional timestamp column is for recovery. The envelope has the time of the message.
    m := m - 'time';
  end if;
  return m - '{aggregate,sent_time,correlation}'::text[] || jsonb_strip_nulls(jsonb_build_object(
    'layout', layout,
    'time', m ->> 'sent_time',
    'subject', coalesce(m ->> 'correlation', (m ->> 'aggregate') || ':' || (m ->> 'subject')),
    'type', case layout when 'debezium' then (m ->> 'aggregate') || coalesce('.' || (m ->> 'type'), '') end,
    'order', "postrider".adopt_column(relation, 'sequencenumber seq position id', '{int4,int8}'),
    'unsent', coalesce(
      quote_ident("postrider".adopt_column(relation, 'completiondate sentat publishedat processedat '
        'processedon processedonutc dispatchedat deliveredat')) || ' is null',
      quote_ident("postrider".adopt_column(relation, 'sent published processed dispatched delivered', '{bool}'))
        || ' is not true',
      -- Debezium reads the WAL and marks nothing. The other two delete the rows that they have sent.
      case when layout = 'debezium' then 'false' when layout in ('wolverine', 'masstransit') then 'true' end)));
end
$$;

CREATE FUNCTION postrider.adopt_deleter(a postrider.adoption) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select coalesce(
    (select g.tgfoid::regprocedure::text from pg_trigger g where g.tgrelid = t.relation and g.tgname = name),
    format('%s.%I()', coalesce((select c.relnamespace::regnamespace::text from pg_class c where c.oid = t.relation),
      quote_ident(a.schema_name)), name))
  from "postrider".adopt_table(a) t, concat("postrider".adopt_trigger(a.id), '_delete') name
$$;

CREATE FUNCTION postrider.adopt_deleter_sql(a postrider.adoption, relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $_$
  select array[
    format('drop function if exists %s cascade', name),
    format('create function %s returns trigger language plpgsql security definer '
      'set search_path = pg_catalog, pg_temp as %L', name, format($body$
begin
  if exists (select from pg_trigger where tgrelid = tg_relid and tgname = %L and tgenabled in ('O', 'A')) then
    execute format('delete from only %%s where ctid = $1', tg_relid::regclass) using new.ctid;
  end if;
  return null;
end$body$, "postrider".adopt_trigger(a.id))),
    format('revoke all on function %s from public', name),
    format('alter function %s owner to %s', name, c.relowner::regrole),
    format('create constraint trigger %I after insert on %s initially deferred for each row %sexecute function %s',
      "postrider".adopt_trigger(a.id) || '_delete', relation,
      'when (' || "postrider".adopt_only_sql(a.mapping) || ') ', name)]
  from "postrider".adopt_deleter(a) name, pg_class c where c.oid = relation
$_$;

CREATE FUNCTION postrider.adopt_drain(a postrider.adoption) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  waiting record;
  e "postrider".adoption_row;
  outcome text;
  recorded integer := 0;
  -- While no row is set aside, none can be behind another.
  has_problem boolean := exists (
    select from "postrider".adoption_row r where r.adoption_id = a.id and r.problem is not null);
begin
  for waiting in execute format('select id, is_new, source, occurred_at, %s as fields from %s.adoption_row
      where adoption_id = $1 and problem is null order by is_new, id limit 1000',
      "postrider".adopt_fields_sql(a.mapping), '"postrider"') using a.id
  loop
    perform from "postrider".adoption_row r where r.id = waiting.id for update;
    -- It was discarded or erased meanwhile.
    continue when not found;
    e := "postrider".adopt_decode(format('%I.%I', a.schema_name, a.table_name), waiting.fields, waiting.occurred_at);
    if e.problem is null and has_problem and "postrider".adopt_is_behind(a.id, waiting.is_new, waiting.id, e) then
      e.problem := 'an earlier row with its key is set aside';
    elsif e.problem is null then
      outcome := "postrider".adopt_record(a.id, e);
      recorded := recorded + (outcome = 'recorded' and not waiting.is_new)::integer;
      delete from "postrider".adoption_row r where r.id = waiting.id and outcome <> 'taken';
      continue when found;
      e.problem := format('id: %s was already recorded with different content', e.event_id);
    end if;
    update "postrider".adoption_row r set problem = e.problem, event_id = e.event_id, type = e.type,
        tenant = e.tenant, subject = e.subject, key = e.key, data = e.data, body = e.body,
        content_type = e.content_type, headers = e.headers
      where r.id = waiting.id;
    has_problem := true;
  end loop;
  update "postrider".adoption k set taken_over = k.taken_over + recorded where k.id = a.id;
end
$_$;

CREATE FUNCTION postrider.adopt_fields_sql(mapping jsonb) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  with field as (
    select f.key as name, starts_with(f.key, 'header:') as is_header, parts,
      case when parts = '{}' then quote_literal(f.value)
        when f.value = '{' || parts[1] || '}' then format('source ->> %L', parts[1])
        else format('format(%L%s)', regexp_replace(replace(f.value, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
          (select string_agg(format(', source ->> %L', p.name), '' order by p.place)
           from unnest(parts) with ordinality p(name, place))) end as value
    from jsonb_each_text(mapping - '{order,only,unsent}'::text[]) f, "postrider".watch_parts(f.value) parts
  )
  select format(E'case when source ?& %L then jsonb_build_object(\n    %s%s) end',
    array(select distinct unnest(f.parts) from field f order by 1),
    string_agg(format('%L, %s', name, value), E',\n    ') filter (where not is_header),
    E',\n    ''named'', jsonb_object(array['
      || string_agg(format('%L, %s', substr(name, 8), value), ', ') filter (where is_header) || '])')
  from field
$$;

CREATE FUNCTION postrider.adopt_finish(adoption_id integer) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  a "postrider".adoption;
  relation regclass := (select t.relation from "postrider".adoption k, "postrider".adopt_table(k) t where k.id = $1);
  statement text;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      select * into a from "postrider".adoption k where k.id = $1 for update;
      if not found then
        return 'missing';
      elsif a.phase <> 'forwarding' or not ("postrider".adopt_table(a)).is_active then
        return 'not_forwarding';
      end if;
      perform "postrider".check_adopt_finish(a, relation);
      foreach statement in array "postrider".adopt_deleter_sql(a, relation) loop
        execute statement;
      end loop;
      update "postrider".adoption k set finished_at = coalesce(k.finished_at, clock_timestamp()) where k.id = $1;
      return 'finished';
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$_$;

CREATE FUNCTION postrider.adopt_forward(adoption_id integer, origin text, mode text, source jsonb, fields jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  e "postrider".adoption_row := "postrider".adopt_decode(origin, fields, clock_timestamp());
  outcome text;
begin
  if mode = 'forward' and e.problem is null and not "postrider".adopt_is_behind($1, true, 9223372036854775807, e) then
    outcome := "postrider".adopt_record($1, e);
    if outcome <> 'taken' then
      return outcome;
    end if;
    e.problem := format('id: %s was already recorded with different content', e.event_id);
  end if;
  e.id := "postrider".adopt_keep($1, true, source, e);
  if e.problem is null then
    return 'waiting';
  end if;
  raise warning 'Postrider set aside row % of %', e.id, origin
    using hint = format('See: postrider adopt rows %L', origin);
  return 'set_aside';
end
$_$;

CREATE FUNCTION postrider.adopt_function(adoption_id integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$ select format('%s.adoption_%s()', '"postrider"', adoption_id) $$;

CREATE FUNCTION postrider.adopt_function_sql(a postrider.adoption, relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format(E'create or replace function %s returns trigger language plpgsql security definer\n'
      '  set search_path = pg_catalog, pg_temp set timezone = ''UTC'' set datestyle = ''ISO''\n'
      '  set bytea_output = ''hex'' as %s', "postrider".adopt_function(a.id),
    case when strpos(body, '$adopt$') = 0 then '$adopt$' || body || '$adopt$' else quote_literal(body) end)
  from format($body$
declare
  source jsonb;
  outcome text;
begin
  begin
    source := %2$s;
  exception when undefined_column or datatype_mismatch then
    source := %1$s.adopt_source(tg_relid, new);
  end;
  outcome := %1$s.adopt_forward(%3$s, %4$L, tg_argv[0], source,
    %5$s);
  return null;
end
$body$, '"postrider"', "postrider".adopt_source_sql(relation), a.id,
    format('%I.%I', a.schema_name, a.table_name), "postrider".adopt_fields_sql(a.mapping)) body
$_$;

CREATE FUNCTION postrider.adopt_headers(headers jsonb) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  if jsonb_typeof(headers) not in ('object', 'null') then
    perform "postrider".check_headers(headers, null);
  end if;
  return (select jsonb_object_agg(
      case when h.key ~* '^(postrider-|webhook-|ce-|content-type$)' then 'outbox-' else '' end
        || regexp_replace(h.key, '[^A-Za-z0-9._-]', '-', 'g'),
      regexp_replace(h.value, '[\u0001-\u001f\u007f-\u009f]', ' ', 'g'))
    from jsonb_each_text(nullif(headers, 'null')) h where h.value is not null);
end
$_$;

CREATE FUNCTION postrider.adopt_integer(bytes bytea, at integer) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $_$
  select get_byte($1, $2) + get_byte($1, $2 + 1) * 256 + get_byte($1, $2 + 2) * 65536
    + get_byte($1, $2 + 3) * 16777216::bigint
$_$;

CREATE FUNCTION postrider.adopt_is_behind(adoption_id integer, is_new boolean, id bigint, e postrider.adoption_row) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  perform from "postrider".adoption_row r
    where r.adoption_id = $1 and r.key = e.key and (r.is_new, r.id) < ($2, $3) and r.tenant = e.tenant
    order by r.is_new, r.id limit 1;
  if found then
    perform from "postrider".route r join "postrider".subscription s on s.id = r.subscription_id
      where r.type = e.type and s.lane_on_failure is not null limit 1;
  end if;
  return found;
end
$_$;

CREATE FUNCTION postrider.adopt_is_routed(type text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select exists (
    select from "postrider".route r join "postrider".subscription s on s.id = r.subscription_id
    where r.type = $1 and s.deleted_at is null and (s.name <> 'webhook.fanout' or exists (
      select from "postrider".endpoint_type t join "postrider".endpoint_glob g on g.glob = t.glob where t.type = $1)))
$_$;

CREATE FUNCTION postrider.adopt_keep(adoption_id integer, is_new boolean, source jsonb, e postrider.adoption_row) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$
begin
  e.id := nextval('"postrider".adoption_row_id_seq');
  e.adoption_id := $1;
  e.is_new := $2;
  e.source := $3;
  insert into "postrider".adoption_row select (e).*;
  return e.id;
end
$_$;

CREATE FUNCTION postrider.adopt_layout(relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select case when exact @> '{id,aggregatetype,aggregateid,payload}' then 'debezium'
    when loose @> '{id,ownerid,destination,body,messagetype}' then 'wolverine'
    when loose @> '{sequencenumber,messageid,senttime,contenttype,body}' then 'masstransit'
    when loose @> '{id,listenerid,eventtype,serializedevent,publicationdate}' then 'modulith'
    else 'custom' end
  from (select array_agg(a.attname::text) as exact, array_agg(replace(lower(a.attname), '_', '')) as loose
    from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped) c
$$;

CREATE FUNCTION postrider.adopt_mapping(relation regclass, given jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  layout text := coalesce(given ->> 'layout', "postrider".adopt_layout(relation));
  m jsonb;
  field text;
begin
  if layout not in ('debezium', 'wolverine', 'masstransit', 'modulith', 'custom') then
    perform "postrider".refuse('PR002', 'layout',
      format('layout: %s is not one of debezium, wolverine, masstransit, modulith, custom', to_json(layout)));
  end if;
  select jsonb_object_agg(f.key, "postrider".adopt_member(relation, f.key, f.value)) into m
    from jsonb_each_text("postrider".adopt_defaults(relation, layout) || jsonb_strip_nulls(given)) f
    where f.value <> '';
  foreach field in array '{id,type,payload}'::text[] loop
    -- Older MassTransit tables have the type only in the envelope.
    continue when m ? field or (layout, field) = ('masstransit', 'type');
    perform "postrider".refuse('PR002', field, format('%s: no column of %s was recognized', field, relation),
      (select format('Name one with --%s: %s.', field, string_agg(a.attname, ', ' order by a.attnum))
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  end loop;
  if not m ? 'unsent' then
    perform "postrider".refuse('PR002', 'unsent', format('unsent: cannot tell which rows of %s were sent', relation),
      'Give a condition such as --unsent "status = ''new''", or --unsent true if sent rows are deleted.');
  end if;
  if ("postrider".watch_type(relation, btrim(m ->> 'payload', '{}'))).id = 'bytea'::regtype then
    m := m - 'payload' || jsonb_build_object('bytes', m -> 'payload');
  end if;
  return m;
end
$$;

CREATE FUNCTION postrider.adopt_masstransit(fields jsonb) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  envelope jsonb;
  headers jsonb := (fields ->> 'headers')::jsonb;
begin
  if starts_with(fields ->> 'content_type', 'application/vnd.masstransit+json') then
    envelope := (fields ->> 'payload')::jsonb;
    fields := fields
      || jsonb_build_object('payload', (envelope -> 'message')::text, 'content_type', 'application/json');
  end if;
  return fields || jsonb_build_object(
    'type', regexp_replace(coalesce(nullif(fields ->> 'type', ''), envelope #>> '{messageType,0}'),
      'urn:message:|;.*', '', 'g'),
    'headers', jsonb_build_object('traceparent', substring(headers ->> 'MT-Activity-Id', '^00-[0-9a-f-]{52}$'))
      || headers);
end
$_$;

CREATE FUNCTION postrider.adopt_member(relation regclass, field text, value text) RETURNS text
    LANGUAGE plpgsql
    AS $_$
begin
  if field in ('layout', 'unsent') then
    return value;
  elsif field = 'only' and value !~ '.=.' then
    perform "postrider".refuse('PR002', field, 'only: must be COLUMN=VALUE');
  elsif field in ('order', 'only') then
    perform "postrider".watch_column(relation, split_part(value, '=', 1), field);
    return value;
  elsif starts_with(field, 'header:') then
    perform "postrider".check_headers(jsonb_build_object(substr(field, 8), ''), null);
  end if;
  if value !~ '[{}]' and (field in ('id', 'payload', 'time', 'headers') or exists (
      select from pg_attribute a where a.attrelid = relation and a.attnum > 0 and a.attname = value)) then
    value := '{' || value || '}';
  end if;
  if regexp_replace(value, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform "postrider".refuse('PR002', field, format('%s: %s has an unmatched brace', field, to_json(value)),
      'Columns are written in braces, such as order:{id}.');
  elsif field = 'payload' and value !~ '^\{[^{}]+\}$' then
    perform "postrider".refuse('PR002', field, 'payload: must be one column');
  end if;
  perform "postrider".watch_column(relation, p.name, field) from unnest("postrider".watch_parts(value)) p(name);
  return value;
end
$_$;

CREATE FUNCTION postrider.adopt_only_sql(mapping jsonb) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format('concat(new.%I) like %L', part[1],
    replace(regexp_replace(part[2], '[%_\\]', '\\\&', 'g'), '*', '%'))
  from regexp_match(mapping ->> 'only', '^([^=]+)=(.*)$') part where part is not null
$_$;

CREATE FUNCTION postrider.adopt_payload(e postrider.adoption_row, fields jsonb) RETURNS postrider.adoption_row
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  if coalesce(fields ->> 'content_type' ~* '^(application/json *(;.*)?)?$', fields ->> 'bytes' is null) then
    begin
      e.data := coalesce(fields ->> 'payload', convert_from((fields ->> 'bytes')::bytea, 'UTF8'), 'null')::jsonb;
      return e;
    exception when data_exception then null;
    end;
  end if;
  e.body := coalesce((fields ->> 'bytes')::bytea, convert_to(fields ->> 'payload', 'UTF8'), '');
  e.content_type := coalesce(nullif(fields ->> 'content_type', ''),
    case when fields ? 'bytes' then 'application/octet-stream' else 'text/plain; charset=utf-8' end);
  return e;
end
$_$;

CREATE FUNCTION postrider.adopt_plan(relation regclass, given jsonb, OUT mapping jsonb, OUT statements text[], OUT unsent bigint, OUT undeclared text[], OUT unrouted text[], OUT problems text[]) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET bytea_output TO 'hex'
    SET row_security TO 'off'
    SET client_min_messages TO 'error'
    AS $_$
declare
  a "postrider".adoption := "postrider".adopt_row(relation, given);
  unsent_rows text := "postrider".adopt_rows_sql(relation, a.mapping,
    case a.phase when 'copying' then a.mapping ->> 'unsent' else 'false' end);
begin
  mapping := a.mapping;
  statements := "postrider".adopt_statements(a, relation);
  execute format('select count(*) from (%s limit 1000001) u', unsent_rows) into unsent;
  if unsent > 1000000 then
    perform "postrider".refuse('PR002', 'unsent', format('unsent: over 1000000 rows of %s match', relation),
      'Let the old relay catch up, or narrow the condition with --unsent.');
  end if;
  execute format($query$
    with seen as materialized (
      select distinct e.type, e.problem, e.problem like 'type: %% is not declared' as is_undeclared
      from ((%2$s limit 10000) union all (%3$s limit 1000)) u, %1$s.adopt_decode('', u.fields, now()) e)
    select array(select type from seen where is_undeclared order by 1 limit 200),
      array(select t.type from %1$s.event_type t
        where t.type in (select type from seen) and not %1$s.adopt_is_routed(t.type) order by 1 limit 200),
      array(select distinct problem from seen where not is_undeclared order by 1 limit 5)
    $query$, '"postrider"', unsent_rows, "postrider".adopt_rows_sql(relation, a.mapping, 'true'))
    into undeclared, unrouted, problems;
end
$_$;

CREATE FUNCTION postrider.adopt_record(adoption_id integer, e postrider.adoption_row) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  -- The transaction id first, the sequence second: the relay's watermark relies on this order.
  number bigint := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  -- The same hash as in `record`, so that a writer may do both with one id.
  hash bytea := sha256(convert_to(jsonb_build_array(e.type, e.subject, e.data, encode(e.body, 'base64'),
    e.content_type, e.key, e.tenant, nullif(e.headers - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'));
begin
  -- The idempotency window starts now, whatever the age of the row.
  insert into "postrider".record_key (id, content_hash, seq, occurred_at)
    values (e.event_id, hash, number, clock_timestamp()) on conflict do nothing;
  if not found then
    perform from "postrider".record_key k where k.id = e.event_id and k.content_hash = hash;
    return case when found then 'duplicate' else 'taken' end;
  end if;
  -- The doctor finds these events by the header. A counter would make writers wait for each other.
  insert into "postrider".event (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    values (number, e.occurred_at, e.event_id, e.tenant, e.type, e.subject, e.key, e.data, e.body,
      e.content_type, e.headers || jsonb_build_object('outbox-adoption', $1::text));
  insert into "postrider".owed (seq, occurred_at) values (number, e.occurred_at);
  if not pg_try_advisory_xact_lock_shared(-4398839489680313256) then
    if current_setting('postrider.wake', true) is distinct from 'off' and pg_notification_queue_usage() < 0.5 then
      perform pg_notify('postrider_c99f30b6553dbaf5', 'owed');
    end if;
  end if;
  return 'recorded';
end
$_$;

CREATE FUNCTION postrider.adopt_renew() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  statement text;
begin
  for statement in select "postrider".adopt_function_sql(a, t.relation)
    from "postrider".adoption a, "postrider".adopt_table(a) t
    -- A function that was dropped would come back executable by every role.
    where t.relation is not null and to_regprocedure("postrider".adopt_function(a.id)) is not null
  loop
    execute statement;
  end loop;
end
$$;

CREATE FUNCTION postrider.adopt_row(relation regclass, given jsonb) RETURNS postrider.adoption
    LANGUAGE plpgsql
    AS $_$
declare
  a "postrider".adoption;
  class pg_class := (select c from pg_class c where c.oid = relation);
  mapping jsonb;
begin
  if class.relkind not in ('r', 'p') or class.relpersistence = 't' or class.relispartition
      or class.relnamespace in ('"postrider"'::regnamespace, 'pg_catalog'::regnamespace)
      or class.relkind = 'r' and exists (select from pg_inherits i where i.inhparent = relation) then
    perform "postrider".refuse('PR002', 'table', format('table: %s cannot be adopted', relation),
      'Name an ordinary or partitioned table of the application: no view, partition or inheritance parent.');
  elsif not pg_has_role(class.relowner, 'usage') then
    perform "postrider".refuse('PR002', 'table', format('table: %s belongs to %s', relation, class.relowner::regrole),
      'Connect as a role that is a member of both the table''s owner and Postrider''s owner.');
  end if;
  mapping := "postrider".adopt_mapping(relation, given);
  begin
    execute format('select from (%s) u order by u.place limit 0',
      "postrider".adopt_rows_sql(relation, mapping, mapping ->> 'unsent'));
  exception when syntax_error_or_access_rule_violation or data_exception then
    perform "postrider".refuse('PR002', 'unsent', 'unsent: cannot read the rows: ' || sqlerrm,
      'Write an SQL condition on the table''s columns, and qualify other names with their schema.');
  end;
  select k.* into a from "postrider".adoption k, "postrider".adopt_table(k) t where t.relation = $1;
  if not found then
    select coalesce(pg_sequence_last_value('"postrider".adoption_id_seq'), 0) + 1, n.nspname,
        class.relname, 0, clock_timestamp() into a.id, a.schema_name, a.table_name, a.taken_over, a.adopted_at
      from pg_namespace n where n.oid = class.relnamespace;
  end if;
  -- Look for unsent rows again if the trigger has missed some, or other rows are wanted now.
  if not ("postrider".adopt_table(a)).is_active
      or (a.mapping -> 'unsent', a.mapping -> 'only') is distinct from (mapping -> 'unsent', mapping -> 'only') then
    a.phase := 'copying';
  elsif a.phase = 'forwarding' and a.mapping <> mapping then
    -- Rows that were set aside have an outdated key or none, so new rows would overtake them.
    a.phase := 'draining';
  end if;
  a.mapping := mapping;
  a.continued_at := clock_timestamp();
  return a;
end
$_$;

CREATE FUNCTION postrider.adopt_rows_sql(relation regclass, mapping jsonb, condition text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select format(E'select s.*, %s as fields from (select %s as source, %s as place, new.ctid as address '
      'from %s new where (%s\n) and %s offset 0) s',
    "postrider".adopt_fields_sql(mapping), "postrider".adopt_source_sql(relation),
    coalesce('new.' || quote_ident(mapping ->> 'order'), '0'), relation, condition,
    coalesce("postrider".adopt_only_sql(mapping), 'true'))
$$;

CREATE FUNCTION postrider.adopt_source(relation regclass, new record, OUT source jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
begin
  execute format('select %s from (select ($1).*) new', "postrider".adopt_source_sql(relation)) into source using new;
end
$_$;

CREATE FUNCTION postrider.adopt_source_sql(relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format(E'jsonb_object(array[\n      %s])', string_agg(
    format('%1$L, case when num_nulls(new.%1$I) = 0 then concat(new.%1$I) end', a.attname),
    E',\n      ' order by a.attnum))
  from pg_attribute a
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v'
$_$;

CREATE FUNCTION postrider.adopt_stalled(at timestamp with time zone, count_max bigint) RETURNS TABLE(name text, stall text, events bigint)
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $_$
  select coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)), s.stall,
    coalesce(nullif(aside.events, 0), waiting.events)
  from "postrider".adoption a, "postrider".adopt_table(a) t,
    lateral (select count(*) from (select from "postrider".adoption_row r
      where r.adoption_id = a.id and r.problem is not null order by r.id limit $2 + 1) r) aside(events),
    lateral (select count(*) from (select from "postrider".adoption_row r
      where r.adoption_id = a.id and r.problem is null order by r.is_new, r.id limit $2 + 1) r) waiting(events),
    lateral (select case when t.relation is not null and not t.is_active then 'trigger'
      when aside.events > 0 then 'set_aside'
      when (waiting.events > 0 or t.is_active and a.phase <> 'forwarding')
        and a.continued_at < $1 - interval '5 minutes' then 'interrupted' end) s(stall)
  where s.stall is not null
$_$;

CREATE FUNCTION postrider.adopt_statements(a postrider.adoption, relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select array["postrider".adopt_function_sql(a, relation),
      format('revoke all on function %s from public', "postrider".adopt_function(a.id)),
      format('alter function %s owner to %s', "postrider".adopt_function(a.id), c.relowner::regrole),
      "postrider".adopt_trigger_sql(a, relation)]
    || case when a.finished_at is not null then "postrider".adopt_deleter_sql(a, relation) end
  from pg_class c where c.oid = '"postrider".adoption'::regclass
$$;

CREATE FUNCTION postrider.adopt_step(adoption_id integer, retries boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET bytea_output TO 'hex'
    SET row_security TO 'off'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  a "postrider".adoption;
  adopted record;
  since timestamptz := clock_timestamp();
begin
  select t.* into adopted from "postrider".adoption k, "postrider".adopt_table(k) t where k.id = $1;
  for tries in 1..1000 loop
    begin
      select * into a from "postrider".adoption k where k.id = $1 for update;
      if not found then
        return 'missing';
      elsif retries then
        update "postrider".adoption_row r set problem = null where r.adoption_id = $1 and r.problem is not null;
      elsif a.phase = 'copying' and adopted.relation is not null then
        perform "postrider".adopt_copy(a, adopted.relation);
        update "postrider".adoption k set phase = 'draining' where k.id = $1;
        -- Without statistics, each batch would sort all rows.
        analyze (skip_locked) "postrider".adoption_row (adoption_id, problem, key);
      elsif "postrider".adopt_waiting($1) > 100 then
        perform "postrider".adopt_drain(a);
      else
        if adopted.is_active then
          execute format('lock table %s in share row exclusive mode', adopted.relation);
        end if;
        -- A large transaction may have committed meanwhile. Writers must not wait for all its rows.
        if "postrider".adopt_waiting($1) <= 200 then
          perform "postrider".adopt_drain(a);
          if adopted.is_active and a.phase <> 'forwarding' then
            update "postrider".adoption k set phase = 'forwarding' where k.id = $1 returning * into a;
            execute "postrider".adopt_trigger_sql(a, adopted.relation);
          end if;
          return 'done';
        end if;
      end if;
      update "postrider".adoption k set continued_at = clock_timestamp() where k.id = $1;
      return 'more';
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(adopted.relation, since, tries);
  end loop;
end
$_$;

CREATE FUNCTION postrider.adopt_table(a postrider.adoption, OUT relation regclass, OUT is_active boolean) RETURNS record
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(min(g.tgrelid) filter (where g.tgparentid = 0), (
      select c.oid from pg_class c join pg_namespace n on n.oid = c.relnamespace
      where n.nspname = a.schema_name and c.relname = a.table_name))::regclass,
    coalesce(bool_and(g.tgenabled in ('O', 'A')), false)
  from pg_trigger g where g.tgfoid = to_regprocedure("postrider".adopt_function(a.id))
$$;

CREATE FUNCTION postrider.adopt_time(value text) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  if value ~ '^[0-9]{10}([0-9]{3})*$' then
    return timestamptz 'epoch' + rpad(value, 16, '0')::bigint * interval '1 microsecond';
  elsif value::timestamptz < 'epoch' then
    -- A placeholder, such as the default of a .NET DateTime.
    return null;
  end if;
  return value::timestamptz;
end
$_$;

CREATE FUNCTION postrider.adopt_trigger(adoption_id integer) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select coalesce(
    (select g.tgname::text from pg_trigger g where g.tgfoid = to_regprocedure("postrider".adopt_function($1)) limit 1),
    format('postrider_adoption_%s_%s', $1, left(encode(sha256(convert_to('"postrider"', 'UTF8')), 'hex'), 8)))
$_$;

CREATE FUNCTION postrider.adopt_trigger_sql(a postrider.adoption, relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select format(E'create or replace trigger %I after insert on %s\n  for each row %sexecute function %s(%L)',
    "postrider".adopt_trigger(a.id), relation, 'when (' || "postrider".adopt_only_sql(a.mapping) || ') ',
    left("postrider".adopt_function(a.id), -2), case a.phase when 'forwarding' then 'forward' else 'wait' end)
$$;

CREATE FUNCTION postrider.adopt_undo(adoption_id integer, discards boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  a "postrider".adoption;
  relation regclass := (select t.relation from "postrider".adoption k, "postrider".adopt_table(k) t where k.id = $1);
  since timestamptz := clock_timestamp();
begin
  -- Most rows are deleted before writers are locked out.
  delete from "postrider".adoption_row r where r.adoption_id = $1 and discards;
  for tries in 1..1000 loop
    begin
      delete from "postrider".adoption k where k.id = $1 returning * into a;
      if not found then
        return 'missing';
      end if;
      if a.finished_at is not null then
        execute format('drop function if exists %s cascade', "postrider".adopt_deleter(a));
      end if;
      execute format('drop function if exists %s cascade', "postrider".adopt_function($1));
      delete from "postrider".adoption_row r where r.adoption_id = $1 and discards;
      if exists (select from "postrider".adoption_row r where r.adoption_id = $1) then
        raise restrict_violation;
      end if;
      return 'undone';
    exception
      when restrict_violation then return 'has_rows';
      when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$_$;

CREATE FUNCTION postrider.adopt_waiting(adoption_id integer) RETURNS bigint
    LANGUAGE sql
    AS $_$
  select count(*) from (select from "postrider".adoption_row r
    where r.adoption_id = $1 and r.problem is null order by r.is_new, r.id limit 1000) w
$_$;

CREATE FUNCTION postrider.adopt_wolverine(fields jsonb) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  envelope bytea := (fields ->> 'bytes')::bytea;
  at integer := 12;
  size integer;
  texts text[] := '{}';
  headers jsonb;
  ticks bigint;
begin
  for n in 1..2 * "postrider".adopt_integer(envelope, 8) loop
    -- A length has seven bits in each byte. The eighth says that another byte follows.
    size := 0;
    for shift in 0..28 by 7 loop
      size := size | ((get_byte(envelope, at) & 127) << shift);
      at := at + 1;
      exit when get_byte(envelope, at - 1) < 128;
    end loop;
    texts := texts || convert_from(substr(envelope, at + 1, size), 'UTF8');
    at := at + size;
  end loop;
  if "postrider".adopt_integer(envelope, at) <> length(envelope) - at - 4 then
    raise data_exception;
  end if;
  headers := jsonb_object(texts);
  -- Units of 100 ns since the year 1. The top two bits say that the time is in UTC.
  ticks := (("postrider".adopt_integer(envelope, 4) & 1073741823) << 32) + "postrider".adopt_integer(envelope, 0);
  return jsonb_build_object('time', (ticks - 621355968000000000) / 10,
      'subject', coalesce(headers -> 'partition-key', headers -> 'group-id', headers -> 'saga-id'),
      'tenant', nullif(headers ->> 'tenant-id', '*DEFAULT*'),
      'content_type', headers -> 'content-type', 'not_before', headers -> 'time-to-send',
      'headers', headers - '{id,content-type,attempts,accepted-content-types}'::text[]
        || jsonb_build_object('traceparent', substring(headers ->> 'parent-id', '^00-[0-9a-f-]{52}$')))
    || fields || jsonb_build_object('bytes', substr(envelope, at + 5));
exception when data_exception then
  raise 'payload: is not a Wolverine envelope';
end
$_$;

CREATE FUNCTION postrider.adoption_1() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET bytea_output TO 'hex'
    AS $$
declare
  source jsonb;
  outcome text;
begin
  begin
    source := jsonb_object(array[
      'id', case when num_nulls(new.id) = 0 then concat(new.id) end,
      'event_type', case when num_nulls(new.event_type) = 0 then concat(new.event_type) end,
      'aggregate', case when num_nulls(new.aggregate) = 0 then concat(new.aggregate) end,
      'payload', case when num_nulls(new.payload) = 0 then concat(new.payload) end,
      'created_at', case when num_nulls(new.created_at) = 0 then concat(new.created_at) end,
      'sent_at', case when num_nulls(new.sent_at) = 0 then concat(new.sent_at) end]);
  exception when undefined_column or datatype_mismatch then
    source := "postrider".adopt_source(tg_relid, new);
  end;
  outcome := "postrider".adopt_forward(1, 'public.outbox', tg_argv[0], source,
    case when source ?& '{created_at,event_type,id,payload}' then jsonb_build_object(
    'id', source ->> 'id',
    'time', source ->> 'created_at',
    'type', source ->> 'event_type',
    'layout', 'custom',
    'payload', source ->> 'payload') end);
  return null;
end
$$;

CREATE FUNCTION postrider.advance_replay(shift_us bigint, yields boolean, OUT wait_us bigint, OUT has_jobs boolean) RETURNS record
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
declare
  at timestamptz := now() + shift_us * interval '1 microsecond';
  old "postrider".replay;
  r "postrider".replay;
begin
  has_jobs := false;
  select o.* into old from "postrider".replay o
  where o.finished_at is null and o.paused_at is null and o.due_at <= at
  order by o.due_at limit 1 for no key update skip locked;
  if old.id is null then
    select greatest(0.02, extract(epoch from o.due_at - at)) * 1000000 into wait_us from "postrider".replay o
    where o.finished_at is null and o.paused_at is null order by o.due_at limit 1;
    return;
  end if;
  -- The routing lock keeps retention from deleting an event while its job is created.
  -- Only one batch runs at a time, which limits the load of all replays together.
  if not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || ' replay', 11))
    or not "postrider".share_routing((select version from "postrider".routing))
  then
    wait_us := 20000;
    return;
  end if;
  -- As in a fan-out: a crash undoes jobs and position together, and a claim commits later.
  perform set_config('synchronous_commit', 'off', true);
  wait_us := 0;
  r := old;
  begin
    if exists (select from "postrider".subscription s where s.id = r.subscription_id and s.deleted_at is null) then
      r := "postrider".replay_step(r, at);
    else
      r.phase := 'cancelled';
    end if;
    if r.is_backfill and r.phase = 'completed' and not r.keeps_paused then
      update "postrider".subscription s set paused_at = null where s.id = r.subscription_id;
    end if;
    update "postrider".replay o
    set phase = r.phase, after_seq = r.after_seq, last_seq = r.last_seq, events = r.events,
      min_seq = r.min_seq, max_seq = r.max_seq, oldest_at = r.oldest_at, newest_at = r.newest_at,
      jobs = r.jobs, backlog = r.backlog, measured_since = r.measured_since, days = coalesce(o.days, r.days),
      due_at = greatest(r.due_at, case when yields then at + 4 * (clock_timestamp() - now()) end),
      advanced_at = case when (r.phase, r.after_seq, r.backlog) = (old.phase, old.after_seq, old.backlog)
        then o.advanced_at else at end,
      finished_at = case when r.phase in ('completed', 'cancelled') then at end, last_error = null
    where o.id = r.id;
    has_jobs := case when r.is_backfill then r.phase = 'completed' else r.jobs > old.jobs end;
  exception
    when lock_not_available then
      update "postrider".replay o set due_at = at + interval '100 milliseconds' where o.id = old.id;
    when others then
      update "postrider".replay o set due_at = at + interval '5 seconds', last_error = left(sqlerrm, 1000)
      where o.id = old.id;
  end;
end
$$;

CREATE FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
begin
  return not exists (
    select from (
      select e.job -> 'kind' as kind, coalesce(e.job -> 'arguments', '{}') as arguments,
        nullif(e.job -> 'tenant', '""') as tenant, e.job -> 'key' as key,
        case when jsonb_typeof(e.job) = 'object'
          then e.job - '{kind,arguments,tenant,key}'::text[] end as options
      from jsonb_array_elements($1) e(job) offset 0) b
    group by b.kind
    having (
        select true from "postrider".subscription s
        where s.name = b.kind ->> 0 and jsonb_typeof(b.kind) = 'string' and s.source = 'enqueue'
          and s.deleted_at is null and not "postrider".is_own(s.name)) is null
      or count(*) > count(*) filter (
        where "postrider".is_name_or_absent(b.tenant, 255) and "postrider".is_name_or_absent(b.key, 1024)
        and ("postrider".is_short(b.arguments) or (
          select z.bytes <= s.data_bytes_max and not z.is_expanded
          from "postrider".json_size(b.arguments) z, "postrider".setting s))
        and (b.options = '{}' or
          jsonb_strip_nulls(b.options - '{run_at,delay,priority,max_attempts}'::text[]) = '{}'
          and b.options - '{run_at,delay,priority,max_attempts,unique_by,unique_states,unique_for,debounce,debounce_max}'::text[] = '{}'
          and "postrider".is_name_or_absent(b.options -> 'run_at', 100)
          and "postrider".is_name_or_absent(b.options -> 'delay', 100)
          and "postrider".is_name_or_absent(b.options -> 'priority', 100)
          and coalesce(jsonb_typeof(b.options -> 'max_attempts'), 'null') in ('number', 'null')
          and num_nonnulls(b.options ->> 'run_at', b.options ->> 'delay') < 2
          and coalesce(b.options ->> 'priority', 'normal') in ('high', 'normal', 'low', 'bulk')
          and coalesce((b.options ->> 'max_attempts')::integer, 1) between 1 and 1000
          and coalesce((b.options ->> 'delay')::interval, '0') between '0' and '366 days'
          and coalesce((b.options ->> 'run_at')::timestamptz, $2 + (b.options ->> 'delay')::interval, $2)
            between $2 - interval '100 years' and $2 + interval '100 years')));
exception when data_exception then
  return false;
end
$_$;

CREATE FUNCTION postrider.attach_day(parent text, name text, day date) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  execute format(
    'alter table %1$s.%2$I attach partition %1$s.%3$I for values from (%4$L) to (%5$L)',
    '"postrider"', parent, name, day::timestamptz, (day + 1)::timestamptz);
  execute format('alter table %s.%I drop constraint holds_one_day', '"postrider"', name);
end
$_$;

CREATE FUNCTION postrider.await_table(relation regclass, since timestamp with time zone, tries integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  holder record;
begin
  -- Autovacuum yields only to a session that has waited for `deadlock_timeout`.
  perform set_config('lock_timeout', case when exists (
      select from pg_locks l join pg_stat_activity a on a.pid = l.pid and a.usesysid is null
      where l.granted and l.relation = $1 and l.mode = 'ShareUpdateExclusiveLock')
    then (s.setting::integer + 200)::text else '50ms' end, true)
    from pg_settings s where s.name = 'deadlock_timeout';
  if clock_timestamp() < since + interval '20 seconds' then
    perform pg_sleep(least(0.05 * 2 ^ tries, 2));
    return;
  end if;
  select l.pid, a.application_name, a.usename, a.xact_start into holder
    from pg_locks l left join pg_stat_activity a on a.pid = l.pid
    where l.granted and l.pid <> pg_backend_pid()
      and l.database = (select d.oid from pg_database d where d.datname = current_database())
      and l.relation in (select t.relid from pg_partition_tree($1) t
        union all select i.inhrelid from pg_inherits i where i.inhparent = $1
        union all select $1 union all select '"postrider".watch'::regclass)
    order by a.xact_start limit 1;
  raise lock_not_available using
    message = format('the table %s is in use: its triggers could not be changed within 20 s', $1),
    detail = coalesce(case when holder.pid is not null then format(
      'Process %s (%s) has used it in a transaction%s.', holder.pid,
      concat_ws(', ', nullif(holder.application_name, ''), holder.usename),
      ' since ' || to_char(holder.xact_start, 'YYYY-MM-DD HH24:MI:SS')) end,
      'The table is in constant use.'),
    hint = 'Try again when the transactions that use it have ended.';
end
$_$;

CREATE FUNCTION postrider.check_adopt_finish(a postrider.adoption, relation regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  reason text := case
    when a.mapping ->> 'layout' in ('wolverine', 'modulith')
      then 'its library sends from memory, and needs them to recover from a crash'
    when exists (select from pg_constraint c where c.confrelid = relation) then 'a foreign key refers to them'
    when exists (select from pg_trigger g where g.tgrelid = relation and g.tgtype & 8 > 0 and not g.tgisinternal)
      then 'the table has a delete trigger'
    when exists (select from pg_class c
        where c.relkind = 'r' and c.relreplident <> 'f' and pg_get_replica_identity_index(c.oid) is null
          and c.oid in (select relation union select t.relid from pg_partition_tree(relation) t))
      then 'the table has no primary key or replica identity' end;
begin
  if reason is not null then
    perform "postrider".refuse('PR002', 'table', format('the rows of %s cannot be deleted: %s', relation, reason),
      'Stop the old relay yourself. Inserts are forwarded until you run `postrider adopt undo`.');
  end if;
end
$$;

CREATE FUNCTION postrider.check_backlog(type text, tenant text, seq bigint, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  near record;
begin
  if $4 = 0 and pg_trigger_depth() > 0 then
    return;
  end if;
  for near in
    select l.* from "postrider".backlog_limit l
    where (l.scope = 'type' and l.name = $1 or l.scope = 'tenant' and l.name = $2)
      and (l.is_refusing or $3 - l.counted_seq >= least(l.backlog_max - l.backlog, 1000))
  loop
    if near.is_refusing and not "postrider".is_unmeasured(near.due_at) then
      perform "postrider".refuse('PR010', near.scope,
        format('%s: the backlog of %s reached its limit of %s', near.scope, near.name, near.backlog_max),
        'Try again once more events are delivered: see `postrider backpressure list`.', $4);
    elsif not "postrider".is_engine_running() then
      perform "postrider".count_new_events(near.scope, near.name, $3);
    end if;
  end loop;
end
$_$;

CREATE FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  if $2 is null then
    perform "postrider".refuse('PR002', 'body', 'body: is required with content_type', null, $4);
  elsif $1 is distinct from '{}' then
    perform "postrider".refuse('PR002', 'data', 'data: an event has data or a body, not both', null, $4);
  end if;
  perform "postrider".check_text('content_type', $3, 255, $4);
  if $3 !~ '^[^/]+/[^/]+$' then
    perform "postrider".refuse('PR002', 'content_type',
      format('content_type: %s is not a media type such as image/png', to_json($3)), null, $4);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_element(event jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  odd text;
begin
  if jsonb_typeof(event) <> 'object' then
    perform "postrider".refuse('PR002', 'events',
      format('must be an object, not a JSON %s', jsonb_typeof(event)), null, batch_position);
  end if;
  select string_agg(k, ', ' order by k) into odd from jsonb_object_keys(event) k
    where k not in ('type', 'subject', 'data', 'body', 'content_type', 'key', 'tenant', 'headers', 'id');
  if odd is not null then
    perform "postrider".refuse('PR002', 'events', 'unknown field: ' || odd, null, batch_position);
  end if;
  select f.key into odd from jsonb_each(event) f
    where f.key not in ('data', 'headers') and jsonb_typeof(f.value) not in ('string', 'null') limit 1;
  if odd is not null then
    perform "postrider".refuse('PR002', odd,
      format('%s: must be a string, not a JSON %s', odd, jsonb_typeof(event -> odd)), null, batch_position);
  end if;
  if not "postrider".is_uuid(event ->> 'id') then
    perform "postrider".refuse('PR002', 'id', format('id: %s is not a UUID', event -> 'id'), null, batch_position);
  end if;
  if event ->> 'body' ~* '[^0-9a-f]' or length(event ->> 'body') % 2 = 1 then
    perform "postrider".refuse('PR002', 'body', 'body: is not valid hex', null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_events(events jsonb) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
declare
  event jsonb;
  place integer;
  data jsonb;
  oldest timestamptz := clock_timestamp() - (select s.idempotency_window from "postrider".setting s);
  newest timestamptz := clock_timestamp() + interval '1 day';
  -- Most batches have one type. If it has neither a schema nor a limit, it is looked up once.
  usual jsonb := (
    select to_jsonb(t.type) from "postrider".event_type t
    where t.type = $1 -> 0 ->> 'type' and t.rules is null and not t.is_limited);
begin
  for event, place in
    select b.event, b.place
    from (
      select e.event, e.place, e.event -> 'type' as type, e.event -> 'subject' as subject,
        e.event -> 'key' as key, nullif(e.event -> 'tenant', '""') as tenant, e.event -> 'id' as id,
        coalesce(e.event -> 'data', '{}') as data, e.event -> 'headers' as headers
      from jsonb_array_elements($1) with ordinality e(event, place) offset 0) b
    -- Typical events pass here. In doubt, leave an event to the loop.
    where case when jsonb_typeof(b.event) = 'object'
        and jsonb_typeof(b.type) = 'string' and jsonb_typeof(b.subject) = 'string'
        and b.event - '{type,subject,data,key,tenant,headers,id}'::text[] = '{}'
        and "postrider".is_name(b.subject ->> 0, 1024) and "postrider".is_name_or_absent(b.key, 1024)
        and "postrider".is_name_or_absent(b.tenant, 255) and "postrider".is_short(b.data)
        and (b.id is null or jsonb_typeof(b.id) = 'string' and "postrider".is_uuid(b.id ->> 0)
          and coalesce("postrider".id_time(b.id ->> 0), oldest) between oldest and newest)
        and (b.headers is null or "postrider".is_trace_only(b.headers))
        and not starts_with(b.type ->> 0, 'postrider.')
      then b.type = usual or (
        select t.rules is null or "postrider".data_fit(b.data, t.broken, t.texts)
        from "postrider".event_type t where t.type = b.type ->> 0 and not t.is_limited) end is not true
  loop
    perform "postrider".check_element(event, place);
    data := "postrider".checked_data(
      event ->> 'type', event ->> 'subject', coalesce(event -> 'data', '{}'), event ->> 'key',
      coalesce(event ->> 'tenant', ''), nullif(event -> 'headers', 'null'),
      decode(event ->> 'body', 'hex'), event ->> 'content_type', place);
    perform "postrider".check_id_time((event ->> 'id')::uuid, place);
    if not exists (
      select from "postrider".event_type t where t.type = event ->> 'type' and not t.is_limited
        and (t.rules is null or "postrider".data_fit(data, t.broken, t.texts))) then
      return false;
    end if;
  end loop;
  return true;
exception when sqlstate 'PR002' or sqlstate 'PR003' then
  return false;
end
$_$;

CREATE FUNCTION postrider.check_headers(headers jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  header record;
begin
  if jsonb_typeof(headers) <> 'object' then
    perform "postrider".refuse('PR002', 'headers',
      format('headers: must be an object of strings, not a JSON %s', jsonb_typeof(headers)),
      null, batch_position);
  end if;
  -- Stored strings take at most twice their text size, so reject early what is far over the limit.
  if pg_column_size(headers) > 20000 then
    perform "postrider".refuse('PR002', 'headers',
      format('headers: take over %s bytes in total; the limit is 8192', pg_column_size(headers) / 2),
      null, batch_position);
  end if;
  for header in select h.key as name, h.value from jsonb_each(headers) h loop
    if header.name !~ '^[A-Za-z0-9!#$%&''*+.^_`|~-]{1,128}$' then
      perform "postrider".refuse('PR002', 'headers',
        format('headers: %s is not a valid header name', to_json(header.name)), null, batch_position);
    end if;
    if lower(header.name) = 'content-type' or lower(header.name) ~ '^(postrider-|webhook-|ce-)' then
      perform "postrider".refuse('PR002', 'headers', format('headers: %s is reserved', header.name),
        'Names that begin with postrider-, webhook- or ce-, and content-type, are set by Postrider.',
        batch_position);
    end if;
    if jsonb_typeof(header.value) <> 'string'
       or (header.value #>> '{}') ~ '[\u0001-\u001f\u007f-\u009f]' then
      perform "postrider".refuse('PR002', 'headers',
        format('headers: the value of %s must be a string without control characters', header.name),
        null, batch_position);
    end if;
  end loop;
  -- All values are strings, so the text is about as long as the input.
  if octet_length(headers::text) > 8192 then
    perform "postrider".refuse('PR002', 'headers',
      format('headers: take %s bytes in total; the limit is 8192', octet_length(headers::text)),
      null, batch_position);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_id_time(id uuid, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  made_at timestamptz := "postrider".id_time($1::text);
begin
  if made_at is null then
    return;
  end if;
  if made_at < clock_timestamp() - (select s.idempotency_window from "postrider".setting s)
     or made_at > clock_timestamp() + interval '1 day' then
    perform "postrider".refuse('PR002', 'id',
      format('id: %s is a UUIDv7 dated %s', $1, to_char(made_at at time zone 'UTC', 'YYYY-MM-DD')),
      'Consumers read the age of an event from its id. Use a new UUIDv7, or a UUID of another version.', $2);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_job(job jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  odd text;
begin
  if jsonb_typeof(job) <> 'object' then
    perform "postrider".refuse('PR002', 'jobs',
      format('must be an object, not a JSON %s', jsonb_typeof(job)), null, batch_position);
  end if;
  select string_agg(k, ', ' order by k) into odd from jsonb_object_keys(job) k
    where k not in ('kind', 'arguments', 'run_at', 'delay', 'priority', 'max_attempts', 'tenant', 'key',
      'unique_by', 'unique_states', 'unique_for', 'debounce', 'debounce_max');
  if odd is not null then
    perform "postrider".refuse('PR002', 'jobs', 'unknown field: ' || odd, null, batch_position);
  end if;
  select f.key into odd from jsonb_each(job) f
    where f.key <> 'arguments' and jsonb_typeof(f.value) not in ('null', case f.key
      when 'max_attempts' then 'number' when 'unique_by' then 'array' when 'unique_states' then 'array'
      else 'string' end) limit 1;
  if odd is not null then
    perform "postrider".refuse('PR002', odd,
      format('%s: must not be a JSON %s', odd, jsonb_typeof(job -> odd)), null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_json(field text, data jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  size record := "postrider".json_size(data);
begin
  perform "postrider".check_size(field, size.bytes, batch_position);
  if size.is_expanded then
    perform "postrider".refuse('PR003', field,
      format('%s: the exponents of its numbers make it %s bytes long', field, size.bytes),
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.',
      batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_size(field text, bytes bigint, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  bytes_max integer;
begin
  select s.data_bytes_max into bytes_max from "postrider".setting s;
  if bytes > bytes_max then
    perform "postrider".refuse('PR003', field,
      format('%s: %s %s bytes long; the limit is %s', field,
        case field when 'arguments' then 'are' else 'is' end, bytes, bytes_max),
      'Store large content elsewhere and pass a reference, or raise the setting data_bytes_max.',
      batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_span(field text, span interval, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if span < interval '0' or span > interval '366 days' then
    perform "postrider".refuse('PR002', field, format('%s: %s is out of range (0 to 1 year)', field, span),
      null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_text(field text, value text, bytes_max integer, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if value is null or value = '' and field <> 'tenant' then
    perform "postrider".refuse('PR002', field, field || ': is empty', null, batch_position);
  elsif octet_length(value) > bytes_max then
    perform "postrider".refuse('PR002', field,
      format('%s: is %s bytes long; the limit is %s', field, octet_length(value), bytes_max),
      null, batch_position);
  elsif value ~ '[\u0001-\u001f\u007f-\u009f]' then
    perform "postrider".refuse('PR002', field,
      field || ': contains a control character, such as a line break or tab', null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_undeclared(type text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  nearest text;
begin
  perform "postrider".check_text('type', check_undeclared.type, 255, batch_position);
  if check_undeclared.type !~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$' then
    perform "postrider".refuse('PR002', 'type',
      format('type: %s is not a dotted name of letters, digits, _ and -', to_json(check_undeclared.type)),
      null, batch_position);
  end if;
  if check_undeclared.type ~ '^postrider(\.|$)' then
    perform "postrider".refuse('PR002', 'type',
      format('type: %s is reserved: only Postrider uses the prefix postrider.', check_undeclared.type),
      null, batch_position);
  end if;
  if not (select s.undeclared_types from "postrider".setting s) then
    nearest := "postrider".nearest_types(check_undeclared.type);
    perform "postrider".refuse('PR001', 'type',
      format('type: %s is not declared', check_undeclared.type),
      case when nearest is not null then 'Similar declared types: ' || nearest || '.'
           when exists (select from "postrider".event_type)
             then 'No declared type is similar: see `postrider types list`.'
           else 'No type is declared yet: see `postrider types declare`.' end,
      batch_position);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_unfit(type text, data jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  declared "postrider".event_type;
  problem text;
begin
  select * into declared from "postrider".event_type t where t.type = $1;
  if not found then
    perform "postrider".check_undeclared($1, $3);
    return;
  elsif declared.rules is null or "postrider".data_fit($2, declared.broken, declared.texts) then
    -- The event is valid: its type has a backlog limit, or the relay has just declared it.
    return;
  end if;
  select format('data: %s must %s', case r ->> 'at' when '' then 'it' else r ->> 'at' end, r ->> 'must')
    into problem
    from jsonb_array_elements(declared.rules || coalesce(declared.texts, '[]')) r
    where case when r ? 'length' then not "postrider".texts_fit($2, jsonb_build_array(r))
      else jsonb_path_match($2, ('strict ' || (r ->> 'path'))::jsonpath, '{}', true) end
    limit 1;
  if problem is null then
    return;
  end if;
  if declared.schema_check = 'enforce' and ($3 is distinct from 0 or pg_trigger_depth() = 0) then
    perform "postrider".refuse('PR002', 'data', problem,
      format('See the schema of %s: postrider types show %1$s', $1), $3);
  end if;
  raise warning '%: %', $1, problem;
end
$_$;

CREATE FUNCTION postrider.check_watch_part(relation regclass, name text, field text) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  part record;
begin
  select a.attnotnull, t.typcategory, format_type(a.atttypid, a.atttypmod) as type into part
  from pg_attribute a join pg_type t on t.oid = a.atttypid
  where a.attrelid = relation and a.attnum = "postrider".watch_column(relation, name, field);
  if not part.attnotnull then
    perform "postrider".refuse('PR002', field,
      format('%s: the column %s may be null', field, to_json(name)),
      format('Use columns that are never null, or run: alter table %s alter column %I set not null',
        relation, name));
  elsif part.typcategory not in ('N', 'S', 'D', 'B', 'E', 'I') and part.type <> 'uuid' then
    perform "postrider".refuse('PR002', field,
      format('%s: the column %s is of type %s, which is not supported here', field, to_json(name), part.type),
      'Use numbers, text, dates, times, UUIDs, enums, addresses or booleans.');
  end if;
end
$$;

CREATE FUNCTION postrider.check_watch_template(relation regclass, template text, field text) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if regexp_replace(template, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform "postrider".refuse('PR002', field,
      format('%s: %s has an unmatched brace', field, to_json(template)),
      'Columns are written in braces, such as order:{id}.');
  end if;
  perform "postrider".check_watch_part(relation, p.name, field)
    from unnest("postrider".watch_parts(template)) p(name);
end
$$;

CREATE FUNCTION postrider.check_watched(relation regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  class pg_class;
begin
  select * into class from pg_class c where c.oid = relation;
  if not found then
    perform "postrider".refuse('PR002', 'table', 'table: is missing');
  elsif class.relkind not in ('r', 'p') or class.relpersistence = 't' then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s is a view, a temporary or a foreign table', relation),
      'Only permanent tables in this database can be watched.');
  elsif class.relnamespace in ('"postrider"'::regnamespace, 'pg_catalog'::regnamespace) then
    perform "postrider".refuse('PR002', 'table', format('table: %s is an internal table', relation),
      'Only application tables can be watched.');
  elsif "postrider".watch_key(relation) = '{}' then
    perform "postrider".refuse('PR002', 'table', format('table: %s has no primary key', relation),
      format('Events identify rows by primary key; run: alter table %s add primary key (...)', relation));
  end if;
end
$$;

CREATE FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
begin
  if starts_with($1, 'postrider.') then
    perform "postrider".check_undeclared($1, $9);
  end if;
  if ("postrider".is_name($2, 1024) and "postrider".is_name(coalesce($4, $2), 1024)
      and ($5 = '' or "postrider".is_name($5, 255))) is not true then
    perform "postrider".check_text('subject', $2, 1024, $9);
    perform "postrider".check_text('key', coalesce($4, $2), 1024, $9);
    perform "postrider".check_text('tenant', $5, 255, $9);
  end if;
  if $7 is not null or $8 is not null then
    perform "postrider".check_bytes($3, $7, $8, $9);
    perform "postrider".check_size('data', octet_length($7), $9);
  elsif $3 is null then
    perform "postrider".refuse('PR002', 'data', 'data: is missing',
      'JSON null is written ''null''::jsonb.', $9);
  elsif not "postrider".is_short($3) then
    perform "postrider".check_json('data', $3, $9);
  end if;
  if not "postrider".is_trace_only($6) then
    perform "postrider".check_headers($6, $9);
  end if;
  return case when $7 is null then $3 end;
end
$_$;

CREATE FUNCTION postrider.checked_due_at(arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql
    AS $$
declare
  due timestamptz;
begin
  if arguments is null then
    perform "postrider".refuse('PR002', 'arguments', 'arguments: are missing',
      'Pass {} for a job without arguments.', batch_position);
  elsif not "postrider".is_short(arguments) then
    perform "postrider".check_json('arguments', arguments, batch_position);
  end if;
  if ((tenant = '' or "postrider".is_name(tenant, 255)) and (key is null or "postrider".is_name(key, 1024)))
      is not true then
    perform "postrider".check_text('tenant', tenant, 255, batch_position);
    perform "postrider".check_text('key', key, 1024, batch_position);
  end if;
  if num_nonnulls(run_at, delay, debounce) > 1 then
    perform "postrider".refuse('PR002', 'run_at', 'run_at: only one of run_at, delay and debounce is allowed',
      null, batch_position);
  end if;
  if least(delay, unique_for, debounce, debounce_max) < interval '0'
     or greatest(delay, unique_for, debounce, debounce_max) > interval '366 days' then
    perform "postrider".check_span('delay', delay, batch_position);
    perform "postrider".check_span('unique_for', unique_for, batch_position);
    perform "postrider".check_span('debounce', debounce, batch_position);
    perform "postrider".check_span('debounce_max', debounce_max, batch_position);
  end if;
  due := coalesce(run_at, at + coalesce(delay, debounce, interval '0'));
  if not due between at - interval '100 years' and at + interval '100 years' then
    perform "postrider".refuse('PR002', 'run_at', 'run_at: is more than a hundred years away', null,
      batch_position);
  end if;
  if priority not in ('high', 'normal', 'low', 'bulk') then
    perform "postrider".refuse('PR002', 'priority',
      format('priority: %s is not one of high, normal, low, bulk', to_json(priority)), null, batch_position);
  end if;
  if max_attempts not between 1 and 1000 then
    perform "postrider".refuse('PR002', 'max_attempts', 'max_attempts: must be between 1 and 1000', null,
      batch_position);
  end if;
  if unique_by is null and num_nonnulls(unique_for, debounce, debounce_max) > 0
     or debounce is null and debounce_max is not null then
    perform "postrider".refuse('PR002', 'unique_by',
      'unique_by: is required with unique_for or debounce; debounce_max requires debounce', null,
      batch_position);
  end if;
  if unique_by is not null and (unique_states is null or array_position(unique_states, null) is not null
      or not unique_states <@ '{pending,running,completed,discarded,cancelled}'::text[]
      or cardinality(unique_states) = 0) then
    perform "postrider".refuse('PR002', 'unique_states',
      'unique_states: must be one or more of pending, running, completed, discarded, cancelled', null,
      batch_position);
  end if;
  return due;
end
$$;

CREATE FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
declare
  w jsonb := jsonb_strip_nulls(jsonb_build_object('tenant', coalesce($1, ''), 'subject', $2, 'delete', $4));
  live text;
begin
  if num_nonnulls($1, $2, $3) = 0 then
    perform "postrider".refuse('PR002', 'subject', 'a tenant, subject or payload is required');
  end if;
  perform "postrider".check_text('tenant', nullif($1, ''), 255, null) where $1 is not null;
  perform "postrider".check_text('subject', $2, 1024, null) where $2 is not null;
  if jsonb_typeof($3) <> 'object' or pg_column_size($3) > 8192
     or not $3 @? 'strict $.** ? (@.type() == "number" || @.type() == "string" && @ != "")' then
    perform "postrider".refuse('PR002', 'payload',
      'payload: must be a JSON object of up to 8 kB with an identifying value, such as {"customer_id": 7}');
  end if;
  select string_agg(s.name, ', ' order by s.name) into live from "postrider".subscription s
    where $4 and $2 is null and $3 is null and s.tenant = $1 and s.deleted_at is null;
  if live is not null then
    perform "postrider".refuse('PR002', 'tenant', 'tenant: still has subscriptions: ' || live,
      'Delete each with `postrider subscriptions delete NAME`.');
  end if;
  return case when $3 is null then w else w || jsonb_build_object('payload', $3) end;
end
$_$;

CREATE FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  known bytea;
begin
  perform "postrider".check_id_time($1, $5);
  loop
    insert into "postrider".record_key as k (id, content_hash, seq, occurred_at)
      values ($1, $2, $3, $4) on conflict do nothing;
    if found then
      return true;
    end if;
    select k.content_hash into known from "postrider".record_key k where k.id = $1;
    exit when found;
    -- The row was deleted between the two statements, so the id is free again.
  end loop;
  if known = $2 then
    return false;
  end if;
  perform "postrider".refuse('PR004', 'id', format('id: %s was already recorded with different content', $1),
    'An id identifies one event; use a new id for a new event.', batch_position);
end
$_$;

CREATE FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$
declare
  holder "postrider".unique_key%rowtype;
  standing bigint;
  found_state text;
  was_locked boolean;
  -- A finished job counts as a duplicate until this time, even if its history is deleted.
  lasts_until timestamptz := case when $3 && '{completed,discarded,cancelled}' then $5 + $4 end;
begin
  loop
    was_locked := 'running' = any(states);
    insert into "postrider".unique_key as u (hash, job_id, enqueued_at, looked_at, kept_until)
      values ($1, $2, $5, $5, lasts_until) on conflict do nothing;
    if found then
      return null;
    end if;
    select u.* into holder from "postrider".unique_key u where u.hash = $1;
    -- The key may have been deleted between the two statements, in which case it is free again.
    continue when not found;
    if $4 is null or holder.enqueued_at > $5 - $4 then
      if not 'running' = any(states) then
        if will_change then
          perform from "postrider".job j where j.id = holder.job_id and j.state = 'pending' for no key update;
        else
          perform from "postrider".job j where j.id = holder.job_id and j.state = 'pending' for share;
        end if;
        was_locked := found;
      end if;
      select coalesce(
          (select j.state::text from "postrider".job j where j.id = holder.job_id),
          (select h.state::text from "postrider".job_history h where h.id = holder.job_id limit 1),
          -- Retention deleted the history, and recorded any final state other than completed.
          holder.ended_as::text, case when holder.kept_until > $5 then 'completed' end)
        into found_state;
      -- The job became pending after the attempt to lock it: try again.
      continue when found_state = 'pending' and not was_locked;
      if found_state = any(states) then
        return holder.job_id;
      end if;
    end if;
    if holder.earlier_job_ids is not null then
      standing := "postrider".standing_earlier(holder.earlier_job_ids, states, $5 - $4, will_change);
      if standing is not null then
        return standing;
      end if;
    end if;
    update "postrider".unique_key u
      set job_id = $2, enqueued_at = $5, looked_at = $5, kept_until = lasts_until,
        ended_as = null, earlier_job_ids = nullif(array(
          select j.id from "postrider".job j where j.id = any(u.earlier_job_ids || u.job_id)
          order by j.id desc limit 100), '{}')
      where u.hash = $1 and u.job_id = holder.job_id;
    if found then
      return null;
    end if;
  end loop;
end
$_$;

CREATE FUNCTION postrider.close_erasure(id bigint, deletes boolean, actor text, via text) RETURNS bigint
    LANGUAGE sql
    AS $_$
  with closed as (delete from "postrider".erasure e where e.id = $1 returning e.*)
  insert into "postrider".audit as a (at, actor, via, action, target)
  select clock_timestamp(), $3, $4, 'data.erase',
    format('erasure %s%s %s events: %s (%s skipped), jobs: %s (%s cancelled)', c.id, ' (' || c.reference || ')',
      case when $2 then 'deleted' else 'cleared' end, c.counts -> 'events', c.counts -> 'skipped_events',
      c.counts -> 'jobs', c.counts -> 'cancelled_jobs')
    || concat(', endpoints: ' || nullif(c.counts ->> 'endpoints', '0'),
      ', other rows: ' || nullif(c.counts ->> 'other_rows', '0'))
  from closed c returning a.id
$_$;

CREATE FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb DEFAULT NULL::jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  if $3 is not null and not "postrider".is_short($3) and ("postrider".json_size($3)).is_expanded then
    perform "postrider".refuse('PR003', 'output',
      'output: the exponents of its numbers make it too long',
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.');
  end if;
  with gone as (
    delete from "postrider".job j where j.id = $1 and j.lease_token = $2 returning j.*)
  insert into "postrider".job_history
    (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
     subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
     arguments, key, tick_at)
  select gone.id, gone.event_seq, gone.event_occurred_at, clock_timestamp(), gone.started_at,
         gone.created_at, (select l.session_id from "postrider".lease l where l.token = $2),
         gone.subscription_id, gone.attempt, gone.extra_attempts, 'completed', gone.origin,
         gone.priority, gone.tenant, gone.last_error, $3, gone.arguments, gone.key, gone.tick_at
  from gone;
  if not found then
    perform "postrider".refuse('PR005', 'token',
      format('job %s is no longer held under token %s', $1, $2),
      'Its lease was lost; another worker has the job or has settled it. Roll back.');
  end if;
end
$_$;

CREATE FUNCTION postrider.content_hash(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $_$
  select sha256(convert_to(jsonb_build_array($1, $2, $3, encode($7, 'base64'), $8, coalesce($4, $2), $5,
    nullif($6 - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'))
$_$;

CREATE FUNCTION postrider.copied_without_fanout(day date, retained text[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $_$
declare
  seqs bigint[];
begin
  if "postrider".partition_of('fanout', day) is not null then
    execute format('select array(select e.seq from %1$s.event_%2$s_kept e
        where e.type <> all($1) and not exists (select from %1$s.fanout_%2$s_kept f where f.seq = e.seq)
        limit 100001)', '"postrider"', to_char(day, 'YYYYMMDD')) into seqs using retained;
  end if;
  return seqs;
end
$_$;

CREATE FUNCTION postrider.copy_fanouts(day date, seqs bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  if cardinality(seqs) > 0 and "postrider".partition_of('fanout', day) is not null then
    execute format('insert into %1$s.fanout_%2$s_kept select f.* from unnest($1) s(seq)
        cross join lateral (select from %1$s.event_%2$s_kept e where e.seq = s.seq limit 1) e
        cross join lateral (select * from %1$s.fanout_%2$s f where f.seq = s.seq limit 1) f
        on conflict do nothing', '"postrider"', to_char(day, 'YYYYMMDD')) using seqs;
  end if;
end
$_$;

CREATE FUNCTION postrider.copy_net(after bigint, up_to bigint) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  day date;
  name text;
begin
  for day in
    select distinct e.occurred_at::date from "postrider".event_default e
    where e.seq > after and e.seq <= up_to
  loop
    name := 'event_' || to_char(day, 'YYYYMMDD');
    if to_regclass(format('%s.%I', '"postrider"', name)) is null then
      perform "postrider".make_day('event', 'occurred_at', name, day);
    end if;
    execute format('insert into %1$s.%2$I select * from %1$s.event_default e
        where e.seq > $1 and e.seq <= $2 and e.occurred_at >= $3 and e.occurred_at < $4',
      '"postrider"', name) using after, up_to, day::timestamptz, (day + 1)::timestamptz;
  end loop;
end
$_$;

CREATE FUNCTION postrider.copy_pinned(day date) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
declare
  parent text;
  copy text;
  copied bigint;
begin
  foreach parent in array array['event', 'fanout'] loop
    continue when "postrider".partition_of(parent, day) is null;
    copy := format('%s_%s_kept', parent, to_char(day, 'YYYYMMDD'));
    if to_regclass(format('%s.%I', '"postrider"', copy)) is null then
      perform "postrider".make_day(parent, 'occurred_at', copy, day);
    end if;
    execute format('insert into %1$s.%2$I select e.* from %3$s e
        join %1$s.pinned_events($1, $2) p on p.seq = e.seq
        where not exists (select from %1$s.%2$I c where c.seq = e.seq)
        order by e.seq limit 20000',
      '"postrider"', copy, "postrider".partition_of(parent, day))
      using day::timestamptz, (day + 1)::timestamptz;
    get diagnostics copied = row_count;
    if copied = 20000 then
      return false;
    end if;
  end loop;
  return true;
end
$_$;

CREATE FUNCTION postrider.copy_retained(day date, retained text[]) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  events text := "postrider".partition_of('event', day);
  progress "postrider".day_inventory;
  up_to bigint;
  copied bigint[];
begin
  select * into progress from "postrider".day_inventory i where i.day = $1;
  -- Start over if a rule has changed or a side table is missing.
  if progress.copying is not null and (progress.copying <> retained or exists (
    select from unnest(array['event', 'fanout']) p, "postrider".partition_of(p, day) name
    where name is not null and to_regclass(name || '_kept') is null))
  then
    perform "postrider".discard_copy(day);
    return 'more';
  elsif retained = '{}' then
    return 'copied';
  elsif progress.copying is null then
    return "postrider".start_copy(day, retained);
  end if;
  execute format('select max(seq) from (select seq from %s where seq > $1 order by seq limit 20000) e',
    events) into up_to using progress.copied_to;
  if up_to is null then
    return 'copied';
  end if;
  execute format('with copied as (
        insert into %1$s_kept select * from %1$s where seq > $1 and seq <= $2 and type = any($3)
        returning seq)
      select array_agg(seq) from copied', events) into copied using progress.copied_to, up_to, retained;
  perform "postrider".copy_fanouts(day, copied);
  update "postrider".day_inventory i set copied_to = up_to where i.day = $1;
  return 'more';
end
$_$;

CREATE FUNCTION postrider.count_new_events(scope text, name text, seq bigint) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  known record;
  up_to bigint;
  total bigint;
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    return;
  end if;
  select l.* into known from "postrider".backlog_limit l
    where l.scope = $1 and l.name = $2 and l.counted_seq < $3 for no key update skip locked;
  if not found then
    return;
  end if;
  up_to := least($3, known.counted_seq + 1000);
  -- Planned for each call, so that only recent partitions are locked.
  execute format('select $1 + count(*) from %s.event e
      where e.seq > $2 and e.seq <= $3 and e.occurred_at >= $4 and e.%I = $5', '"postrider"', $1)
    into total using known.backlog + (up_to = $3)::integer, known.counted_seq, up_to,
      known.measured_at - interval '1 hour', $2;
  update "postrider".backlog_limit l
    set backlog = total, counted_seq = up_to, is_refusing = l.is_refusing or total >= l.backlog_max
    where l.scope = $1 and l.name = $2;
end
$_$;

CREATE FUNCTION postrider.data_fit(data jsonb, broken jsonpath, texts jsonb) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
  if texts is null then
    return jsonb_path_match(data, broken, '{}', true) is not true;
  end if;
  return jsonb_path_match(data, broken, '{}', true) is not true and "postrider".texts_fit(data, texts);
end
$$;

CREATE FUNCTION postrider.days_apart() RETURNS TABLE(name text, day date)
    LANGUAGE sql STABLE
    AS $_$
  select c.relname::text, to_date(right(c.relname, 8), 'YYYYMMDD') from pg_class c
  where c.relnamespace = '"postrider"'::regnamespace and c.relkind = 'r' and not c.relispartition
    and c.relname ~ '^event_[0-9]{8}$'
  order by 2
$_$;

CREATE FUNCTION postrider.discard_copy(day date) RETURNS void
    LANGUAGE plpgsql
    SET client_min_messages TO 'warning'
    AS $_$
begin
  execute format('drop table if exists %1$s.event_%2$s_kept, %1$s.fanout_%2$s_kept',
    '"postrider"', to_char(day, 'YYYYMMDD'));
  update "postrider".day_inventory i set copying = null, copied_to = null, owed = null where i.day = $1;
end
$_$;

CREATE FUNCTION postrider.drop_event_day(day date, pinned_max integer) RETURNS TABLE(result text, pinned bigint)
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $$
  select replace(e.result, 'kept', 'pinned'), e.pinned
  from "postrider".setting s, "postrider".expire_event_day(day, pinned_max,
    greatest(clock_timestamp(), (day + 1)::timestamptz + s.event_retention)) e
$$;

CREATE FUNCTION postrider.drop_history_day(parent text, day date) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $_$
begin
  if parent not in ('job_completed', 'job_discarded', 'job_attempt') then
    perform "postrider".refuse('PR002', 'parent', format('parent: %s is not a history table', parent));
  end if;
  -- One caller at a time, because concurrent drops of a table cause a catalog error.
  if not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || parent || day, 11)) then
    return 'busy';
  end if;
  if parent = 'job_discarded' then
    -- A unique key may outlive its job's history, and still needs the job's final state.
    update "postrider".unique_key u set ended_as = h.state from "postrider".job_discarded h
      where h.id = u.job_id and u.kept_until is not null and h.finished_at < (day + 1)::timestamptz;
  end if;
  execute format('delete from %1$s.%2$I n where n.ctid = any(array(
      select o.ctid from %1$s.%2$I o where o.finished_at < $1 limit 10000))',
    '"postrider"', parent || '_default') using (day + 1)::timestamptz;
  execute format('drop table if exists %s.%I',
    '"postrider"', parent || '_' || to_char(day, 'YYYYMMDD'));
  return 'dropped';
exception when lock_not_available then
  return 'busy';
end
$_$;

CREATE FUNCTION postrider.empty_net() RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  settled bigint;
  horizon xid8;
  copied_to bigint := -1;
  copies bigint := 0;
  piece record;
  part record;
begin
  if current_setting('transaction_isolation') <> 'read committed'
     or not pg_try_advisory_xact_lock(
       hashtextextended('"postrider"' || '.event_default', 11)) then
    return false;
  end if;
  -- An event gets its seq after its transaction id. Once the current transactions have ended, no
  -- further event up to this seq can appear.
  select s.last_value into settled from "postrider".event_seq s;
  horizon := pg_snapshot_xmax(pg_current_snapshot());
  for n in 1..200 loop
    exit when not exists (
      select from pg_snapshot_xip(pg_current_snapshot()) x where x < horizon and not exists (
        select from pg_locks l
        join pg_stat_activity a on a.pid = l.pid and a.datname <> current_database()
        where l.transactionid = x::xid and l.mode = 'ExclusiveLock'));
    if n = 200 then
      return false;
    end if;
    perform pg_sleep(0.1);
  end loop;
  for part in select * from "postrider".days_apart() loop
    execute format('select greatest($1, max(seq)) from %s.%I', '"postrider"', part.name)
      into copied_to using copied_to;
  end loop;
  select max(p.seq) as up_to, count(*) as events into piece from (
    select e.seq from "postrider".event_default e where e.seq > copied_to and e.seq <= settled
    order by e.seq limit 20000) p;
  if piece.events > 0 then
    perform "postrider".copy_net(copied_to, piece.up_to);
    copied_to := piece.up_to;
  end if;
  if piece.events = 20000 then
    return true;
  end if;
  for part in select * from "postrider".days_apart() loop
    execute format('select $1 + count(*) from %s.%I', '"postrider"', part.name)
      into copies using copies;
  end loop;
  -- If one of the copies was dropped, its events would be lost, so start over.
  if (select count(*) from "postrider".event_default e where e.seq <= copied_to) > copies then
    for part in select * from "postrider".days_apart() loop
      execute format('drop table %s.%I', '"postrider"', part.name);
    end loop;
    return true;
  end if;
  for n in 1..10 loop
    if (select count(*) > 5000 from (
        select from "postrider".event_default e where e.seq > copied_to limit 5001) came) then
      return true;
    end if;
    begin
      lock table only "postrider".event, "postrider".event_default in access exclusive mode;
      perform "postrider".copy_net(copied_to, 9223372036854775807);
      truncate "postrider".event_default;
      for part in select * from "postrider".days_apart() loop
        perform "postrider".attach_day('event', part.name, part.day);
      end loop;
      return true;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.1 * n);
    end;
  end loop;
  return false;
end
$_$;

CREATE FUNCTION postrider.enqueue(kind text, arguments jsonb DEFAULT '{}'::jsonb, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, delay interval DEFAULT NULL::interval, priority text DEFAULT NULL::text, max_attempts integer DEFAULT NULL::integer, tenant text DEFAULT ''::text, key text DEFAULT NULL::text, unique_by text[] DEFAULT NULL::text[], unique_states text[] DEFAULT '{pending}'::text[], unique_for interval DEFAULT NULL::interval, debounce interval DEFAULT NULL::interval, debounce_max interval DEFAULT NULL::interval, batch_position integer DEFAULT NULL::integer, OUT job_id bigint, OUT result text) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  found_kind record;
  standing bigint;
  at timestamptz := clock_timestamp();
  due timestamptz := at;
  lane bigint;
begin
  select s.id, s.priority, s.max_attempts, s.lane_by, s.lane_on_failure into found_kind from "postrider".subscription s
    where s.name = $1 and s.source = 'enqueue' and s.deleted_at is null
      and not "postrider".is_own(s.name);
  if not found then
    perform "postrider".refuse_kind($1, $14);
  end if;
  -- Typical jobs pass in one expression; each extra one would slow down every job.
  if (num_nonnulls($3, $4, $5, $6, $8, $9, $11, $12, $13) = 0 and $7 = '' and "postrider".is_short($2))
      is not true then
    due := "postrider".checked_due_at($2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, at);
  end if;

  enqueue.job_id := nextval('"postrider".job_id_seq');
  enqueue.result := 'inserted';
  if $9 is not null then
    standing := "postrider".claim_unique_key("postrider".unique_hash(found_kind.id, $7, $2, $9, $14),
      enqueue.job_id, $10, $11, at, $12 is not null);
  end if;
  if standing is not null then
    enqueue.job_id := standing;
    enqueue.result := 'exists';
    if $12 is null then
      return;
    end if;
    -- Debounce: take the latest arguments and restart the delay, up to `debounce_max` if set.
    update "postrider".job j
      set arguments = $2,
        due_at = case when $13 is null then due else least(due, greatest(at, j.created_at + $13)) end
      where j.id = standing and j.state = 'pending';
    if found then
      enqueue.result := 'replaced';
      insert into "postrider".lane_call (subscription_id, lane_id, due_at)
        select j.subscription_id, j.lane_id, j.due_at from "postrider".job j
        where j.id = standing and j.lane_id is not null;
    end if;
    return;
  end if;
  if found_kind.lane_by is not null then
    lane := "postrider".lane_of(found_kind.id, found_kind.lane_by, $7, $8);
  end if;
  insert into "postrider".job (id, due_at, created_at, subscription_id, origin, priority, tenant,
      extra_attempts, arguments, key, lane_id, place)
    values (enqueue.job_id, due, at, found_kind.id, 'enqueue',
      coalesce(array_position('{high,normal,low,bulk}'::text[], $5)::smallint, found_kind.priority),
      $7, coalesce($6 - found_kind.max_attempts, 0), $2, $8, lane,
      -- Ordered jobs run in the order in which they were enqueued.
      case when found_kind.lane_on_failure is not null then enqueue.job_id end);
  if lane is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at) values (found_kind.id, lane, due);
  end if;
  -- As in `record`, notify only if a relay is asleep. Jobs due later are found by polling.
  if due <= at and current_setting('postrider.wake', true) is distinct from 'off'
     and not pg_try_advisory_xact_lock_shared(-4398839489680313256)
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify('postrider_c99f30b6553dbaf5', 'enqueued');
  end if;
end
$_$;

CREATE FUNCTION postrider.enqueue_element(job jsonb, batch_position integer, OUT job_id bigint, OUT result text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".check_job(job, batch_position);
  select e.job_id, e.result into enqueue_element.job_id, enqueue_element.result
  from "postrider".enqueue(job ->> 'kind', coalesce(job -> 'arguments', '{}'),
    (job ->> 'run_at')::timestamptz, (job ->> 'delay')::interval, job ->> 'priority',
    (job ->> 'max_attempts')::integer, coalesce(job ->> 'tenant', ''), job ->> 'key',
    "postrider".texts_of(job -> 'unique_by'),
    coalesce("postrider".texts_of(job -> 'unique_states'), '{pending}'),
    (job ->> 'unique_for')::interval, (job ->> 'debounce')::interval,
    (job ->> 'debounce_max')::interval, batch_position) e;
end
$$;

CREATE FUNCTION postrider.enqueue_many(jobs jsonb) RETURNS TABLE(batch_place integer, job_id bigint, result text)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  at timestamptz := clock_timestamp();
  ids bigint[];
  is_due boolean;
  kind_missing integer;
  usual "postrider".subscription;
begin
  if jsonb_typeof(jobs) is distinct from 'array' then
    perform "postrider".refuse('PR002', 'jobs', 'jobs: must be an array of objects');
  end if;
  if jsonb_array_length(jobs) > 10000 then
    perform "postrider".refuse('PR002', 'jobs',
      format('jobs: %s in one batch; the limit is 10000', jsonb_array_length(jobs)));
  end if;
  if jsonb_array_length(jobs) < 2 or not "postrider".are_plain_jobs(jobs, at) then
    return query select b.place::integer, e.job_id, e.result
      from jsonb_array_elements(jobs) with ordinality b(job, place)
      cross join lateral "postrider".enqueue_element(b.job, -b.place::integer) e;
    return;
  end if;

  -- Most batches have one kind, which is then looked up once.
  select * into usual from "postrider".subscription s
    where s.name = jobs -> 0 ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null;
  with batch as materialized (
    select e.place, nextval('"postrider".job_id_seq') as id, s.id as subscription_id,
      coalesce((e.job ->> 'run_at')::timestamptz, at + (e.job ->> 'delay')::interval, at) as due_at,
      coalesce(array_position('{high,normal,low,bulk}'::text[], e.job ->> 'priority')::smallint,
        s.priority) as priority,
      coalesce((e.job ->> 'max_attempts')::integer - s.max_attempts, 0) as extra_attempts,
      coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'key' as key,
      coalesce(e.job -> 'arguments', '{}') as arguments, s.lane_on_failure is not null as is_ordered,
      "postrider".lane_of(s.id, s.lane_by, coalesce(e.job ->> 'tenant', ''), e.job ->> 'key') as lane_id
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    left join lateral (
      select usual.* where usual.name = e.job ->> 'kind'
      union all
      select * from "postrider".subscription s
      where s.name = e.job ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null limit 1) s on true
  ), inserted as (
    insert into "postrider".job (id, due_at, created_at, subscription_id, origin, priority, tenant,
      extra_attempts, arguments, key, lane_id, place)
    select b.id, b.due_at, at, b.subscription_id, 'enqueue', b.priority, b.tenant, b.extra_attempts,
      b.arguments, b.key, b.lane_id, case when b.is_ordered then b.id end
    from batch b where b.subscription_id is not null
  ), called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct b.subscription_id, b.lane_id, b.due_at from batch b where b.lane_id is not null
  )
  select array_agg(b.id), bool_or(b.due_at <= at), min(b.place) filter (where b.subscription_id is null)
    into ids, is_due, kind_missing from batch b;
  -- The kind was deleted after the check.
  if kind_missing is not null then
    perform "postrider".refuse_kind(jobs -> (kind_missing - 1) ->> 'kind', -kind_missing);
  end if;
  if is_due and current_setting('postrider.wake', true) is distinct from 'off' then
    perform "postrider".wake_relay('enqueued');
  end if;
  return query select i.place::integer, i.id, 'inserted' from unnest(ids) with ordinality i(id, place);
end
$$;

CREATE FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '100ms'
    AS $_$
declare
  w jsonb := "postrider".checked_selection($1, $2, $3, $4);
  steps text[] := "postrider".erasure_steps(deletes, dry_run);
  opened "postrider".erasure;
  batch record;
  next_place bigint[] := place;
  total jsonb := counts;
begin
  perform "postrider".check_text('reference', $6, 128, null) where $6 is not null;
  if not dry_run then
    opened := "postrider".open_erasure(w, $6, coalesce($7, session_user), $8);
    total := opened.counts;
  end if;
  if (place[1] = coalesce(opened.id, 0) and place[2] > 0) is not true then
    next_place := array[coalesce(opened.id, 0), 1, 0, 0];
    total := opened.counts;
  end if;
  select * into batch from "postrider".erase_batch(
    w || jsonb_build_object('dry_run', dry_run, 'last_seq', next_place[4]), steps[next_place[2]], next_place[3]);
  total := "postrider".add_counts(total, batch.counts);
  -- Until the first step ends, adopted rows can still become events.
  if next_place[2] = 1 then
    next_place[4] := (select s.last_value from "postrider".event_seq s);
  end if;
  if batch.waits_for is null then
    next_place[2:3] := array[next_place[2] + (batch.last is null)::integer, coalesce(batch.last, 0)];
  end if;
  is_done := next_place[2] > cardinality(steps);
  if not dry_run then
    update "postrider".erasure e set counts = total where e.id = opened.id;
    if is_done then
      receipt := "postrider".close_erasure(opened.id, deletes, coalesce($7, session_user), $8);
    end if;
  end if;
  select next_place, total, batch.waits_for into place, counts, waits_for;
exception when lock_not_available or deadlock_detected then
  select false, 'a lock that another transaction holds' into is_done, waits_for;
end
$_$;

CREATE FUNCTION postrider.erase_adopted(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
  matches bigint;
begin
  select case count(*) when 2000 then max(r.id) end,
      array_agg(r.id) filter (where "postrider".is_selected(w, r.tenant, r.subject, r.key, r.data, null))
    into last, ids from (select * from "postrider".adoption_row r where r.id > after order by r.id limit 2000) r;
  matches := cardinality(ids);
  if not (w -> 'dry_run')::boolean then
    delete from "postrider".adoption_row r where r.id = any(ids);
    get diagnostics matches = row_count;
    -- A row that is set aside meanwhile is inserted anew, so read again.
    if matches < cardinality(ids) then
      last := after;
    end if;
  end if;
  counts := jsonb_build_object('other_rows', matches);
end
$$;

CREATE FUNCTION postrider.erase_batch(w jsonb, step text, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  case step
    when 'adopted' then select * into last, counts from "postrider".erase_adopted(w, after);
    when 'skip' then select * into last, counts from "postrider".erase_owed(w, after);
    when 'cancel' then select * into last, counts from "postrider".erase_unfinished(w, after);
    when 'await' then select * into last, counts, waits_for from "postrider".erase_unfinished(w, after);
    when 'clear', 'delete' then select * into last, counts from "postrider".erase_events(w, after, step = 'delete');
    when 'finished' then select * into last, counts from "postrider".erase_finished(w, after);
    when 'orphans' then select * into last from "postrider".erase_orphans(after);
    when 'names' then select * into last, counts from "postrider".erase_names(w);
    else perform "postrider".refuse('PR002', 'after', 'after: is not the `next` value of this erasure');
  end case;
end
$$;

CREATE FUNCTION postrider.erase_events(w jsonb, after bigint, deletes boolean, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $_$
declare
  last_seq bigint := w -> 'last_seq';
  mark jsonb := jsonb_build_object('postrider-erased', "postrider".erasure_mark(w));
  seqs bigint[];
  ids uuid[];
  days date[];
  target text;
begin
  select e.seq into last from "postrider".event e where e.seq > after and e.seq <= last_seq
    order by e.seq offset 1999 limit 1;
  select array_agg(e.seq), array_agg(e.id), array_agg(distinct e.occurred_at::date) into seqs, ids, days
    from "postrider".event e where e.seq > after and e.seq <= coalesce(last, last_seq)
      and "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
      and (deletes = (e.headers -> 'postrider-erased' is not null) or deletes and (w -> 'dry_run')::boolean);
  counts := jsonb_build_object('events', case when deletes = (w -> 'delete')::boolean then cardinality(seqs) end);
  if (w -> 'dry_run')::boolean then
    return;
  end if;
  if seqs is not null then
    perform "postrider".stop_copies(days);
    -- Events that committed after the first step are still owed.
    counts := counts || jsonb_build_object('skipped_events', "postrider".skip_erased(seqs));
  end if;
  for target in
    select 'event' where seqs is not null
    union all
    select c.relname::text from pg_class c
    where c.relnamespace = '"postrider"'::regnamespace and c.relkind = 'r' and not c.relispartition
      and c.relname ~ '^event_[0-9]{8}'
  loop
    execute format(case when deletes then 'delete from %1$s.%2$I e
          where e.headers -> ''postrider-erased'' is not null and'
        else 'update %1$s.%2$I e set data = ''null'', body = null, content_type = null, headers = $4
          where e.headers -> ''postrider-erased'' is null and' end
        || ' e.seq > $2 and e.seq <= $3 and ($5 is null or e.seq = any($5))
          and %1$s.is_selected($1, e.tenant, e.subject, e.key, e.data, e.headers)', '"postrider"', target)
      using w, after, coalesce(last, last_seq), mark, case target when 'event' then seqs end;
  end loop;
  if deletes and seqs is not null then
    delete from "postrider".fanout f where f.seq = any(seqs);
    delete from "postrider".record_key k where k.id = any(ids) and k.seq = any(seqs);
  end if;
end
$_$;

CREATE FUNCTION postrider.erase_finished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select * into last, ids from "postrider".selected_jobs(w, 'job_history', after);
  ids := array(select h.id from "postrider".job_history h where h.id = any(ids) and (deletes
    or h.output is not null or h.arguments <> 'null' or coalesce(h.last_error <> '[erased]', h.state <> 'completed')
    or h.id in (select a.job_id from "postrider".job_attempt a
      where a.job_id = any(ids) and (a.error <> '[erased]' or a.report is not null))));
  counts := jsonb_build_object('jobs', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids = '{}' then
    return;
  end if;
  update "postrider".subscription s set filter_error = null, filter_error_at = null
    where (s.id, s.filter_error) in (
      select h.subscription_id, h.last_error from "postrider".job_history h where h.id = any(ids));
  if deletes then
    if exists (select from "postrider".job_history h where h.id = any(ids) and h.event_seq is null) then
      delete from "postrider".unique_key u where u.job_id in (select unnest(ids));
    end if;
    delete from "postrider".job_history h where h.id = any(ids);
    delete from "postrider".job_attempt a where a.job_id = any(ids);
  else
    update "postrider".job_history h
      set output = null, arguments = case when h.arguments is not null then 'null'::jsonb end,
        last_error = case when h.last_error is not null or h.state <> 'completed' then '[erased]' end
      where h.id = any(ids);
    update "postrider".job_attempt a set report = null, error = case when a.error is not null then '[erased]' end
      where a.job_id = any(ids);
  end if;
  delete from "postrider".endpoint_fanout f where f.job_id = any(ids);
  update "postrider".periodic p set last_error = null where p.last_job_id = any(ids);
  -- A key that one of the jobs held continues with its next job.
  update "postrider".lane l
    set held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
      next_due_at = now(), version = l.version + 1,
      tenant = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.tenant end,
      key = case when num_nonnulls(l.running_max, l.rate_jobs) > 0 then l.key end
    where l.held is not null and l.held_job_id = any(ids);
end
$$;

CREATE FUNCTION postrider.erase_names(w jsonb, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $_$
declare
  is_whole boolean := not w ?| '{subject,payload}';
  names text[] := "postrider".former_subscriptions(w);
  ids integer[] := array(select s.id from "postrider".subscription s
    where is_whole and s.tenant = w ->> 'tenant' and s.deleted_at is not null);
  lanes bigint[] := array(
    select l.id from "postrider".lane l join "postrider".subscription s on s.id = l.subscription_id
    where l.tenant = w ->> 'tenant' and case when is_whole then s.lane_by is distinct from 'subscription'
      else l.key = w ->> 'subject' and s.lane_by = 'key' and s.name <> 'webhook.delivery' end);
  rule record;
  matches bigint;
begin
  for rule in select * from "postrider".erasure_rules() loop
    execute format('select count(*) from %s.%I where %s', '"postrider"', rule.source, rule.condition)
      into matches using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
    counts := "postrider".add_counts(counts,
      jsonb_build_object(case rule.source when 'endpoint' then 'endpoints' else 'other_rows' end, matches));
  end loop;
  if (w -> 'dry_run')::boolean then
    return;
  end if;
  for rule in select * from "postrider".erasure_rules() loop
    execute format(case when rule.assignment is null then 'delete from %s.%I where %s'
        else 'update %s.%I set %4$s where %3$s' end, '"postrider"', rule.source, rule.condition, rule.assignment)
      using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
  end loop;
  perform "postrider".mark_limited_types();
end
$_$;

CREATE FUNCTION postrider.erase_orphans(after bigint, OUT last bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
begin
  select a.job_id into last from "postrider".job_attempt a where a.job_id > after
    order by a.job_id offset 1999 limit 1;
  delete from "postrider".job_attempt a
    where a.job_id > after and a.job_id <= coalesce(last, 9223372036854775807)
      and (select true from "postrider".job j where j.id = a.job_id) is null
      and (select true from "postrider".job_history h where h.id = a.job_id limit 1) is null;
end
$$;

CREATE FUNCTION postrider.erase_owed(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  seqs bigint[];
begin
  with scanned as materialized (
    select * from (select o.seq, o.occurred_at from "postrider".owed o
      union all select f.seq, f.occurred_at from "postrider".fanout_failure f) u
    where u.seq > after and u.seq <= (w -> 'last_seq')::bigint order by u.seq limit 2000)
  select (select max(s.seq) from scanned s having count(*) = 2000), array(
    select s.seq from scanned s where (
      select "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
      from "postrider".event e where e.seq = s.seq and e.occurred_at = s.occurred_at))
  into last, seqs;
  counts := jsonb_build_object('skipped_events', case when (w -> 'dry_run')::boolean or seqs = '{}'
    then cardinality(seqs) else "postrider".skip_erased(seqs) end);
end
$$;

CREATE FUNCTION postrider.erase_unfinished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
  held bigint[];
begin
  select * into last, ids from "postrider".selected_jobs(w, 'job', after);
  if (w -> 'dry_run')::boolean or ids = '{}' then
    counts := jsonb_build_object('jobs', cardinality(ids), 'cancelled_jobs', cardinality(ids));
    return;
  end if;
  held := array(select j.id from "postrider".job j where j.id = any(ids) and j.cancel_requested_at is null
    order by j.id for update skip locked);
  update "postrider".job j set cancel_requested_at = now() where j.id = any(held) and j.state = 'running';
  with gone as (
    delete from "postrider".job j where j.id = any(held) and j.state = 'pending' returning j.*
  ), called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct g.subscription_id, g.lane_id, now() from gone g where g.lane_id is not null
  )
  insert into "postrider".job_history
    (id, event_seq, event_occurred_at, finished_at, created_at, subscription_id, attempt,
     extra_attempts, attempts_before, state, origin, priority, tenant, last_error, arguments, key, tick_at)
  select g.id, g.event_seq, g.event_occurred_at, now(), g.created_at, g.subscription_id, g.attempt,
    g.extra_attempts, g.attempts_before, 'cancelled', g.origin, g.priority, g.tenant,
    coalesce(g.last_error, 'cancelled by an erasure'), g.arguments, g.key, g.tick_at
  from gone g;
  counts := jsonb_build_object('cancelled_jobs', cardinality(held));
  select format('job %s, which %s', j.id, case j.state when 'running' then 'is running and was asked to stop'
      else 'an open transaction holds' end)
    into waits_for from "postrider".job j where j.id = any(ids) order by j.id limit 1;
  -- A job that has just ended may have created webhook deliveries, so read again.
  if not found and cardinality(held) < cardinality(ids) then
    last := after;
  end if;
end
$$;

CREATE FUNCTION postrider.erasure_mark(w jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when ($1 -> 'delete')::boolean
    then 'deleting ' || jsonb_hash_extended($1 - '{dry_run,last_seq}'::text[], 0)::text else 'true' end
$_$;

CREATE FUNCTION postrider.erasure_rules() RETURNS TABLE(source text, condition text, assignment text)
    LANGUAGE sql IMMUTABLE
    AS $_$ values
  ('audit', $if$case when $3
      then starts_with(substring(target from '^subscription/[^/]+/(.*)'), $1 || '/')
        or target = 'tenant/' || $1 or strpos(target || ',', ', tenant ' || $1 || ',') > 0
        or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any($4)
      else substring(target from '^subscription/[^/]+/(.*)') = $1 || '/' || $2 end$if$,
    $set$target = 'erased'$set$),
  ('audit', $if$ $3 and via = 'portal' and actor = 'tenant ' || $1 $if$, $set$actor = 'erased'$set$),
  ('applied', 'subscription_id = any($5)', null),
  ('alert', $if$ $3 and (details ->> 'tenant' = $1 or about = any($4))$if$, null),
  ('backlog_limit', $if$ $3 and scope = 'tenant' and name = $1 $if$, null),
  -- Emptying its range ends an unfinished replay.
  ('replay', $if$ last_seq >= 0 and case when $3 then tenant = $1 else key = $2 and coalesce(tenant, $1) = $1 end$if$,
    $set$key = 'erased', tenant = null, last_seq = -1, max_seq = -1$set$),
  ('endpoint', '$3 and tenant = $1', null),
  ('subscription', 'id = any($5)', $set$name = 'erased-' || id, tenant = null, filter = null,
    settings = '{}', filter_error = null, filter_error_at = null$set$),
  -- Triggers have just saved the old settings of the endpoints and subscriptions.
  ('routing_history',
    $if$ $3 and (settings ->> 'tenant' = $1 or source = 'subscription' and key = any($5::text[]))$if$, null),
  -- Lanes are reset, not deleted, because they may have other jobs. Engines delete empty lanes.
  ('lane', 'id = any($6)', 'tenant = null, key = null, next_due_at = now(), version = version + 1,
    held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
    running_max = null, rate_jobs = null, rate_per_ms = null')
$_$;

CREATE FUNCTION postrider.erasure_steps(deletes boolean, dry_run boolean) RETURNS text[]
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when dry_run and deletes then '{adopted,skip,cancel,finished}'::text[]
      when dry_run then '{adopted,skip,cancel,clear,finished}'
      else '{adopted,skip,cancel,await,clear,await,finished,orphans}' end
    || case when deletes then '{delete,names}'::text[] end
$$;

CREATE TABLE postrider.event (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
)
PARTITION BY RANGE (occurred_at);

CREATE FUNCTION postrider.event_at(bigint, timestamp with time zone) RETURNS SETOF postrider.event
    LANGUAGE sql STABLE
    AS $_$
  select * from "postrider".recent_event($1, $2)
  union all
  select * from "postrider".events_of_day(array[$1], $2, $2)
  limit 1
$_$;

CREATE FUNCTION postrider.event_id(occurred_at timestamp with time zone) RETURNS uuid
    LANGUAGE sql
    AS $$
  select ('0' || to_hex(floor(date_part('epoch', occurred_at) * 1000)::bigint) || '7'
    || substr(gen_random_uuid()::text, 16))::uuid
$$;

CREATE FUNCTION postrider.events_of_day(seqs bigint[], first timestamp with time zone, last timestamp with time zone) RETURNS SETOF postrider.event
    LANGUAGE plpgsql STABLE COST 1 ROWS 1
    SET plan_cache_mode TO 'force_custom_plan'
    AS $$
begin
  -- Enqueued jobs have no event.
  if first is null then
    return;
  end if;
  return query select * from "postrider".event e
    where e.seq = any(seqs) and e.occurred_at between first and last;
  -- Rolling back the subtransaction releases the partition's locks, but keeps the returned rows.
  raise no_data_found;
exception when no_data_found then
  return;
end
$$;

CREATE FUNCTION postrider.expire_event_day(day date, pinned_max integer, at timestamp with time zone) RETURNS TABLE(result text, pinned bigint)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  lower_bound timestamptz := day::timestamptz;
  upper_bound timestamptz := (day + 1)::timestamptz;
  events text;
  copy text := format('%s.%I', '"postrider"', format('event_%s_kept', to_char(day, 'YYYYMMDD')));
  not_copied text := '';
  is_much boolean;
  is_half boolean;
  late bigint[];
  unfanned bigint[];
  held bigint;
  last_job bigint;
  retained text[];
  step text;
begin
  -- One caller at a time, so that each sees what the previous one dropped.
  if not pg_try_advisory_xact_lock(hashtextextended(copy, 11)) then
    return query select 'busy', 0::bigint;
    return;
  end if;
  if "postrider".replay_needs(lower_bound, upper_bound) then
    return query select 'pinned', 0::bigint;
    return;
  end if;
  events := "postrider".partition_of('event', day);
  if coalesce(events, "postrider".partition_of('fanout', day)) is null then
    return query select 'gone', 0::bigint;
    return;
  end if;
  retained := "postrider".retained_types(day, at);
  step := case
    -- The day has only fan-out records, of events that are retained in the default partition.
    when events is null and exists (
      select from "postrider".event_default e
      where e.occurred_at::date = day and upper_bound + "postrider".retention_of(e.type) > at) then 'kept'
    when retained is not null then "postrider".copy_retained(day, retained)
    when "postrider".take_inventory(day) then 'more'
    else 'busy' end;
  if step <> 'copied' then
    return query select step, coalesce(sum(i.pinned), 0)::bigint
      from "postrider".day_inventory i where i.day = $1;
    return;
  end if;
  -- Jobs for old events get their ids under the shared routing lock. Once it is acquired here, all
  -- such jobs up to this id are visible, and later ones get greater ids.
  begin
    perform pg_advisory_xact_lock(-4414737433923350903);
    select s.last_value into last_job from "postrider".job_id_seq s;
    -- Roll back the subtransaction to release the lock.
    raise no_data_found;
  exception
    when no_data_found then null;
    when lock_not_available then
      return query select 'busy', 0::bigint;
      return;
  end;
  -- Count without holding the lock, so that a day that must stay delays no other session.
  select count(*) into held from "postrider".pinned_events(lower_bound, upper_bound);
  is_much := held > least(pinned_max, 2000);
  if held > 0 and not is_much and events is not null then
    execute format('select coalesce(sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))), 0) > 1e6
        from %s e join %s.pinned_events($1, $2) p on p.seq = e.seq', events, '"postrider"')
      into is_much using lower_bound, upper_bound;
  end if;
  if is_much and retained = '{}' then
    execute format('select count(*) <= 2 * $1 from (select from %s limit 2 * $1 + 1) e',
      coalesce(events, "postrider".partition_of('fanout', day))) into is_half using held;
    if is_half then
      update "postrider".day_inventory i set pinned = held where i.day = $1 and i.pinned <> held;
      return query select 'pinned', held;
      return;
    end if;
  end if;
  if (held > 0 or to_regclass(copy) is not null) and not "postrider".copy_pinned(day) then
    return query select 'more', held;
    return;
  end if;
  if to_regclass(copy) is not null then
    not_copied := format('where not exists (select from %s c where c.seq = p.seq)', copy);
    -- An earlier copy may contain rows that are no longer pinned; they count too.
    execute format('select $1 or count(*) > 2000 from (select from %s limit 2001) c', copy)
      into is_much using is_much or retained <> '{}';
    unfanned := "postrider".copied_without_fanout(day, retained);
    if cardinality(unfanned) > 100000 then
      -- Too many to look up under the lock. Those that were fanned out will not count next time.
      perform "postrider".copy_fanouts(day, unfanned);
      return query select 'pinned', held;
      return;
    end if;
  end if;
  begin
    perform pg_advisory_xact_lock(-4414737433923350903);
    -- Rules change only under the routing lock.
    if "postrider".retained_types(day, at) is distinct from retained then
      raise lock_not_available using message = 'the rules or the day changed during the copy; retry';
    end if;
    -- Events that were owed when they were copied may have been fanned out since.
    perform "postrider".copy_fanouts(day,
      unfanned || (select i.owed from "postrider".day_inventory i where i.day = $1));
    -- Owed, failing and discarded work was copied above; only newer jobs can pin more old events.
    execute format('select array(select p.seq from (
          select distinct j.event_seq as seq from (
            select id, event_seq, event_occurred_at from %1$s.job where id > $3
            union all
            select id, event_seq, event_occurred_at from %1$s.job_discarded where id > $3) j
          where j.event_occurred_at >= $1 and j.event_occurred_at < $2) p %2$s)',
      '"postrider"', not_copied) into late using lower_bound, upper_bound, last_job;
    -- Wait for autovacuum and other maintenance before any writer has to wait for us.
    execute format('lock table %s in share update exclusive mode',
      concat_ws(', ', events, "postrider".partition_of('fanout', day)));
    -- Locking the parent tables is enough, because every writer locks them.
    lock table only "postrider".event in access exclusive mode;
    -- Writers are waiting now, and further timeouts would add up.
    set local lock_timeout = '5ms';
    lock table only "postrider".fanout in access exclusive mode;
    if events is not null then
      -- Events that were still being recorded during the copy are now committed or rolled back.
      execute format('select $3 || array(select p.seq from (
            select o.seq, o.occurred_at from %1$s.owed o, (select min(seq), max(seq) from %2$s) e
            where o.seq between e.min and e.max
            union all
            select f.seq, f.occurred_at from %1$s.fanout_failure f) p
          %3$s %4$s p.occurred_at >= $1 and p.occurred_at < $2
            and p.seq <> all($3))', '"postrider"', events, not_copied,
          case not_copied when '' then 'where' else 'and' end)
        into late using lower_bound, upper_bound, late;
    end if;
    if "postrider".replay_needs(lower_bound, upper_bound) then
      raise lock_not_available using message = 'a replay of this day has just started';
    end if;
    if cardinality(late) > 2000 then
      raise lock_not_available using message = 'over 2000 events were pinned during the copy; retry';
    end if;
    delete from "postrider".day_inventory i where i.day = $1;
    perform "postrider".replace_day('event', day, late, is_much);
    perform "postrider".replace_day('fanout', day, late, is_much);
  exception when lock_not_available or deadlock_detected then
    return query select 'busy', held;
    return;
  end;
  return query select 'dropped', held + cardinality(late);
exception when lock_not_available then
  return query select 'busy', 0::bigint;
end
$_$;

CREATE FUNCTION postrider.filter_looks_around(filter jsonpath) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select exists (
    select from regexp_matches(filter::text, ' like_regex ("(?:[^"\\]|\\.)*")', 'g') m
    cross join lateral (select m[1]::jsonb #>> '{}' as pattern) p
    where p.pattern ~ '\(\?<?[=!]' or replace(p.pattern, '\\', '') ~ '\\[1-9]')
$$;

CREATE FUNCTION postrider.filter_takes_long(filter jsonpath, event jsonb) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  path text := filter::text;
  work record := "postrider".filter_work(filter);
  -- No value is stored in less than four bytes.
  items numeric := pg_column_size(event) / 4;
begin
  if work.levels > 1 and (items * 8 ^ (work.levels - 1) > 5000000 or event @? '$.**{17}') then
    return true;
  elsif work.lists = 1 or (items / work.lists) ^ work.lists <= 10000000 then
    return false;
  elsif path !~ '@|\.\*|keyvalue' then
    -- The path uses only fields and indexes from the root, so their items can be counted.
    select count(*) into items
      from (select distinct m[1] as part
        from regexp_matches(path, '(\$(?:\."(?:[^"\\]|\\.)*"|\[[0-9*]+\])*)', 'g') m) p
      cross join jsonb_path_query(event, (p.part || '[*]')::jsonpath, '{}', true);
  elsif path !~ '\.\*|keyvalue' then
    select coalesce(sum(n::integer), 0) into items
      from jsonb_path_query(event, 'strict $.** ? (@.type() == "array").size()') n;
  end if;
  return (items / work.lists) ^ work.lists > 10000000;
end
$_$;

CREATE FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) RETURNS text
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $_$
declare
  first jsonb;
begin
  if event is null then
    return case when ("postrider".filter_work(filter)).levels > 1 then
      'it nests recursive wildcards (`.**`), which takes too long'
      when ("postrider".filter_work(filter)).lists > 3 then
      'it compares the items of more than three lists with each other, which takes too long'
      when "postrider".filter_looks_around(filter) then
      'its `like_regex` uses lookaround (`(?=`) or a backreference (`\1`), which takes too long' end;
  elsif (filter::text like '%.**%.**%' or filter::text ~ '\?\(.*\$.*\?\(.*\$.*\?\(.*\$'
      or pg_column_size(event) > 2500 and filter::text ~ '\?\(.*\$'
      or pg_column_size(event) > 25000 and filter::text ~ '[=<>+*/%-] [$@(]')
    and "postrider".filter_takes_long(filter, event) then
    return 'filter: it would take too long, because it scans this event repeatedly';
  elsif pg_column_size(event) > 500 and filter::text like '% like_regex %'
    and "postrider".filter_looks_around(filter) then
    return 'filter: its `like_regex` would take too long, due to lookaround or a backreference';
  end if;
  first := jsonb_path_query_first_tz(event, filter);
  return case when first is null or first in ('false', 'null') then 'no' end;
exception when data_exception or program_limit_exceeded or feature_not_supported then
  return 'filter: ' || sqlerrm;
end
$_$;

CREATE FUNCTION postrider.filter_work(filter jsonpath, OUT lists integer, OUT levels integer) RETURNS record
    LANGUAGE plpgsql IMMUTABLE
    AS $_$
declare
  sign text;
  -- For each open parenthesis: the cost of the current condition, and the maximum so far.
  lists_here integer[] := '{0}';
  lists_most integer[] := '{0}';
  levels_here integer[] := '{0}';
  levels_most integer[] := '{0}';
  -- Whether the current condition already refers to the current item (`@`). The first reference is
  -- free, because it amounts to one pass over the array.
  has_item boolean[] := '{false}';
  is_filter boolean[] := '{false}';
  depth integer := 1;
begin
  for sign in
    select m[1] from regexp_matches(regexp_replace(filter::text, '"([^"\\]|\\.)*"', '', 'g'),
      '(\.\*\*|\?\(|[()$@]|&&|\|\|)', 'g') m
  loop
    if sign in ('(', '?(') then
      depth := depth + 1;
      lists_here[depth] := 0;
      lists_most[depth] := 0;
      levels_here[depth] := 0;
      levels_most[depth] := 0;
      has_item[depth] := sign = '(' and has_item[depth - 1];
      is_filter[depth] := sign = '?(';
    elsif sign = ')' then
      depth := depth - 1;
      lists_here[depth] :=
        lists_here[depth] + greatest(lists_here[depth + 1], lists_most[depth + 1]);
      levels_here[depth] :=
        levels_here[depth] + greatest(levels_here[depth + 1], levels_most[depth + 1]);
      has_item[depth] := has_item[depth] or not is_filter[depth + 1] and has_item[depth + 1];
    elsif sign = '@' and not has_item[depth] then
      has_item[depth] := true;
    elsif sign in ('$', '@') then
      lists_here[depth] := lists_here[depth] + 1;
    elsif sign = '.**' then
      levels_here[depth] := levels_here[depth] + 1;
    else
      lists_most[depth] := greatest(lists_most[depth], lists_here[depth]);
      levels_most[depth] := greatest(levels_most[depth], levels_here[depth]);
      lists_here[depth] := 0;
      levels_here[depth] := 0;
      has_item[depth] := false;
    end if;
  end loop;
  lists := greatest(lists_here[1], lists_most[1], 1);
  levels := greatest(levels_here[1], levels_most[1]);
end
$_$;

CREATE FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone DEFAULT NULL::timestamp with time zone, replay text DEFAULT NULL::text) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if $2 is null or $2 !~ '[^[:space:]]' then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif $2 !~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
    perform "postrider".refuse('PR002', 'event_id', format('event_id: %s is not a UUID',
      to_json(case when length($2) > 60 then left($2, 60) || '...' else $2 end)));
  end if;
  return "postrider".first_time($1, $2::uuid, $3, $4);
end
$_$;

CREATE FUNCTION postrider.first_time(consumer text, event_id uuid, occurred_at timestamp with time zone DEFAULT NULL::timestamp with time zone, replay text DEFAULT NULL::text) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  day date;
  is_first boolean;
begin
  if $1 is null or $1 !~ '^[A-Za-z0-9._-]{1,128}$' then
    perform "postrider".refuse('PR002', 'consumer',
      'consumer: must be 1 to 128 characters from letters, digits, ., _ and -');
  elsif $2 is null then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif octet_length($4) > 128 or $4 = '' then
    perform "postrider".refuse('PR002', 'replay', 'replay: must be 1 to 128 bytes long');
  end if;
  day := "postrider".inbox_day($2, $3);
  insert into "postrider".inbox as i (day, id, consumer, replay) values (day, $2, $1, coalesce($4, ''))
    on conflict do nothing;
  is_first := found;
  -- Check after the insert: its lock blocks retention, and an earlier run has already raised the
  -- floor.
  if day - date '1970-01-01' < (select f.last_value from "postrider".inbox_floor f) then
    perform "postrider".refuse('PR009', "postrider".inbox_field($2),
      format('%s: the event %s is dated %s, which is older than the inbox retention',
        "postrider".inbox_field($2), $2, day),
      'The event may already have been applied; check manually. See inbox_retention.');
  end if;
  return is_first;
end
$_$;

CREATE FUNCTION postrider.forget_inbox(at timestamp with time zone, rows_max integer) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $$
declare
  first_day date;
  part record;
  result text := 'done';
  gone bigint;
begin
  -- One caller at a time, so that the floor never moves back.
  begin
    execute format('lock table %s.inbox_default in share update exclusive mode', '"postrider"');
  exception when lock_not_available then
    return 'busy';
  end;
  select greatest((at - s.inbox_retention)::date, date '1970-01-01' + f.last_value::integer)
    into first_day from "postrider".setting s, "postrider".inbox_floor f;
  -- Takes effect immediately in all sessions, even if this transaction rolls back.
  perform setval('"postrider".inbox_floor', first_day - date '1970-01-01');
  for part in select p.name from "postrider".partitions_of('inbox') p where p.day < first_day loop
    begin
      execute format('truncate %s.%I', '"postrider"', part.name);
      begin
        execute format('drop table %s.%I', '"postrider"', part.name);
      exception when lock_not_available then
        result := 'busy';
      end;
    exception
      when lock_not_available then result := 'busy';
      when undefined_table then null; -- already dropped by another process
    end;
  end loop;
  delete from "postrider".inbox_default i where i.ctid = any(array(
    select o.ctid from "postrider".inbox_default o where o.day < first_day limit rows_max));
  get diagnostics gone = row_count;
  return case when gone = rows_max then 'more' else result end;
end
$$;

CREATE FUNCTION postrider.former_subscriptions(w jsonb) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select array(
    select s.name from "postrider".subscription s where not w ?| '{subject,payload}' and s.tenant = w ->> 'tenant'
    except select s.name from "postrider".subscription s where s.deleted_at is null)
$$;

CREATE FUNCTION postrider.id_time(id text) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when $1 ~* '^.{14}7.{4}[89ab]'
    then to_timestamp(('x' || left(replace($1, '-', ''), 12))::bit(48)::bigint / 1000.0) end
$_$;

CREATE FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) RETURNS date
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  digits text := replace($1::text, '-', '');
  day date;
begin
  if digits ~ '^(0{32}|f{32})$' then
    perform "postrider".refuse('PR002', 'event_id', format('event_id: %s is a placeholder UUID', $1));
  elsif digits ~ '^.{12}7.{3}[89ab]' then
    day := date '1970-01-01' + (('x' || left(digits, 12))::bit(48)::bigint / 86400000)::integer;
  elsif $2 is null or not isfinite($2) then
    perform "postrider".refuse('PR002', 'occurred_at',
      format('occurred_at: is required because the id %s is not a UUIDv7', $1),
      'Pass the time of the event (`time` in a CloudEvent), not the time it arrived.');
  else
    day := ($2 at time zone 'UTC')::date;
  end if;
  if day > (clock_timestamp() at time zone 'UTC')::date + 1 then
    perform "postrider".refuse('PR002', "postrider".inbox_field($1),
      format('%s: the event %s is dated %s, which is in the future', "postrider".inbox_field($1), $1, day),
      'Check the clocks of this database and of the one that recorded the event.');
  end if;
  return day;
end
$_$;

CREATE FUNCTION postrider.inbox_field(event_id uuid) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when replace($1::text, '-', '') ~ '^.{12}7.{3}[89ab]' then 'event_id'
    else 'occurred_at' end
$_$;

CREATE FUNCTION postrider.is_engine_running() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
  return exists (
    select from "postrider".session s where s.ended_at is null and s.expires_at > statement_timestamp());
end
$$;

CREATE FUNCTION postrider.is_name(value text, bytes_max integer) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $1 ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length($1) <= $2
$_$;

CREATE FUNCTION postrider.is_name_or_absent(field jsonb, bytes_max integer) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case jsonb_typeof($1) when 'string' then "postrider".is_name($1 ->> 0, $2)
    else $1 is null or $1 = 'null' end
$_$;

CREATE FUNCTION postrider.is_own(name text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $1 in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
$_$;

CREATE FUNCTION postrider.is_selected(w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $2 = $1 ->> 'tenant' and (not $1 ?| '{subject,payload}' or $1 ->> 'subject' in ($3, $4)
    or $1 ? 'payload' and ($5 @> ($1 -> 'payload')
      or $6 ->> 'postrider-erased' = "postrider".erasure_mark($1)))
$_$;

CREATE FUNCTION postrider.is_short(data jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select pg_column_size($1) <= 1536 and pg_column_compression($1) is null
    and octet_length($1::text) <= 1024
$_$;

CREATE FUNCTION postrider.is_trace_only(headers jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select pg_column_size($1) <= 100 and $1::text ~ '^{"traceparent": "[0-9a-f-]{55}"}$'
$_$;

CREATE FUNCTION postrider.is_unmeasured(due_at timestamp with time zone) RETURNS boolean
    LANGUAGE sql
    AS $_$
  select $1 < clock_timestamp() - interval '5 minutes' and "postrider".is_engine_running()
$_$;

CREATE FUNCTION postrider.is_uuid(value text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $1 ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
$_$;

CREATE FUNCTION postrider.json_size(data jsonb, OUT bytes bigint, OUT is_expanded boolean) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  -- A value from a table may be compressed; deleting an empty path decompresses it.
  stored bigint := pg_column_size(
    case when jsonb_typeof(data) in ('object', 'array') then data #- '{}' else data end);
begin
  if stored > 65536
    or stored not between 1537 and 4096 and data @? 'strict $.** ? (@.abs() >= 1e1024)' then
    -- In a numeric's binary form, bytes three and four hold the number of four-digit groups before
    -- the decimal point, minus one.
    select sum(scale(n::numeric) + case when get_byte(b, 2) < 128
        then 4 * (256 * get_byte(b, 2) + get_byte(b, 3) + 1) else 1 end) into bytes
      from jsonb_path_query(data, 'strict $.** ? (@.abs() >= 1e32 || @.abs() < 1e-32)') n
      cross join numeric_send(n::numeric) b;
  end if;
  is_expanded := coalesce(bytes > 32 * stored, false);
  -- The count is approximate, but twice the limit leaves no doubt.
  if not is_expanded
    and (bytes is null or bytes <= (select 2 * s.data_bytes_max from "postrider".setting s)) then
    bytes := octet_length(data::text);
    is_expanded := bytes > 1024 and bytes > 32 * stored;
  end if;
end
$_$;

CREATE FUNCTION postrider.keep_routing_history() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  replaced jsonb := to_jsonb(old);
begin
  execute format('insert into %1$I.routing_history (source, key, settings, routing_version, is_deleted)
      select $1, $2, $3, r.version, $4 from %1$I.routing r', tg_table_schema)
    using tg_table_name::text, replaced ->> tg_argv[0],
      (select jsonb_object_agg(c, replaced -> c) from unnest(tg_argv[1:]) c), tg_op = 'DELETE';
  return null;
end
$_$;

CREATE FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  select case lane_by
    when 'key' then hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
    when 'tenant' then hashtextextended(tenant, subscription_id)
    when 'subscription' then subscription_id end
$$;

CREATE FUNCTION postrider.limit_backlog(scope text, name text, backlog_max integer) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  perform "postrider".check_text($1, nullif($2, ''), 255, null);
  if $3 not between 1 and 1000000 then
    perform "postrider".refuse('PR002', 'backlog_max', 'backlog_max: must be between 1 and 1,000,000');
  end if;
  perform pg_advisory_xact_lock(hashtextextended('"postrider"' || ' backlogs', 11));
  delete from "postrider".backlog_limit l where l.scope = $1 and l.name = $2;
  if $3 is null then
    if not found then
      return 'not_found';
    end if;
    perform "postrider".mark_limited_types();
    return 'removed';
  end if;
  if $1 = 'type' and not exists (select from "postrider".event_type t where t.type = $2) then
    perform "postrider".check_undeclared($2, null);
  end if;
  if (select count(*) from "postrider".backlog_limit) >= 1000 then
    perform "postrider".refuse('PR002', $1, $1 || ': there are already 1,000 backlog limits',
      'Remove one with `postrider backpressure remove`.');
  end if;
  insert into "postrider".backlog_limit (scope, name, backlog_max) values ($1, $2, $3);
  perform "postrider".measure_backlogs('infinity');
  return 'set';
end
$_$;

CREATE FUNCTION postrider.lock_key(key text, tenant text DEFAULT ''::text) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  perform pg_advisory_xact_lock(hashtextextended($1, hashtextextended($2, 7)));
  return $1;
end
$_$;

CREATE FUNCTION postrider.make_day(parent text, column_name text, name text, day date) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  execute format('create table %1$s.%2$I (like %1$s.%3$I including defaults including constraints
      including indexes,
      constraint holds_one_day check (%4$I is not null and %4$I >= %5$L and %4$I < %6$L))',
    '"postrider"', name, parent, column_name, day::timestamptz, (day + 1)::timestamptz);
  if not exists (select from pg_index i where i.indisprimary
      and i.indrelid = to_regclass(format('%s.%I', '"postrider"', name))) then
    execute format('alter table %s.%I replica identity full', '"postrider"', name);
  end if;
end
$_$;

CREATE FUNCTION postrider.make_partition(parent text, column_name text, day date) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  child text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  net text := format('%s.%I', '"postrider"', parent || '_default');
  in_range text := format('%I >= %L and %1$I < %3$L', column_name, day::timestamptz,
    (day + 1)::timestamptz);
  rows_found bigint;
  rows_moved bigint;
begin
  if to_regclass(format('%s.%I', '"postrider"', child)) is not null then
    return false;
  end if;
  execute format('select count(*) from (select from %s where %s limit 5001) found', net, in_range)
    into rows_found;
  if rows_found > 5000 then
    return false;
  end if;
  perform "postrider".make_day(parent, column_name, child, day);
  -- A second process waits here, before the two could deadlock.
  execute format('lock table %s in share update exclusive mode', net);
  if rows_found > 0 then
    execute format('lock table only %s.%I in access exclusive mode', '"postrider"', parent);
  end if;
  execute format('lock table %s in access exclusive mode', net);
  -- Deleting through the parent does not fire `protect_retained`.
  execute format('with moved as (delete from %1$s.%2$I where %3$s returning *)
      insert into %1$s.%4$I select * from moved',
    '"postrider"', parent, in_range, child);
  get diagnostics rows_moved = row_count;
  if rows_moved > 0 and rows_found = 0 then
    raise lock_not_available using message = 'new rows arrived in the default partition; retry';
  end if;
  perform "postrider".attach_day(parent, child, day);
  return true;
end
$_$;

CREATE FUNCTION postrider.make_partitions(at timestamp with time zone, days_ahead integer) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $$
declare
  made integer := 0;
  by_default interval := (select s.event_retention from "postrider".setting s);
  has_rules boolean := exists (select from "postrider".retention_rule);
  net_is_full boolean := (select count(*) > 5000 from (
    select from "postrider".event_default e
    where e.occurred_at >= at - case when has_rules then "postrider".retention_of(e.type) else by_default end
    limit 5001) fell);
  -- Events that only a rule keeps must leave the default partition, where older programs would try
  -- to delete them. One day moves per call.
  retained_day date := (
    select e.occurred_at::date from "postrider".event_default e
    where has_rules and e.occurred_at < at - by_default + interval '1 hour'
      and "postrider".retention_of(e.type) > greatest(by_default, at - e.occurred_at)
    limit 1);
  part record;
begin
  -- Wait briefly for a concurrent call, before taking any table lock.
  for n in 1..20 loop
    exit when pg_try_advisory_xact_lock(hashtextextended('"postrider"' || ' partitions', 11));
    perform pg_sleep(0.1);
  end loop;
  for part in
    select p.parent, p.column_name, d.day
    -- Tables that applications write come last, because locks are held until commit.
    from (values (1, 'job_attempt', 'finished_at'), (2, 'job_discarded', 'finished_at'),
      (3, 'job_completed', 'finished_at'), (4, 'fanout', 'occurred_at'), (5, 'inbox', 'day'),
      (6, 'event', 'occurred_at')) p(place, parent, column_name)
    cross join lateral (
      select at::date + n as day from generate_series(0, days_ahead) n
      union
      select retained_day where p.parent = 'event' and retained_day is not null
      union
      -- Days recovered from the default partition need a matching `fanout` partition.
      select e.day from "postrider".partitions_of('event') e
      where p.parent = 'fanout' and e.day < at::date) d
    where p.parent <> 'event' or not net_is_full
    order by d.day, p.place
  loop
    begin
      made := made + "postrider".make_partition(part.parent, part.column_name, part.day)::integer;
    exception
      when lock_not_available or deadlock_detected or duplicate_table or duplicate_object
        or unique_violation then null;
    end;
  end loop;
  if made = 0 and net_is_full then
    return "postrider".empty_net()::integer;
  end if;
  return made;
end
$$;

CREATE FUNCTION postrider.mark_limited_types() RETURNS void
    LANGUAGE sql
    AS $$
  update "postrider".event_type e set is_limited = not e.is_limited
  where e.type = any(array(
    select t.type from "postrider".event_type t
    where t.is_limited <> (exists (select from "postrider".backlog_limit l where l.scope = 'tenant')
      or t.type in (select l.name from "postrider".backlog_limit l where l.scope = 'type'))
    for no key update of t skip locked))
$$;

CREATE FUNCTION postrider.measure_backlogs(at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  started_at timestamptz := clock_timestamp();
  first_due_at timestamptz := (select min(l.due_at) from "postrider".backlog_limit l);
  recent_from timestamptz := started_at - interval '7 days';
  last_seq bigint;
  backlogs jsonb;
begin
  if first_due_at is null or first_due_at > at
     or not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || ' backlogs', 11)) then
    return first_due_at is not null;
  end if;
  select s.last_value - (not s.is_called)::integer into last_seq from "postrider".event_seq s;
  with unfinished as (
    (select o.seq, o.occurred_at from "postrider".owed o order by o.seq desc limit 2000000)
    union
    (select f.seq, f.occurred_at from "postrider".fanout_failure f order by f.seq desc limit 2000000)
    union
    -- Replays and redeliveries must not stop business writes.
    (select j.event_seq, j.event_occurred_at from "postrider".job j where j.origin = 'fanout'
     order by j.id desc limit 2000000)
  ), described as (
    select e.tenant, e.type from unfinished u cross join "postrider".event_at(u.seq, u.occurred_at) e
    where u.seq <= last_seq and u.occurred_at >= recent_from
    union all
    -- Older events are read in batches, because each lookup is planned anew.
    select e.tenant, e.type from (
      select array_agg(u.seq) as seqs, min(u.occurred_at) as first, max(u.occurred_at) as last
      from unfinished u where u.seq <= last_seq and u.occurred_at < recent_from
      group by date_trunc('day', u.occurred_at, 'UTC'), u.seq / 2000) b
    cross join "postrider".events_of_day(b.seqs, b.first, b.last) e
  ), counted as (
    select coalesce('tenant ' || e.tenant, 'type ' || e.type collate "default") as label, count(*) as events
    from described e group by grouping sets (e.tenant, e.type)
  )
  select jsonb_object_agg(c.label, c.events) into backlogs from counted c
  where c.label in (select l.scope || ' ' || l.name collate "default" from "postrider".backlog_limit l);
  with measured as materialized (
    select l.scope, l.name, coalesce((backlogs ->> (l.scope || ' ' || l.name))::bigint, 0) as backlog
    from "postrider".backlog_limit l for no key update skip locked
  )
  update "postrider".backlog_limit l
  set backlog = m.backlog, counted_seq = last_seq, measured_at = started_at,
    due_at = started_at + greatest(interval '1 second', 20 * (clock_timestamp() - started_at)),
    is_refusing = m.backlog >= l.backlog_max or l.is_refusing and m.backlog > 0.9 * l.backlog_max
  from measured m where l.scope = m.scope and l.name = m.name;
  perform "postrider".mark_limited_types();
  return true;
end
$$;

CREATE FUNCTION postrider.most_alike(wanted text, names text[]) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select string_agg(near.name, ', ' order by near.shared desc, near.name)
  from (
    select n.name, count(*)::float / greatest(length(n.name), length(wanted)) as shared
    from unnest(names) n(name)
    join lateral (
      select distinct lower(substr(n.name, i, 2)) as piece
      from generate_series(1, greatest(length(n.name) - 1, 1)) i
    ) theirs on true
    where theirs.piece in (
      select lower(substr(wanted, i, 2)) from generate_series(1, greatest(length(wanted) - 1, 1)) i)
    group by n.name
    having count(*)::float / greatest(length(n.name), length(wanted)) > 0.3
    order by shared desc, n.name
    limit 3
  ) near
$$;

CREATE FUNCTION postrider.nearest_kinds(wanted text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  with kind as (
    select s.name from "postrider".subscription s
    where s.source = 'enqueue' and s.deleted_at is null and not "postrider".is_own(s.name)
  )
  select "postrider".most_alike(wanted, array(
    (select k.name from kind k where k.name >= wanted order by k.name limit 200)
    union (select k.name from kind k where k.name < wanted order by k.name desc limit 200)
    union (select k.name from kind k where right(k.name, 6) = right(wanted, 6) limit 100)))
$$;

CREATE FUNCTION postrider.nearest_types(wanted text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select "postrider".most_alike(wanted, array(
    (select t.type from "postrider".event_type t where t.type >= wanted order by t.type limit 200)
    union
    (select t.type from "postrider".event_type t where t.type < wanted order by t.type desc limit 200)
    union
    (select t.type from "postrider".event_type t where right(t.type, 6) = right(wanted, 6) limit 100)))
$$;

CREATE FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  seq bigint;
  occurred_at timestamptz := clock_timestamp();
begin
  -- The transaction id first, the sequence second, as in `record`.
  seq := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  insert into "postrider".event as e (seq, occurred_at, id, tenant, type, subject, key, data)
    -- A UUIDv7, as in `record`.
    values (seq, occurred_at, encode(set_bit(set_bit(
        overlay(uuid_send(gen_random_uuid()) placing
          substring(int8send(floor(extract(epoch from occurred_at) * 1000)::bigint) from 3)
          from 1 for 6),
        52, 1), 53, 1), 'hex')::uuid, $3, $1, $2, $2, $4);
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
end
$_$;

CREATE TABLE postrider.erasure (
    id bigint NOT NULL,
    selection_hash bytea NOT NULL,
    reference text,
    counts jsonb DEFAULT '{}'::jsonb NOT NULL,
    continued_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE FUNCTION postrider.open_erasure(w jsonb, reference text, actor text, via text) RETURNS postrider.erasure
    LANGUAGE plpgsql
    AS $_$
declare
  hash bytea := sha256(convert_to(w::text, 'UTF8'));
  opened "postrider".erasure;
begin
  update "postrider".erasure e set continued_at = clock_timestamp(), reference = coalesce($2, e.reference)
    where e.selection_hash = hash returning e.* into opened;
  if found then
    return opened;
  end if;
  delete from "postrider".erasure e where e.continued_at < now() - interval '30 days';
  insert into "postrider".erasure as e (selection_hash, reference) values (hash, $2)
    on conflict do nothing returning e.* into opened;
  if not found then
    raise lock_not_available;
  end if;
  insert into "postrider".audit (at, actor, via, action, target) values (clock_timestamp(), $3, $4,
    'data.erase_start', concat('erasure ', opened.id, ' (' || $2 || ')'));
  return opened;
end
$_$;

CREATE FUNCTION postrider.partition_of(parent text, day date) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select p.name from format('%s.%I', '"postrider"', parent || to_char(day, '_YYYYMMDD')) p(name)
  join pg_class c on c.oid = to_regclass(p.name) and c.relispartition
$$;

CREATE FUNCTION postrider.partitions_of(parent text) RETURNS TABLE(name text, day date)
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
  select c.relname::text, to_date(right(c.relname, 8), 'YYYYMMDD')
  from pg_inherits i join pg_class c on c.oid = i.inhrelid
  where i.inhparent = to_regclass(format('%s.%I', '"postrider"', parent))
    and c.relname ~ '_[0-9]{8}$'
  order by 2
$_$;

CREATE FUNCTION postrider.pinned_events(lower_bound timestamp with time zone, upper_bound timestamp with time zone) RETURNS TABLE(seq bigint, occurred_at timestamp with time zone)
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select o.seq, o.occurred_at from "postrider".owed o
    where o.occurred_at >= lower_bound and o.occurred_at < upper_bound
  union
  select f.seq, f.occurred_at from "postrider".fanout_failure f
    where f.occurred_at >= lower_bound and f.occurred_at < upper_bound
  union
  select j.event_seq, j.event_occurred_at from "postrider".job j
    where j.event_occurred_at >= lower_bound and j.event_occurred_at < upper_bound
  union
  select h.event_seq, h.event_occurred_at from "postrider".job_discarded h
    join "postrider".subscription s on s.id = h.subscription_id and s.deleted_at is null
    where h.event_occurred_at >= lower_bound and h.event_occurred_at < upper_bound
$$;

CREATE FUNCTION postrider.planning_day(days integer) RETURNS timestamp with time zone
    LANGUAGE plpgsql IMMUTABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  return date_trunc('day', now(), 'UTC') + days * interval '24 hours';
end
$$;

CREATE FUNCTION postrider.protect_retained() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  is_retained boolean;
begin
  execute format('select exists (select from %I.retention_rule)', tg_table_schema) into is_retained;
  if is_retained then
    execute format('select exists (select from deleted d, %1$I.setting s
        where d.occurred_at < clock_timestamp() - s.event_retention
          and d.occurred_at > clock_timestamp() - %1$I.retention_of(d.type))', tg_table_schema)
      into is_retained;
  end if;
  if is_retained then
    raise object_in_use using message = 'a retention rule keeps some of these events',
      hint = 'Maintenance moves them out of the default partition in its next round.';
  end if;
  return null;
end
$_$;

CREATE FUNCTION postrider.recent_event(bigint, timestamp with time zone) RETURNS SETOF postrider.event
    LANGUAGE sql STABLE
    AS $_$
  select * from "postrider".event e
  where e.seq = $1 and e.occurred_at = $2
    and e.occurred_at >= "postrider".planning_day(-7) and e.occurred_at < "postrider".planning_day(3)
$_$;

CREATE FUNCTION postrider.record(type text, subject text, data jsonb DEFAULT '{}'::jsonb, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, headers jsonb DEFAULT NULL::jsonb, id uuid DEFAULT NULL::uuid, body bytea DEFAULT NULL::bytea, content_type text DEFAULT NULL::text, batch_position integer DEFAULT NULL::integer) RETURNS uuid
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  event_id uuid;
  seq bigint;
  occurred_at timestamptz;
begin
  -- Typical events pass in one expression; each extra one would slow down every event. The limit on
  -- `data` is never below 1024 bytes.
  if ($4 is null and $5 = '' and $6 is null and $8 is null and $9 is null
      and "postrider".is_name($2, 1024) and not starts_with($1, 'postrider.')
      and "postrider".is_short($3)) is not true then
    data := "postrider".checked_data($1, $2, $3, $4, $5, $6, $8, $9, $10);
    headers := nullif($6, '{}');
  end if;

  -- The transaction id first, the sequence second: the relay's watermark relies on this order.
  seq := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();
  if $7 is null then
    event_id := "postrider".event_id(occurred_at);
  elsif "postrider".claim_record_key($7, "postrider".content_hash($1, $2, $3, $4, $5, $6, $8, $9),
      seq, occurred_at, $10) then
    event_id := $7;
  else
    return $7;
  end if;

  -- Look up the type within the insert: a separate statement costs more than the lookup itself.
  insert into "postrider".event as e
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select seq, occurred_at, event_id, $5, t.type, $2, coalesce($4, $2), $3, $8, $9, $6
    from "postrider".event_type t where t.type = $1 and not t.is_limited
      and (t.rules is null or "postrider".data_fit($3, t.broken, t.texts));
  if not found then
    perform "postrider".check_unfit($1, $3, $10);
    perform "postrider".check_backlog($1, $5, seq, $10);
    insert into "postrider".event as e
        (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
      values (seq, occurred_at, event_id, $5, $1, $2, coalesce($4, $2), $3, $8, $9, $6);
  end if;
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);

  -- Every writer tries to share the wake lock. That fails only while a relay is asleep or about to
  -- sleep, and only then is a notification sent. If the notification queue is half full, none is
  -- sent and the relay finds the event by polling.
  if not pg_try_advisory_xact_lock_shared(-4398839489680313256) then
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5 then
      perform pg_notify('postrider_c99f30b6553dbaf5', 'owed');
    end if;
  end if;
  return event_id;
end
$_$;

CREATE FUNCTION postrider.record_element(event jsonb, batch_position integer) RETURNS uuid
    LANGUAGE plpgsql
    AS $_$
begin
  perform "postrider".check_element($1, $2);
  return "postrider".record(
    $1 ->> 'type', $1 ->> 'subject', coalesce($1 -> 'data', '{}'), $1 ->> 'key',
    coalesce($1 ->> 'tenant', ''), nullif($1 -> 'headers', 'null'),
    ($1 ->> 'id')::uuid, decode($1 ->> 'body', 'hex'), $1 ->> 'content_type', $2);
end
$_$;

CREATE FUNCTION postrider.record_many(events jsonb) RETURNS uuid[]
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  ids uuid[];
  repeats integer[];
begin
  if jsonb_typeof(events) is distinct from 'array' then
    perform "postrider".refuse('PR002', 'events', 'events: must be an array of objects');
  end if;
  if jsonb_array_length(events) > 10000 then
    perform "postrider".refuse('PR002', 'events',
      format('events: %s in one batch; the limit is 10000', jsonb_array_length(events)));
  end if;
  -- Setting up the statements below costs more than recording one event.
  if jsonb_array_length(events) < 2 or not "postrider".check_events(events) then
    return array(
      select "postrider".record_element(e.event, e.place::integer)
      from jsonb_array_elements(events) with ordinality e(event, place));
  end if;

  -- The transaction id first, the sequence second: the relay's watermark relies on this order.
  perform pg_current_xact_id();
  with batch as materialized (
    select e.place::integer, nextval('"postrider".event_seq') as seq,
      clock_timestamp() as occurred_at, (e.event ->> 'id')::uuid as chosen_id,
      e.event ->> 'type' as type, e.event ->> 'subject' as subject, e.event ->> 'key' as key,
      coalesce(e.event ->> 'tenant', '') as tenant,
      case when e.event ->> 'body' is null then coalesce(e.event -> 'data', '{}') end as data,
      decode(e.event ->> 'body', 'hex') as body, e.event ->> 'content_type' as content_type,
      nullif(nullif(e.event -> 'headers', 'null'), '{}') as headers
    from jsonb_array_elements(events) with ordinality e(event, place)
  ), claimed as (
    insert into "postrider".record_key (id, content_hash, seq, occurred_at)
    select b.chosen_id,
      "postrider".content_hash(b.type, b.subject, b.data, b.key, b.tenant, b.headers, b.body, b.content_type),
      b.seq, b.occurred_at
    from batch b where b.chosen_id is not null
    on conflict do nothing
    returning seq
  ), new as materialized (
    select b.*, coalesce(b.chosen_id, "postrider".event_id(b.occurred_at)) as id,
      b.chosen_id is null or b.seq in (select c.seq from claimed c) as is_new
    from batch b
  ), recorded as (
    insert into "postrider".event
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select n.seq, n.occurred_at, n.id, n.tenant, n.type, n.subject, coalesce(n.key, n.subject),
      n.data, n.body, n.content_type, n.headers
    from new n where n.is_new
  ), marked as (
    insert into "postrider".owed (seq, occurred_at) select n.seq, n.occurred_at from new n where n.is_new
  )
  select array_agg(n.id), array_agg(n.place) filter (where not n.is_new) into ids, repeats from new n;

  -- `record` accepts a known id with the same content, and refuses it with another.
  if repeats is not null then
    -- An argument that comes from a table would be decompressed again for each repeat.
    events := events || '[]';
    perform "postrider".record_element(events -> (r.place - 1), r.place) from unnest(repeats) r(place);
  end if;
  if cardinality(ids) > coalesce(cardinality(repeats), 0) then
    perform "postrider".wake_relay('owed');
  end if;
  return ids;
end
$$;

CREATE FUNCTION postrider.refuse(code text, field text, problem text, hint text DEFAULT NULL::text, batch_position integer DEFAULT NULL::integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  -- Negative positions refer to jobs, positive ones to events.
  problem := coalesce(case when batch_position < 0 then 'job ' || -batch_position
    when batch_position > 0 then 'event ' || batch_position end || ' of the batch: ', '') || problem;
  if hint is null then
    raise exception using errcode = code, message = problem, column = field, constraint = code;
  end if;
  raise exception using errcode = code, message = problem, column = field, constraint = code,
    hint = hint;
end
$$;

CREATE FUNCTION postrider.refuse_kind(kind text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  nearest text;
begin
  perform "postrider".check_text('kind', kind, 128, batch_position);
  if "postrider".is_own(kind) then
    perform "postrider".refuse('PR002', 'kind', format('kind: %s is reserved for Postrider''s own use', kind),
      'Postrider creates these jobs itself; declare a job kind with another name.', batch_position);
  end if;
  if exists (select from "postrider".subscription s where s.name = $1 and s.deleted_at is null) then
    perform "postrider".refuse('PR007', 'kind', format('kind: %s is a subscription to events', $1),
      'The relay creates the jobs of a subscription; declare a job kind with another name.',
      batch_position);
  end if;
  nearest := "postrider".nearest_kinds(kind);
  perform "postrider".refuse('PR007', 'kind', format('kind: %s is not declared', kind),
    case when nearest is not null then 'Similar declared kinds: ' || nearest || '.'
         else 'Declare the job kind in the program that handles it, or with `postrider jobs declare`.'
    end, batch_position);
end
$_$;

CREATE FUNCTION postrider.replace_day(parent text, day date, late bigint[], is_much boolean) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  old text := "postrider".partition_of(parent, day);
  name text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  copy text := format('%s.%I', '"postrider"', name || '_kept');
begin
  if old is null then
    return;
  end if;
  execute format('alter table %s.%I detach partition %s', '"postrider"', parent, old);
  execute format('alter table %s rename to %I', old, name || '_over');
  if to_regclass(copy) is not null then
    if is_much then
      execute format('alter table %s rename to %I', copy, name);
      perform "postrider".attach_day(parent, name, day);
    else
      execute format('insert into %s.%I select * from %s', '"postrider"', parent, copy);
      execute format('drop table %s', copy);
    end if;
  end if;
  -- Fan-out records are copied after the events, so the copy may hold that of a late event.
  execute format('insert into %1$s.%2$I select * from %1$s.%3$I e where e.seq = any($1)
      on conflict do nothing', '"postrider"', parent, name || '_over') using late;
  execute format('drop table %s.%I', '"postrider"', name || '_over');
end
$_$;

CREATE TABLE postrider.replay (
    id bigint NOT NULL,
    subscription_id integer NOT NULL,
    is_backfill boolean DEFAULT false NOT NULL,
    keeps_paused boolean DEFAULT false NOT NULL,
    since timestamp with time zone,
    since_seq bigint,
    until timestamp with time zone,
    globs text[] DEFAULT '{}'::text[] NOT NULL,
    type_pattern text,
    key text,
    tenant text,
    missed_only boolean DEFAULT false NOT NULL,
    routing_version bigint NOT NULL,
    rate integer,
    backlog_max integer DEFAULT 1000 NOT NULL,
    phase text DEFAULT 'counting'::text NOT NULL,
    after_seq bigint DEFAULT 0 NOT NULL,
    last_seq bigint NOT NULL,
    days jsonb,
    events bigint DEFAULT 0 NOT NULL,
    min_seq bigint,
    max_seq bigint,
    oldest_at timestamp with time zone,
    newest_at timestamp with time zone,
    jobs bigint DEFAULT 0 NOT NULL,
    backlog bigint DEFAULT 0 NOT NULL,
    measured_since timestamp with time zone,
    measured_after bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    advanced_at timestamp with time zone DEFAULT now() NOT NULL,
    paused_at timestamp with time zone,
    finished_at timestamp with time zone,
    last_error text,
    CONSTRAINT an_end_iff_finished CHECK (((phase = ANY (ARRAY['completed'::text, 'cancelled'::text])) = (finished_at IS NOT NULL))),
    CONSTRAINT limits_are_sane CHECK (((rate >= 1) AND (rate <= 1000000) AND ((backlog_max >= 1) AND (backlog_max <= 100000)))),
    CONSTRAINT phase_is_known CHECK ((phase = ANY (ARRAY['counting'::text, 'sending'::text, 'finishing'::text, 'completed'::text, 'cancelled'::text])))
)
WITH (fillfactor='50');

CREATE FUNCTION postrider.replay_backlog(r postrider.replay) RETURNS SETOF bigint
    LANGUAGE sql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
  select j.id from "postrider".job j
  where j.subscription_id = r.subscription_id and j.priority = 4 and j.origin = 'replay'
    -- `+ 0` rules out the index on replay_id, which looks selective for a new replay.
    and j.id = (select m.job_id from "postrider".replay_job m where m.event_seq = j.event_seq and m.replay_id + 0 = r.id)
$$;

CREATE FUNCTION postrider.replay_batch_end(r postrider.replay) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
declare
  size integer := (
    select case when s.filter is null then 10000 else 500 end
    from "postrider".subscription s where s.id = r.subscription_id);
begin
  return (
    select least(r.last_seq, min(greatest(d.first - 1, r.after_seq)) + size,
      (array_agg(d.first order by d.first) filter (where d.first > r.after_seq))[8] - 1)
    from jsonb_to_recordset(r.days) d(first bigint, last bigint) where d.last > r.after_seq);
end
$$;

CREATE FUNCTION postrider.replay_count(r postrider.replay) RETURNS postrider.replay
    LANGUAGE plpgsql
    AS $$
declare
  batch_end bigint;
begin
  r.days := coalesce(r.days, "postrider".replay_days(r));
  batch_end := "postrider".replay_batch_end(r);
  select r.events + count(*), least(r.min_seq, min(e.seq)), greatest(r.max_seq, max(e.seq)),
    least(r.oldest_at, min(e.occurred_at)), greatest(r.newest_at, max(e.occurred_at)), batch_end
  into r.events, r.min_seq, r.max_seq, r.oldest_at, r.newest_at, r.after_seq
  from "postrider".replay_events(r, batch_end, null) e;
  if r.after_seq >= r.last_seq then
    r.phase := 'sending';
    r.after_seq := coalesce(r.min_seq - 1, 0);
    r.last_seq := coalesce(r.max_seq, 0);
  end if;
  return r;
end
$$;

CREATE FUNCTION postrider.replay_days(r postrider.replay) RETURNS jsonb
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_custom_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET enable_bitmapscan TO 'off'
    SET "TimeZone" TO 'UTC'
    AS $_$
declare
  starts timestamptz;
  ends timestamptz;
  first_seq bigint;
  last_seq bigint;
  days jsonb[] := '{}';
begin
  -- Keeps partitions from being replaced meanwhile.
  perform from only "postrider".event;
  for starts, ends in
    select d.at, lead(d.at, 1, 'infinity') over (order by d.at) from (
      select right(c.relname, 8)::timestamptz from pg_inherits i join pg_class c on c.oid = i.inhrelid
      where i.inhparent = '"postrider".event'::regclass and c.relname ~ '^event_[0-9]{8}$'
      union all select '-infinity') d(at)
  loop
    continue when ends <= r.since or starts >= r.until;
    begin
      select e.seq into first_seq from "postrider".event e
      where e.occurred_at >= starts and e.occurred_at < ends order by e.seq limit 1;
      select e.seq into last_seq from "postrider".event e
      where e.occurred_at >= starts and e.occurred_at < ends order by e.seq desc limit 1;
      -- Rolling back the subtransaction releases the partition's locks.
      raise no_data_found;
    exception when no_data_found then
      if last_seq > r.after_seq then
        days := days || jsonb_build_object('starts', starts, 'ends', ends, 'first', first_seq, 'last', last_seq);
      end if;
    end;
  end loop;
  return to_jsonb(days);
end
$_$;

CREATE FUNCTION postrider.replay_events(r postrider.replay, batch_end bigint, most bigint) RETURNS TABLE(seq bigint, occurred_at timestamp with time zone, tenant text, key text, failure text)
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_custom_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_nestloop TO 'off'
    SET enable_hashjoin TO 'off'
    AS $$
declare
  s "postrider".subscription := (select o from "postrider".subscription o where o.id = r.subscription_id);
  lower_bound timestamptz;
  upper_bound timestamptz;
  types text[] := array(
    select t.type from "postrider".route t
    where t.subscription_id = r.subscription_id and (r.type_pattern is null or t.type ~ r.type_pattern));
begin
  select greatest(r.since, min(d.starts)), least(r.until, max(d.ends)) into lower_bound, upper_bound
  from jsonb_to_recordset(r.days) d(starts timestamptz, ends timestamptz, first bigint, last bigint)
  where d.last > r.after_seq and d.first <= batch_end having count(*) > 0;
  if not found then
    return;
  end if;
  return query
  select m.* from (
    select e.seq, e.occurred_at, e.tenant::text, e.key::text,
      case when s.filter is not null then
        "postrider".filter_verdict(s.filter, jsonb_build_object('id', e.id, 'type', e.type,
          'tenant', e.tenant, 'subject', e.subject, 'key', e.key, 'occurred_at', e.occurred_at,
          'data', e.data, 'headers', coalesce(e.headers, '{}'))) end as failure
    from "postrider".event e
    -- The settings above force a merge join of two index ranges, whatever the statistics say.
    join "postrider".fanout f on f.seq = e.seq and f.seq > r.after_seq and f.seq <= batch_end
      and f.occurred_at >= lower_bound and f.occurred_at < upper_bound
    where e.seq > r.after_seq and e.seq <= batch_end
      and e.occurred_at >= lower_bound and e.occurred_at < upper_bound
      and e.type = any(types) and (r.key is null or e.key = r.key)
      and (r.tenant is null or e.tenant = r.tenant) and (s.tenant is null or e.tenant = s.tenant)
      and f.routing_version < r.routing_version and not f.skipped and e.headers -> 'postrider-erased' is null
      and (not r.missed_only or s.id <> all(f.subscription_ids) and (
        select true from "postrider".replay_job j where j.event_seq = e.seq
          and s.id = (select o.subscription_id from "postrider".replay o where o.id = j.replay_id) limit 1) is null)
    order by e.seq offset 0) m
  where m.failure is distinct from 'no'
  order by m.seq limit most;
end
$$;

CREATE FUNCTION postrider.replay_needs(lower_bound timestamp with time zone, upper_bound timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select exists (
    select from "postrider".replay r
    join "postrider".subscription s on s.id = r.subscription_id and s.deleted_at is null
    where r.phase in ('counting', 'sending') and case r.phase
      when 'counting' then coalesce(r.since, '-infinity') < upper_bound
        and least(r.until, r.created_at + interval '1 minute') > lower_bound
      else r.oldest_at < upper_bound and r.newest_at >= lower_bound end)
$$;

CREATE FUNCTION postrider.replay_send(r postrider.replay, most bigint, at timestamp with time zone) RETURNS postrider.replay
    LANGUAGE plpgsql
    AS $$
declare
  s "postrider".subscription := (select o from "postrider".subscription o where o.id = r.subscription_id);
  batch_end bigint := "postrider".replay_batch_end(r);
  job_priority smallint := case when r.is_backfill then s.priority else 4 end;
  -- A fan-out may have begun just before the subscription was created, and waited for it.
  job_due_at timestamptz := case when r.is_backfill then r.created_at - interval '1 second' else at end;
  created bigint;
begin
  with wanted as materialized (
    select e.*, nextval('"postrider".job_id_seq') as job_id,
      "postrider".lane_of(s.id, s.lane_by, e.tenant, e.key) as lane_id
    from "postrider".replay_events(r, batch_end, most) e
  ), jobs as (
    insert into "postrider".job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
      origin, priority, tenant, lane_id, place)
    select w.job_id, w.seq, w.occurred_at, job_due_at, at, s.id, 'replay', job_priority, w.tenant,
      w.lane_id, case when s.lane_on_failure is not null then w.seq end
    from wanted w where w.failure is null
  ), called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct s.id, w.lane_id, job_due_at from wanted w where w.lane_id is not null and w.failure is null
  ), failed_filters as (
    insert into "postrider".job_history (id, event_seq, event_occurred_at, finished_at, created_at,
      subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
    select w.job_id, w.seq, w.occurred_at, at, at, s.id, 0, 0, 'discarded', 'replay', job_priority,
      w.tenant, w.failure
    from wanted w where w.failure is not null
  ), recorded as (
    insert into "postrider".replay_job (event_seq, replay_id, job_id) select w.seq, r.id, w.job_id from wanted w
  )
  select count(*), case when count(*) = most then max(w.seq) else batch_end end
  into created, r.after_seq from wanted w;
  r.jobs := r.jobs + created;
  r.backlog := r.backlog + case when r.is_backfill then 0 else created end;
  -- A late batch may catch up by a tenth of a second at most.
  r.due_at := coalesce(
    greatest(r.due_at, at - interval '100 milliseconds') + interval '1 second' * created / r.rate, at);
  return r;
end
$$;

CREATE FUNCTION postrider.replay_step(r postrider.replay, at timestamp with time zone) RETURNS postrider.replay
    LANGUAGE plpgsql
    AS $$
declare
  s "postrider".subscription := (select o from "postrider".subscription o where o.id = r.subscription_id);
  most bigint := least(1000, (r.rate + 9) / 10);
begin
  if r.phase = 'counting' then
    r.measured_since := at;
    r.due_at := at;
    return "postrider".replay_count(r);
  end if;
  -- A large backlog is counted only when the result matters.
  if r.backlog > 0 and (r.backlog <= 1000 or r.backlog + most > r.backlog_max or r.phase = 'finishing') then
    r.backlog := (select count(*) from "postrider".replay_backlog(r));
  end if;
  if r.after_seq < r.last_seq and r.backlog <= r.backlog_max * 0.9 then
    r := "postrider".replay_send(r, least(most, r.backlog_max - r.backlog), at);
  else
    -- The longer nothing has changed, and the more a count costs, the rarer the checks.
    r.due_at := at + least(interval '1 second',
      interval '20 milliseconds' + (at - r.advanced_at) / 2 + r.backlog * interval '10 microseconds');
  end if;
  if r.after_seq < r.last_seq then
    return r;
  end if;
  -- Before an ordered subscription exists, relays may fan out a key's events in any order. An event
  -- that was overtaken is delivered live, and must have its job before any job starts.
  if r.is_backfill and s.lane_on_failure is not null and (
    (select min(o.seq) from "postrider".owed o) < r.last_seq or exists (
      select from "postrider".fanout_failure f where f.seq < r.last_seq and f.retry_at < 'infinity'))
  then
    return r;
  end if;
  r.phase := case r.backlog when 0 then 'completed' else 'finishing' end;
  return r;
end
$$;

CREATE FUNCTION postrider.retained_types(day date, at timestamp with time zone) RETURNS text[]
    LANGUAGE plpgsql
    AS $_$
declare
  events text := "postrider".partition_of('event', day);
  highest bigint;
begin
  if events is null or (day + 1)::timestamptz + ("postrider".retention_range()).longest <= at then
    return '{}';
  end if;
  execute format('select max(seq) from %s', events) into highest;
  return (
    select array(select t from jsonb_object_keys(i.types) t
      where (i.day + 1)::timestamptz + "postrider".retention_of(t) > at order by t)
    from "postrider".day_inventory i where i.day = $1 and i.last_seq is not distinct from highest);
end
$_$;

CREATE FUNCTION postrider.retention_of(type text) RETURNS interval
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
  select coalesce(
    (select r.retention from "postrider".retention_rule r where r.glob = $1),
    (select max(r.retention) from "postrider".retention_rule r where r.glob like '%*%' and $1 ~ r.pattern),
    (select s.event_retention from "postrider".setting s))
$_$;

CREATE FUNCTION postrider.retention_range(OUT shortest interval, OUT longest interval) RETURNS record
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select min(r.retention), max(r.retention) from (
    select retention from "postrider".retention_rule
    union all
    select event_retention from "postrider".setting) r
$$;

CREATE FUNCTION postrider.rewatch(relation text, change text DEFAULT NULL::text) RETURNS integer
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
declare
  watched regclass := relation;
  taken jsonb;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      taken := "postrider".watch_take_off(watched);
      if change is not null then
        execute change;
      end if;
      return "postrider".watch_put_on(watched, taken);
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(watched, since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.selected_jobs(w jsonb, source text, after bigint, OUT last bigint, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    AS $_$
begin
  execute format($query$
    with scanned as materialized (
      select j.id, j.subscription_id, j.tenant, j.key, j.arguments, j.event_seq, j.event_occurred_at
      from %1$s.%2$I j where j.id > $2 order by j.id limit 2000)
    select (select max(id) from scanned having count(*) = 2000), array(
      select j.id from scanned j where case
        when j.subscription_id in (select id from %1$s.subscription where name = 'webhook.alert')
          then $3 and ($1 -> 'delete')::boolean and (j.arguments ->> 'about' = any($4)
            or j.arguments #>> '{details,tenant}' = $1 ->> 'tenant')
        when j.tenant <> $1 ->> 'tenant' or j.event_seq > ($1 -> 'last_seq')::bigint then false
        when $3 or j.event_seq is null then %1$s.is_selected($1, j.tenant, null, j.key, j.arguments, null)
        else (select %1$s.is_selected($1, e.tenant, e.subject, e.key, e.data, e.headers)
          from %1$s.event e where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at) end)
    $query$, '"postrider"', source)
    into last, ids using w, after, not w ?| '{subject,payload}', "postrider".former_subscriptions(w);
end
$_$;

CREATE FUNCTION postrider.share_routing(seen bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
  if not pg_try_advisory_xact_lock_shared(-4414737433923350903)
     or current_setting('transaction_isolation') <> 'read committed' then
    return false;
  end if;
  -- A separate statement takes a fresh snapshot.
  return seen = (select r.version from "postrider".routing r);
end
$$;

CREATE FUNCTION postrider.skip_erased(seqs bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  skipped_events bigint;
begin
  if not pg_try_advisory_xact_lock_shared(-4414737433923350903) then
    raise lock_not_available;
  end if;
  perform from "postrider".owed o where o.seq = any(seqs) for update nowait;
  perform from "postrider".fanout_failure f where f.seq = any(seqs) for update nowait;
  with owed as (delete from "postrider".owed o where o.seq = any(seqs) returning o.seq, o.occurred_at),
    failed as (delete from "postrider".fanout_failure f where f.seq = any(seqs) returning f.seq, f.occurred_at)
  insert into "postrider".fanout
    (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
  select g.seq, g.occurred_at, now(), r.version, true, '{}', '{}'
  from (table owed union table failed) g, "postrider".routing r
  on conflict do nothing;
  get diagnostics skipped_events = row_count;
  return skipped_events;
end
$$;

CREATE FUNCTION postrider.stamp_lease() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
  new.token := (date_part('epoch', clock_timestamp()) * 1000)::bigint * 4096 + new.token % 4096;
  return new;
end
$$;

CREATE FUNCTION postrider.standing_earlier(jobs bigint[], states text[], since timestamp with time zone, will_change boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  standing bigint;
begin
  if 'pending' = any(states) then
    if will_change then
      select j.id into standing from "postrider".job j
        where j.id = any(jobs) and j.state = 'pending' and (since is null or j.created_at > since)
        order by j.id limit 1 for no key update;
    else
      select j.id into standing from "postrider".job j
        where j.id = any(jobs) and j.state = 'pending' and (since is null or j.created_at > since)
        order by j.id limit 1 for share;
    end if;
  end if;
  if standing is null and 'running' = any(states) then
    -- A job that was running may have become pending since the previous statement.
    select j.id into standing from "postrider".job j
      where j.id = any(jobs) and j.state::text = any(states) and (since is null or j.created_at > since)
      order by j.id limit 1;
  end if;
  return standing;
end
$$;

CREATE FUNCTION postrider.start_copy(day date, retained text[]) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  expired bigint := (select coalesce(sum(t.value::bigint), 0)
    from "postrider".day_inventory i, jsonb_each_text(i.types) t
    where i.day = $1 and t.key <> all(retained));
  held bigint := 0;
  unfanned bigint[];
begin
  if expired > 0 then
    execute format('select count(*) from %s e join %s.pinned_events($1, $2) p on p.seq = e.seq
        where e.type <> all($3)', "postrider".partition_of('event', day), '"postrider"')
      into held using day::timestamptz, (day + 1)::timestamptz, retained;
    unfanned := array(
      select o.seq from "postrider".owed o where o.occurred_at::date = day
      union all
      select f.seq from "postrider".fanout_failure f where f.occurred_at::date = day
      limit 100001);
  end if;
  update "postrider".day_inventory i set pinned = held where i.day = $1 and i.pinned <> held;
  if expired = 0 then
    return 'kept';
  elsif 2 * held > expired or cardinality(unfanned) > 100000 then
    return 'pinned';
  end if;
  perform "postrider".discard_copy(day);
  perform "postrider".make_day(p, 'occurred_at', format('%s_%s_kept', p, to_char(day, 'YYYYMMDD')), day)
    from unnest(array['event', 'fanout']) p where "postrider".partition_of(p, day) is not null;
  update "postrider".day_inventory i set copying = retained, copied_to = -1, owed = unfanned
    where i.day = $1;
  return 'more';
end
$_$;

CREATE FUNCTION postrider.stop_copies(days date[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if not (select bool_and(pg_try_advisory_xact_lock_shared(hashtextextended('"postrider"' || l.name, 11)))
      from (select '.event_default' union all
        select format('.event_%s_kept', to_char(d, 'YYYYMMDD')) from unnest(days) d) l(name)) then
    raise lock_not_available;
  end if;
end
$$;

CREATE FUNCTION postrider.take_inventory(day date) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
declare
  events text := "postrider".partition_of('event', day);
  highest bigint;
  counts jsonb;
begin
  execute format('select max(seq) from %s', events) into highest;
  if exists (
    select from pg_locks l join pg_database d on d.oid = l.database and d.datname = current_database()
    where l.relation = events::regclass and l.mode = 'RowExclusiveLock'
      and l.pid is distinct from pg_backend_pid())
  then
    return false;
  end if;
  execute format('select jsonb_object_agg(type, count) from (
      select type, count(*) from %s group by type) t', events) into counts;
  perform "postrider".discard_copy(day);
  delete from "postrider".day_inventory i where i.day = $1;
  insert into "postrider".day_inventory values ($1, coalesce(counts, '{}'), highest);
  return true;
end
$_$;

CREATE FUNCTION postrider.texts_fit(data jsonb, texts jsonb) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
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

CREATE FUNCTION postrider.texts_of(list jsonb) RETURNS text[]
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when jsonb_typeof(list) = 'array' then array(select jsonb_array_elements_text(list)) end
$$;

CREATE FUNCTION postrider.unique_hash(kind_id integer, tenant text, arguments jsonb, unique_by text[], batch_position integer) RETURNS bytea
    LANGUAGE plpgsql
    AS $$
declare
  chosen jsonb;
  odd text;
begin
  if array_position(unique_by, null) is not null or cardinality(unique_by) > 20 then
    perform "postrider".refuse('PR002', 'unique_by', 'unique_by: at most 20 argument names are allowed',
      null, batch_position);
  end if;
  if unique_by = '{*}' then
    chosen := arguments;
  else
    select n into odd from unnest(unique_by) n
      where jsonb_typeof(arguments) <> 'object' or not arguments ? n limit 1;
    if odd is not null then
      perform "postrider".refuse('PR002', 'unique_by',
        format('unique_by: the arguments have no %s', to_json(odd)),
        'List top-level arguments. Use {*} for all of them, or {} for one job per kind.',
        batch_position);
    end if;
    select coalesce(jsonb_object_agg(n, arguments -> n), '{}') into chosen
      from (select distinct n from unnest(unique_by) n) names;
  end if;
  return sha256(convert_to(
    jsonb_build_array(kind_id, tenant, unique_by = '{*}', chosen)::text, 'UTF8'));
end
$$;

CREATE FUNCTION postrider.unwatch(relation text, type text) RETURNS boolean
    LANGUAGE sql
    AS $_$
  select coalesce("postrider".watch_end("postrider".watch_find(to_regclass($1), $1, $2)), false)
$_$;

CREATE FUNCTION postrider.wake_keys(OUT channel text, OUT bell bigint, OUT duty bigint, OUT routing bigint) RETURNS record
    LANGUAGE sql IMMUTABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select 'postrider_c99f30b6553dbaf5', -4398839489680313256, -7105072778382672943, -4414737433923350903
$$;

CREATE FUNCTION postrider.wake_relay(reason text) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if not pg_try_advisory_xact_lock_shared(-4398839489680313256)
     and current_setting('postrider.wake', true) is distinct from 'off'
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify('postrider_c99f30b6553dbaf5', reason);
  end if;
end
$$;

CREATE FUNCTION postrider.watch(relation regclass, type text, subject text, columns text[] DEFAULT NULL::text[], include text DEFAULT 'none'::text, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, named_only boolean DEFAULT false) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $_$
declare
  w "postrider".watch;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      lock table "postrider".watch in share row exclusive mode;
      w := "postrider".watch_row($1, $2, $3, $4, $5, $6, $7, $8);
      perform "postrider".watch_put(w, relation);
      return w.id;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$_$;

CREATE FUNCTION postrider.watch_1() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  subject text;
  key text;
  tenant text := '';
  data jsonb;
  id uuid;
begin
  begin
    if tg_op = 'INSERT' then
      subject := format('stock:%s', new.id);
      data := jsonb_build_object('op', 'created', 'key', jsonb_build_object('id'::text, to_jsonb(new.id)), 'new', jsonb_build_object('amount'::text, to_jsonb(new.amount)));
      if not "postrider".is_short(data) and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'UPDATE' then
      subject := format('stock:%s', new.id);
      data := jsonb_build_object('op', 'updated', 'key', jsonb_build_object('id'::text, to_jsonb(new.id)), 'changed', array_remove(array[case when pg_catalog.record_image_ne(row(old.amount), row(new.amount)) then 'amount'::text end, case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then 'id'::text end], null), 'old', jsonb_build_object('amount'::text, to_jsonb(old.amount)), 'new', jsonb_build_object('amount'::text, to_jsonb(new.amount)))
        || case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then jsonb_build_object('old_key', jsonb_build_object('id'::text, to_jsonb(old.id))) else '{}' end;
      if not "postrider".is_short(data) and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'DELETE' then
      subject := format('stock:%s', old.id);
      data := jsonb_build_object('op', 'deleted', 'key', jsonb_build_object('id'::text, to_jsonb(old.id)), 'old', jsonb_build_object('amount'::text, to_jsonb(old.amount)));
      if not "postrider".is_short(data) and "postrider".watch_is_large(data) then
        data := null;
      end if;
    else
      subject := format('%s.%s', tg_table_schema, tg_table_name);
      data := '{"op": "truncated"}';
    end if;
  exception when others then
    -- A column is called otherwise by now, or a value has no JSON.
    data := null;
  end;
  if to_regnamespace('"postrider"') is null then
    execute (select format('select %I.watch_record($1, $2, $3, $4, $5)', n.nspname)
      from pg_trigger g join pg_proc p on p.oid = g.tgfoid join pg_namespace n on n.oid = p.pronamespace
      where g.tgrelid = tg_relid and g.tgname = tg_name) using 'stock.changed', subject, data, key, tenant;
    return null;
  end if;
  if data is null then
    if tg_op = 'INSERT' then
      old := new;
    elsif tg_op = 'DELETE' then
      new := old;
    end if;
    select * into subject, key, tenant, data from "postrider".watch_anew(1, tg_op, old, new);
  end if;
  id := "postrider".record('stock.changed', subject, data, key, tenant, batch_position => 0);
  return null;
end$_$;

CREATE FUNCTION postrider.watch_anew(watch_id integer, op text, old record, new record, OUT subject text, OUT key text, OUT tenant text, OUT data jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $_$
declare
  w "postrider".watch;
  relation regclass := "postrider".watch_table(watch_id);
  names jsonb;
  e record;
begin
  select * into w from "postrider".watch k where k.id = watch_id;
  -- A snapshot from before the triggers were created does not show them, and perhaps no watch either.
  if relation is null and found then
    relation := to_regclass(format('%I.%I', w.schema_name, w.table_name));
  end if;
  names := "postrider".watch_names(w, relation);
  perform "postrider".watch_mend(w, relation, names);
  for e in
    select v.* from (values (1, true), (2, false)) a(place, whole)
    cross join lateral "postrider".watch_event(w, relation, names, op, a.whole) v
    where (select relation is not null) order by a.place
  loop
    begin
      execute format('select %s, %s, %s, %s from (select ($1).*) old, lateral (select ($2).*) new',
        e.subject, e.key, e.tenant, e.data) into subject, key, tenant, data using old, new;
      exit when not "postrider".watch_is_large(data);
    exception when others then
      raise log 'the watch % of % leaves values out: %', watch_id, relation, sqlerrm;
    end;
  end loop;
  subject := coalesce(subject, relation::text, pg_typeof(coalesce(new, old))::text);
  tenant := coalesce(tenant, '');
  data := coalesce(data, jsonb_build_object('values_left_out', true,
    'op', case op when 'INSERT' then 'created' when 'DELETE' then 'deleted' else 'updated' end));
end
$_$;

CREATE TABLE postrider.watch (
    id integer NOT NULL,
    schema_name text NOT NULL,
    table_name text NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject text NOT NULL,
    key text,
    tenant text NOT NULL,
    columns text[] NOT NULL,
    include text NOT NULL,
    watched_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    bound text[],
    named_only boolean DEFAULT false NOT NULL,
    CONSTRAINT columns_are_some CHECK (((cardinality(columns) >= 1) AND (cardinality(columns) <= 1600))),
    CONSTRAINT include_is_known CHECK ((include = ANY (ARRAY['none'::text, 'new'::text, 'old'::text, 'both'::text])))
);

CREATE FUNCTION postrider.watch_body(w postrider.watch, relation regclass, names jsonb) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  fits text := '';
begin
  if not "postrider".watch_is_plain(w.subject, relation, names) then
    fits := fits || format(E'  subject := %s.watch_fit(subject, 1024);\n', '"postrider"');
  end if;
  if w.key is not null and not "postrider".watch_is_plain(w.key, relation, names) then
    fits := fits || format(E'  key := %s.watch_fit(key, 1024);\n', '"postrider"');
  end if;
  if w.tenant <> '' and not "postrider".watch_is_plain(w.tenant, relation, names) then
    -- A truncation has no tenant, so its empty tenant must stay empty.
    fits := fits || format(E'  if tg_op <> ''TRUNCATE'' then\n    tenant := %s.watch_fit(tenant, 255);\n'
      '  end if;\n', '"postrider"');
  end if;
  return format($body$
declare
  subject text;
  key text;
  tenant text := '';
  data jsonb;
  id uuid;
begin
  begin
    %4$s    els%5$s    els%6$s    else
      subject := format('%%s.%%s', tg_table_schema, tg_table_name);
      data := '{"op": "truncated"}';
    end if;
  exception when others then
    -- A column is called otherwise by now, or a value has no JSON.
    data := null;
  end;
  if to_regnamespace(%8$L) is null then
    execute (select format('select %%I.watch_record($1, $2, $3, $4, $5)', n.nspname)
      from pg_trigger g join pg_proc p on p.oid = g.tgfoid join pg_namespace n on n.oid = p.pronamespace
      where g.tgrelid = tg_relid and g.tgname = tg_name) using %3$L, subject, data, key, tenant;
    return null;
  end if;
  if data is null then
    if tg_op = 'INSERT' then
      old := new;
    elsif tg_op = 'DELETE' then
      new := old;
    end if;
    select * into subject, key, tenant, data from %1$s.watch_anew(%2$s, tg_op, old, new);
  end if;
%7$s  id := %1$s.record(%3$L, subject, data, key, tenant, batch_position => 0);
  return null;
end$body$, '"postrider"', w.id, w.type, "postrider".watch_branch(w, relation, names, 'INSERT'),
    "postrider".watch_branch(w, relation, names, 'UPDATE'),
    "postrider".watch_branch(w, relation, names, 'DELETE'), fits, '"postrider"');
end
$_$;

CREATE FUNCTION postrider.watch_bound(w postrider.watch, relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select array_agg(a.attname::text order by a.attnum) from pg_attribute a
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attname = any (w.columns
    || "postrider".watch_key(relation) || "postrider".watch_parts(w.subject)
    || "postrider".watch_parts(coalesce(w.key, '')) || "postrider".watch_parts(w.tenant))
$$;

CREATE FUNCTION postrider.watch_branch(w postrider.watch, relation regclass, names jsonb, op text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  e record := "postrider".watch_event(w, relation, names, op, true);
  branch text := format(E'if tg_op = %L then\n      subject := %s;\n      data := %s;\n',
    op, e.subject, e.data);
begin
  if w.key is not null then
    branch := branch || format(E'      key := %s;\n', e.key);
  end if;
  if w.tenant <> '' then
    branch := branch || format(E'      tenant := %s;\n', e.tenant);
  end if;
  if op = 'DELETE' or w.include <> 'none' then
    branch := branch || format(
      E'      if not %1$s.is_short(data) and %1$s.watch_is_large(data) then\n'
      '        data := null;\n      end if;\n', '"postrider"');
  end if;
  return branch;
end
$_$;

CREATE FUNCTION postrider.watch_changers(relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select string_agg(format('%I', g.tgname)
      || case when g.tgrelid = relation then '' else format(' on %s', g.tgrelid::regclass) end,
    ', ' order by g.tgrelid <> relation, g.tgname, g.tgrelid)
  from tree join pg_trigger g on g.tgrelid = tree.id
  -- 19 = ROW | BEFORE | UPDATE. A partition's clones of its parent's triggers count only if the
  -- partition itself is watched.
  where g.tgtype & 19 = 19
    and case when g.tgparentid = 0 then not g.tgisinternal else g.tgrelid = relation end
$$;

CREATE FUNCTION postrider.watch_column(relation regclass, name text, field text) RETURNS smallint
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  found_number smallint;
  is_virtual boolean;
begin
  select a.attnum, a.attgenerated = 'v' into found_number, is_virtual from pg_attribute a
    where a.attrelid = relation and a.attname = $2 and a.attnum > 0 and not a.attisdropped;
  if not found then
    perform "postrider".refuse('PR002', field,
      format('%s: the table %s has no column %s', field, relation, to_json(name)),
      (select 'Its columns: ' || string_agg(a.attname, ', ' order by a.attnum) || '.'
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  elsif is_virtual then
    perform "postrider".refuse('PR002', field,
      format('%s: the column %s is computed when it is read, so triggers do not see it', field, to_json(name)),
      'Use the columns that it is computed from, or make it a stored column.');
  end if;
  return found_number;
end
$_$;

CREATE FUNCTION postrider.watch_differs(columns text[]) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select format('pg_catalog.record_image_ne(row(%s), row(%s))',
    string_agg(format('old.%I', n.name), ', ' order by n.place),
    string_agg(format('new.%I', n.name), ', ' order by n.place))
  from unnest(columns) with ordinality n(name, place)
$$;

CREATE FUNCTION postrider.watch_end(watch_id integer) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $$
declare
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      execute format('drop function if exists %s() cascade', "postrider".watch_function(watch_id));
      delete from "postrider".watch w where w.id = watch_id;
      return found;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table("postrider".watch_table(watch_id), since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.watch_event(w postrider.watch, relation regclass, names jsonb, op text, whole boolean, OUT subject text, OUT key text, OUT tenant text, OUT data text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  -- Primary key columns are reported under the names they had when the watch was created.
  key_labels text[] := array(
    select coalesce((select n.key from jsonb_each_text(names) n where n.value = k.name limit 1), k.name)
    from unnest("postrider".watch_key(relation)) with ordinality k(name, place) order by k.place);
  known jsonb := names || coalesce(
    (select jsonb_object_agg(k, k) from unnest(key_labels) k where not names ? k), '{}');
  key_columns text[] := array(select known ->> k from unnest(key_labels) k);
  row_name text := case op when 'DELETE' then 'old' else 'new' end;
  wants_old boolean := op = 'DELETE' or op = 'UPDATE' and w.include in ('old', 'both');
  wants_new boolean := op <> 'DELETE' and w.include in ('new', 'both');
  changed text;
begin
  subject := "postrider".watch_template(w.subject, known, row_name);
  key := "postrider".watch_template(w.key, known, row_name);
  tenant := "postrider".watch_template(w.tenant, known, row_name);
  data := format('''op'', %L, ''key'', %s',
    case op when 'INSERT' then 'created' when 'DELETE' then 'deleted' else 'updated' end,
    "postrider".watch_object(relation, key_labels, known, row_name));
  if op = 'UPDATE' then
    select string_agg(format('case when %s then %L::text end',
        "postrider".watch_differs(array[known ->> c.label]), c.label), ', ' order by c.place) into changed
      from unnest(w.columns || array(select unnest(key_labels) except select unnest(w.columns) order by 1))
        with ordinality c(label, place) where known ? c.label;
    data := format('%s, ''changed'', array_remove(array[%s], null)', data, changed);
  end if;
  if not whole and (wants_old or wants_new) then
    data := data || ', ''values_left_out'', true';
  end if;
  if whole and wants_old then
    data := format('%s, ''old'', %s', data, "postrider".watch_object(relation, w.columns, known, 'old'));
  end if;
  if whole and wants_new then
    data := format('%s, ''new'', %s', data, "postrider".watch_object(relation, w.columns, known, 'new'));
  end if;
  data := format('jsonb_build_object(%s)', data);
  if op = 'UPDATE' then
    data := format(E'%s\n        || case when %s then jsonb_build_object(''old_key'', %s) else ''{}'' end',
      data, "postrider".watch_differs(key_columns),
      "postrider".watch_object(relation, key_labels, known, 'old'));
  end if;
end
$$;

CREATE FUNCTION postrider.watch_find(relation regclass, name text, type text) RETURNS integer
    LANGUAGE sql STABLE
    AS $_$
  select w.id from "postrider".watch w left join lateral "postrider".watch_table(w.id) t(id) on true
  where w.type = $3 and case when t.id is not null then t.id = relation when relation is null
    then parse_ident(name) in (array[w.schema_name, w.table_name], array[w.table_name])
    else exists (select from pg_class c join pg_namespace n on n.oid = c.relnamespace
      where c.oid = relation and n.nspname = w.schema_name and c.relname = w.table_name) end
  order by t.id is null limit 1
$_$;

CREATE FUNCTION postrider.watch_fit(text text, bytes_max integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when $1 ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length($1) <= bytes_max then $1
    else left(regexp_replace($1, '[\u0001-\u001f\u007f-\u009f]', ' ', 'g'), bytes_max / 5) || '~'
      || left(encode(sha256(convert_to($1, 'UTF8')), 'hex'), 32) end
$_$;

CREATE FUNCTION postrider.watch_function(watch_id integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$ select format('%s.watch_%s', '"postrider"', watch_id) $$;

CREATE FUNCTION postrider.watch_is_large(data jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select z.bytes > s.data_bytes_max or z.is_expanded
  from "postrider".setting s, "postrider".json_size(data) z
$$;

CREATE FUNCTION postrider.watch_is_plain(template text, relation regclass, names jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select octet_length(template) < 100 and count(*) < 3
    and regexp_replace(template, '\{[^{}]+\}', '', 'g') <> ''
    and coalesce(bool_and(a.atttypid = any ('{bool,int2,int4,int8,uuid}'::regtype[])), true)
  from unnest("postrider".watch_parts(template)) p(name)
  left join pg_attribute a on a.attrelid = relation and a.attname = names ->> p.name
$$;

CREATE FUNCTION postrider.watch_key(relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select coalesce(array_agg(a.attname::text order by k.place), '{}')
  from pg_index i
  cross join lateral unnest(i.indkey::smallint[]) with ordinality k(number, place)
  join pg_attribute a on a.attrelid = i.indrelid and a.attnum = k.number
  where i.indrelid = relation and i.indisprimary and k.place <= i.indnkeyatts
$$;

CREATE FUNCTION postrider.watch_make(w postrider.watch, relation regclass, names jsonb) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select format('create or replace function %s() returns trigger language plpgsql security definer '
    'set search_path = pg_catalog, pg_temp%s as %L', "postrider".watch_function(w.id),
    case when exists (
      select from jsonb_each_text(names) n cross join lateral "postrider".watch_type(relation, n.value) t
      where t.id <> all ('{bool,int2,int4,int8,numeric,text,varchar,bpchar,name,uuid,json,jsonb}'::regtype[]))
    then ' set timezone = ''UTC'' set datestyle = ''ISO'' set intervalstyle = ''postgres'' '
      'set bytea_output = ''hex'' set extra_float_digits = 1' else '' end,
    "postrider".watch_body(w, relation, names))
$$;

CREATE FUNCTION postrider.watch_mend(w postrider.watch, relation regclass, names jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if (select p.prosrc <> "postrider".watch_body(w, relation, names)
        -- A snapshot that shows an earlier version of the function may show an earlier watch too.
        and strpos(pg_get_functiondef(p.oid), p.prosrc) > 0
      from pg_proc p where p.oid = to_regprocedure("postrider".watch_function(w.id) || '()'))
    and pg_try_advisory_xact_lock(hashtextextended("postrider".watch_function(w.id), 0)) then
    execute "postrider".watch_make(w, relation, names);
  end if;
exception when others then
  raise log 'the watch % of % cannot be repaired: %', w.id, relation, sqlerrm;
end
$$;

CREATE FUNCTION postrider.watch_names(w postrider.watch, relation regclass) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
  with reads as (
    select d.refobjsubid as number, row_number() over (order by d.refobjsubid) as place
    from pg_depend d
    where d.classid = 'pg_trigger'::regclass and d.refclassid = 'pg_class'::regclass
      and d.refobjid = relation and d.refobjsubid > 0
      and d.objid = (select g.oid from pg_trigger g where g.tgrelid = relation and g.tgtype & 16 > 0
        and g.tgfoid = to_regprocedure("postrider".watch_function(w.id) || '()') limit 1)
    group by 1
  ), labels as (
    select b.label, b.place, count(*) over () = (select count(*) from reads) as is_whole
    from unnest(coalesce(w.bound, w.columns || "postrider".watch_key(relation))) with ordinality b(label, place)
  )
  select coalesce(jsonb_object_agg(l.label, a.attname), '{}')
  from labels l left join reads r on r.place = l.place and l.is_whole and w.bound is not null
  join pg_attribute a on a.attrelid = relation and not a.attisdropped and a.attnum > 0
    and case when r.number is null then a.attname = l.label else a.attnum = r.number end
$$;

CREATE FUNCTION postrider.watch_object(relation regclass, labels text[], names jsonb, row_name text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select coalesce(string_agg(part.call, ' || ' order by part.piece), 'jsonb_build_object()')
  from (
    select (n.place - 1) / 40 as piece, format('jsonb_build_object(%s)', string_agg(
      format('%L::text, %s', n.label, "postrider".watch_value(relation, names ->> n.label, row_name)), ', '
      order by n.place)) as call
    from unnest(labels) with ordinality n(label, place) where names ? n.label group by 1
  ) part
$$;

CREATE FUNCTION postrider.watch_parts(template text) RETURNS text[]
    LANGUAGE sql IMMUTABLE
    AS $$
  select array(select m[1] from regexp_matches(template, '\{([^{}]+)\}', 'g') m)
$$;

CREATE FUNCTION postrider.watch_preview(relation regclass, type text, subject text, columns text[] DEFAULT NULL::text[], include text DEFAULT 'none'::text, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, named_only boolean DEFAULT false) RETURNS text[]
    LANGUAGE sql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
  select "postrider".watch_statements("postrider".watch_row($1, $2, $3, $4, $5, $6, $7, $8), $1)
$_$;

CREATE FUNCTION postrider.watch_put(w postrider.watch, relation regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  statement text;
begin
  foreach statement in array "postrider".watch_statements(w, relation) loop
    execute statement;
  end loop;
  -- Find renamed tables by their triggers and update their names, which may have been reused.
  update "postrider".watch k set schema_name = n.nspname, table_name = c.relname
    from "postrider".watch o cross join lateral "postrider".watch_table(o.id) t(id)
    join pg_class c on c.oid = t.id join pg_namespace n on n.oid = c.relnamespace
    where o.id = k.id and (k.schema_name, k.table_name) <> (n.nspname::text, c.relname::text);
  -- Update the row in place, because a plan file may own it.
  insert into "postrider".watch as k overriding system value select w.* on conflict (id) do update
    set schema_name = w.schema_name, table_name = w.table_name, type = w.type, subject = w.subject,
      key = w.key, tenant = w.tenant, columns = w.columns, include = w.include,
      named_only = w.named_only, watched_at = w.watched_at, bound = w.bound;
end
$$;

CREATE FUNCTION postrider.watch_put_on(relation regclass, taken jsonb) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    AS $$
declare
  w "postrider".watch;
  one jsonb;
  renamed record;
begin
  for one in select * from jsonb_array_elements(taken) loop
    select * into w from "postrider".watch k where k.id = (one -> 'id')::integer;
    -- All at once, since two columns may have swapped their names.
    w.columns := array(select a.attname from unnest(w.columns) with ordinality c(label, place)
      join pg_attribute a on a.attrelid = relation and a.attnum = (one -> 'numbers' -> c.label)::smallint
        and not a.attisdropped order by c.place);
    if w.columns = '{}' then
      w.columns := "postrider".watch_key(relation);
    end if;
    for renamed in
      select n.key as label, a.attname as name, a.attnum as number from jsonb_each(one -> 'numbers') n
      join pg_attribute a on a.attrelid = relation and a.attnum = n.value::smallint and a.attname <> n.key
    loop
      w.subject := replace(w.subject, format('{%s}', renamed.label), format(E'{\u0001%s}', renamed.name));
      w.key := replace(w.key, format('{%s}', renamed.label), format(E'{\u0001%s}', renamed.name));
      w.tenant := replace(w.tenant, format('{%s}', renamed.label), format(E'{\u0001%s}', renamed.name));
    end loop;
    perform "postrider".watch_put("postrider".watch_row(relation, w.type, replace(w.subject, E'\u0001', ''), w.columns,
      w.include, replace(w.key, E'\u0001', ''), replace(w.tenant, E'\u0001', ''),
      -- A trigger added since then may change columns that an update does not name.
      w.named_only and "postrider".watch_changers(relation) is null), relation);
  end loop;
  return jsonb_array_length(taken);
end
$$;

CREATE SEQUENCE postrider.event_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE postrider.owed (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_cost_delay='0');

CREATE FUNCTION postrider.watch_record(type text, subject text, data jsonb, key text, tenant text) RETURNS void
    LANGUAGE sql
    BEGIN ATOMIC
 WITH made AS (
          INSERT INTO postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)  SELECT n.seq,
                     n.at,
                     postrider.event_id(n.at) AS event_id,
                     COALESCE(watch_record.tenant, ''::text) AS "coalesce",
                     watch_record.type AS type,
                     postrider.watch_fit(COALESCE(watch_record.subject, watch_record.type), 1024) AS watch_fit,
                     postrider.watch_fit(COALESCE(watch_record.key, watch_record.subject, watch_record.type), 1024) AS watch_fit,
                     COALESCE(watch_record.data, '{"values_left_out": true}'::jsonb) AS "coalesce"
                    FROM ( SELECT
                                 CASE
                                     WHEN (pg_current_xact_id() IS NOT NULL) THEN nextval('postrider.event_seq'::regclass)
                                     ELSE NULL::bigint
                                 END AS seq,
                             clock_timestamp() AS at) n
           RETURNING event.seq,
             event.occurred_at
         )
  INSERT INTO postrider.owed (seq, occurred_at)  SELECT m.seq,
             m.occurred_at
            FROM made m;
END;

CREATE FUNCTION postrider.watch_renew() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  perform "postrider".watch_mend(w, t.id, "postrider".watch_names(w, t.id))
  from "postrider".watch w cross join lateral "postrider".watch_table(w.id) t(id) where t.id is not null;
end
$$;

CREATE FUNCTION postrider.watch_row(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) RETURNS postrider.watch
    LANGUAGE plpgsql
    AS $_$
declare
  w "postrider".watch;
begin
  perform "postrider".check_watched(relation);
  if left($2, 10) = 'postrider.' or not exists (select from "postrider".event_type t where t.type = $2) then
    perform "postrider".check_undeclared($2, null);
  end if;
  perform "postrider".check_text('subject', $3, 1024, null);
  if $5 is null or $5 not in ('none', 'new', 'old', 'both') then
    perform "postrider".refuse('PR002', 'include',
      format('include: %s is not one of none, new, old, both', coalesce(to_json($5)::text, 'null')));
  end if;
  if $4 is null then
    select array_agg(a.attname::text order by a.attnum) into columns from pg_attribute a
      -- Triggers cannot see virtual generated columns.
      where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v';
  elsif cardinality($4) = 0 then
    perform "postrider".refuse('PR002', 'columns', 'columns: the list is empty',
      'Omit it to watch all columns.');
  end if;
  if $8 and "postrider".watch_changers(relation) is not null then
    perform "postrider".refuse('PR002', 'named_only',
      format('named_only: the table %s has triggers that may change columns not named in an update: %s',
        relation, "postrider".watch_changers(relation)), 'Omit named_only, or drop the triggers.');
  end if;
  perform "postrider".watch_column(relation, c.name, 'columns') from unnest(columns) c(name);
  perform "postrider".check_watch_template(relation, $3, 'subject');
  perform "postrider".check_watch_template(relation, $6, 'key');
  perform "postrider".check_watch_template(relation, $7, 'tenant');
  select coalesce("postrider".watch_find(relation, null, $2), (select coalesce(max(k.id), 0) + 1 from "postrider".watch k)),
      n.nspname, c.relname into w.id, w.schema_name, w.table_name
    from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.oid = relation;
  w.type := $2;
  w.subject := $3;
  w.key := $6;
  w.tenant := coalesce($7, '');
  w.columns := array(select c.name from unnest(columns) with ordinality c(name, place)
    group by c.name order by min(c.place));
  w.include := $5;
  w.named_only := coalesce($8, false);
  w.watched_at := clock_timestamp();
  w.bound := "postrider".watch_bound(w, relation);
  return w;
end
$_$;

CREATE FUNCTION postrider.watch_statements(w postrider.watch, relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
      join pg_class c on c.oid = i.inhrelid and not c.relispartition
  ), names as (
    select "postrider".watch_function(w.id) || '()' as function, r.rolname as owner,
      -- Two Postrider schemas may watch one table. Trigger names are limited to 63 bytes, so a long
      -- schema name is shortened to a prefix and a hash.
      format('%s_watch_%s', case when octet_length(s.nspname::text) <= 30 then s.nspname::text
        else left(s.nspname::text, 5) || '_'
          || left(encode(sha256(convert_to(s.nspname::text, 'UTF8')), 'hex'), 8) end, w.id) as trigger,
      w.columns || "postrider".watch_key(relation) as watched,
      case when w.named_only then (select ' of ' || string_agg(distinct format('%I', n), ', ')
        from unnest(w.columns || "postrider".watch_key(relation)) n) else '' end as named
    from pg_namespace s
    -- Use the owner of Postrider's tables; another role may own the schema.
    join pg_class c on c.relnamespace = s.oid and c.relname = 'watch' join pg_roles r on r.oid = c.relowner
    where s.oid = '"postrider"'::regnamespace
  ), wanted as (
    select tree.id, trigger || '_' || t.name as name, t.place,
      format('after %s on %s for each %s execute function %s', t.event, tree.id::regclass, t.scope, function) as action
    from names cross join tree cross join lateral (values
      (1, 'rows', 'insert or delete', 'row'),
      (2, 'update', 'update' || named, format('row when (%s%s)', "postrider".watch_differs(watched),
        -- Never true: it binds the columns that only a template reads.
        (select string_agg(format(' or num_nulls(new.%I) < 0', b), '') from unnest(w.bound) b
         where b <> all (watched)))),
      (3, 'truncate', 'truncate', 'statement')
    ) t(place, name, event, scope)
    where tree.id = relation or t.name <> 'truncate'
  ), installed as (
    select g.tgrelid as id, g.tgname::text collate "default" as name from names join pg_trigger g
      on g.tgfoid = to_regprocedure(function) and g.tgparentid = 0
  ), change as (
    select bool_and(t.place is not null and i.id is not null) and exists (
        select from "postrider".watch k where k.id = w.id
          and (k.columns, k.bound, k.named_only) = (w.columns, w.bound, w.named_only)) as is_in_place
    from wanted t full join installed i on i.id = t.id and i.name = t.name collate "default"
  ), statements as (
    select array[
        "postrider".watch_make(w, relation, (select jsonb_object_agg(b, b) from unnest(w.bound) b)),
        format('revoke all on function %s from public', function),
        format('alter function %s owner to %I', function, owner)] as of_function,
      array(
        select format('create %strigger %I %s', case when is_in_place then 'or replace ' end, t.name, t.action)
        from wanted t order by t.id <> relation, t.id, t.place) as of_triggers
    from names cross join change
  )
  -- The triggers come first: they wait for the writers, which may be repairing the function.
  select case when is_in_place then of_triggers || of_function
    else array(select format('drop function %s cascade', function) where to_regprocedure(function) is not null)
      || of_function || of_triggers end
  from names cross join change cross join statements
$$;

CREATE FUNCTION postrider.watch_table(watch_id integer) RETURNS regclass
    LANGUAGE sql STABLE
    AS $$
  with watched as (
    select g.tgrelid as id from pg_trigger g
    where g.tgfoid = to_regprocedure("postrider".watch_function(watch_id) || '()') and g.tgparentid = 0
  )
  select w.id::regclass from watched w
  where not exists (select from pg_inherits i join watched p on p.id = i.inhparent where i.inhrelid = w.id)
  order by 1 limit 1
$$;

CREATE FUNCTION postrider.watch_take_off(relation regclass) RETURNS jsonb
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    AS $$
declare
  w "postrider".watch;
  taken jsonb := '[]';
begin
  lock table "postrider".watch in share row exclusive mode;
  for w in select * from "postrider".watch k order by k.id loop
    continue when w.id is distinct from "postrider".watch_find(relation, null, w.type);
    taken := taken || jsonb_build_object('id', w.id, 'numbers', (
      select jsonb_object_agg(n.key, a.attnum) from jsonb_each_text("postrider".watch_names(w, relation)) n
      join pg_attribute a on a.attrelid = relation and a.attname = n.value));
    execute format('drop function if exists %s() cascade', "postrider".watch_function(w.id));
  end loop;
  return taken;
end
$$;

CREATE FUNCTION postrider.watch_template(template text, names jsonb, row_name text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when template is null then 'null::text' when parts = '{}' then format('%L::text', template)
    else format('format(%L%s)', regexp_replace(replace(template, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
      (select string_agg(coalesce(format(', %s.%I', row_name, names ->> p.name), ', null'), '' order by p.place)
       from unnest(parts) with ordinality p(name, place))) end
  from "postrider".watch_parts(template) parts
$$;

CREATE FUNCTION postrider.watch_type(relation regclass, name text, OUT id oid, OUT is_own boolean, OUT is_array boolean) RETURNS record
    LANGUAGE sql STABLE
    AS $_$
  with recursive base(id, kind, below, element) as (
    select t.oid, t.typtype, t.typbasetype, t.typelem from pg_attribute a join pg_type t on t.oid = a.atttypid
      where a.attrelid = relation and a.attname = $2 and a.attnum > 0
    union all
    select t.oid, t.typtype, t.typbasetype, t.typelem from base b join pg_type t on t.oid = b.below
      where b.kind = 'd'
  )
  -- OIDs below 16384 are built in. Composite types may contain user-defined types.
  select b.id, b.id >= 16384 or b.kind = 'c', t.typcategory = 'A'
  from base b join pg_type t on t.oid = b.id where b.kind <> 'd'
$_$;

CREATE FUNCTION postrider.watch_value(relation regclass, name text, row_name text) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format(case
      when not t.is_own then 'to_jsonb(%1$s.%2$I)'
      when t.is_array then 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)::text[]) end'
      else 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end' end,
    row_name, name)
  from "postrider".watch_type(relation, name) t
$_$;

CREATE TABLE postrider.access_key (
    is_the_only_one boolean DEFAULT true NOT NULL,
    key bytea DEFAULT ((uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) || uuid_send(gen_random_uuid())) NOT NULL,
    CONSTRAINT the_key_is_long CHECK ((octet_length(key) >= 32)),
    CONSTRAINT there_is_one_key CHECK (is_the_only_one)
);

CREATE TABLE postrider.access_token (
    id integer NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    role text NOT NULL,
    hash bytea NOT NULL,
    created_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    revoked_at timestamp with time zone,
    used_at timestamp with time zone,
    CONSTRAINT a_token_expires CHECK (((expires_at > created_at) AND (expires_at <= (created_at + '3660 days'::interval)))),
    CONSTRAINT role_is_known CHECK ((role = ANY (ARRAY['viewer'::text, 'operator'::text, 'admin'::text, 'producer'::text, 'consumer'::text]))),
    CONSTRAINT token_hash_is_sha256 CHECK ((octet_length(hash) = 32)),
    CONSTRAINT token_name_is_short CHECK (((octet_length(name) >= 1) AND (octet_length(name) <= 128)))
);

ALTER TABLE postrider.access_token ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.access_token_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE postrider.adoption ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME postrider.adoption_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE postrider.adoption_row ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME postrider.adoption_row_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.alert (
    id bigint NOT NULL,
    cause text NOT NULL,
    about text NOT NULL,
    details jsonb NOT NULL,
    raised_at timestamp with time zone NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    cleared_at timestamp with time zone,
    told text,
    CONSTRAINT an_alert_is_seen_before_it_is_cleared CHECK ((cleared_at >= seen_at)),
    CONSTRAINT cause_is_known CHECK ((cause = ANY (ARRAY['backlog'::text, 'old_backlog'::text, 'poisoned_events'::text, 'discarded_jobs'::text, 'disabled_endpoint'::text, 'failing_endpoint'::text, 'held_snapshot'::text, 'notification_queue'::text, 'pinned_events'::text]))),
    CONSTRAINT details_are_an_object CHECK ((jsonb_typeof(details) = 'object'::text)),
    CONSTRAINT told_is_known CHECK ((told = ANY (ARRAY['raised'::text, 'cleared'::text])))
);

ALTER TABLE postrider.alert ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.alert_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.applied (
    file text NOT NULL COLLATE pg_catalog."C",
    section text NOT NULL,
    name text NOT NULL,
    subscription_id integer,
    periodic_id integer,
    endpoint_id bigint,
    watch_id integer,
    applied_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    CONSTRAINT file_is_well_formed CHECK ((file ~ '^[A-Za-z0-9._-]{1,128}$'::text)),
    CONSTRAINT it_is_one_thing CHECK ((num_nonnulls(subscription_id, periodic_id, endpoint_id, watch_id) = 1))
);

CREATE TABLE postrider.audit (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    actor text NOT NULL,
    via text NOT NULL,
    action text NOT NULL,
    target text NOT NULL,
    CONSTRAINT action_is_short CHECK (((octet_length(action) >= 1) AND (octet_length(action) <= 128))),
    CONSTRAINT actor_is_short CHECK (((octet_length(actor) >= 1) AND (octet_length(actor) <= 255))),
    CONSTRAINT target_is_short CHECK ((octet_length(target) <= 4096)),
    CONSTRAINT via_is_known CHECK ((via = ANY (ARRAY['cli'::text, 'api'::text, 'panel'::text, 'portal'::text, 'program'::text])))
);

ALTER TABLE postrider.audit ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.audit_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.backlog_limit (
    scope text NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    backlog_max integer NOT NULL,
    backlog bigint DEFAULT 0 NOT NULL,
    is_refusing boolean DEFAULT false NOT NULL,
    counted_seq bigint DEFAULT 0 NOT NULL,
    measured_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    due_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    CONSTRAINT backlog_limit_is_sane CHECK (((backlog_max >= 1) AND (backlog_max <= 1000000))),
    CONSTRAINT scope_is_known CHECK ((scope = ANY (ARRAY['tenant'::text, 'type'::text])))
);

CREATE TABLE postrider.day_inventory (
    day date NOT NULL,
    types jsonb NOT NULL,
    last_seq bigint,
    pinned bigint DEFAULT 0 NOT NULL,
    copying text[],
    copied_to bigint,
    owed bigint[],
    CONSTRAINT a_copy_has_its_progress CHECK ((num_nulls(copying, copied_to, owed) = ANY (ARRAY[0, 3])))
);

CREATE TABLE postrider.endpoint (
    id bigint NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    url text NOT NULL,
    description text NOT NULL,
    globs text[] NOT NULL,
    subjects text[],
    subject_patterns text[],
    filter jsonpath,
    format text NOT NULL,
    header_names text[] NOT NULL,
    headers_key_id text,
    headers_sealed bytea,
    permanent_statuses smallint[] NOT NULL,
    running_max integer NOT NULL,
    rate_jobs integer,
    rate_per_ms bigint,
    created_at timestamp with time zone NOT NULL,
    consented_at timestamp with time zone,
    disabled_at timestamp with time zone,
    disabled_reason text,
    failing_since timestamp with time zone,
    last_failure_at timestamp with time zone,
    last_error text,
    failures integer DEFAULT 0 NOT NULL,
    warned_percent smallint DEFAULT 0 NOT NULL,
    is_given_up boolean DEFAULT false NOT NULL,
    allowed_per_minute integer,
    label text,
    CONSTRAINT a_rate_is_whole CHECK (((rate_jobs IS NULL) = (rate_per_ms IS NULL))),
    CONSTRAINT allowed_rate_is_sane CHECK (((allowed_per_minute >= 1) AND (allowed_per_minute <= 1000000))),
    CONSTRAINT description_fits CHECK ((octet_length(description) <= 1024)),
    CONSTRAINT disabled_has_a_reason CHECK (((disabled_at IS NULL) = (disabled_reason IS NULL))),
    CONSTRAINT failing_has_a_last_time CHECK ((((failing_since IS NULL) = (last_failure_at IS NULL)) AND ((failing_since IS NULL) = (failures = 0)))),
    CONSTRAINT format_is_known CHECK ((format = ANY (ARRAY['standard'::text, 'binary'::text, 'structured'::text]))),
    CONSTRAINT globs_are_few CHECK (((cardinality(globs) >= 1) AND (cardinality(globs) <= 100))),
    CONSTRAINT headers_are_sealed CHECK ((((cardinality(header_names) > 0) = (headers_sealed IS NOT NULL)) AND ((headers_sealed IS NULL) = (headers_key_id IS NULL)) AND (cardinality(header_names) <= 20))),
    CONSTRAINT running_is_bounded CHECK (((running_max >= 1) AND (running_max <= 1000))),
    CONSTRAINT subjects_are_few CHECK (((cardinality(subjects) >= 1) AND (cardinality(subjects) <= 100))),
    CONSTRAINT subjects_have_patterns CHECK ((NOT (cardinality(subjects) IS DISTINCT FROM cardinality(subject_patterns)))),
    CONSTRAINT url_fits CHECK (((octet_length(url) >= 1) AND (octet_length(url) <= 4096))),
    CONSTRAINT warned_is_known CHECK ((warned_percent = ANY (ARRAY[0, 50, 90])))
);

CREATE TABLE postrider.endpoint_fanout (
    job_id bigint NOT NULL,
    after_endpoint_id bigint NOT NULL
);

CREATE TABLE postrider.endpoint_glob (
    tenant postrider.event_tenant NOT NULL,
    glob text NOT NULL COLLATE pg_catalog."C",
    endpoint_id bigint NOT NULL
);

ALTER TABLE postrider.endpoint ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME postrider.endpoint_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.endpoint_secret (
    id bigint NOT NULL,
    endpoint_id bigint NOT NULL,
    key_id text NOT NULL,
    sealed bytea NOT NULL,
    public_key text,
    created_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone
);

ALTER TABLE postrider.endpoint_secret ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME postrider.endpoint_secret_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.endpoint_type (
    type text NOT NULL COLLATE pg_catalog."C",
    glob text NOT NULL COLLATE pg_catalog."C"
);

ALTER TABLE postrider.erasure ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.erasure_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.event_20261226 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20261227 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20261228 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20261229 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20261230 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20261231 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20270101 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_20270102 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_default (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    tenant postrider.event_tenant NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    subject postrider.event_subject NOT NULL,
    key postrider.event_key NOT NULL,
    data jsonb,
    body bytea,
    content_type text,
    headers postrider.event_headers
);

CREATE TABLE postrider.event_type (
    type text NOT NULL COLLATE pg_catalog."C",
    description text DEFAULT ''::text NOT NULL,
    exposure postrider.exposure DEFAULT 'internal'::postrider.exposure NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    declared_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    schema jsonb,
    schema_check text DEFAULT 'enforce'::text NOT NULL,
    broken jsonpath,
    texts jsonb,
    rules jsonb,
    is_limited boolean DEFAULT false NOT NULL,
    CONSTRAINT rules_come_from_a_schema CHECK ((((schema IS NOT NULL) AND (schema_check <> 'off'::text)) OR (num_nonnulls(broken, texts, rules) = 0))),
    CONSTRAINT schema_check_is_known CHECK ((schema_check = ANY (ARRAY['off'::text, 'warn'::text, 'enforce'::text]))),
    CONSTRAINT type_is_well_formed CHECK (((type ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'::text) AND (octet_length(type) <= 255))),
    CONSTRAINT version_is_positive CHECK ((version >= 1))
);

CREATE TABLE postrider.fanout (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
)
PARTITION BY RANGE (occurred_at);

CREATE TABLE postrider.fanout_20261226 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20261227 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20261228 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20261229 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20261230 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20261231 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20270101 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_20270102 (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_default (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    fanned_out_at timestamp with time zone NOT NULL,
    routing_version bigint NOT NULL,
    skipped boolean DEFAULT false NOT NULL,
    subscription_ids integer[] NOT NULL,
    job_ids bigint[] NOT NULL,
    coalesced_into bigint[],
    CONSTRAINT a_skipped_event_has_no_jobs CHECK (((NOT skipped) OR (cardinality(job_ids) = 0))),
    CONSTRAINT each_subscription_got_a_job CHECK (((cardinality(subscription_ids) = cardinality(job_ids)) AND ((coalesced_into IS NULL) OR (cardinality(coalesced_into) = cardinality(job_ids)))))
);

CREATE TABLE postrider.fanout_failure (
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    tenant text NOT NULL,
    key text NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    retry_at timestamp with time zone,
    poisoned_at timestamp with time zone,
    last_error text,
    is_behind boolean DEFAULT false NOT NULL,
    type text COLLATE pg_catalog."C",
    CONSTRAINT attempts_are_counted CHECK ((attempts >= 0)),
    CONSTRAINT poison_has_a_reason CHECK (((poisoned_at IS NULL) OR (last_error IS NOT NULL))),
    CONSTRAINT waits_or_is_poisoned CHECK (((retry_at IS NULL) <> (poisoned_at IS NULL))),
    CONSTRAINT what_is_behind_waits CHECK (((NOT is_behind) OR ((retry_at = 'infinity'::timestamp with time zone) AND (attempts = 0))))
);

CREATE TABLE postrider.function_set (
    only_row boolean DEFAULT true NOT NULL,
    revision integer NOT NULL,
    schema_name text,
    schema_version integer,
    applied_version integer,
    CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE postrider.inbox (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
)
PARTITION BY RANGE (day);

CREATE TABLE postrider.inbox_20261226 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261227 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261228 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261229 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261230 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261231 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270101 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270102 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_default (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE SEQUENCE postrider.inbox_floor
    AS integer
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;

CREATE TABLE postrider.job (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    due_at timestamp with time zone NOT NULL,
    lease_token bigint,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    cancel_requested_at timestamp with time zone,
    subscription_id integer NOT NULL,
    attempt integer DEFAULT 0 NOT NULL,
    extra_attempts integer DEFAULT 0 NOT NULL,
    state postrider.job_state DEFAULT 'pending'::postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    lane_id bigint,
    place bigint,
    unreached_since timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_delivery_has_an_event CHECK (((origin = 'enqueue'::postrider.job_origin) OR (event_seq IS NOT NULL))),
    CONSTRAINT a_lease_iff_running CHECK (((state = 'running'::postrider.job_state) = (lease_token IS NOT NULL))),
    CONSTRAINT a_place_is_in_a_lane CHECK (((place IS NULL) OR (lane_id IS NOT NULL))),
    CONSTRAINT a_running_job_has_an_attempt CHECK (((state <> 'running'::postrider.job_state) OR (attempt >= 1))),
    CONSTRAINT a_start_iff_running CHECK (((state = 'running'::postrider.job_state) = (started_at IS NOT NULL))),
    CONSTRAINT an_event_is_named_whole CHECK (((event_seq IS NULL) = (event_occurred_at IS NULL))),
    CONSTRAINT an_unfinished_job_is_pending_or_running CHECK ((state = ANY (ARRAY['pending'::postrider.job_state, 'running'::postrider.job_state]))),
    CONSTRAINT arguments_are_an_enqueued_jobs CHECK (((arguments IS NULL) OR ((origin = 'enqueue'::postrider.job_origin) AND (event_seq IS NULL)))),
    CONSTRAINT attempts_are_counted CHECK (((attempt >= 0) AND (extra_attempts >= '-1000'::integer))),
    CONSTRAINT key_fits CHECK (((octet_length(key) >= 1) AND (octet_length(key) <= 1024))),
    CONSTRAINT only_a_running_job_is_asked_to_stop CHECK (((cancel_requested_at IS NULL) OR (state = 'running'::postrider.job_state))),
    CONSTRAINT priority_is_known CHECK (((priority >= 1) AND (priority <= 4)))
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_cost_delay='0', fillfactor='45');

CREATE TABLE postrider.job_attempt (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
)
PARTITION BY RANGE (finished_at);

CREATE TABLE postrider.job_attempt_20261226 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261226 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20261227 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261227 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20261228 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261228 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20261229 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261229 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20261230 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261230 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20261231 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20261231 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270101 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20270101 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270102 (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_20270102 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_default (
    job_id bigint NOT NULL,
    attempt integer NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone NOT NULL,
    session_id uuid,
    outcome text NOT NULL,
    error text,
    report jsonb,
    CONSTRAINT a_failed_attempt_has_an_error CHECK (((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR (error IS NOT NULL))),
    CONSTRAINT outcome_is_known CHECK ((outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text])))
);

ALTER TABLE ONLY postrider.job_attempt_default REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_history (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY LIST (state);

CREATE TABLE postrider.job_completed (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);

CREATE TABLE postrider.job_completed_20261226 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261227 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261228 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261229 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261230 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261231 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20270101 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20270102 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_default (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);

CREATE TABLE postrider.job_discarded_20261226 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261227 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261228 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261229 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261230 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261231 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20270101 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20270102 (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_default (
    id bigint NOT NULL,
    event_seq bigint,
    event_occurred_at timestamp with time zone,
    finished_at timestamp with time zone NOT NULL,
    started_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    session_id uuid,
    subscription_id integer NOT NULL,
    attempt integer NOT NULL,
    extra_attempts integer NOT NULL,
    state postrider.job_state NOT NULL,
    origin postrider.job_origin NOT NULL,
    priority smallint NOT NULL,
    tenant text NOT NULL,
    last_error text,
    output jsonb,
    arguments jsonb,
    key text,
    tick_at timestamp with time zone,
    attempts_before integer,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE SEQUENCE postrider.job_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE postrider.job_id_seq OWNED BY postrider.job.id;

CREATE TABLE postrider.lane (
    id bigint NOT NULL,
    subscription_id integer NOT NULL,
    version bigint DEFAULT 1 NOT NULL,
    is_full boolean DEFAULT false NOT NULL,
    in_order boolean DEFAULT false NOT NULL,
    next_due_at timestamp with time zone,
    served_at timestamp with time zone,
    token_at timestamp with time zone,
    bucket_full_at timestamp with time zone,
    held_until timestamp with time zone,
    turn_at timestamp with time zone GENERATED ALWAYS AS (
CASE
    WHEN ((next_due_at IS NOT NULL) AND (NOT is_full)) THEN GREATEST(next_due_at, served_at, token_at, held_until)
    ELSE NULL::timestamp with time zone
END) STORED,
    running bigint[] DEFAULT '{}'::bigint[] NOT NULL,
    running_max integer,
    rate_jobs integer,
    rate_per_ms bigint,
    held postrider.lane_held,
    held_reason text,
    held_job_id bigint,
    held_at timestamp with time zone,
    tenant text,
    key text,
    CONSTRAINT a_rate_is_whole CHECK ((((rate_jobs IS NULL) = (rate_per_ms IS NULL)) AND ((rate_jobs >= 1) AND (rate_jobs <= 1000000)) AND ((rate_per_ms >= 1) AND (rate_per_ms <= 86400000)))),
    CONSTRAINT a_run_in_order_is_short CHECK (((NOT in_order) OR (cardinality(running) <= 16))),
    CONSTRAINT limit_is_sane CHECK (((running_max >= 1) AND (running_max <= 1000))),
    CONSTRAINT running_is_bounded CHECK ((cardinality(running) <= 1000)),
    CONSTRAINT what_is_held_has_a_name CHECK ((((held IS NULL) = (held_at IS NULL)) AND ((held IS NULL) OR ((tenant IS NOT NULL) AND (key IS NOT NULL))) AND ((held_until IS NULL) OR (held IS NOT NULL))))
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0');

CREATE TABLE postrider.lane_call (
    subscription_id integer NOT NULL,
    lane_id bigint NOT NULL,
    due_at timestamp with time zone NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_cost_delay='0');

ALTER TABLE ONLY postrider.lane_call REPLICA IDENTITY FULL;

CREATE TABLE postrider.lease (
    token bigint NOT NULL,
    session_id uuid NOT NULL,
    job_ids bigint[] NOT NULL,
    claimed_at timestamp with time zone NOT NULL,
    lane_ids bigint[],
    CONSTRAINT a_lease_holds_jobs CHECK ((cardinality(job_ids) >= 1))
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000', toast_tuple_target='8160');

ALTER TABLE postrider.lease ALTER COLUMN token ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.lease_token_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.migration (
    version integer NOT NULL,
    name text NOT NULL,
    applied_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE TABLE postrider.periodic (
    id integer NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    cron text NOT NULL,
    time_zone text NOT NULL,
    arguments jsonb NOT NULL,
    priority smallint,
    catch_up text NOT NULL,
    catch_up_max integer NOT NULL,
    version integer NOT NULL,
    declared_at timestamp with time zone NOT NULL,
    paused_at timestamp with time zone,
    next_due_at timestamp with time zone,
    last_tick_at timestamp with time zone,
    last_job_id bigint,
    last_state postrider.job_state,
    last_finished_at timestamp with time zone,
    last_error text,
    CONSTRAINT a_result_has_a_job CHECK (((last_state IS NULL) OR (last_job_id IS NOT NULL))),
    CONSTRAINT catch_up_is_bounded CHECK (((catch_up_max >= 1) AND (catch_up_max <= 1000))),
    CONSTRAINT catch_up_is_known CHECK ((catch_up = ANY (ARRAY['skip'::text, 'once'::text, 'all'::text]))),
    CONSTRAINT cron_is_short CHECK (((octet_length(cron) >= 1) AND (octet_length(cron) <= 255))),
    CONSTRAINT name_is_well_formed CHECK ((name ~ '^[A-Za-z0-9._-]{1,128}$'::text)),
    CONSTRAINT priority_is_known CHECK (((priority >= 1) AND (priority <= 4))),
    CONSTRAINT time_zone_is_short CHECK (((octet_length(time_zone) >= 1) AND (octet_length(time_zone) <= 128))),
    CONSTRAINT version_is_positive CHECK ((version >= 1))
);

ALTER TABLE postrider.periodic ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.periodic_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.periodic_tick (
    periodic_id integer NOT NULL,
    tick_at timestamp with time zone NOT NULL,
    job_id bigint NOT NULL
);

CREATE TABLE postrider.queue (
    name text NOT NULL COLLATE pg_catalog."C",
    running_max integer,
    paused_at timestamp with time zone,
    pull_waited_at timestamp with time zone,
    CONSTRAINT limit_is_sane CHECK (((running_max >= 1) AND (running_max <= 100000))),
    CONSTRAINT queue_is_well_formed CHECK ((name ~ '^[A-Za-z0-9._-]{1,128}$'::text))
);

CREATE TABLE postrider.queue_share (
    queue text NOT NULL COLLATE pg_catalog."C",
    session_id uuid NOT NULL,
    places integer NOT NULL,
    CONSTRAINT places_are_counted CHECK ((places >= 0))
);

CREATE TABLE postrider.record_key (
    id uuid NOT NULL,
    content_hash bytea NOT NULL,
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    CONSTRAINT hash_is_sha256 CHECK ((octet_length(content_hash) = 32))
);

CREATE TABLE postrider.registration (
    session_id uuid NOT NULL,
    subscription_id integer NOT NULL,
    globs text[] NOT NULL
);

ALTER TABLE postrider.replay ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.replay_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.replay_job (
    event_seq bigint NOT NULL,
    replay_id bigint NOT NULL,
    job_id bigint NOT NULL
);

CREATE TABLE postrider.request_key (
    hash bytea NOT NULL,
    request bytea NOT NULL,
    made bigint,
    at timestamp with time zone NOT NULL,
    result text,
    CONSTRAINT request_hashes_are_sha256 CHECK (((octet_length(hash) = 32) AND (octet_length(request) = 32))),
    CONSTRAINT result_is_known CHECK ((result = ANY (ARRAY['inserted'::text, 'exists'::text, 'replaced'::text])))
);

CREATE TABLE postrider.retention_rule (
    glob text NOT NULL COLLATE pg_catalog."C",
    pattern text NOT NULL,
    retention interval NOT NULL,
    plan_file text COLLATE pg_catalog."C",
    CONSTRAINT retention_is_bounded CHECK (((retention >= '1 day'::interval) AND (retention <= '3650 days'::interval)))
);

CREATE TABLE postrider.route (
    type text NOT NULL COLLATE pg_catalog."C",
    subscription_id integer NOT NULL
);

CREATE TABLE postrider.routing (
    only_row boolean DEFAULT true NOT NULL,
    version bigint DEFAULT 1 NOT NULL,
    batch_max integer DEFAULT 10000 NOT NULL,
    history_since timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT batch_is_positive CHECK (((batch_max >= 1) AND (batch_max <= 10000))),
    CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE postrider.routing_history (
    id bigint NOT NULL,
    source text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    settings jsonb NOT NULL,
    routing_version bigint NOT NULL,
    replaced_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    is_deleted boolean NOT NULL
);

ALTER TABLE postrider.routing_history ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.routing_history_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.sample (
    at timestamp with time zone NOT NULL,
    recorded bigint NOT NULL,
    enqueued bigint NOT NULL,
    completed bigint NOT NULL,
    failed bigint NOT NULL,
    owed bigint NOT NULL,
    owed_age_ms bigint,
    unfinished bigint NOT NULL
);

CREATE TABLE postrider.session (
    id uuid NOT NULL,
    name text NOT NULL,
    version text NOT NULL,
    runs_relay boolean NOT NULL,
    started_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    end_reason text,
    floor bigint[],
    master_key_ids text[],
    CONSTRAINT an_end_has_a_reason CHECK (((ended_at IS NULL) = (end_reason IS NULL))),
    CONSTRAINT end_reason_is_known CHECK ((end_reason = ANY (ARRAY['stopped'::text, 'lost'::text])))
);

CREATE TABLE postrider.setting (
    only_row boolean DEFAULT true NOT NULL,
    data_bytes_max integer DEFAULT 262144 NOT NULL,
    undeclared_types boolean DEFAULT false NOT NULL,
    idempotency_window interval DEFAULT '7 days'::interval NOT NULL,
    event_retention interval DEFAULT '7 days'::interval NOT NULL,
    completed_retention interval DEFAULT '24:00:00'::interval NOT NULL,
    discarded_retention interval DEFAULT '7 days'::interval NOT NULL,
    alert_owed_max integer DEFAULT 1000 NOT NULL,
    alert_owed_age_max_s integer DEFAULT 300 NOT NULL,
    alert_discarded_max integer DEFAULT 0 NOT NULL,
    alert_held_max_s integer DEFAULT 300 NOT NULL,
    alert_notifications_max_percent integer DEFAULT 25 NOT NULL,
    alert_pinned_max integer DEFAULT 1000 NOT NULL,
    inbox_retention interval DEFAULT '30 days'::interval NOT NULL,
    CONSTRAINT alert_limits_are_sane CHECK (((alert_owed_max >= 0) AND (alert_owed_age_max_s >= 0) AND ((alert_discarded_max >= 0) AND (alert_discarded_max <= 10000)) AND (alert_held_max_s >= 0) AND ((alert_notifications_max_percent >= 0) AND (alert_notifications_max_percent <= 100)) AND ((alert_pinned_max >= 0) AND (alert_pinned_max <= 10000)))),
    CONSTRAINT data_limit_is_sane CHECK (((data_bytes_max >= 1024) AND (data_bytes_max <= 67108864))),
    CONSTRAINT inbox_outlives_redelivery CHECK (((inbox_retention >= (event_retention + discarded_retention)) AND (inbox_retention >= idempotency_window))),
    CONSTRAINT there_is_one_row CHECK (only_row),
    CONSTRAINT times_are_positive CHECK (((idempotency_window > '00:00:00'::interval) AND (event_retention > '00:00:00'::interval) AND (completed_retention > '00:00:00'::interval) AND (discarded_retention > '00:00:00'::interval)))
);

CREATE TABLE postrider.subscription (
    id integer NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    globs text[] NOT NULL,
    declared_globs text[] NOT NULL,
    tenant text,
    filter jsonpath,
    sink text DEFAULT 'handler'::text NOT NULL,
    coalesces boolean DEFAULT false NOT NULL,
    queue text DEFAULT 'default'::text NOT NULL,
    max_attempts integer DEFAULT 20 NOT NULL,
    backoff jsonb NOT NULL,
    timeout_ms bigint DEFAULT 60000 NOT NULL,
    priority smallint DEFAULT 2 NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    created_routing_version bigint NOT NULL,
    paused_at timestamp with time zone,
    deleted_at timestamp with time zone,
    filter_error text,
    filter_error_at timestamp with time zone,
    source text DEFAULT 'events'::text NOT NULL,
    lane_by text,
    lane_running_max integer,
    lane_on_failure text,
    lane_rate_jobs integer,
    lane_rate_per_ms bigint,
    settings jsonb DEFAULT '{}'::jsonb NOT NULL,
    lanes_change_up_to bigint,
    custom_sink text,
    CONSTRAINT a_kind_filters_nothing CHECK (((source <> 'enqueue'::text) OR ((filter IS NULL) AND (tenant IS NULL) AND (NOT coalesces)))),
    CONSTRAINT a_rate_is_whole CHECK ((((lane_rate_jobs IS NULL) = (lane_rate_per_ms IS NULL)) AND ((lane_rate_jobs IS NULL) OR (lane_by IS NOT NULL)) AND ((lane_rate_jobs >= 1) AND (lane_rate_jobs <= 1000000)) AND ((lane_rate_per_ms >= 1) AND (lane_rate_per_ms <= 86400000)))),
    CONSTRAINT attempts_are_bounded CHECK (((max_attempts >= 1) AND (max_attempts <= 1000))),
    CONSTRAINT custom_sink_is_well_formed CHECK ((custom_sink ~ '^[a-z][a-z0-9_-]{0,39}$'::text)),
    CONSTRAINT filter_error_has_a_time CHECK (((filter_error IS NULL) = (filter_error_at IS NULL))),
    CONSTRAINT globs_are_few CHECK (
CASE source
    WHEN 'enqueue'::text THEN ((cardinality(globs) = 0) AND (cardinality(declared_globs) = 0))
    ELSE ((cardinality(globs) >= 1) AND (cardinality(globs) <= 1000) AND ((cardinality(declared_globs) >= 1) AND (cardinality(declared_globs) <= 100)))
END),
    CONSTRAINT lane_by_is_known CHECK ((lane_by = ANY (ARRAY['key'::text, 'tenant'::text, 'subscription'::text]))),
    CONSTRAINT lane_on_failure_is_known CHECK ((lane_on_failure = ANY (ARRAY['block'::text, 'park'::text, 'skip'::text]))),
    CONSTRAINT lanes_have_a_limit CHECK ((((lane_by IS NULL) = (lane_running_max IS NULL)) AND ((lane_running_max >= 1) AND (lane_running_max <= 1000)))),
    CONSTRAINT name_is_well_formed CHECK ((name ~ '^[A-Za-z0-9._-]{1,128}$'::text)),
    CONSTRAINT order_is_by_key_and_one_at_a_time CHECK (((lane_on_failure IS NULL) OR ((NOT coalesces) AND (NOT (lane_by IS DISTINCT FROM 'key'::text)) AND (NOT (lane_running_max IS DISTINCT FROM 1))))),
    CONSTRAINT priority_is_known CHECK (((priority >= 1) AND (priority <= 4))),
    CONSTRAINT queue_is_well_formed CHECK ((queue ~ '^[A-Za-z0-9._-]{1,128}$'::text)),
    CONSTRAINT settings_are_an_object CHECK ((jsonb_typeof(settings) = 'object'::text)),
    CONSTRAINT settings_are_bounded CHECK ((length((settings)::text) <= 100000)),
    CONSTRAINT sink_is_known CHECK ((sink = ANY (ARRAY['handler'::text, 'webhook'::text, 'kafka'::text, 'nats'::text, 'rabbitmq'::text, 'redis'::text, 'mqtt'::text, 'sql'::text, 'pull'::text]))),
    CONSTRAINT source_is_known CHECK ((source = ANY (ARRAY['events'::text, 'enqueue'::text]))),
    CONSTRAINT timeout_is_bounded CHECK (((timeout_ms >= 1) AND (timeout_ms <= 86400000))),
    CONSTRAINT version_is_positive CHECK ((version >= 1))
);

ALTER TABLE postrider.subscription ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.subscription_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.unique_key (
    hash bytea NOT NULL,
    job_id bigint NOT NULL,
    enqueued_at timestamp with time zone NOT NULL,
    looked_at timestamp with time zone NOT NULL,
    earlier_job_ids bigint[],
    kept_until timestamp with time zone,
    ended_as postrider.job_state,
    CONSTRAINT hash_is_sha256 CHECK ((octet_length(hash) = 32))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='20000');

ALTER TABLE postrider.watch ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.watch_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.web_session (
    hash bytea NOT NULL,
    token_id integer NOT NULL,
    created_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    CONSTRAINT session_hash_is_sha256 CHECK ((octet_length(hash) = 32))
);

CREATE TABLE public.outbox (
    id bigint NOT NULL,
    event_type text,
    aggregate text,
    payload jsonb,
    created_at timestamp with time zone DEFAULT now(),
    sent_at timestamp with time zone
);

CREATE SEQUENCE public.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

ALTER SEQUENCE public.outbox_id_seq OWNED BY public.outbox.id;

CREATE TABLE public.stock (
    id integer NOT NULL,
    place text,
    amount integer
);

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_default DEFAULT;

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_default DEFAULT;

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261226 FOR VALUES FROM ('2026-12-26') TO ('2026-12-27');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261227 FOR VALUES FROM ('2026-12-27') TO ('2026-12-28');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261228 FOR VALUES FROM ('2026-12-28') TO ('2026-12-29');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261229 FOR VALUES FROM ('2026-12-29') TO ('2026-12-30');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261230 FOR VALUES FROM ('2026-12-30') TO ('2026-12-31');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261231 FOR VALUES FROM ('2026-12-31') TO ('2027-01-01');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270101 FOR VALUES FROM ('2027-01-01') TO ('2027-01-02');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270102 FOR VALUES FROM ('2027-01-02') TO ('2027-01-03');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_default DEFAULT;

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_completed FOR VALUES IN ('completed');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_discarded FOR VALUES IN ('discarded', 'cancelled');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_default DEFAULT;

ALTER TABLE ONLY postrider.job ALTER COLUMN id SET DEFAULT nextval('postrider.job_id_seq'::regclass);

ALTER TABLE ONLY public.outbox ALTER COLUMN id SET DEFAULT nextval('public.outbox_id_seq'::regclass);

INSERT INTO postrider.access_key VALUES
	(true, '\xa4e46a9a71e34a3fa1a86c61ab91694b74eb2ce129004f52975978252ce29b093860218798914729a261d81e65ae3215');

INSERT INTO postrider.access_token OVERRIDING SYSTEM VALUE VALUES
	(1, 'reader', 'viewer', '\x822038b641f1860c5102e244a85ccf67a94fe1672ef304bce40892b6ec2650e9', '2026-12-26 19:49:38.377172+00', '2036-12-23 19:49:38.377172+00', NULL, NULL),
	(2, 'gone', 'admin', '\x1f73f94199d1c19af9d4a1b24382dbcc5b9144654f783ca304d5675a67efcf62', '2026-12-26 19:49:38.601134+00', '2027-03-26 19:49:38.601134+00', '2026-12-26 19:49:38.901308+00', NULL);

INSERT INTO postrider.adoption VALUES
	(1, 'public', 'outbox', '{"id": "{id}", "time": "{created_at}", "type": "{event_type}", "order": "id", "layout": "custom", "unsent": "sent_at is null", "payload": "{payload}"}', 'forwarding', 1, '2026-12-26 19:49:42.594644+00', NULL, '2026-12-26 19:49:42.706561+00');

INSERT INTO postrider.alert OVERRIDING SYSTEM VALUE VALUES
	(1, 'discarded_jobs', 'ledger', '{"jobs": 1, "more": false}', '2026-12-26 19:48:53.976749+00', '2026-12-26 19:49:33.765844+00', NULL, NULL);

INSERT INTO postrider.applied VALUES
	('kept', 'subscriptions', 'applied', 12, NULL, NULL, NULL, '2026-12-26 19:49:38.075664+00');

INSERT INTO postrider.audit OVERRIDING SYSTEM VALUE VALUES
	(1, '2026-12-26 19:48:47.392348+00', 'root', 'cli', 'type.declare', 'type/order.placed'),
	(2, '2026-12-26 19:48:47.520374+00', 'root', 'cli', 'type.declare', 'type/order.note'),
	(3, '2026-12-26 19:48:47.680994+00', 'root', 'cli', 'type.declare', 'type/stock.changed'),
	(4, '2026-12-26 19:48:47.817833+00', 'root', 'cli', 'type.declare', 'type/payment.made'),
	(5, '2026-12-26 19:48:47.989934+00', 'root', 'cli', 'endpoint.create', 'endpoint/1'),
	(6, '2026-12-26 19:48:48.169162+00', 'root', 'cli', 'endpoint.create', 'endpoint/2'),
	(7, '2026-12-26 19:48:48.283559+00', 'root', 'cli', 'endpoint.create', 'endpoint/3'),
	(8, '2026-12-26 19:48:48.414077+00', 'root', 'cli', 'endpoint.rotate', 'endpoint/1'),
	(9, '2026-12-26 19:48:48.557914+00', 'root', 'cli', 'endpoint.disable', 'endpoint/3'),
	(10, '2026-12-26 19:48:48.662874+00', 'root', 'cli', 'subscription.create', 'subscription/mail'),
	(11, '2026-12-26 19:48:48.791886+00', 'root', 'cli', 'subscription.create', 'subscription/slow'),
	(12, '2026-12-26 19:48:48.942215+00', 'root', 'cli', 'subscription.pause', 'subscription/slow'),
	(13, '2026-12-26 19:48:49.084855+00', 'root', 'cli', 'subscription.create', 'subscription/ledger'),
	(14, '2026-12-26 19:48:49.236968+00', 'root', 'cli', 'subscription.create', 'subscription/wall'),
	(15, '2026-12-26 19:48:49.406115+00', 'root', 'cli', 'subscription.create', 'subscription/fair'),
	(16, '2026-12-26 19:48:49.551317+00', 'root', 'cli', 'subscription.create', 'subscription/fetch'),
	(17, '2026-12-26 19:48:49.707425+00', 'root', 'cli', 'subscription.create', 'subscription/odd'),
	(18, '2026-12-26 19:48:49.83848+00', 'root', 'cli', 'subscription.create', 'subscription/out'),
	(19, '2026-12-26 19:48:49.93824+00', 'root', 'cli', 'subscription.pause', 'subscription/out'),
	(20, '2026-12-26 19:48:50.078792+00', 'root', 'cli', 'kind.declare', 'subscription/report.build'),
	(21, '2026-12-26 19:48:50.193069+00', 'root', 'cli', 'change', ''),
	(22, '2026-12-26 19:48:50.361145+00', 'root', 'cli', 'periodic.declare', 'periodic/nightly'),
	(23, '2026-12-26 19:48:50.463158+00', 'root', 'cli', 'periodic.declare', 'periodic/paused'),
	(24, '2026-12-26 19:48:50.560154+00', 'root', 'cli', 'periodic.pause', 'periodic/paused'),
	(25, '2026-12-26 19:48:51.206429+00', 'root', 'cli', 'job.cancel', 'job/3'),
	(26, '2026-12-26 19:48:51.571016+00', 'root', 'cli', 'change', ''),
	(27, '2026-12-26 19:49:38.054959+00', 'root', 'cli', 'change', ''),
	(28, '2026-12-26 19:49:38.385692+00', 'root', 'cli', 'token.create', 'reader'),
	(29, '2026-12-26 19:49:38.60591+00', 'root', 'cli', 'token.create', 'gone'),
	(30, '2026-12-26 19:49:38.925099+00', 'root', 'cli', 'token.revoke', 'gone'),
	(31, '2026-12-26 19:49:39.272819+00', 'root', 'cli', 'retention.set', 'retention/payment.*'),
	(32, '2026-12-26 19:49:39.555047+00', 'root', 'cli', 'backpressure.set', 'tenant/acme'),
	(33, '2026-12-26 19:49:39.899729+00', 'root', 'cli', 'kind.declare', 'subscription/mail.pulled'),
	(34, '2026-12-26 19:49:40.463701+00', 'root', 'cli', 'replay.start', 'subscription/slow'),
	(35, '2026-12-26 19:49:40.729034+00', 'root', 'cli', 'replay.pause', 'replay/1'),
	(36, '2026-12-26 19:49:41.067091+00', 'root', 'cli', 'data.erase_start', 'erasure 1 (T-1)'),
	(37, '2026-12-26 19:49:41.620741+00', 'root', 'cli', 'data.erase', 'erasure 1 (T-1) cleared events: 1 (0 skipped), jobs: 5 (4 cancelled)'),
	(38, '2026-12-26 19:49:42.634232+00', 'root', 'cli', 'outbox.adopt', 'table/outbox');

INSERT INTO postrider.backlog_limit VALUES
	('tenant', 'acme', 5000, 1, false, 16, '2026-12-26 19:49:39.486567+00', '2026-12-26 19:49:40.486567+00');

INSERT INTO postrider.endpoint VALUES
	(1, '', 'http://127.0.0.1:18787/', 'good', '{order.*}', NULL, NULL, NULL, 'standard', '{authorization}', 'f860c484', '\x2ae09d0dc1c66251c1d4f74ba3fc864ec23c94322dbc3eccdb4c3de7d932b1e14a2ad4fa72e9c8ad28e93bb019b72c496a90554bf38b9102558dbe58f48354406307de27e4169432ad42ace0a92479d38333', '{}', 1, NULL, NULL, '2026-12-26 19:48:47.99636+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL),
	(3, 'acme', 'http://127.0.0.1:18787/acme', '', '{stock.*}', NULL, NULL, NULL, 'structured', '{}', NULL, NULL, '{}', 1, 10, 1000, '2026-12-26 19:48:48.274497+00', NULL, '2026-12-26 19:48:48.542469+00', 'by a person', NULL, NULL, NULL, 0, 0, false, NULL, NULL),
	(2, '', 'http://127.0.0.1:18788/', 'failing', '{order.*}', NULL, NULL, NULL, 'standard', '{}', NULL, NULL, '{}', 1, NULL, NULL, '2026-12-26 19:48:48.160759+00', NULL, NULL, NULL, '2026-12-26 19:48:52.41922+00', '2026-12-26 19:48:53.183294+00', 'the receiver returned 500', 5, 0, false, NULL, NULL);

INSERT INTO postrider.endpoint_glob VALUES
	('', 'order.*', 1),
	('', 'order.*', 2),
	('acme', 'stock.*', 3);

INSERT INTO postrider.endpoint_secret VALUES
	(2, 2, 'f860c484', '\x0367ee19f09a601dcee8df46a263ef32bef62587a9d35df01595cbdc8a3b7448bcf959df502b32897dbbe3b51f18fac8f0fd65b51bc5daf81dfb8502580f06569480ce1e6d092346a80be5a30cb0cd65176b06c5ad24ed5373b8e37347a03931907ad903576cecaee883af17c17243fb8d7c12d415f3bf60e7396f5002cce0e1c544d69ed5', 'whpk_T/zd+s5fnRONq2G0HYQif6nXMIQ0J5K359WvYaF/1vM=', '2026-12-26 19:48:48.160759+00', NULL),
	(3, 3, 'f860c484', '\xd85e602494a51af2f8e796cb495a4304e78d13684ec6b0ce1404394240e39a87038818a95b71947615f49d4e4b0c84a9d619f0eb54b74846fb81324089caca2c5ef6986d9c1ba9e8f36f2dffea48141df0800f6259f02e1ecbb8', NULL, '2026-12-26 19:48:48.274497+00', NULL),
	(1, 1, 'f860c484', '\xe891662ee0800a36b90bc0b218db0c60881c76ea81565804cf15d37d61822de6eaf61982fe3839d13cb9356362f2672aca7f666b4e4eb9dcb523f5a2a0e7006c3ad44200ab9a3eb07584689123bff284bb2f89e60676bf72e666', NULL, '2026-12-26 19:48:47.99636+00', '2026-12-27 19:48:48.410287+00'),
	(4, 1, 'f860c484', '\x518414ce3612533858bd8a31bf024d7974ae9074534cb0e48e9cbffabe51abe5f67c3a7e63a86cd0098f38f005c3e0b55d3e16a7602350391386c43ae1fa7796b6898957c67fdb8f2b99379dcf2a367ff70b335cdb9bd8054d22', NULL, '2026-12-26 19:48:48.410287+00', NULL);

INSERT INTO postrider.endpoint_type VALUES
	('order.note', 'order.*'),
	('order.placed', 'order.*'),
	('stock.changed', 'stock.*');

INSERT INTO postrider.event_20261226 VALUES
	(1, '2026-12-26 19:48:48.547099+00', '01a2b3e6-0f23-7e0c-b556-fb33a7f5af59', 'acme', 'postrider.endpoint.disabled', 'endpoint:3', 'endpoint:3', '{"url": "http://127.0.0.1:18787/acme", "reason": "by a person", "endpoint_id": 3, "failing_since": null}', NULL, NULL, NULL),
	(2, '2026-12-26 19:48:51.712991+00', '01a2b3e6-1b80-7605-9ceb-acd3419a6431', '', 'order.placed', 'order:1', 'order:1', '{"amount": 1.10}', NULL, NULL, NULL),
	(3, '2026-12-26 19:48:51.863581+00', '01a2b3e6-1c17-7328-a6db-70dd64b77a2a', '', 'order.placed', 'order:2', 'order:2', '{"amount": 2.10}', NULL, NULL, NULL),
	(5, '2026-12-26 19:48:52.167531+00', '01a2b3e6-1d47-7bab-81d3-aebfb741e3fd', '', 'order.placed', 'order:big', 'order:big', '{"amount": 123456789012345678901234567890.123}', NULL, NULL, '{"trace": "abc"}'),
	(6, '2026-12-26 19:48:52.445075+00', '7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '', 'order.placed', 'order:own', 'order:own', '{"own": true}', NULL, NULL, NULL),
	(7, '2026-12-26 19:48:52.723634+00', '01a2b3e6-1f73-782c-959b-9c3936486495', '', 'payment.made', 'account:1', 'account:1', '{"amount": 1}', NULL, NULL, NULL),
	(8, '2026-12-26 19:48:52.964917+00', '01a2b3e6-2064-7be6-8259-a75a5012d71f', '', 'payment.made', 'account:1', 'account:1', '{"amount": 2}', NULL, NULL, NULL),
	(9, '2026-12-26 19:48:53.157909+00', '01a2b3e6-2125-7bcf-8cc9-f92b25728db4', 'acme', 'order.note', 'note:ü', 'note:ü', '{"text": "Grüße, 世界 🎉"}', NULL, NULL, NULL),
	(10, '2026-12-26 19:48:53.401027+00', '01a2b3e6-2219-7b11-96bd-9e3b68aa61ec', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "created", "key": {"id": 1}, "new": {"amount": 5}}', NULL, NULL, NULL),
	(11, '2026-12-26 19:48:53.42879+00', '01a2b3e6-2234-78b9-8533-4313e47f5b4a', '', 'stock.changed', 'stock:2', 'stock:2', '{"op": "created", "key": {"id": 2}, "new": {"amount": 6}}', NULL, NULL, NULL),
	(12, '2026-12-26 19:48:53.431763+00', '01a2b3e6-2237-73d3-8606-9caa91c1b19e', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "updated", "key": {"id": 1}, "new": {"amount": 7}, "old": {"amount": 5}, "changed": ["amount"]}', NULL, NULL, NULL),
	(13, '2026-12-26 19:48:53.65103+00', '01a2b3e6-2313-7245-a8c5-f369b4482ffb', '', 'order.placed', 'order:bytes', 'order:bytes', NULL, '\x00ff', 'image/png', NULL),
	(15, '2026-12-26 19:49:36.40924+00', '01a2b3e6-ca19-7144-9910-6639afb71d71', '', 'order.placed', 'owed:1', 'owed:1', '{"amount": 1}', NULL, NULL, NULL),
	(16, '2026-12-26 19:49:36.550662+00', '01a2b3e6-caa6-7bc7-b311-118d6dbd3dd8', '', 'order.placed', 'owed:2', 'owed:2', '{"amount": 2}', NULL, NULL, NULL),
	(4, '2026-12-26 19:48:51.9801+00', '01a2b3e6-1c8c-7fc7-b9e6-ac7091013e62', '', 'order.placed', 'order:3', 'order:3', 'null', NULL, NULL, '{"postrider-erased": "true"}'),
	(17, '2026-12-26 19:49:42.11782+00', 'f01e4cb0-2db7-8917-8afa-b87f6d552537', '', 'order.placed', 'order.placed', 'order.placed', '{}', NULL, NULL, '{"outbox-id": "1", "outbox-adoption": "1"}');

INSERT INTO postrider.event_type VALUES
	('order.placed', 'An order was placed.', 'external', 1, '2026-12-26 19:48:47.37828+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('order.note', '', 'internal', 1, '2026-12-26 19:48:47.50314+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('stock.changed', '', 'external', 1, '2026-12-26 19:48:47.660951+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('payment.made', '', 'external', 1, '2026-12-26 19:48:47.790035+00', '{"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number", "minimum": 0}}}', 'enforce', 'strict ((($."amount" < 0 || !($."amount".type() == "number")) || $.type() == "object" && (exists ($."amount")) is unknown) || !($.type() == "object"))', NULL, '[{"at": "/amount", "must": "be at least 0", "path": "$.\"amount\" < 0"}, {"at": "/amount", "must": "be number", "path": "!($.\"amount\".type() == \"number\")"}, {"at": "", "must": "have amount", "path": "$.type() == \"object\" && ((exists($.\"amount\")) is unknown)"}, {"at": "", "must": "be object", "path": "!($.type() == \"object\")"}]', true),
	('postrider.endpoint.disabled', 'An endpoint gets no webhooks any more.', 'internal', 1, '2026-12-26 19:48:47.968177+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('postrider.endpoint.failing', 'An endpoint fails and will be disabled.', 'internal', 1, '2026-12-26 19:48:47.96842+00', NULL, 'enforce', NULL, NULL, NULL, true);

INSERT INTO postrider.fanout_20261226 VALUES
	(1, '2026-12-26 19:48:48.547099+00', '2026-12-26 19:48:52.168691+00', 15, false, '{}', '{}', NULL),
	(4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:48:52.168691+00', 15, false, '{8,3,4,1}', '{18,17,15,14}', NULL),
	(3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.168691+00', 15, false, '{8,3,4,1}', '{13,12,10,9}', NULL),
	(5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.168691+00', 15, false, '{8,3,9,4,1}', '{23,22,21,20,19}', NULL),
	(2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.168691+00', 15, false, '{8,3,4,1}', '{8,7,5,4}', NULL),
	(6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:52.576127+00', 15, false, '{8,3,4,1}', '{36,35,33,32}', NULL),
	(7, '2026-12-26 19:48:52.723634+00', '2026-12-26 19:48:52.719426+00', 15, false, '{5,6,1}', '{39,38,37}', NULL),
	(8, '2026-12-26 19:48:52.964917+00', '2026-12-26 19:48:52.972152+00', 15, false, '{5,6,1}', '{44,43,42}', NULL),
	(9, '2026-12-26 19:48:53.157909+00', '2026-12-26 19:48:53.197678+00', 15, false, '{3}', '{46}', NULL),
	(12, '2026-12-26 19:48:53.431763+00', '2026-12-26 19:48:53.464455+00', 15, false, '{7,10,1}', '{55,54,53}', NULL),
	(11, '2026-12-26 19:48:53.42879+00', '2026-12-26 19:48:53.464455+00', 15, false, '{7,10,1}', '{52,51,50}', NULL),
	(10, '2026-12-26 19:48:53.401027+00', '2026-12-26 19:48:53.464455+00', 15, false, '{7,10,1}', '{49,48,47}', NULL),
	(13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.663097+00', 15, false, '{8,3,4,1}', '{60,59,57,56}', NULL);

INSERT INTO postrider.fanout_failure VALUES
	(14, '2026-12-26 19:49:02.25787+00', '', '', 5, NULL, '2026-12-26 19:49:34.196881+00', 'an owed event has no row in event: its partition was dropped or its row deleted by hand', false, NULL);

INSERT INTO postrider.function_set VALUES
	(true, 26, '"postrider"', 32, 43);

INSERT INTO postrider.inbox_20261226 VALUES
	('2026-12-26', '01a2b3e6-1b80-7605-9ceb-acd3419a6431', 'shop', '');

INSERT INTO postrider.job VALUES
	(1, NULL, NULL, '2026-12-26 19:48:50.696871+00', NULL, NULL, '2026-12-26 19:48:50.696871+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 1}', NULL, NULL, NULL, NULL, NULL, NULL),
	(2, NULL, NULL, '2027-01-25 19:48:50.857867+00', NULL, NULL, '2026-12-26 19:48:50.857867+00', NULL, 11, 0, 0, 'pending', 'enqueue', 3, '', NULL, '{"month": 2}', NULL, NULL, NULL, NULL, NULL, NULL),
	(5, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(8, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(10, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(12, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(13, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(20, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(21, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 9, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(22, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(23, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.168691+00', NULL, NULL, '2026-12-26 19:48:52.168691+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(27, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:57.826093+00', NULL, NULL, '2026-12-26 19:48:52.24131+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL),
	(25, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:57.364361+00', NULL, NULL, '2026-12-26 19:48:52.24131+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL),
	(31, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:58.443765+00', NULL, NULL, '2026-12-26 19:48:52.24131+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL),
	(46, 9, '2026-12-26 19:48:53.157909+00', '2026-12-26 19:48:53.197678+00', NULL, NULL, '2026-12-26 19:48:53.197678+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, 'acme', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(7, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.168691+00', 7365896502566932, '2026-12-26 19:49:35.781817+00', '2026-12-26 19:48:52.168691+00', NULL, 3, 1, 0, 'running', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(33, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:52.576127+00', NULL, NULL, '2026-12-26 19:48:52.576127+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(35, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:52.576127+00', NULL, NULL, '2026-12-26 19:48:52.576127+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(36, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:52.576127+00', NULL, NULL, '2026-12-26 19:48:52.576127+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(44, 8, '2026-12-26 19:48:52.964917+00', '2026-12-26 19:48:52.972152+00', NULL, NULL, '2026-12-26 19:48:52.972152+00', NULL, 5, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 1961102698550752178, 8, NULL, NULL),
	(41, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:57.833184+00', NULL, NULL, '2026-12-26 19:48:52.812192+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL),
	(48, 10, '2026-12-26 19:48:53.401027+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(51, 11, '2026-12-26 19:48:53.42879+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(54, 12, '2026-12-26 19:48:53.431763+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(49, 10, '2026-12-26 19:48:53.401027+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL),
	(52, 11, '2026-12-26 19:48:53.42879+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL),
	(55, 12, '2026-12-26 19:48:53.431763+00', '2026-12-26 19:48:53.464455+00', NULL, NULL, '2026-12-26 19:48:53.464455+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL),
	(57, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.663097+00', NULL, NULL, '2026-12-26 19:48:53.663097+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(59, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.663097+00', NULL, NULL, '2026-12-26 19:48:53.663097+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(60, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.663097+00', NULL, NULL, '2026-12-26 19:48:53.663097+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(62, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.678635+00', NULL, NULL, '2026-12-26 19:48:53.678635+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL),
	(38, 7, '2026-12-26 19:48:52.723634+00', '2026-12-26 19:49:02.276081+00', NULL, NULL, '2026-12-26 19:48:52.719426+00', NULL, 6, 9, 0, 'pending', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, 4081552632875656381, 7, NULL, NULL),
	(43, 8, '2026-12-26 19:48:52.964917+00', '2026-12-26 19:49:01.335947+00', NULL, NULL, '2026-12-26 19:48:52.972152+00', NULL, 6, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 4081552632875656381, 8, NULL, NULL),
	(63, NULL, NULL, '2026-12-26 19:49:40.14046+00', NULL, NULL, '2026-12-26 19:49:40.14046+00', NULL, 13, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"pulled": 1}', NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.job_attempt_20261226 VALUES
	(25, 1, '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.509499+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2b3e6-1b80-7605-9ceb-acd3419a6431", "webhook-signature": "v1a,qpN9+2GqKcjMqwfM0KZGk92HXujv9sAxHH2JT0T/UU48T95zLVTdu+qIIgOmJsJ+i9e2i/1JafBqT51i64ifDg==", "webhook-timestamp": "1798314532"}, "took_ms": 30, "response": {"date": "Sat, 26 Dec 2026 19:48:52 GMT", "content-length": "0"}}'),
	(27, 1, '2026-12-26 19:48:52.58754+00', '2026-12-26 19:48:52.74817+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2b3e6-1c17-7328-a6db-70dd64b77a2a", "webhook-signature": "v1a,YA3hR4pGqxa5BdSqb9K2uUmMp3fSNTty02XKZbPj1FY2SO+FM0ORs0cL9NGBqUk7ZtPFrtFU/vF+ie6zSUXyCA==", "webhook-timestamp": "1798314532"}, "took_ms": 13, "response": {"date": "Sat, 26 Dec 2026 19:48:52 GMT", "content-length": "0"}}'),
	(39, 1, '2026-12-26 19:48:52.821614+00', '2026-12-26 19:48:52.953317+00', '35d5a302-4b01-498e-a977-f6987f4813c1', 'discarded', 'exit code 1', NULL),
	(38, 1, '2026-12-26 19:48:52.886088+00', '2026-12-26 19:48:53.021064+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(31, 1, '2026-12-26 19:48:52.959269+00', '2026-12-26 19:48:53.118554+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2b3e6-1d47-7bab-81d3-aebfb741e3fd", "webhook-signature": "v1a,Tijz7bSFyBeqVcdFISfUTrMHCT0CyV4skYwg3lj93fXRSWqj/0U5UYBlg7Ak4kY7MhO/xTDVtXdQR0Y3TecWDg==", "webhook-timestamp": "1798314533"}, "took_ms": 3, "response": {"date": "Sat, 26 Dec 2026 19:48:53 GMT", "content-length": "0"}}'),
	(41, 1, '2026-12-26 19:48:53.149734+00', '2026-12-26 19:48:53.232618+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1a,dZ4XvG/1CUQsuoP3PUvMiWMH2oNb+GoGtHrrgluB0lOW3fZebfMgl4qf/cRQ0mQILyFz0LOQYGQlrf7Uck1LCw==", "webhook-timestamp": "1798314533"}, "took_ms": 7, "response": {"date": "Sat, 26 Dec 2026 19:48:53 GMT", "content-length": "0"}}'),
	(38, 2, '2026-12-26 19:48:54.067564+00', '2026-12-26 19:48:54.08909+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 3, '2026-12-26 19:48:55.134206+00', '2026-12-26 19:48:55.154468+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 4, '2026-12-26 19:48:56.140114+00', '2026-12-26 19:48:56.161158+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 5, '2026-12-26 19:48:57.127981+00', '2026-12-26 19:48:57.143086+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 6, '2026-12-26 19:48:58.109037+00', '2026-12-26 19:48:58.126042+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 7, '2026-12-26 19:48:59.209621+00', '2026-12-26 19:48:59.231134+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 8, '2026-12-26 19:49:00.27888+00', '2026-12-26 19:49:00.293968+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(38, 9, '2026-12-26 19:49:01.326428+00', '2026-12-26 19:49:01.335947+00', '6824ecc1-db1b-4866-aa8e-1264466fe28c', 'retry', 'exit code 1', NULL),
	(29, 1, '2026-12-26 19:48:52.800788+00', '2026-12-26 19:48:52.937489+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 'retry', '[erased]', NULL);

INSERT INTO postrider.job_completed_20261226 VALUES
	(4, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.168691+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(9, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.168691+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(14, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.168691+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(19, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.168691+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(24, 2, '2026-12-26 19:48:51.712991+00', '2026-12-26 19:48:52.437677+00', '2026-12-26 19:48:52.24131+00', '2026-12-26 19:48:52.24131+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2b3e6-1b80-7605-9ceb-acd3419a6431", "webhook-signature": "v1,rxR8d1zkW6uF2XQTXCFvV1C6H2Gv0oXsUOHi5jJfOTw= v1,ib5dmwVCecTripYZA59nmsEH5U3skjVpWeDpEDhG3es=", "webhook-timestamp": "1798314532"}, "took_ms": 29, "response": {"date": "Sat, 26 Dec 2026 19:48:52 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL),
	(26, 3, '2026-12-26 19:48:51.863581+00', '2026-12-26 19:48:52.599626+00', '2026-12-26 19:48:52.487541+00', '2026-12-26 19:48:52.24131+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2b3e6-1c17-7328-a6db-70dd64b77a2a", "webhook-signature": "v1,tasxu8cT7ELeCcQ5HdNgQRTZ6DEmq/SZ6WZ3cf6gO5k= v1,ztmTv4k5y0PlFXAMWGhdEnzgAORIcGG1PmCWq9JibDQ=", "webhook-timestamp": "1798314532"}, "took_ms": 1, "response": {"date": "Sat, 26 Dec 2026 19:48:52 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL),
	(32, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:52.812192+00', '2026-12-26 19:48:52.812192+00', '2026-12-26 19:48:52.576127+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(37, 7, '2026-12-26 19:48:52.723634+00', '2026-12-26 19:48:52.812192+00', '2026-12-26 19:48:52.812192+00', '2026-12-26 19:48:52.719426+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(42, 8, '2026-12-26 19:48:52.964917+00', '2026-12-26 19:48:53.012182+00', '2026-12-26 19:48:53.012182+00', '2026-12-26 19:48:52.972152+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(30, 5, '2026-12-26 19:48:52.167531+00', '2026-12-26 19:48:53.070019+00', '2026-12-26 19:48:52.959269+00', '2026-12-26 19:48:52.24131+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2b3e6-1d47-7bab-81d3-aebfb741e3fd", "webhook-signature": "v1,F9HHtl89g7tQZ56/zBNjJsYv8pmBiXQOnIkg8MVJnlk= v1,Lt6dWfNEhkN7Q0Okm+dyYCUZ/uLiPbaLKFjaWaSW5Ds=", "webhook-timestamp": "1798314533"}, "took_ms": 3, "response": {"date": "Sat, 26 Dec 2026 19:48:53 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL),
	(40, 6, '2026-12-26 19:48:52.445075+00', '2026-12-26 19:48:53.153448+00', '2026-12-26 19:48:53.114827+00', '2026-12-26 19:48:52.812192+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1,h/wFJfDKVdCGKWviDWp+ZlkLV52a2EORaK0DNw5oY0Y= v1,ljhXncMNdsn3h77iZbINbgLPRH0xKtcV8kUvXnYBt2g=", "webhook-timestamp": "1798314533"}, "took_ms": 8, "response": {"date": "Sat, 26 Dec 2026 19:48:53 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL),
	(47, 10, '2026-12-26 19:48:53.401027+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.464455+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(50, 11, '2026-12-26 19:48:53.42879+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.464455+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(53, 12, '2026-12-26 19:48:53.431763+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.484394+00', '2026-12-26 19:48:53.464455+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(56, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.678635+00', '2026-12-26 19:48:53.678635+00', '2026-12-26 19:48:53.663097+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(61, 13, '2026-12-26 19:48:53.65103+00', '2026-12-26 19:48:53.729453+00', '2026-12-26 19:48:53.678635+00', '2026-12-26 19:48:53.678635+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2b3e6-2313-7245-a8c5-f369b4482ffb", "webhook-signature": "v1,11hdf+0UwYHvRAsk4oTWe6rU0ClU/ZYw+WzYMc9KFdI= v1,6SGba/2aoYUUsWfr6/Nu4iz4uyHMTwfreaSurAR38+4=", "webhook-timestamp": "1798314533"}, "took_ms": 1, "response": {"date": "Sat, 26 Dec 2026 19:48:53 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL),
	(28, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:48:52.854157+00', '2026-12-26 19:48:52.709422+00', '2026-12-26 19:48:52.24131+00', '55bc0195-02ca-4c25-b797-48bc523dbefd', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, '1', NULL, NULL);

INSERT INTO postrider.job_discarded_20261226 VALUES
	(3, NULL, NULL, '2026-12-26 19:48:51.195071+00', NULL, '2026-12-26 19:48:51.079897+00', NULL, 11, 0, 0, 'cancelled', 'enqueue', 2, '', 'cancelled by a person', NULL, '{"month": 3}', NULL, NULL, NULL),
	(39, 7, '2026-12-26 19:48:52.723634+00', '2026-12-26 19:48:52.953317+00', '2026-12-26 19:48:52.821614+00', '2026-12-26 19:48:52.719426+00', '35d5a302-4b01-498e-a977-f6987f4813c1', 5, 1, 0, 'discarded', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, NULL, NULL),
	(15, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:49:41.185434+00', NULL, '2026-12-26 19:48:52.168691+00', NULL, 4, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL),
	(17, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:49:41.185434+00', NULL, '2026-12-26 19:48:52.168691+00', NULL, 3, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL),
	(18, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:49:41.185434+00', NULL, '2026-12-26 19:48:52.168691+00', NULL, 8, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL),
	(29, 4, '2026-12-26 19:48:51.9801+00', '2026-12-26 19:49:41.185434+00', NULL, '2026-12-26 19:48:52.24131+00', NULL, 2, 1, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, '2', NULL, NULL);

INSERT INTO postrider.lane VALUES
	(-6943534087222558946, 2, 1, false, false, NULL, NULL, NULL, NULL, NULL, DEFAULT, '{}', NULL, 10, 1000, NULL, NULL, NULL, NULL, 'acme', '3'),
	(1961102698550752178, 5, 5, false, true, '2026-12-26 19:48:52.972152+00', '2026-12-26 19:48:52.953317+00', NULL, NULL, 'infinity', DEFAULT, '{}', NULL, NULL, NULL, 'parked', 'exit code 1', 39, '2026-12-26 19:48:52.953317+00', '', 'account:1'),
	(-893114180038061095, 2, 13, false, false, '2026-12-26 19:48:53.678635+00', '2026-12-26 19:48:53.232618+00', NULL, NULL, '2026-12-26 19:53:53.183294+00', DEFAULT, '{}', NULL, NULL, NULL, 'failing', 'the receiver returned 500', NULL, '2026-12-26 19:48:53.197453+00', '', '2'),
	(4081552632875656381, 6, 38, false, true, '2026-12-26 19:49:02.276081+00', '2026-12-26 19:49:01.335947+00', NULL, NULL, NULL, DEFAULT, '{}', NULL, NULL, NULL, 'blocked', 'exit code 1', 38, '2026-12-26 19:48:53.021064+00', '', 'account:1');

INSERT INTO postrider.lane_call VALUES
	(7, 2755504096093790112, '2026-12-26 19:48:53.464455+00'),
	(2, -893114180038061095, '2026-12-26 19:49:41.185434+00');

INSERT INTO postrider.lease OVERRIDING SYSTEM VALUE VALUES
	(7365896502566932, 'f2d607a8-9e73-49f7-b528-2b0b2bb663af', '{7}', '2026-12-26 19:49:35.781817+00', NULL);

INSERT INTO postrider.migration VALUES
	(1, 'core', '2026-12-26 19:48:44.71779+00'),
	(2, 'application_jobs', '2026-12-26 19:48:44.795015+00'),
	(3, 'watch', '2026-12-26 19:48:44.861169+00'),
	(4, 'alerts', '2026-12-26 19:48:44.905596+00'),
	(5, 'lanes', '2026-12-26 19:48:44.963508+00'),
	(6, 'access', '2026-12-26 19:48:45.069771+00'),
	(7, 'inbox', '2026-12-26 19:48:45.094044+00'),
	(8, 'sink_settings', '2026-12-26 19:48:45.104345+00'),
	(9, 'order', '2026-12-26 19:48:45.143742+00'),
	(10, 'queues', '2026-12-26 19:48:45.184017+00'),
	(11, 'endpoints', '2026-12-26 19:48:45.272471+00'),
	(12, 'watch_renames', '2026-12-26 19:48:45.300101+00'),
	(13, 'type_schemas', '2026-12-26 19:48:45.323846+00'),
	(14, 'consumer_role', '2026-12-26 19:48:45.343859+00'),
	(15, 'hot_tables', '2026-12-26 19:48:45.355675+00'),
	(16, 'event_payload', '2026-12-26 19:48:45.370573+00'),
	(17, 'applied', '2026-12-26 19:48:45.39906+00'),
	(18, 'jobs_in_order', '2026-12-26 19:48:45.41539+00'),
	(19, 'alert_webhook', '2026-12-26 19:48:45.428889+00'),
	(20, 'request_keys', '2026-12-26 19:48:45.456231+00'),
	(21, 'watch_named_only', '2026-12-26 19:48:45.468506+00'),
	(22, 'endpoint_consent', '2026-12-26 19:48:45.479993+00'),
	(23, 'failure_types', '2026-12-26 19:48:45.495493+00'),
	(24, 'runs_in_order', '2026-12-26 19:48:45.50607+00'),
	(25, 'request_results', '2026-12-26 19:48:45.514582+00'),
	(26, 'deliveries_by_event', '2026-12-26 19:48:45.52971+00');

INSERT INTO postrider.owed VALUES
	(15, '2026-12-26 19:49:36.40924+00'),
	(16, '2026-12-26 19:49:36.550662+00'),
	(17, '2026-12-26 19:49:42.11782+00');

INSERT INTO postrider.periodic OVERRIDING SYSTEM VALUE VALUES
	(1, 'nightly', 'report.build', '30 2 * * *', 'Europe/Berlin', '{}', NULL, 'once', 100, 1, '2026-12-26 19:48:50.359157+00', NULL, '2026-12-27 01:30:00+00', NULL, NULL, NULL, NULL, NULL),
	(2, 'paused', 'report.build', '@hourly', 'UTC', '{}', NULL, 'once', 100, 1, '2026-12-26 19:48:50.461537+00', '2026-12-26 19:48:50.556592+00', '2026-12-26 20:00:00+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.queue VALUES
	('reports', 3, NULL, NULL);

INSERT INTO postrider.record_key VALUES
	('7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '\xf3ceca5ced5d3ae86273f5f8da20702b1a0e133b85886240ffb88f06c1760ff1', 6, '2026-12-26 19:48:52.445075+00'),
	('f01e4cb0-2db7-8917-8afa-b87f6d552537', '\xae83beb6009324bc1076554ac7c7dab913b975eba6bd226353c23f03dbf8a88c', 17, '2026-12-26 19:49:42.755882+00');

INSERT INTO postrider.registration VALUES
	('55bc0195-02ca-4c25-b797-48bc523dbefd', 2, '{}'),
	('35d5a302-4b01-498e-a977-f6987f4813c1', 5, '{payment.*}'),
	('6824ecc1-db1b-4866-aa8e-1264466fe28c', 6, '{payment.*}'),
	('b551b526-5d7c-431a-8f35-3ee02f50f1cd', 2, '{}'),
	('f2d607a8-9e73-49f7-b528-2b0b2bb663af', 3, '{order.*}');

INSERT INTO postrider.replay OVERRIDING SYSTEM VALUE VALUES
	(1, 4, false, false, NULL, NULL, NULL, '{}', NULL, NULL, NULL, false, 18, NULL, 1000, 'counting', 0, 16, NULL, 0, NULL, NULL, NULL, NULL, 0, 0, '2026-12-26 19:49:40.717428+00', 0, '2026-12-26 19:49:40.432435+00', '2026-12-26 19:49:40.717428+00', '2026-12-26 19:49:40.717428+00', '2026-12-26 19:49:40.717428+00', NULL, NULL);

INSERT INTO postrider.retention_rule VALUES
	('payment.*', '^payment\.[^.]+$', '400 days', NULL);

INSERT INTO postrider.route VALUES
	('order.placed', 1),
	('payment.made', 1),
	('stock.changed', 1),
	('order.note', 3),
	('order.placed', 3),
	('order.placed', 4),
	('payment.made', 5),
	('payment.made', 6),
	('stock.changed', 7),
	('order.placed', 8),
	('order.note', 9),
	('order.placed', 9),
	('stock.changed', 10),
	('order.note', 12),
	('order.placed', 12);

INSERT INTO postrider.routing VALUES
	(true, 18, 1666, '2026-12-26 19:48:45.723078+00');

INSERT INTO postrider.routing_history OVERRIDING SYSTEM VALUE VALUES
	(1, 'endpoint', '3', '{"globs": ["stock.*"], "filter": null, "tenant": "acme", "created_at": "2026-12-26T19:48:48.274497+00:00", "disabled_reason": null, "subject_patterns": null}', 6, '2026-12-26 19:48:48.555924+00', false);

INSERT INTO postrider.sample VALUES
	('2026-12-26 19:48:50+00', 13, 62, 6, 6, 0, NULL, 14),
	('2026-12-26 19:49:00+00', 14, 62, 17, 15, 0, NULL, 37),
	('2026-12-26 19:49:10+00', 14, 62, 17, 15, 0, NULL, 37),
	('2026-12-26 19:49:20+00', 14, 62, 17, 15, 0, NULL, 37),
	('2026-12-26 19:49:30+00', 14, 62, 17, 15, 0, NULL, 37);

INSERT INTO postrider.session VALUES
	('55bc0195-02ca-4c25-b797-48bc523dbefd', 'vm:8849', '0.1.0', true, '2026-12-26 19:48:51.942641+00', '2026-12-26 19:49:16.94612+00', '2026-12-26 19:49:02.106072+00', 'stopped', '{13}', '{f860c484}'),
	('35d5a302-4b01-498e-a977-f6987f4813c1', 'vm:8850', '0.1.0', true, '2026-12-26 19:48:52.085565+00', '2026-12-26 19:49:12.118161+00', '2026-12-26 19:49:18.495322+00', 'lost', '{13}', '{}'),
	('6824ecc1-db1b-4866-aa8e-1264466fe28c', 'vm:8851', '0.1.0', true, '2026-12-26 19:48:52.306462+00', '2026-12-26 19:49:12.334028+00', '2026-12-26 19:49:18.495382+00', 'lost', '{13}', '{}'),
	('b551b526-5d7c-431a-8f35-3ee02f50f1cd', 'vm:9136', '0.1.0', true, '2026-12-26 19:49:02.74171+00', '2026-12-26 19:49:47.748818+00', '2026-12-26 19:49:34.575512+00', 'stopped', '{14}', '{f860c484}'),
	('f2d607a8-9e73-49f7-b528-2b0b2bb663af', 'vm:11559', '0.1.0', true, '2026-12-26 19:49:35.554154+00', '2026-12-26 19:49:50.554154+00', NULL, NULL, NULL, '{}');

INSERT INTO postrider.setting VALUES
	(true, 262144, false, '7 days', '7 days', '24:00:00', '7 days', 1000, 300, 0, 300, 25, 1000, '30 days');

INSERT INTO postrider.subscription OVERRIDING SYSTEM VALUE VALUES
	(1, 'webhook.fanout', '{**}', '{**}', NULL, NULL, 'webhook', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:47.97488+00', 6, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(2, 'webhook.delivery', '{}', '{}', NULL, NULL, 'handler', false, 'webhook', 18, '{"list": {"delays_ms": [5000, 300000, 1800000, 7200000, 18000000, 36000000]}}', 60000, 2, 1, '2026-12-26 19:48:47.977181+00', 6, NULL, NULL, NULL, NULL, 'enqueue', 'key', 1, NULL, NULL, NULL, '{}', NULL, NULL),
	(3, 'mail', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:48.655091+00', 7, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(4, 'slow', '{order.placed}', '{order.placed}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:48.774834+00', 8, '2026-12-26 19:48:48.939293+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(5, 'ledger', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:49.066842+00', 9, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'park', NULL, NULL, '{}', NULL, NULL),
	(6, 'wall', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-26 19:48:49.223547+00', 10, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'block', NULL, NULL, '{}', NULL, NULL),
	(7, 'fair', '{stock.*}', '{stock.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:49.393726+00', 11, NULL, NULL, NULL, NULL, 'events', 'tenant', 2, NULL, 100, 1000, '{}', NULL, NULL),
	(8, 'fetch', '{order.*}', '{order.*}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:49.534563+00', 12, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(9, 'odd', '{order.*}', '{order.*}', NULL, '($."data"."amount" > 100)', 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:49.695798+00', 13, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(10, 'out', '{stock.*}', '{stock.*}', NULL, NULL, 'nats', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:48:49.828319+00', 14, '2026-12-26 19:48:49.934951+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{"url": "sealed:f860c484:DlDlWH9LqBH9HKuzB6GmpfPj+SEV9uLDRFMF5dByBEKeuyK0eZ3YZR8UhgtedRKTlDQUQLID2+068UxF7Y+FLPt4riSw7AM0ew==", "subject": "release.{type}"}', NULL, NULL),
	(11, 'report.build', '{}', '{}', NULL, NULL, 'handler', false, 'default', 2, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-26 19:48:50.065119+00', 15, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(12, 'applied', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:49:37.982843+00', 16, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(13, 'mail.pulled', '{}', '{}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-26 19:49:39.860839+00', 17, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL);

INSERT INTO postrider.unique_key VALUES
	('\x6a7466227bbffb2215b63681fa33d76274ffc8cf46558dad2f502954e40d7370', 1, '2026-12-26 19:48:50.696871+00', '2026-12-26 19:48:50.696871+00', NULL, NULL, NULL);

INSERT INTO postrider.watch OVERRIDING SYSTEM VALUE VALUES
	(1, 'public', 'stock', 'stock.changed', 'stock:{id}', NULL, '', '{amount}', 'both', '2026-12-26 19:48:51.494045+00', '{id,amount}', false);

INSERT INTO public.outbox VALUES
	(1, 'order.placed', 'adopted:1', '{}', '2026-12-26 19:49:42.11782+00', NULL);

INSERT INTO public.stock VALUES
	(2, 'b', 6),
	(1, 'a', 7);

SELECT pg_catalog.setval('postrider.access_token_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.adoption_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.adoption_row_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.alert_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.audit_id_seq', 38, true);

SELECT pg_catalog.setval('postrider.endpoint_id_seq', 4, true);

SELECT pg_catalog.setval('postrider.endpoint_secret_id_seq', 4, true);

SELECT pg_catalog.setval('postrider.erasure_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.event_seq', 17, true);

SELECT pg_catalog.setval('postrider.inbox_floor', 20783, true);

SELECT pg_catalog.setval('postrider.job_id_seq', 63, true);

SELECT pg_catalog.setval('postrider.lease_token_seq', 20, true);

SELECT pg_catalog.setval('postrider.periodic_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.replay_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.routing_history_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.subscription_id_seq', 13, true);

SELECT pg_catalog.setval('postrider.watch_id_seq', 1, false);

SELECT pg_catalog.setval('public.outbox_id_seq', 1, true);

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT a_file_has_a_name_once PRIMARY KEY (file, section, name);

ALTER TABLE ONLY postrider.job_history
    ADD CONSTRAINT a_finished_job_is_one PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.endpoint_type
    ADD CONSTRAINT a_glob_matches_a_type_once PRIMARY KEY (type, glob);

ALTER TABLE ONLY postrider.replay_job
    ADD CONSTRAINT a_replay_sends_an_event_once PRIMARY KEY (event_seq, replay_id);

ALTER TABLE ONLY postrider.erasure
    ADD CONSTRAINT a_selection_has_one_erasure UNIQUE (selection_hash);

ALTER TABLE ONLY postrider.queue_share
    ADD CONSTRAINT a_session_has_one_share PRIMARY KEY (queue, session_id);

ALTER TABLE ONLY postrider.registration
    ADD CONSTRAINT a_session_registers_once PRIMARY KEY (session_id, subscription_id);

ALTER TABLE ONLY postrider.watch
    ADD CONSTRAINT a_table_is_watched_once_for_a_type UNIQUE (schema_name, table_name, type) DEFERRABLE;

ALTER TABLE ONLY postrider.periodic_tick
    ADD CONSTRAINT a_tick_is_enqueued_once PRIMARY KEY (periodic_id, tick_at);

ALTER TABLE ONLY postrider.access_token
    ADD CONSTRAINT a_token_is_known_by_its_hash UNIQUE (hash);

ALTER TABLE ONLY postrider.route
    ADD CONSTRAINT a_type_routes_once PRIMARY KEY (type, subscription_id);

ALTER TABLE ONLY postrider.access_key
    ADD CONSTRAINT access_key_pkey PRIMARY KEY (is_the_only_one);

ALTER TABLE ONLY postrider.access_token
    ADD CONSTRAINT access_token_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.adoption
    ADD CONSTRAINT adoption_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.adoption_row
    ADD CONSTRAINT adoption_row_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.alert
    ADD CONSTRAINT alert_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.endpoint_glob
    ADD CONSTRAINT an_endpoint_has_a_glob_once PRIMARY KEY (tenant, glob, endpoint_id);

ALTER TABLE ONLY postrider.fanout
    ADD CONSTRAINT an_event_is_fanned_out_once PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.inbox
    ADD CONSTRAINT an_event_is_first_once PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.audit
    ADD CONSTRAINT audit_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.backlog_limit
    ADD CONSTRAINT backlog_limit_pkey PRIMARY KEY (scope, name);

ALTER TABLE ONLY postrider.day_inventory
    ADD CONSTRAINT day_inventory_pkey PRIMARY KEY (day);

ALTER TABLE ONLY postrider.endpoint_fanout
    ADD CONSTRAINT endpoint_fanout_pkey PRIMARY KEY (job_id);

ALTER TABLE ONLY postrider.endpoint
    ADD CONSTRAINT endpoint_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.endpoint_secret
    ADD CONSTRAINT endpoint_secret_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.erasure
    ADD CONSTRAINT erasure_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.event
    ADD CONSTRAINT event_is_one PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261226
    ADD CONSTRAINT event_20261226_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261227
    ADD CONSTRAINT event_20261227_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261228
    ADD CONSTRAINT event_20261228_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261229
    ADD CONSTRAINT event_20261229_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261230
    ADD CONSTRAINT event_20261230_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261231
    ADD CONSTRAINT event_20261231_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270101
    ADD CONSTRAINT event_20270101_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270102
    ADD CONSTRAINT event_20270102_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_default
    ADD CONSTRAINT event_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_type
    ADD CONSTRAINT event_type_pkey PRIMARY KEY (type);

ALTER TABLE ONLY postrider.fanout_20261226
    ADD CONSTRAINT fanout_20261226_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261227
    ADD CONSTRAINT fanout_20261227_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261228
    ADD CONSTRAINT fanout_20261228_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261229
    ADD CONSTRAINT fanout_20261229_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261230
    ADD CONSTRAINT fanout_20261230_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261231
    ADD CONSTRAINT fanout_20261231_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270101
    ADD CONSTRAINT fanout_20270101_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270102
    ADD CONSTRAINT fanout_20270102_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_default
    ADD CONSTRAINT fanout_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_failure
    ADD CONSTRAINT fanout_failure_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY postrider.function_set
    ADD CONSTRAINT function_set_pkey PRIMARY KEY (only_row);

ALTER TABLE ONLY postrider.inbox_20261226
    ADD CONSTRAINT inbox_20261226_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261227
    ADD CONSTRAINT inbox_20261227_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261228
    ADD CONSTRAINT inbox_20261228_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261229
    ADD CONSTRAINT inbox_20261229_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261230
    ADD CONSTRAINT inbox_20261230_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261231
    ADD CONSTRAINT inbox_20261231_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270101
    ADD CONSTRAINT inbox_20270101_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270102
    ADD CONSTRAINT inbox_20270102_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_default
    ADD CONSTRAINT inbox_default_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.job_completed
    ADD CONSTRAINT job_completed_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261226
    ADD CONSTRAINT job_completed_20261226_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261227
    ADD CONSTRAINT job_completed_20261227_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261228
    ADD CONSTRAINT job_completed_20261228_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261229
    ADD CONSTRAINT job_completed_20261229_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261230
    ADD CONSTRAINT job_completed_20261230_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261231
    ADD CONSTRAINT job_completed_20261231_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270101
    ADD CONSTRAINT job_completed_20270101_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270102
    ADD CONSTRAINT job_completed_20270102_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_default
    ADD CONSTRAINT job_completed_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded
    ADD CONSTRAINT job_discarded_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261226
    ADD CONSTRAINT job_discarded_20261226_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261227
    ADD CONSTRAINT job_discarded_20261227_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261228
    ADD CONSTRAINT job_discarded_20261228_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261229
    ADD CONSTRAINT job_discarded_20261229_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261230
    ADD CONSTRAINT job_discarded_20261230_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261231
    ADD CONSTRAINT job_discarded_20261231_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270101
    ADD CONSTRAINT job_discarded_20270101_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270102
    ADD CONSTRAINT job_discarded_20270102_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_default
    ADD CONSTRAINT job_discarded_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT label_fits CHECK ((octet_length(label) <= 255)) NOT VALID;

ALTER TABLE ONLY postrider.lane
    ADD CONSTRAINT lane_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.lease
    ADD CONSTRAINT lease_pkey PRIMARY KEY (token);

ALTER TABLE ONLY postrider.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);

ALTER TABLE ONLY postrider.owed
    ADD CONSTRAINT owed_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY postrider.periodic
    ADD CONSTRAINT periodic_name_is_unique UNIQUE (name);

ALTER TABLE ONLY postrider.periodic
    ADD CONSTRAINT periodic_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.queue
    ADD CONSTRAINT queue_pkey PRIMARY KEY (name);

ALTER TABLE ONLY postrider.record_key
    ADD CONSTRAINT record_key_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.replay
    ADD CONSTRAINT replay_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.request_key
    ADD CONSTRAINT request_key_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY postrider.retention_rule
    ADD CONSTRAINT retention_rule_pkey PRIMARY KEY (glob);

ALTER TABLE ONLY postrider.routing_history
    ADD CONSTRAINT routing_history_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.routing
    ADD CONSTRAINT routing_pkey PRIMARY KEY (only_row);

ALTER TABLE ONLY postrider.sample
    ADD CONSTRAINT sample_pkey PRIMARY KEY (at);

ALTER TABLE ONLY postrider.session
    ADD CONSTRAINT session_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.setting
    ADD CONSTRAINT setting_pkey PRIMARY KEY (only_row);

ALTER TABLE ONLY postrider.subscription
    ADD CONSTRAINT subscription_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.unique_key
    ADD CONSTRAINT unique_key_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY postrider.watch
    ADD CONSTRAINT watch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.web_session
    ADD CONSTRAINT web_session_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.stock
    ADD CONSTRAINT stock_pkey PRIMARY KEY (id);

CREATE INDEX adoption_row_by_key ON postrider.adoption_row USING btree (adoption_id, key, is_new, id);

CREATE INDEX adoption_row_set_aside ON postrider.adoption_row USING btree (adoption_id, id) WHERE (problem IS NOT NULL);

CREATE INDEX adoption_row_waiting ON postrider.adoption_row USING btree (adoption_id, is_new, id) WHERE (problem IS NULL);

CREATE INDEX alert_cleared ON postrider.alert USING btree (cleared_at) WHERE (cleared_at IS NOT NULL);

CREATE UNIQUE INDEX alert_is_raised_once ON postrider.alert USING btree (cause, about) WHERE (cleared_at IS NULL);

CREATE INDEX audit_target ON postrider.audit USING btree (target, id);

CREATE INDEX endpoint_failing ON postrider.endpoint USING btree (failing_since) WHERE ((failing_since IS NOT NULL) AND (disabled_at IS NULL));

CREATE INDEX endpoint_given_up ON postrider.endpoint USING btree (disabled_at) WHERE is_given_up;

CREATE INDEX endpoint_glob_of_endpoint ON postrider.endpoint_glob USING btree (endpoint_id);

CREATE INDEX endpoint_of_tenant ON postrider.endpoint USING btree (tenant, id);

CREATE INDEX endpoint_secret_of_endpoint ON postrider.endpoint_secret USING btree (endpoint_id, id);

CREATE INDEX event_by_id ON ONLY postrider.event USING btree (id);

CREATE INDEX event_20261226_id_idx ON postrider.event_20261226 USING btree (id);

CREATE INDEX event_20261227_id_idx ON postrider.event_20261227 USING btree (id);

CREATE INDEX event_20261228_id_idx ON postrider.event_20261228 USING btree (id);

CREATE INDEX event_20261229_id_idx ON postrider.event_20261229 USING btree (id);

CREATE INDEX event_20261230_id_idx ON postrider.event_20261230 USING btree (id);

CREATE INDEX event_20261231_id_idx ON postrider.event_20261231 USING btree (id);

CREATE INDEX event_20270101_id_idx ON postrider.event_20270101 USING btree (id);

CREATE INDEX event_20270102_id_idx ON postrider.event_20270102 USING btree (id);

CREATE INDEX event_default_id_idx ON postrider.event_default USING btree (id);

CREATE INDEX fanout_failure_behind ON postrider.fanout_failure USING btree (tenant, key, seq) WHERE is_behind;

CREATE INDEX fanout_failure_due ON postrider.fanout_failure USING btree (retry_at) WHERE (poisoned_at IS NULL);

CREATE INDEX fanout_failure_of_key ON postrider.fanout_failure USING btree (tenant, key, seq);

CREATE INDEX job_attempt_of_job ON ONLY postrider.job_attempt USING btree (job_id);

CREATE INDEX job_attempt_20261226_job_id_idx ON postrider.job_attempt_20261226 USING btree (job_id);

CREATE INDEX job_attempt_20261227_job_id_idx ON postrider.job_attempt_20261227 USING btree (job_id);

CREATE INDEX job_attempt_20261228_job_id_idx ON postrider.job_attempt_20261228 USING btree (job_id);

CREATE INDEX job_attempt_20261229_job_id_idx ON postrider.job_attempt_20261229 USING btree (job_id);

CREATE INDEX job_attempt_20261230_job_id_idx ON postrider.job_attempt_20261230 USING btree (job_id);

CREATE INDEX job_attempt_20261231_job_id_idx ON postrider.job_attempt_20261231 USING btree (job_id);

CREATE INDEX job_attempt_20270101_job_id_idx ON postrider.job_attempt_20270101 USING btree (job_id);

CREATE INDEX job_attempt_20270102_job_id_idx ON postrider.job_attempt_20270102 USING btree (job_id);

CREATE INDEX job_attempt_default_job_id_idx ON postrider.job_attempt_default USING btree (job_id);

CREATE INDEX job_history_of_endpoint ON ONLY postrider.job_history USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_key_event_seq_idx ON ONLY postrider.job_completed USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261226_key_event_seq_idx ON postrider.job_completed_20261226 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261227_key_event_seq_idx ON postrider.job_completed_20261227 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261228_key_event_seq_idx ON postrider.job_completed_20261228 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261229_key_event_seq_idx ON postrider.job_completed_20261229 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261230_key_event_seq_idx ON postrider.job_completed_20261230 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261231_key_event_seq_idx ON postrider.job_completed_20261231 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270101_key_event_seq_idx ON postrider.job_completed_20270101 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270102_key_event_seq_idx ON postrider.job_completed_20270102 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_default_key_event_seq_idx ON postrider.job_completed_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_key_event_seq_idx ON ONLY postrider.job_discarded USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261226_key_event_seq_idx ON postrider.job_discarded_20261226 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_of_subscription ON ONLY postrider.job_discarded USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261226_subscription_id_id_idx ON postrider.job_discarded_20261226 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261227_key_event_seq_idx ON postrider.job_discarded_20261227 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261227_subscription_id_id_idx ON postrider.job_discarded_20261227 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261228_key_event_seq_idx ON postrider.job_discarded_20261228 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261228_subscription_id_id_idx ON postrider.job_discarded_20261228 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261229_key_event_seq_idx ON postrider.job_discarded_20261229 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261229_subscription_id_id_idx ON postrider.job_discarded_20261229 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261230_key_event_seq_idx ON postrider.job_discarded_20261230 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261230_subscription_id_id_idx ON postrider.job_discarded_20261230 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261231_key_event_seq_idx ON postrider.job_discarded_20261231 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261231_subscription_id_id_idx ON postrider.job_discarded_20261231 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270101_key_event_seq_idx ON postrider.job_discarded_20270101 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270101_subscription_id_id_idx ON postrider.job_discarded_20270101 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270102_key_event_seq_idx ON postrider.job_discarded_20270102 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270102_subscription_id_id_idx ON postrider.job_discarded_20270102 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_default_key_event_seq_idx ON postrider.job_discarded_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_default_subscription_id_id_idx ON postrider.job_discarded_default USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_due_in_lane ON postrider.job USING btree (lane_id, priority, due_at, id) WHERE ((lane_id IS NOT NULL) AND (place IS NULL));

CREATE INDEX job_next ON postrider.job USING btree (subscription_id, priority, due_at, id) WHERE (subscription_id IS NOT NULL);

CREATE INDEX job_of_endpoint ON postrider.job USING btree (lane_id, event_seq, id) WHERE ((lane_id IS NOT NULL) AND (event_seq IS NOT NULL) AND (key IS NOT NULL));

CREATE INDEX job_place_in_lane ON postrider.job USING btree (lane_id, place, id) WHERE (place IS NOT NULL);

CREATE INDEX job_to_stop ON postrider.job USING btree (id) WHERE (cancel_requested_at IS NOT NULL);

CREATE INDEX lane_call_due ON postrider.lane_call USING btree (subscription_id, due_at);

CREATE INDEX lane_held ON postrider.lane USING btree (subscription_id, held_at) WHERE (held IS NOT NULL);

CREATE INDEX lane_turn ON postrider.lane USING btree (subscription_id, turn_at) WHERE (turn_at IS NOT NULL);

CREATE INDEX lease_of_session ON postrider.lease USING btree (session_id);

CREATE UNIQUE INDEX one_replay_sends_at_a_time ON postrider.replay USING btree (subscription_id) WHERE (phase = ANY (ARRAY['counting'::text, 'sending'::text]));

CREATE UNIQUE INDEX one_secret_is_current ON postrider.endpoint_secret USING btree (endpoint_id) WHERE (expires_at IS NULL);

CREATE INDEX periodic_due ON postrider.periodic USING btree (next_due_at) WHERE (paused_at IS NULL);

CREATE INDEX record_key_age ON postrider.record_key USING btree (occurred_at);

CREATE INDEX replay_job_of_replay ON postrider.replay_job USING btree (replay_id);

CREATE INDEX replay_unfinished ON postrider.replay USING btree (id) WHERE (finished_at IS NULL);

CREATE INDEX request_key_age ON postrider.request_key USING btree (at);

CREATE INDEX route_of_subscription ON postrider.route USING btree (subscription_id);

CREATE INDEX routing_history_deleted ON postrider.routing_history USING btree (((settings ->> 'tenant'::text)), replaced_at) WHERE is_deleted;

CREATE INDEX routing_history_of_row ON postrider.routing_history USING btree (source, key, id);

CREATE INDEX session_live ON postrider.session USING btree (expires_at) WHERE (ended_at IS NULL);

CREATE UNIQUE INDEX subscription_name_is_unique ON postrider.subscription USING btree (name) WHERE (deleted_at IS NULL);

CREATE UNIQUE INDEX token_name_is_unique ON postrider.access_token USING btree (name) WHERE (revoked_at IS NULL);

CREATE INDEX unique_key_looked ON postrider.unique_key USING btree (looked_at);

CREATE INDEX web_session_expiry ON postrider.web_session USING btree (expires_at);

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261226_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261226_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261227_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261227_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261228_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261228_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261229_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261229_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261230_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261230_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261231_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261231_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270101_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270101_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270102_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270102_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_default_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_default_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261226_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261227_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261228_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261229_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261230_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261231_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270101_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270102_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_default_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261226_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261227_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261228_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261229_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261230_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261231_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270101_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270102_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_default_pkey;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261226_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261227_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261228_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261229_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261230_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261231_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270101_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270102_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_default_job_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261226_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261226_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261227_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261227_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261228_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261228_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261229_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261229_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261230_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261230_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261231_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261231_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270101_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270101_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270102_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270102_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_default_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_default_pkey;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_completed_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_completed_pkey;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261226_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261226_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261226_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261227_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261227_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261227_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261228_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261228_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261228_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261229_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261229_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261229_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261230_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261230_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261230_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261231_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261231_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261231_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270101_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270101_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270101_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270102_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270102_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270102_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_default_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_default_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_default_subscription_id_id_idx;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_discarded_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_discarded_pkey;

CREATE TRIGGER keep_history AFTER UPDATE OF globs, subject_patterns, filter, disabled_reason ON postrider.endpoint FOR EACH ROW WHEN (((old.globs IS DISTINCT FROM new.globs) OR (old.subject_patterns IS DISTINCT FROM new.subject_patterns) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text) OR (old.disabled_reason IS DISTINCT FROM new.disabled_reason))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER keep_history AFTER UPDATE OF exposure ON postrider.event_type FOR EACH ROW WHEN ((old.exposure <> new.exposure)) EXECUTE FUNCTION postrider.keep_routing_history('type', 'exposure');

CREATE TRIGGER keep_history AFTER UPDATE OF globs, tenant, filter, sink ON postrider.subscription FOR EACH ROW WHEN (((old.globs IS DISTINCT FROM new.globs) OR (old.tenant IS DISTINCT FROM new.tenant) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text) OR (old.sink IS DISTINCT FROM new.sink))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'globs', 'tenant', 'filter', 'sink');

CREATE TRIGGER keep_history_of_deleted AFTER DELETE ON postrider.endpoint FOR EACH ROW EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER protect_retained AFTER DELETE ON postrider.event_default REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION postrider.protect_retained();

CREATE TRIGGER stamp BEFORE INSERT ON postrider.lease FOR EACH ROW WHEN ((new.token < '1000000000000'::bigint)) EXECUTE FUNCTION postrider.stamp_lease();

CREATE TRIGGER postrider_adoption_1_6fc34474 AFTER INSERT ON public.outbox FOR EACH ROW EXECUTE FUNCTION postrider.adoption_1('forward');

CREATE TRIGGER postrider_watch_1_rows AFTER INSERT OR DELETE ON public.stock FOR EACH ROW EXECUTE FUNCTION postrider.watch_1();

CREATE TRIGGER postrider_watch_1_truncate AFTER TRUNCATE ON public.stock FOR EACH STATEMENT EXECUTE FUNCTION postrider.watch_1();

CREATE TRIGGER postrider_watch_1_update AFTER UPDATE ON public.stock FOR EACH ROW WHEN (record_image_ne(ROW(old.amount, old.id), ROW(new.amount, new.id))) EXECUTE FUNCTION postrider.watch_1();

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT applied_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES postrider.endpoint(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT applied_periodic_id_fkey FOREIGN KEY (periodic_id) REFERENCES postrider.periodic(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT applied_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES postrider.subscription(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT applied_watch_id_fkey FOREIGN KEY (watch_id) REFERENCES postrider.watch(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.endpoint_glob
    ADD CONSTRAINT endpoint_glob_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES postrider.endpoint(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.endpoint_secret
    ADD CONSTRAINT endpoint_secret_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES postrider.endpoint(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.lease
    ADD CONSTRAINT lease_session_id_fkey FOREIGN KEY (session_id) REFERENCES postrider.session(id);

ALTER TABLE ONLY postrider.periodic_tick
    ADD CONSTRAINT periodic_tick_periodic_id_fkey FOREIGN KEY (periodic_id) REFERENCES postrider.periodic(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.queue_share
    ADD CONSTRAINT queue_share_queue_fkey FOREIGN KEY (queue) REFERENCES postrider.queue(name) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.queue_share
    ADD CONSTRAINT queue_share_session_id_fkey FOREIGN KEY (session_id) REFERENCES postrider.session(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.registration
    ADD CONSTRAINT registration_session_id_fkey FOREIGN KEY (session_id) REFERENCES postrider.session(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.registration
    ADD CONSTRAINT registration_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES postrider.subscription(id);

ALTER TABLE ONLY postrider.route
    ADD CONSTRAINT route_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES postrider.subscription(id);

ALTER TABLE ONLY postrider.web_session
    ADD CONSTRAINT web_session_token_id_fkey FOREIGN KEY (token_id) REFERENCES postrider.access_token(id);

REVOKE ALL ON TYPE postrider.event_headers FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_key FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_subject FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_tenant FROM PUBLIC;

REVOKE ALL ON TYPE postrider.exposure FROM PUBLIC;

REVOKE ALL ON TYPE postrider.inbox_consumer FROM PUBLIC;

REVOKE ALL ON TYPE postrider.inbox_replay FROM PUBLIC;

REVOKE ALL ON TYPE postrider.job_origin FROM PUBLIC;

REVOKE ALL ON TYPE postrider.job_state FROM PUBLIC;

REVOKE ALL ON TYPE postrider.lane_held FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.add_counts(one jsonb, other jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_begin(relation regclass, given jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_column(relation regclass, names text, types regtype[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_copy(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_decode(origin text, fields jsonb, seen_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_defaults(relation regclass, layout text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_deleter(a postrider.adoption) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_deleter_sql(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_drain(a postrider.adoption) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_fields_sql(mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_finish(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_forward(adoption_id integer, origin text, mode text, source jsonb, fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_function(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_function_sql(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_headers(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_integer(bytes bytea, at integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_is_behind(adoption_id integer, is_new boolean, id bigint, e postrider.adoption_row) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_is_routed(type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_keep(adoption_id integer, is_new boolean, source jsonb, e postrider.adoption_row) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_layout(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_mapping(relation regclass, given jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_masstransit(fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_member(relation regclass, field text, value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_only_sql(mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_payload(e postrider.adoption_row, fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_plan(relation regclass, given jsonb, OUT mapping jsonb, OUT statements text[], OUT unsent bigint, OUT undeclared text[], OUT unrouted text[], OUT problems text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_record(adoption_id integer, e postrider.adoption_row) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_renew() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_row(relation regclass, given jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_rows_sql(relation regclass, mapping jsonb, condition text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_source(relation regclass, new record, OUT source jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_source_sql(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_stalled(at timestamp with time zone, count_max bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_statements(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_step(adoption_id integer, retries boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_table(a postrider.adoption, OUT relation regclass, OUT is_active boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_time(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_trigger(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_trigger_sql(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_undo(adoption_id integer, discards boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_waiting(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_wolverine(fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adoption_1() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.advance_replay(shift_us bigint, yields boolean, OUT wait_us bigint, OUT has_jobs boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.attach_day(parent text, name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.await_table(relation regclass, since timestamp with time zone, tries integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_adopt_finish(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_backlog(type text, tenant text, seq bigint, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_events(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_headers(headers jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_id_time(id uuid, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_job(job jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_json(field text, data jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_size(field text, bytes bigint, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_span(field text, span interval, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_text(field text, value text, bytes_max integer, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_undeclared(type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_unfit(type text, data jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_part(relation regclass, name text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_template(relation regclass, template text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watched(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_due_at(arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.close_erasure(id bigint, deletes boolean, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.content_hash(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copied_without_fanout(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_fanouts(day date, seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_net(after bigint, up_to bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_pinned(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_retained(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_new_events(scope text, name text, seq bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.data_fit(data jsonb, broken jsonpath, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.days_apart() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.discard_copy(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.drop_event_day(day date, pinned_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.drop_history_day(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.empty_net() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue(kind text, arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_element(job jsonb, batch_position integer, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_many(jobs jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_adopted(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_batch(w jsonb, step text, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_events(w jsonb, after bigint, deletes boolean, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_finished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_names(w jsonb, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_orphans(after bigint, OUT last bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_owed(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_unfinished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_mark(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_rules() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_steps(deletes boolean, dry_run boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_at(bigint, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_id(occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.events_of_day(seqs bigint[], first timestamp with time zone, last timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.expire_event_day(day date, pinned_max integer, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_looks_around(filter jsonpath) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_takes_long(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_work(filter jsonpath, OUT lists integer, OUT levels integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id uuid, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.forget_inbox(at timestamp with time zone, rows_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.former_subscriptions(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.id_time(id text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_field(event_id uuid) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_engine_running() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name(value text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name_or_absent(field jsonb, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_own(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_selected(w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_short(data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_trace_only(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_unmeasured(due_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_uuid(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.json_size(data jsonb, OUT bytes bigint, OUT is_expanded boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_routing_history() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.limit_backlog(scope text, name text, backlog_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lock_key(key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_day(parent text, column_name text, name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partition(parent text, column_name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partitions(at timestamp with time zone, days_ahead integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.mark_limited_types() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.measure_backlogs(at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.most_alike(wanted text, names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_kinds(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_types(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.open_erasure(w jsonb, reference text, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partition_of(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partitions_of(parent text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.pinned_events(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.planning_day(days integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.protect_retained() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.recent_event(bigint, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record(type text, subject text, data jsonb, key text, tenant text, headers jsonb, id uuid, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_many(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse(code text, field text, problem text, hint text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_kind(kind text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replace_day(parent text, day date, late bigint[], is_much boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_backlog(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_batch_end(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_count(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_days(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_events(r postrider.replay, batch_end bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_needs(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_send(r postrider.replay, most bigint, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_step(r postrider.replay, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retained_types(day date, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_of(type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_range(OUT shortest interval, OUT longest interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rewatch(relation text, change text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.selected_jobs(w jsonb, source text, after bigint, OUT last bigint, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.share_routing(seen bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.skip_erased(seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.stamp_lease() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.standing_earlier(jobs bigint[], states text[], since timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.start_copy(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.stop_copies(days date[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.take_inventory(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_fit(data jsonb, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_of(list jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_hash(kind_id integer, tenant text, arguments jsonb, unique_by text[], batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unwatch(relation text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_keys(OUT channel text, OUT bell bigint, OUT duty bigint, OUT routing bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_relay(reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_1() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_anew(watch_id integer, op text, old record, new record, OUT subject text, OUT key text, OUT tenant text, OUT data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_body(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_bound(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_branch(w postrider.watch, relation regclass, names jsonb, op text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_changers(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_column(relation regclass, name text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_differs(columns text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_end(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_event(w postrider.watch, relation regclass, names jsonb, op text, whole boolean, OUT subject text, OUT key text, OUT tenant text, OUT data text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_find(relation regclass, name text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_fit(text text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_function(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_is_large(data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_is_plain(template text, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_key(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_make(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_mend(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_names(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_object(relation regclass, labels text[], names jsonb, row_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_parts(template text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_preview(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_put(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_put_on(relation regclass, taken jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_record(type text, subject text, data jsonb, key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_renew() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_row(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_statements(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_table(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_take_off(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_template(template text, names jsonb, row_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_type(relation regclass, name text, OUT id oid, OUT is_own boolean, OUT is_array boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_value(relation regclass, name text, row_name text) FROM PUBLIC;

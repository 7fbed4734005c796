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

CREATE TYPE postrider.job_batch AS (
	ids bigint[],
	seqs bigint[],
	times timestamp with time zone[]
);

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

CREATE FUNCTION postrider.admit_older_engine() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  if exists (select from "postrider".subscription s
      where s.batch_max is not null and s.lane_on_failure is not null and s.deleted_at is null) then
    perform pg_advisory_xact_lock(-4414737433923350903);
    update "postrider".subscription s set lanes_change_up_to = nextval('"postrider".job_id_seq')
    where s.lane_on_failure is not null
      and s.id in (select j.subscription_id from "postrider".job j where j.batch_size is not null);
  end if;
  return null;
end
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
      update "postrider".adoption k set mapping = a.mapping, phase = a.phase, continued_at = a.continued_at,
        known_as = a.known_as where k.id = a.id;
      if not found then
        insert into "postrider".adoption select (a).*;
        perform setval(s, greatest(a.id, pg_sequence_last_value(s))) from to_regclass('"postrider".adoption_id_seq') s;
      end if;
      return a.id;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.adopt_carrier(adoption_id integer) RETURNS regclass
    LANGUAGE sql STABLE
    AS $_$
  select min(g.tgrelid)::regclass from "postrider".triggers_of("postrider".adopt_function($1)) g where g.tgparentid = 0
$_$;

CREATE FUNCTION postrider.adopt_column(relation regclass, names text, types regtype[] DEFAULT NULL::regtype[]) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select a.attname::text from string_to_table(names, ' ') with ordinality n(name, place)
  join pg_attribute a on a.attrelid = relation and a.attnum > 0 and not a.attisdropped
    and replace(lower(a.attname), '_', '') = n.name
  where types is null or a.atttypid = any(types)
  order by n.place, a.attnum limit 1
$$;

CREATE FUNCTION postrider.adopt_columns(relation regclass, mapping jsonb) RETURNS TABLE(number smallint, name text, fields text[], selects boolean, meaning text)
    LANGUAGE sql STABLE
    AS $_$
  select a.attnum, a.attname::text,
    array(select replace(replace(f.key, 'header:', 'header '), 'bytes', 'payload')
      from jsonb_each_text(mapping - '{unsent,only,request_id,destination}'::text[]) f
      where strpos(f.value, '{' || a.attname || '}') > 0 or (f.key, f.value) = ('order', a.attname) order by 1),
    split_part(mapping ->> 'only', '=', 1) is not distinct from a.attname
      or '{' || a.attname || '}' in (coalesce(mapping ->> 'request_id', ''), coalesce(mapping ->> 'destination', ''))
      or strpos(mapping ->> 'unsent', '"' || a.attname || '"') > 0
      or a.attname = any(regexp_split_to_array(lower(mapping ->> 'unsent'), '\W+')),
    case when loose ~ '^(outbox|delivery)?(status|state)$' then 'status'
      when loose ~ '^(is)?(cancell?ed|deleted|discarded|skipped|dead(lettered)?|abandoned|failed)(at|on)?$' then 'mark'
      when loose ~ '^(notbefore|(scheduled|available|deliver|send|publish|run|execute|visible)(at|after|for))$'
        then 'schedule'
      when loose ~ '^(deliverby|expirationtime|expir(es|y)(at)?)$' then 'expiry'
      when loose ~ '^(is)?(sent|published|processed|dispatched|delivered|completion)(at|on|onutc|date)?$' then 'sent'
      when loose ~ '^(last|next|num|completion)?(attempt|retr[yi]|tries|error|resubmission)|^(lock|claim|lease)'
        or loose ~ '^(created|inserted|updated|modified)(at|on)$'
        or a.attidentity <> '' or pg_get_serial_sequence(relation::text, a.attname) is not null
        or mapping ->> 'layout' = 'wolverine' and loose in ('ownerid', 'timestamp')
        or mapping ->> 'layout' = 'masstransit'
          and loose ~ '^(inbox.*|outboxid|properties|initiatorid|(source|response|fault)address)$' then 'bookkeeping'
      when mapping ->> 'layout' = 'masstransit' and loose = 'requestid' then 'request' end
  from pg_attribute a, replace(lower(a.attname), '_', '') loose
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped
$_$;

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
    known_as text[],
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
  if fields ->> 'trace' <> '' then
    -- Debezium's column holds Java properties, one of which is the W3C header.
    e.headers := jsonb_strip_nulls(jsonb_build_object('traceparent',
      substring(fields ->> 'trace', '(?n)^(?:traceparent=)?(00-[0-9a-f-]{52})\r?$'))) || e.headers;
  end if;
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

CREATE FUNCTION postrider.adopt_fault(a postrider.adoption, OUT fault text, OUT detail text) RETURNS record
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select case when carrier <> t.relation then 'replaced' else f.fault end,
    case when carrier <> t.relation then carrier::text else f.detail end
  from "postrider".adopt_table(a) t, "postrider".adopt_carrier(a.id) carrier,
    "postrider".trigger_fault(t.relation, "postrider".adopt_function(a.id), 4) f
  where t.relation is not null
$$;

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
    AS $_$ select "postrider".adopt_is_routed($1, null) $_$;

CREATE FUNCTION postrider.adopt_is_routed(type text, tenant text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select exists (
    select from "postrider".route r join "postrider".subscription s on s.id = r.subscription_id
    where r.type = $1 and s.deleted_at is null and coalesce(s.tenant = $2, true)
      and (s.name <> 'webhook.fanout' or exists (
        select from "postrider".endpoint_type t join "postrider".endpoint_glob g on g.glob = t.glob
        join "postrider".endpoint n on n.id = g.endpoint_id and n.disabled_at is null
        where t.type = $1 and ($2 is null or g.tenant = $2))))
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
  -- The trigger has the rights of Postrider's owner, and would read any object that a writer names.
  select f.key into field from jsonb_each_text(m - 'unsent') f, unnest("postrider".watch_parts(f.value)) p(name)
    where ("postrider".watch_type(relation, p.name)).id = 'oid'::regtype and f.key in ('payload', 'headers');
  if found then
    perform "postrider".refuse('PR002', field, format('%s: %s holds large objects (oid)', field, m ->> field),
      'Store the value in a text, jsonb or bytea column; in JPA, remove @Lob.');
  end if;
  if ("postrider".watch_type(relation, btrim(m ->> 'payload', '{}'))).id = 'bytea'::regtype then
    m := m - 'payload' || jsonb_build_object('bytes', m -> 'payload');
  end if;
  -- Whoever selects rows by their destination knows better which of them are events.
  return m - case when '{' || split_part(m ->> 'only', '=', 1) || '}' = m ->> 'destination' then 'destination' else '' end;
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
    fields := fields || jsonb_build_object('content_type', 'application/json', 'payload',
      case when fields ? 'verbatim' then ((fields ->> 'payload')::json -> 'message')::text
        else (envelope -> 'message')::text end);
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
  if octet_length(value) > 4096 then
    perform "postrider".refuse('PR002', field,
      format('%s: is %s bytes long; the limit is 4096', field, octet_length(value)));
  elsif field in ('layout', 'unsent') then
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

CREATE FUNCTION postrider.adopt_misreads(relation regclass, mapping jsonb, unsent text, sample text) RETURNS TABLE(name text, fate text)
    LANGUAGE plpgsql
    AS $_$
declare
  doubt record;
  example text;
begin
  for doubt in
    select c.name, d.* from "postrider".adopt_columns(relation, mapping) c
    join (values
      ('status', unsent, $if$v !~* '^(new|pending|created|ready|open|unsent|unpublished|queued|waiting|retry.*|0)$'$if$,
        'is %L in rows that would be sent; exclude them with --unsent'),
      ('mark', unsent, $if$v not in ('f', '0')$if$, 'is %L in rows that would be sent; exclude them with --unsent'),
      ('schedule', sample, $if$case when v ~ '^\d{10}' then left(v, 10)::bigint > extract(epoch from now())
        else v ~ '^\d{4}-' and v > now()::text end$if$, 'is %L in a row, which would be sent at once'),
      ('expiry', sample, 'true', 'is %L in a row, but events do not expire'),
      ('payload', sample, $if$v ~ '^[0-9]{4,10}$' and v in (select oid::text from pg_largeobject_metadata)$if$,
        'holds the numbers of large objects, such as %s, and not their contents; store the text itself'),
      ('payload', sample, $if$not $2 and v ~ '\{\s*"(\$type|\$id|@type|@class)"'$if$,
        'has JSON whose readers may depend on the order of its keys, which changes; keep it with --verbatim')
    ) d(meaning, rows, condition, fate) on case d.meaning when 'payload' then 'payload' = any(c.fields)
      else d.meaning = c.meaning and c.fields = '{}' and not c.selects
        and (d.meaning <> 'status' or mapping ->> 'layout' = 'custom') end
    order by c.number
  loop
    execute format('select left(v, 40) from (%s) u, concat(u.source ->> $1) v where v <> '''' and %s limit 1',
      doubt.rows, doubt.condition) into example
      using doubt.name, mapping ? 'verbatim' or ("postrider".watch_type(relation, doubt.name)).id = 'jsonb'::regtype;
    if example is not null then
      return query select doubt.name, format(doubt.fate, example);
    end if;
  end loop;
end
$_$;

CREATE FUNCTION postrider.adopt_only_sql(mapping jsonb) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select string_agg(c.condition, ' and ') from (
    select format('concat(new.%I) like %L', part[1],
      replace(regexp_replace(part[2], '[%_\\]', '\\\&', 'g'), '*', '%'))
    from regexp_match(mapping ->> 'only', '^([^=]+)=(.*)$') part where part is not null
    union all
    select format('num_nulls(new.%I) = 1', btrim(mapping ->> 'request_id', '{}')) where mapping ? 'request_id'
    union all
    select format('concat(new.%I) ~* %L', btrim(mapping ->> 'destination', '{}'),
      '^$|^[^/]*//[^/]*/[^?]*(:|%3A)|[?&]type=topic') where mapping ? 'destination') c(condition)
$_$;

CREATE FUNCTION postrider.adopt_parts(relation regclass, mapping jsonb) RETURNS TABLE(kind text, name text, fate text, stops text)
    LANGUAGE sql STABLE
    AS $$
  with col as materialized (select * from "postrider".adopt_columns(relation, mapping))
  (select 'column', c.name,
    case when c.fields <> '{}' then 'gives the ' || array_to_string(c.fields, ', ')
      when c.meaning = 'request' and c.selects then 'marks responses, which stay with the old relay'
      when c.meaning = 'request' then 'marks responses, which would be deleted; adopt the table again to keep them'
      when c.selects then 'selects the rows'
      when c.meaning in ('schedule', 'expiry') then 'is ignored: events are sent at once and do not expire'
      when c.meaning is not null then 'is the old relay''s own, and is not sent'
      else 'reaches no recipient; map it, for example with --header' end,
    case when c.fields = '{}' and not c.selects and coalesce(c.meaning, 'request') = 'request' then 'finish' end
  from col c order by c.number)
  union all
  (select 'constraint', (select x.relname::text from pg_class x where x.oid = i.indexrelid),
    case when u.is_id and u.has_time and not u.is_generated
        then 'covers the event''s id, which depends on the row''s time unless it is a UUID; '
          || 'to prevent repeats once rows are deleted, add --time '''''
      when u.is_id then 'covers the event''s id; once rows are deleted, the idempotency window prevents repeats'
      when u.is_generated then 'covers a generated value, and prevents no repeats'
      else 'is unique, and prevents repeats only while rows stay; make its column the --id, with --time ''''' end,
    case when not (u.is_id and (i.indisprimary or not u.has_time) or u.is_generated) then 'finish' end
  from pg_index i, lateral (
    select coalesce(bool_and(c.number = any(i.indkey)) filter (where 'id' = any(c.fields)), false) as is_id,
      coalesce(bool_or(c.number = any(i.indkey) and pg_get_serial_sequence(relation::text, c.name) is not null),
        false) as is_generated,
      bool_or('time' = any(c.fields)) and not exists (select from pg_attribute a
        where a.attrelid = relation and a.attnum = any(i.indkey) and a.atttypid = 'uuid'::regtype) as has_time
    from col c) u
  where i.indrelid in (select relation union select t.relid from pg_partition_tree(relation) t)
    and (i.indisunique or i.indisexclusion) and not exists (select from pg_inherits h where h.inhrelid = i.indexrelid)
  order by 2)
  union all
  (select 'constraint', k.conname::text, case when k.confrelid = relation
    then 'refers to the rows, so `finish` cannot delete them' else 'still applies to writers' end, null
  from pg_constraint k where k.conparentid = 0
    and (k.conrelid = relation and k.contype in ('c', 'f') or k.confrelid = relation) order by 2)
  union all
  (select distinct 'partition key', c.name,
    case when m.moves then format('changes when a row is sent. A row that moves to another partition counts as '
      'inserted, and would be sent again; select new rows with --only %s=VALUE', c.name)
      else 'must not change: a row that moves to another partition counts as inserted' end,
    case when m.moves then 'apply' end
  from pg_partition_tree(relation) t
  join col c on c.name = any(regexp_split_to_array(pg_get_partkeydef(t.relid), '\W+'))
    or strpos(pg_get_partkeydef(t.relid), '"' || c.name || '"') > 0
  cross join lateral (select split_part(mapping ->> 'only', '=', 1) is distinct from c.name and c.fields = '{}'
    and (c.selects or c.meaning in ('status', 'mark', 'sent')) is true) m(moves))
  union all
  (select 'policy', p.polname::text,
    case when t.relforcerowsecurity and t.relrowsecurity
      then 'is forced, so it may keep `finish` from deleting rows; every insert is forwarded'
      else 'does not restrict which rows are forwarded' end,
    case when t.relforcerowsecurity and t.relrowsecurity then 'finish' end
  from pg_policy p join pg_class t on t.oid = p.polrelid where p.polrelid = relation order by 2)
  union all
  select 'layout', 'wolverine', 'has no rows for local queues, or for endpoints that are not durable', null
  where mapping ->> 'layout' = 'wolverine'
$$;

CREATE FUNCTION postrider.adopt_payload(e postrider.adoption_row, fields jsonb) RETURNS postrider.adoption_row
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  if coalesce(fields ->> 'content_type' ~* '^(application/json *(;.*)?)?$', fields ->> 'bytes' is null) then
    begin
      e.data := coalesce(fields ->> 'payload', convert_from((fields ->> 'bytes')::bytea, 'UTF8'), 'null')::jsonb;
      if not fields ? 'verbatim' or coalesce(fields ->> 'payload', fields ->> 'bytes') is null then
        return e;
      end if;
      e.data := null;
      fields := fields || jsonb_build_object('content_type',
        coalesce(nullif(fields ->> 'content_type', ''), 'application/json'));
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
      select distinct e.type, e.tenant, e.problem, e.problem like 'type: %% is not declared' as is_undeclared
      from ((%2$s limit 10000) union all (%3$s limit 1000)) u, %1$s.adopt_decode('', u.fields, now()) e)
    select array(select distinct type from seen where is_undeclared order by 1 limit 200),
      array(select t.type from %1$s.event_type t join seen s on s.type = t.type
        group by 1 having not bool_or(%1$s.adopt_is_routed(t.type, s.tenant)) order by 1 limit 200),
      array(select distinct problem from seen where not is_undeclared order by 1 limit 5)
    $query$, '"postrider"', unsent_rows, "postrider".adopt_rows_sql(relation, a.mapping, 'true'))
    into undeclared, unrouted, problems;
end
$_$;

CREATE FUNCTION postrider.adopt_plan_parts(relation regclass, given jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET bytea_output TO 'hex'
    SET row_security TO 'off'
    AS $$
declare
  a "postrider".adoption := "postrider".adopt_row(relation, given);
  unsent text := "postrider".adopt_rows_sql(relation, a.mapping,
    case a.phase when 'copying' then a.mapping ->> 'unsent' else 'false' end) || ' limit 10000';
  sample text := format('(%s) union all (%s limit 1000)', unsent, "postrider".adopt_rows_sql(relation, a.mapping, 'true'));
begin
  return (
    select jsonb_agg(jsonb_build_object('kind', p.kind, 'name', p.name, 'fate', coalesce(m.fate, p.fate),
      'stops', case when m.fate is null then p.stops else 'apply' end) order by p.ordinality)
    from "postrider".adopt_parts(relation, a.mapping) with ordinality p
    left join "postrider".adopt_misreads(relation, a.mapping, unsent, sample) m on (p.kind, p.name) = ('column', m.name));
end
$$;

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
    -- A transaction that has notified cannot be prepared, and this writer knows nothing of Postrider.
    if current_setting('postrider.wake', true) is distinct from 'off' and pg_notification_queue_usage() < 0.5
       and (current_setting('max_prepared_transactions') = '0' or current_setting('postrider.wake', true) = 'on') then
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
  perform "postrider".citus_check_capture(relation, false);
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
  if row_security_active(relation) and lower(btrim(mapping ->> 'unsent')) <> 'false' then
    perform "postrider".refuse('PR002', 'unsent', format('unsent: row security hides rows of %s', relation),
      'Connect as a role with BYPASSRLS, or set NO FORCE ROW LEVEL SECURITY for the takeover. '
      'With --unsent false, only new rows are forwarded.');
  end if;
  begin
    execute format('select from (%s) u order by u.place limit 0',
      "postrider".adopt_rows_sql(relation, mapping, mapping ->> 'unsent'));
  exception when syntax_error_or_access_rule_violation or data_exception then
    perform "postrider".refuse('PR002', 'unsent', 'unsent: cannot read the rows: ' || sqlerrm,
      'Write an SQL condition on the table''s columns, and qualify other names with their schema.');
  end;
  select k.* into a from "postrider".adoption k, "postrider".adopt_table(k) t where $1 in (t.relation, "postrider".adopt_carrier(k.id));
  if not found then
    select "postrider".capture_id('adoption', relation, '', pg_sequence_last_value('"postrider".adoption_id_seq')),
        n.nspname, class.relname, 0, clock_timestamp() into a.id, a.schema_name, a.table_name, a.taken_over, a.adopted_at
      from pg_namespace n where n.oid = class.relnamespace;
  end if;
  a.known_as := (select array[n.nspname, class.relname] from pg_namespace n where n.oid = class.relnamespace);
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
    coalesce('new.' || quote_ident(mapping ->> 'order'), '0'),
    case when row_security_active(relation)
      then format('(select *, null::tid as ctid from jsonb_populate_recordset(null::%s, ''[]''))', relation)
      else relation::text end,
    condition, coalesce("postrider".adopt_only_sql(mapping), 'true'))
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
    lateral (select case when ("postrider".adopt_fault(a)).fault is not null then 'trigger'
      when aside.events > 0 then 'set_aside'
      when (waiting.events > 0 or t.is_active and a.phase <> 'forwarding')
        and a.continued_at < $1 - interval '5 minutes' then 'interrupted' end) s(stall)
  where s.stall is not null
$_$;

CREATE FUNCTION postrider.adopt_statements(a postrider.adoption, relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  -- This takes the trigger off a table that was replaced.
  select array(select format('drop function %s cascade', "postrider".adopt_function(a.id))
      where "postrider".adopt_carrier(a.id) <> relation)
    || array["postrider".adopt_function_sql(a, relation),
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
  select coalesce(s.successor, carrier, "postrider".relation_named(name[1], name[2])),
    s.successor is null and coalesce((
      select bool_and(g.tgenabled in ('O', 'A')) from "postrider".triggers_of("postrider".adopt_function(a.id)) g), false)
  from "postrider".adopt_carrier(a.id) carrier
  cross join coalesce(a.known_as, array[a.schema_name, a.table_name]) name
  left join lateral "postrider".successor_of(carrier, name[1], name[2]) s(successor)
    on not exists (select from "postrider".adoption k where "postrider".adopt_carrier(k.id) = s.successor)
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
    (select g.tgname::text from "postrider".triggers_of("postrider".adopt_function($1)) g limit 1),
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
      jobs = r.jobs, backlog = r.backlog, stuck = r.stuck, measured_since = r.measured_since,
      days = coalesce(o.days, r.days),
      due_at = greatest(r.due_at, case when yields then at + least(4 * (clock_timestamp() - now()), '10 seconds') end),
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

CREATE FUNCTION postrider.advance_time(span interval) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  perform "postrider".require_test_database();
  if span is null or span < interval '0' or span > interval '3650 days' then
    perform "postrider".refuse('PR002', 'span', 'span: must be between zero and ten years');
  end if;
  perform "postrider".keep_batches_whole(true);
  update "postrider".job set due_at = due_at - span, created_at = created_at - span;
  perform "postrider".keep_batches_whole(false);
  update "postrider".lane set next_due_at = next_due_at - span, served_at = served_at - span,
    token_at = token_at - span, bucket_full_at = bucket_full_at - span, held_until = held_until - span;
  -- A deadline in the past would not wait for the fan-out of the events that were recorded since.
  update "postrider".job_step set due_at = greatest(due_at - span, clock_timestamp()) where finished_at is null;
  update "postrider".lane_call set due_at = due_at - span;
  update "postrider".unique_key set enqueued_at = enqueued_at - span, kept_until = kept_until - span;
  update "postrider".fanout_failure set retry_at = retry_at - span;
  update "postrider".periodic set next_due_at = next_due_at - span;
  -- A tick can now come again.
  delete from "postrider".periodic_tick;
end
$$;

CREATE TABLE postrider.job_step (
    job_id bigint NOT NULL,
    started_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone,
    check_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone,
    since timestamp with time zone,
    subject_hash bigint,
    event_seq bigint,
    bytes integer DEFAULT 0 NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL,
    type text COLLATE pg_catalog."C",
    subject text,
    output jsonb,
    CONSTRAINT only_a_wait_is_unfinished CHECK (((finished_at IS NOT NULL) OR (due_at IS NOT NULL)))
);

CREATE FUNCTION postrider.answer_call(w postrider.job_step, called_at timestamp with time zone, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  judged record := "postrider".judge_wait(w, at);
  woken record;
begin
  if judged.verdict = 'waiting' or not exists (select from "postrider".job j where j.id = w.job_id) then
    return false;
  end if;
  select j.subscription_id, j.lane_id into woken from "postrider".job j
    where j.id = w.job_id and j.state = 'pending' and judged.verdict = 'over' for no key update skip locked;
  -- The job may have run since its wait was read.
  if not found or not exists (select from "postrider".job_step s where s.job_id = w.job_id and s.name = w.name
      and s.finished_at is null and (s.subject_hash, s.started_at) = (w.subject_hash, w.started_at)) then
    insert into "postrider".wait_call (created_at, due_at, subject_hash, first_job_id, last_job_id)
      values (called_at, now() + least((now() - called_at) / 4, '5 seconds'), w.subject_hash, w.job_id, w.job_id);
    return false;
  end if;
  perform "postrider".finish_wait(w, judged.event);
  update "postrider".job j set due_at = least(j.due_at, at) where j.id = w.job_id;
  insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select woken.subscription_id, woken.lane_id, at where woken.lane_id is not null;
  return true;
end
$$;

CREATE FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
begin
  return not exists (
    select from (
      select e.job -> 'kind' as kind, coalesce(e.job -> 'arguments', '{}') as arguments,
        nullif(e.job -> 'tenant', '""') as tenant, e.job -> 'key' as key, e.job -> 'group' as group_name,
        case when jsonb_typeof(e.job) = 'object'
          then e.job - '{kind,arguments,tenant,key,group}'::text[] end as options
      from jsonb_array_elements($1) e(job) offset 0) b
    group by b.kind
    having (
        select true from "postrider".subscription s
        where s.name = b.kind ->> 0 and jsonb_typeof(b.kind) = 'string' and s.source = 'enqueue'
          and s.deleted_at is null and not "postrider".is_own(s.name)) is null
      or count(*) > count(*) filter (
        where "postrider".is_name_or_absent(b.tenant, 255) and "postrider".is_name_or_absent(b.key, 1024)
        and coalesce(jsonb_typeof(b.group_name), 'null') in ('string', 'null')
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

CREATE FUNCTION postrider.await_type(wanted text, deadline timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  if exists (select from "postrider".awaited_type t where t.type = wanted and t.kept_until > deadline + interval '7 days') then
    return;
  -- The type of an incoming webhook is declared only with its first event.
  elsif not exists (select from "postrider".event_type t where t.type = wanted)
    and (wanted ~ '^incoming([.][A-Za-z0-9_-]+){2,}$' and length(wanted) <= 255) is not true then
    perform "postrider".check_undeclared(wanted, null);
  end if;
  insert into "postrider".awaited_type as t (type, kept_until) values (wanted, deadline + interval '8 days')
    on conflict (type) do update set kept_until = greatest(t.kept_until, excluded.kept_until),
      -- Fan-outs may have stopped noting its events, or may do so before this commits.
      unread_seq = case when t.kept_until < now() + interval '1 day' then excluded.unread_seq else t.unread_seq end;
end
$_$;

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

CREATE FUNCTION postrider.awaited_event(w postrider.job_step, has_failed boolean) RETURNS postrider.event
    LANGUAGE plpgsql STABLE
    AS $$
declare
  since timestamptz := greatest(w.since, now() - "postrider".retention_of(w.type));
  used bigint[] := array(
    select s.event_seq from "postrider".job_step s where s.job_id = w.job_id and s.event_seq is not null
    union all
    select j.event_seq from "postrider".job j where j.id = w.job_id and j.event_seq is not null);
  candidate record;
  e "postrider".event;
begin
  for candidate in
    (select x.seq, x.occurred_at from "postrider".listed_event x
      where x.subject_hash = w.subject_hash and x.occurred_at >= since order by x.occurred_at, x.seq)
    union all
    (select f.seq, f.occurred_at from "postrider".fanout_failure f
      where has_failed and f.tenant = w.tenant and coalesce(f.type = w.type, true) and f.occurred_at >= since
      order by f.seq limit 10000)
  loop
    continue when candidate.seq = any(used);
    select * into e from "postrider".event_at(candidate.seq, candidate.occurred_at);
    if (e.tenant, e.type, e.subject) = (w.tenant, w.type, w.subject) and e.headers -> 'postrider-erased' is null then
      return e;
    end if;
  end loop;
  return null;
end
$$;

CREATE FUNCTION postrider.batch_parts(postrider.job_batch, chosen bigint[], size integer) RETURNS TABLE(id bigint, event_seq bigint, event_occurred_at timestamp with time zone, tenant text, batch_size smallint, batch postrider.job_batch)
    LANGUAGE sql STABLE
    AS $_$
  select p.ids[1], p.seqs[1], p.times[1],
    coalesce((select e.tenant::text from "postrider".event_at(p.seqs[1], p.times[1]) e), ''),
    nullif(p.jobs, 1)::smallint, case when p.jobs > 1 then (p.ids, p.seqs, p.times)::"postrider".job_batch end
  from (
    select count(*) as jobs, array_agg(m.id order by m.id) as ids, array_agg(m.seq order by m.id) as seqs,
      array_agg(m.at order by m.id) as times
    from unnest($1.ids, $1.seqs, $1.times) with ordinality m(id, seq, at, nth)
    group by case when m.id in (select unnest(chosen)) then coalesce((m.nth + size - 2) / size, 0) end) p
$_$;

CREATE FUNCTION postrider.begin_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, OUT result jsonb, OUT delay interval) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  job_tenant text := "postrider".hold_job($1, $2);
  at timestamptz := clock_timestamp() + shift;
  w "postrider".job_step;
  judged record;
begin
  perform "postrider".check_step($1, $3, 0), "postrider".check_span('duration', duration, null);
  perform "postrider".check_text('subject', $6, 1024, null) where $5 is not null;
  insert into "postrider".job_step as s (job_id, name, tenant, started_at, due_at, check_at, type, subject, since, subject_hash)
    values ($1, $3, job_tenant, clock_timestamp(), at + duration, "postrider".next_step_check(at), $5, $6, $7,
      "postrider".subject_hash(job_tenant, $5, $6))
    on conflict on constraint a_step_is_stored_once do update
      set (type, subject, since, subject_hash) = ($5, $6, $7, excluded.subject_hash) where s.finished_at is null
    returning s.* into w;
  if not found then
    perform "postrider".refuse('PR002', 'name', format('name: the step %s has already finished', to_json($3)));
  end if;
  perform "postrider".await_type($5, greatest(w.due_at, at)) where $5 is not null;
  judged := "postrider".judge_wait(w, at);
  if judged.verdict = 'over' then
    result := "postrider".finish_wait(w, judged.event);
    return;
  end if;
  delay := case when w.due_at > at then w.due_at - at else interval '1 hour' end;
  insert into "postrider".wait_call (subject_hash, first_job_id, last_job_id)
    select w.subject_hash, $1, $1 where $5 is not null;
end
$_$;

CREATE FUNCTION postrider.cancel_job(job_id bigint, tenant text DEFAULT ''::text, kind text DEFAULT NULL::text) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  c record;
begin
  if not exists (select from "postrider".job_status($1, $2, $3)) then
    return 'not_found';
  end if;
  select * into c from "postrider".cancel_unfinished($1, 'cancelled by the application', clock_timestamp());
  update "postrider".lane l
    set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.id = c.lane_id and l.held = 'blocked' and l.held_job_id = $1;
  return case c.was when 'pending' then 'cancelled' when 'running' then 'asked_to_stop' else 'already_finished' end;
end
$_$;

CREATE FUNCTION postrider.cancel_unfinished(job_id bigint, reason text, at timestamp with time zone) RETURNS TABLE(was text, lane_id bigint)
    LANGUAGE plpgsql
    AS $_$
declare
  g "postrider".job;
begin
  select * into g from "postrider".job j where j.id = $1 for no key update;
  if g.state = 'running' then
    update "postrider".job j set cancel_requested_at = coalesce(j.cancel_requested_at, now()) where j.id = $1;
    return query select 'running', null::bigint;
  elsif g.state = 'pending' then
    delete from "postrider".job j where j.id = $1;
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
      select g.subscription_id, g.lane_id, at where g.lane_id is not null;
    insert into "postrider".job_history
      (id, event_seq, event_occurred_at, finished_at, created_at, subscription_id, attempt, extra_attempts,
       attempts_before, state, origin, priority, tenant, last_error, arguments, key, tick_at)
    values (g.id, g.event_seq, g.event_occurred_at, at, g.created_at, g.subscription_id, g.attempt, g.extra_attempts,
      g.attempts_before, 'cancelled', g.origin, g.priority, g.tenant, coalesce(g.last_error, reason), g.arguments,
      g.key, g.tick_at);
    return query select 'pending', g.lane_id;
  end if;
end
$_$;

CREATE FUNCTION postrider.capture_id(kind text, relation regclass, mark text, last bigint) RETURNS integer
    LANGUAGE sql STABLE
    AS $_$
  select coalesce(min(u.id) filter (where u.relation = $2 and strpos(u.source, $3) > 0), greatest(max(u.id), $4, 0) + 1)
  from "postrider".unlisted_triggers() u where u.kind = $1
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
  converted constant text[] := '{run_at,max_attempts,delay,unique_for,debounce,debounce_max}';
  odd text;
begin
  if jsonb_typeof(job) <> 'object' then
    perform "postrider".refuse('PR002', 'jobs',
      format('must be an object, not a JSON %s', jsonb_typeof(job)), null, batch_position);
  end if;
  select string_agg(k, ', ' order by k) into odd from jsonb_object_keys(job) k
    where k not in ('kind', 'arguments', 'run_at', 'delay', 'priority', 'max_attempts', 'tenant', 'key',
      'unique_by', 'unique_states', 'unique_for', 'debounce', 'debounce_max', 'group');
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
  if job ?| converted then
    -- The error of a cast names neither the field nor the job. This block writes nothing, so it
    -- takes no transaction id.
    begin
      foreach odd in array converted loop
        if odd = 'run_at' then
          perform (job ->> odd)::timestamptz;
        elsif odd = 'max_attempts' then
          perform (job ->> odd)::integer;
        elsif job ? odd then
          perform (job ->> odd)::interval;
        end if;
      end loop;
    exception when data_exception then
      -- Callers may catch the cast's code, so it stays.
      perform "postrider".refuse(sqlstate, odd, format('%s: %s is not %s', odd, left((job -> odd)::text, 100),
        case odd when 'run_at' then 'a time such as "2027-01-31T06:00:00Z"'
          when 'max_attempts' then 'a whole number between 1 and 1000'
          else 'a duration such as "5 minutes"' end), null, batch_position);
    end;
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

CREATE FUNCTION postrider.check_snapshot_room(type text, tenants text[]) RETURNS void
    LANGUAGE sql
    AS $_$
  select "postrider".refuse('PR010', l.scope, 'the backlog is over half its limit') from "postrider".backlog_limit l
  where l.name = any (case l.scope when 'type' then array[$1] else $2 end)
    and l.backlog + (select q.last_value from "postrider".event_seq q) - l.counted_seq > l.backlog_max / 2
$_$;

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

CREATE FUNCTION postrider.check_step(job_id bigint, name text, bytes integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  total record;
begin
  if "postrider".is_name($2, 255) is not true then
    perform "postrider".check_text('name', $2, 255, null);
  end if;
  select count(*) + 1 as steps, sum(s.bytes) + $3 as bytes,
      (select 16::bigint * t.data_bytes_max from "postrider".setting t) as bytes_max
    into total from "postrider".job_step s where s.job_id = $1 and s.name not in ('', $2);
  if total.steps > 1000 or total.bytes > total.bytes_max then
    perform "postrider".refuse('PR003', 'name',
      format('a job may have 1000 steps, and %s bytes of results', total.bytes_max),
      'Divide the work among the jobs of a group.');
  end if;
end
$_$;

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
  perform "postrider".citus_check_capture(relation, true);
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

CREATE FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
begin
  if all_tenants and ($1 is not null or num_nonnulls($2, $3) = 0) then
    perform "postrider".refuse('PR002', 'all_tenants', 'all_tenants: needs a subject or payload, and no tenant');
  end if;
  return "postrider".checked_selection($1, $2, $3, $4) - case when all_tenants then 'tenant' else '' end;
end
$_$;

CREATE FUNCTION postrider.citus_check_capture(relation regclass, is_watch boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if to_regclass('pg_catalog.pg_dist_partition') is null then
    return;
  elsif exists (select from pg_dist_partition p where p.logicalrelid = relation) then
    perform "postrider".refuse('PR002', 'table', format('table: %s is distributed by Citus', relation),
      'Run `postrider citus install`, and call record in the transactions that write to it; see docs/operating/citus.md.');
  elsif is_watch and "postrider".citus_router() is not null then
    perform "postrider".refuse('PR002', 'table', format('table: %s cannot be watched, because Citus routes events', relation),
      'Call record in the transactions that write to it; see docs/operating/citus.md.');
  end if;
end
$$;

CREATE FUNCTION postrider.citus_choose(wanted text) RETURNS regclass
    LANGUAGE plpgsql
    AS $$
declare
  in_use integer := (
    select o.colocationid from pg_dist_object o join pg_dist_partition p using (colocationid)
    where o.classid = 'pg_proc'::regclass and o.objid = "postrider".citus_router() limit 1);
  tables regclass[] := array(
    select distinct on (p.colocationid) p.logicalrelid from pg_dist_partition p
    where p.partmethod = 'h' and (wanted is null or p.logicalrelid = to_regclass(wanted))
      and coalesce(p.colocationid = in_use, true));
begin
  if tables = '{}' then
    perform "postrider".refuse('PR002', 'table', 'table: ' || coalesce(wanted || ' is not', 'none is')
        || case when in_use is null then ' distributed by a column' else ' colocated with the tables that route events' end,
      'Distribute your tables by their tenant, with create_distributed_table.');
  elsif cardinality(tables) > 1 then
    perform "postrider".refuse('PR002', 'table', format('table: %s are not colocated', array_to_string(tables[:5], ', ')),
      'Name one that is distributed by tenant, with --table.');
  elsif exists (select from pg_dist_shard s join pg_dist_placement p using (shardid) join pg_dist_node n using (groupid)
      where s.logicalrelid = tables[1] and n.noderole = 'primary'
      group by s.shardid having count(*) > 1 or bool_or(n.groupid = 0 or not n.metadatasynced)) then
    perform "postrider".refuse('PR002', 'table', format('table: each shard of %s must be on one worker that has metadata', tables[1]),
      'Use citus_drain_node on the coordinator, start_metadata_sync_to_all_nodes, and a replication factor of 1.');
  elsif exists (select from "postrider".watch) then
    perform "postrider".refuse('PR002', 'table', 'tables on the coordinator are watched',
      'Remove the watches with `postrider unwatch`, and call record instead.');
  end if;
  return tables[1];
end
$$;

CREATE FUNCTION postrider.citus_distribute(relation regclass) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if exists (select from pg_dist_object o join pg_dist_partition p using (colocationid)
      where o.classid = 'pg_proc'::regclass and o.objid = "postrider".citus_router() and o.force_delegation) then
    return;
  end if;
  drop function if exists "postrider".citus_call;
  execute format('create function %s.citus_call(tenant %s, call text) returns jsonb language plpgsql
      set search_path = pg_catalog, pg_temp as %L', '"postrider"',
    (select a.atttypid::regtype from pg_dist_partition p join pg_attribute a on a.attrelid = p.logicalrelid
      where p.logicalrelid = relation and a.attname = column_to_column_name(p.logicalrelid, p.partkey)),
    format('begin return %s.citus_run($1::text, $2); end', '"postrider"'));
  perform create_distributed_function("postrider".citus_router(), '$1', relation::text, force_delegation => true);
end
$_$;

CREATE FUNCTION postrider.citus_faults() RETURNS TABLE(fault text, name text)
    LANGUAGE plpgsql
    AS $$
begin
  if not "postrider".citus_is_coordinator() then
    return;
  elsif (select p.prosecdef from pg_proc p where p.oid = '"postrider".record_many(jsonb)'::regprocedure) then
    return query select distinct 'citus', s.logicalrelid::text
      from pg_dist_shard s join pg_dist_placement p using (shardid) where p.groupid <> 0 order by 2 limit 5;
  elsif not exists (select from "postrider".fleet_process p where p.expires_at > now()) then
    return query select distinct 'citus_unserved', 'node-' || n.groupid from pg_dist_node n where n.groupid <> 0 order by 2 limit 5;
  end if;
end
$$;

CREATE FUNCTION postrider.citus_is_coordinator() RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if to_regclass('pg_catalog.pg_dist_local_group') is null then
    return false;
  end if;
  return (select g.groupid = 0 from pg_dist_local_group g);
end
$$;

CREATE FUNCTION postrider.citus_renew() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  routed record;
begin
  if "postrider".citus_router() is null then
    return;
  end if;
  perform set_config('citus.enable_ddl_propagation', 'off', true);
  grant execute on function "postrider".citus_call, "postrider".citus_router, "postrider".citus_is_coordinator,
    "postrider".citus_shard, "postrider".citus_run, "postrider".citus_send, "postrider".citus_send_many to public;
  for routed in
    select p.oid, t.name, t.body, case when t.name like '%many' then format('citus_send_many(%L, $1)', t.name) else (
        select format('citus_send(tenant, format(''%I(%s)'', %s))', t.name, string_agg('%L', ', '), string_agg('$' || n, ', '))
        from generate_series(1, p.pronargs) n) end as call
    from (values
      ('record', 'return %s ->> 0'), ('lock_key', 'return %s ->> 0'), ('cancel_job', 'return %s ->> 0'),
      ('close_group', 'perform %s'),
      ('enqueue', 'select * into job_id, result from jsonb_to_recordset(%s) r(job_id bigint, result text)'),
      ('record_many', 'return array(select (r.answer ->> 0)::uuid from %s r order by r.place)'),
      ('enqueue_many', 'return query select r.place, (r.answer ->> ''job_id'')::bigint, r.answer ->> ''result'' from %s r order by 1'),
      ('job_status', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('group_status', 'return query select * from jsonb_to_recordset(%s) r%s')) t(name, body)
    join pg_proc p on p.proname = t.name and p.pronamespace = '"postrider"'::regnamespace
    where "postrider".citus_is_coordinator()
  loop
    execute format('create or replace function %s.%I(%s) returns %s language plpgsql
        set search_path = pg_catalog, pg_temp set datestyle = iso set intervalstyle = iso_8601 as %L',
      '"postrider"', routed.name, pg_get_function_arguments(routed.oid), pg_get_function_result(routed.oid),
      format('begin ' || routed.body || '; end', '"postrider"' || '.' || routed.call,
        ltrim(pg_get_function_result(routed.oid), 'TABLE')));
  end loop;
end
$_$;

CREATE FUNCTION postrider.citus_router() RETURNS regprocedure
    LANGUAGE sql STABLE
    AS $$
  select p.oid::regprocedure from pg_proc p where p.proname = 'citus_call' and p.pronamespace = '"postrider"'::regnamespace
$$;

CREATE FUNCTION postrider.citus_run(tenant text, call text, OUT answer jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  shard bigint := "postrider".citus_shard(tenant);
begin
  if "postrider".citus_is_coordinator() then
    raise object_not_in_prerequisite_state using message = 'Citus did not send the call to the node of its tenant',
      hint = 'Call the function in a statement of its own. If that fails too, run `postrider citus install`.';
  elsif not exists (select from pg_dist_placement p join pg_dist_local_group g using (groupid) where p.shardid = shard) then
    raise serialization_failure using message = 'the tenant has moved to another node', hint = 'Repeat the transaction.';
  end if;
  perform set_config('postrider.wake', 'off', true);
  execute format('select jsonb_agg(r) from %s.%s r', '"postrider"', call) into answer;
end
$$;

CREATE FUNCTION postrider.citus_send(tenant text, call text, OUT answer jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  if "postrider".citus_shard(tenant) is null then
    raise exception using errcode = 'PR002', constraint = 'PR002', column = 'tenant',
      message = 'tenant: is missing', hint = 'On Citus, pass the value of the distribution column.';
  end if;
  execute format('select * from %s.citus_call(%L, %L)', '"postrider"', tenant, call) into answer;
end
$$;

CREATE FUNCTION postrider.citus_send_many(function text, batch jsonb) RETURNS TABLE(place integer, answer jsonb)
    LANGUAGE plpgsql
    AS $$
declare
  field text := case function when 'record_many' then 'events' else 'jobs' end;
  part record;
  answers jsonb;
begin
  if (case jsonb_typeof(batch) when 'array' then jsonb_array_length(batch) > 10000 else true end) then
    raise exception using errcode = 'PR002', constraint = 'PR002', column = field,
      message = field || ': must be an array of at most 10000 objects';
  end if;
  for part in
    with element as (
      select e.*, coalesce(e.value ->> 'tenant', '') as tenant from jsonb_array_elements(batch) with ordinality e(value, nth)
    ), routed as materialized (
      select e.tenant, "postrider".citus_shard(e.tenant) as shard from element e group by e.tenant
    )
    select min(r.tenant) as tenant, jsonb_agg(e.value order by e.nth) as elements, array_agg(e.nth order by e.nth) as places
    from element e join routed r using (tenant) group by r.shard order by r.shard
  loop
    answers := "postrider".citus_send(part.tenant, format('%I(%L)', function, part.elements));
    return query select part.places[a.nth]::integer, a.value
      from jsonb_array_elements(case field when 'events' then answers -> 0 else answers end) with ordinality a(value, nth);
  end loop;
end
$$;

CREATE FUNCTION postrider.citus_shard(tenant text) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
declare
  router oid := "postrider".citus_router();
  type record;
  hash integer;
  relation regclass := (
    select s.logicalrelid from pg_dist_shard s join pg_dist_partition p using (logicalrelid)
    where p.colocationid = (select o.colocationid from pg_dist_object o where o.classid = 'pg_proc'::regclass and o.objid = router)
    order by s.shardid limit 1);
begin
  if relation is null then
    raise object_not_in_prerequisite_state using message = 'the tables by which events were routed are gone',
      hint = 'Run `postrider citus install`.';
  end if;
  select format_type(t.oid, -1) as name, t.typcategory = 'S' as is_text into type
    from pg_proc p join pg_type t on t.oid = p.proargtypes[0] where p.oid = router;
  if tenant = '' and not type.is_text then
    return null;
  end if;
  execute format('select worker_hash($1::%s)', type.name) into hash using tenant;
  return (select s.shardid from pg_dist_shard s where s.logicalrelid = relation
    and case when s.logicalrelid = relation then hash between s.shardminvalue::integer and s.shardmaxvalue::integer end);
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
          (select "postrider".unique_state(j.id, j.state) from "postrider".job j where j.id = holder.job_id),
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

CREATE FUNCTION postrider.claimed_jobs(row_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STRICT
    AS $$
begin
  perform "postrider".keep_batches_whole(true);
  return "postrider".jobs_of_rows(row_ids);
end
$$;

CREATE FUNCTION postrider.clear_work() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  name text;
begin
  perform "postrider".require_test_database();
  perform "postrider".keep_batches_whole(true);
  foreach name in array array['owed', 'fanout_failure', 'fanout', 'endpoint_fanout', 'replay_job', 'replay',
    'job', 'job_history', 'job_attempt', 'lease', 'lane_call', 'lane', 'unique_key', 'record_key',
    'request_key', 'inbox', 'periodic', 'alert', 'event', 'job_step', 'wait_feed', 'wait_call', 'listed_event',
    'job_group', 'group_member', 'source_outcome', 'watch_snapshot', 'subscription_sample']
  loop
    execute format('delete from %s.%I', '"postrider"', name);
  end loop;
  perform "postrider".keep_batches_whole(false);
end
$$;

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

CREATE FUNCTION postrider.close_group(name text, type text, tenant text DEFAULT ''::text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  held "postrider".job_group := "postrider".hold_group($3, $1);
begin
  perform "postrider".check_undeclared($2, null) where starts_with($2, 'postrider.');
  perform "postrider".check_unfit($2, '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}', null);
  update "postrider".job_group g set closed_at = clock_timestamp(), type = $2 where g.id = held.id and g.closed_at is null;
  select * into held from "postrider".job_group g where g.id = held.id;
  if held.type <> $2 then
    perform "postrider".refuse('PR002', 'type', format('type: the group was closed with the type %s', held.type));
  end if;
end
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
  if "postrider".complete_rows(array[$1], $2, $3, false) = 1 then
    return;
  end if;
  perform "postrider".split_whole($1, $2);
  if "postrider".complete_rows(array[$1], $2, $3, false) = 0 then
    perform "postrider".refuse_stale($1, $2);
  end if;
end
$_$;

CREATE FUNCTION postrider.complete_many(job_ids bigint[], token bigint) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  lost bigint;
begin
  if $1 is null or cardinality($1) > 1000 then
    perform "postrider".refuse('PR002', 'job_ids', 'job_ids: must be an array of at most 1000 ids');
  end if;
  perform "postrider".split_off($1, array_fill($2, array[cardinality($1)]), true, true);
  lost := (select count(distinct id) from unnest($1) id) - "postrider".complete_rows($1, $2, null, true);
  perform "postrider".keep_batches_whole(false);
  if lost > 0 then
    perform "postrider".refuse('PR005', 'token',
      format('%s of the jobs are no longer held under token %s', lost, $2),
      'Their lease was lost; another worker has the jobs or has settled them. Roll back.');
  end if;
end
$_$;

CREATE FUNCTION postrider.complete_rows(ids bigint[], token bigint, output jsonb, batches boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$
declare
  jobs bigint;
begin
  with gone as (
    delete from "postrider".job j
    where j.id = any((select $1)::bigint[]) and j.lease_token = $2 and ($4 or j.batch_size is null) returning j.*
  ), kept as (
    insert into "postrider".job_history
      (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
       subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
       arguments, key, tick_at, batch_size, batch)
    select g.id, g.event_seq, g.event_occurred_at, clock_timestamp(), g.started_at, g.created_at,
      (select l.session_id from "postrider".lease l where l.token = $2), g.subscription_id, g.attempt,
      g.extra_attempts, 'completed', g.origin, g.priority, g.tenant, g.last_error, $3, g.arguments, g.key,
      g.tick_at, "postrider".count_batch(g.batch_size), g.batch
    from gone g
  )
  select coalesce(sum(coalesce(g.batch_size, 1)), 0) into jobs from gone g;
  return jobs;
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
  part record;
begin
  for part in select * from "postrider".days_apart() d where d.day in (
    select e.occurred_at::date from "postrider".event_default e where e.seq > after and e.seq <= up_to)
  loop
    execute format('insert into %1$s.%2$I select * from %1$s.event_default e
        where e.seq > $1 and e.seq <= $2 and e.occurred_at >= $3 and e.occurred_at < $4',
      '"postrider"', part.name) using after, up_to, part.day::timestamptz, (part.day + 1)::timestamptz;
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

CREATE FUNCTION postrider.count_batch(size smallint) RETURNS smallint
    LANGUAGE plpgsql STRICT SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  perform setval('"postrider".batched_count', nextval('"postrider".batched_count') + size - 2);
  return size;
end
$$;

CREATE FUNCTION postrider.count_group(group_id bigint) RETURNS jsonb
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  return (
    select jsonb_build_object('total', count(*), 'completed', count(*) filter (where m.state is null),
      'discarded', count(*) filter (where m.state = 'discarded'), 'cancelled', count(*) filter (where m.state = 'cancelled'))
    from (
      select coalesce((select j.state from "postrider".job j where j.id = m.job_id), m.ended_as,
        -- Such a job may have ended before it was seen to be a member.
        case when m.was_found then (select h.state from "postrider".job_discarded h where h.id = m.job_id limit 1) end) as state
      from "postrider".group_member m where m.group_id = $1 offset 0) m);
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
  -- Planned for each call, so that only recent partitions are locked.
  execute format('select $1 + count(*) filter (where e.name = $5), case count(*) when 1000 then max(e.seq) else $3 end
      from (select e.seq, e.%I as name from %s.event e
        where e.seq > $2 and e.seq <= $3 and e.occurred_at >= $4 order by e.seq limit 1000) e', $1, '"postrider"')
    into total, up_to using known.backlog, known.counted_seq, $3, known.measured_at - interval '1 hour', $2;
  total := total + (up_to = $3)::integer;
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
  perform "postrider".keep_batches_whole(true);
  execute format('delete from %1$s.%2$I n where n.ctid = any(array(
      select o.ctid from %1$s.%2$I o where o.finished_at < $1 limit 10000))',
    '"postrider"', parent || '_default') using (day + 1)::timestamptz;
  perform "postrider".keep_batches_whole(false);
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
  days date[];
  staying bigint[];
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
  if not exists (select from "postrider".days_apart()) then
    perform "postrider".make_day('event', 'occurred_at', 'event_' || to_char(d, 'YYYYMMDD'), d)
      from unnest("postrider".net_days()) d;
  end if;
  days := array(select d.day from "postrider".days_apart() d);
  if days = '{}' then
    return false;
  end if;
  for part in select * from "postrider".days_apart() loop
    execute format('select greatest($1, max(seq)) from %s.%I', '"postrider"', part.name)
      into copied_to using copied_to;
  end loop;
  select max(p.seq) as up_to, count(*) as events into piece from (
    select e.seq from "postrider".event_default e
    where e.seq > copied_to and e.seq <= settled and e.occurred_at::date = any(days)
    order by e.seq limit 20000) p;
  if piece.events > 0 then
    perform "postrider".copy_net(copied_to, piece.up_to);
    copied_to := piece.up_to;
  end if;
  if piece.events = 20000 then
    return true;
  end if;
  staying := array(select e.seq from "postrider".event_default e where e.occurred_at::date <> all(days) limit 15001);
  -- A new day has begun, or one of the copies was dropped. Choose again.
  if cardinality(staying) > 15000 then
    for part in select * from "postrider".days_apart() loop
      execute format('drop table %s.%I', '"postrider"', part.name);
    end loop;
    return true;
  end if;
  copied_to := greatest(copied_to, settled);
  staying := array(select s from unnest(staying) s where s <= copied_to);
  for n in 1..10 loop
    if (select count(*) > 5000 from (
        select from "postrider".event_default e where e.seq > copied_to limit 5001) came) then
      return true;
    end if;
    begin
      perform "postrider".swap_net(days, copied_to, staying);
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
      where j.id = standing and "postrider".unique_state(j.id, j.state) = 'pending';
    if found then
      enqueue.result := 'replaced';
      insert into "postrider".lane_call (subscription_id, lane_id, due_at)
        select j.subscription_id, j.lane_id, j.due_at from "postrider".job j
        where j.id = standing and j.lane_id is not null;
    end if;
    return;
  end if;
  if found_kind.lane_by is not null then
    lane := "postrider".lane_of(found_kind.id, found_kind.lane_by, $7, $8, false);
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
    AS $_$
declare
  at timestamptz := clock_timestamp();
  ids bigint[];
  results text[];
  found_ids bigint[];
  has_groups boolean := jobs @? '$[*].group';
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
    -- Groups before unique keys, as in a transaction that has added to the group before.
    if has_groups then
      perform "postrider".hold_group(g.tenant, g.name) from (
        select distinct coalesce(job ->> 'tenant', ''), job ->> 'group' from jsonb_array_elements(jobs) job
        where job ->> 'group' is not null order by 1, 2) g(tenant, name);
    end if;
    select array_agg(e.job_id), array_agg(e.result), array_agg(e.job_id) filter (where e.result <> 'inserted')
      into ids, results, found_ids
      from jsonb_array_elements(jobs) with ordinality b(job, place)
      cross join lateral "postrider".enqueue_element(b.job, -b.place::integer) e;
    if has_groups then
      perform "postrider".join_groups(jobs, ids, coalesce(found_ids, '{}'));
    end if;
    return query select i.place::integer, i.id, i.outcome from unnest(ids, results) with ordinality i(id, outcome, place);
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
      "postrider".lane_of(s.id, s.lane_by, coalesce(e.job ->> 'tenant', ''), e.job ->> 'key', false) as lane_id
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
  if has_groups then
    perform "postrider".join_groups(jobs, ids, '{}');
  end if;
  if is_due and current_setting('postrider.wake', true) is distinct from 'off' then
    perform "postrider".wake_relay('enqueued');
  end if;
  return query select i.place::integer, i.id, 'inserted' from unnest(ids) with ordinality i(id, place);
end
$_$;

CREATE FUNCTION postrider.enqueued() RETURNS jsonb
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(jsonb_agg(jsonb_build_object(
      'id', j.id, 'kind', s.name, 'arguments', j.arguments, 'tenant', j.tenant, 'key', j.key,
      'state', j.state, 'due_at', j.due_at, 'output', j.output) order by j.id), '[]')
  from (
    select w.id, w.subscription_id, w.arguments, w.tenant, w.key, w.state, w.due_at, null::jsonb as output
    from "postrider".job w
    union all
    select h.id, h.subscription_id, h.arguments, h.tenant, h.key, h.state, null, h.output
    from "postrider".job_history h) j
  join "postrider".subscription s on s.id = j.subscription_id
  where s.source = 'enqueue' and not "postrider".is_own(s.name)
$$;

CREATE FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) RETURNS record
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
  select * from "postrider".erase($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, false)
$_$;

CREATE FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, all_tenants boolean, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '100ms'
    AS $_$
declare
  w jsonb := "postrider".checked_selection($1, $2, $3, $4, all_tenants);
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
    when 'groups' then select * into last, counts from "postrider".erase_groups(w, after);
    when 'skip' then select * into last, counts from "postrider".erase_owed(w, after);
    when 'cancel' then select * into last, counts from "postrider".erase_unfinished(w, after);
    when 'await' then select * into last, counts, waits_for from "postrider".erase_unfinished(w, after);
    when 'clear', 'delete' then select * into last, counts from "postrider".erase_events(w, after, step = 'delete');
    when 'finished' then select * into last, counts from "postrider".erase_finished(w, after);
    when 'waits' then select * into last, counts from "postrider".erase_waits(w, after);
    when 'copies' then select * into last, counts from "postrider".erase_copies(w);
    when 'orphans' then select * into last from "postrider".erase_orphans(after);
    when 'names' then select * into last, counts from "postrider".erase_names(w);
    else perform "postrider".refuse('PR002', 'after', 'after: is not the `next` value of this erasure');
  end case;
end
$$;

CREATE FUNCTION postrider.erase_copies(w jsonb, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  lanes bigint[] := array(
    select l.id from "postrider".lane l join "postrider".subscription s on s.id = l.subscription_id
    where l.held is not null and l.held_reason not in ('', '[erased]') and s.name <> 'webhook.delivery'
      and ("postrider".is_selected(w, l.tenant, null, l.key, null, null)
        or coalesce(l.tenant = w ->> 'tenant', true) and l.held_job_id is not null
          and (select true from "postrider".job j where j.id = l.held_job_id) is null
          and (select true from "postrider".job_history h where h.id = l.held_job_id limit 1) is null));
  subscriptions integer[] := array(
    select s.id from "postrider".subscription s
    where s.filter_error is not null and coalesce(s.tenant = w ->> 'tenant', true) and (
      select true from "postrider".job_discarded h
      where h.subscription_id = s.id and h.last_error = s.filter_error limit 1) is null);
begin
  counts := jsonb_build_object('other_rows', cardinality(lanes) + cardinality(subscriptions));
  if not (w -> 'dry_run')::boolean then
    update "postrider".lane l set held_reason = '[erased]', version = l.version + 1
      where l.id = any(lanes) and l.held is not null;
    update "postrider".subscription s set filter_error = null, filter_error_at = null where s.id = any(subscriptions);
  end if;
end
$$;

CREATE FUNCTION postrider.erase_events(w jsonb, after bigint, deletes boolean, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $_$
declare
  last_seq bigint := (select s.last_value from "postrider".event_seq s);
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
      and not "postrider".is_too_new(w, e.seq, e.headers)
      and (deletes = (e.headers -> 'postrider-erased' is not null) or deletes and (w -> 'dry_run')::boolean);
  counts := jsonb_build_object('events', case when deletes = (w -> 'delete')::boolean then cardinality(seqs) end);
  if (w -> 'dry_run')::boolean then
    return;
  end if;
  if seqs is not null then
    perform "postrider".stop_copies(days);
    delete from "postrider".listed_event x where x.seq = any(seqs) and x.subject_hash = any(array(
      select "postrider".subject_hash(e.tenant, e.type, e.subject) from "postrider".event e where e.seq = any(seqs)));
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
        || ' e.seq > $2 and e.seq <= $3 and ($5 is null or e.seq = any($5)) and not %1$s.is_too_new($1, e.seq, e.headers)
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
  -- A job in a batch has nothing to clear.
  if not deletes then
    ids := array(select h.id from "postrider".job_history h where h.id = any(ids) and (
      h.output is not null or h.arguments <> 'null' or coalesce(h.last_error <> '[erased]', h.state <> 'completed')
      or h.id in (select s.job_id from "postrider".job_step s where s.job_id = any(ids))
      or h.id in (select a.job_id from "postrider".job_attempt a
        where a.job_id = any(ids) and (a.error <> '[erased]' or a.report is not null))));
  end if;
  counts := jsonb_build_object('jobs', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids = '{}' then
    return;
  end if;
  update "postrider".subscription s set filter_error = null, filter_error_at = null
    where (s.id, s.filter_error) in (
      select h.subscription_id, h.last_error from "postrider".job_history h where h.id = any(ids));
  if deletes then
    perform "postrider".split_off_completed(ids);
    delete from "postrider".unique_key u where u.job_id = any(ids);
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
  delete from "postrider".job_step s where s.job_id = any(ids);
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

CREATE FUNCTION postrider.erase_groups(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
begin
  select case count(*) when 2000 then max(g.id) end, array_agg(g.id) filter (
      where "postrider".is_selected(w, g.tenant, g.name, null, null, null) and (deletes or g.finished_at is null))
    into last, ids from (select * from "postrider".job_group g where g.id > after order by g.id limit 2000) g;
  counts := jsonb_build_object('other_rows', cardinality(ids));
  if not (w -> 'dry_run')::boolean then
    update "postrider".job_group g set finished_at = coalesce(g.finished_at, now()),
      name = case when deletes then 'erased-' || gen_random_uuid() else g.name end,
      tenant = case when deletes then '' else g.tenant end
    where g.id = any(ids);
  end if;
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
    where (l.tenant = w ->> 'tenant' or not w ? 'tenant')
      and case when is_whole then s.lane_by is distinct from 'subscription'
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
    where u.seq > after order by u.seq limit 2000)
  select (select max(s.seq) from scanned s having count(*) = 2000), array(
    select s.seq from scanned s where (
      select "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
        and not "postrider".is_too_new(w, e.seq, e.headers)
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
  perform "postrider".split_off(ids, null, false, false);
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
    into waits_for from "postrider".job j
    where j.id = any(ids || array(select "postrider".unfinished_row_of(i) from unnest(ids) i where i <> all(held)))
    order by j.id limit 1;
  -- A job that has just ended may have created webhook deliveries, so read again.
  if not found and cardinality(held) < cardinality(ids) then
    last := after;
  end if;
end
$$;

CREATE FUNCTION postrider.erase_waits(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  deletes boolean := w -> 'delete';
  ids bigint[];
  names text[];
begin
  select s.job_id into last from "postrider".job_step s where s.job_id > after order by s.job_id offset 1999 limit 1;
  select array_agg(s.job_id), array_agg(s.name) into ids, names from "postrider".job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (s.subject_hash is not null or s.subject <> 'erased')
      and "postrider".is_selected(w, s.tenant, s.subject, s.output ->> 'key', s.output -> 'data', null)
      and (deletes or not s.output -> 'headers' ? 'postrider-erased');
  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;
  update "postrider".job_step s
    set output = s.output - '{body,content_type}'::text[] || '{"data": null, "headers": {"postrider-erased": "true"}}'
        || case when deletes then '{"subject": "erased", "key": "erased"}' else '{}' end::jsonb,
      subject = case when deletes then 'erased' else s.subject end,
      subject_hash = case when not deletes then s.subject_hash end
    where s.job_id = any(ids) and (s.job_id, s.name) in (select * from unnest(ids, names));
  delete from "postrider".job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (select true from "postrider".job j where j.id = s.job_id) is null
      and (select true from "postrider".job_history h where h.id = s.job_id limit 1) is null;
end
$$;

CREATE FUNCTION postrider.erasure_mark(w jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when ($1 -> 'delete')::boolean
    then 'deleting ' || jsonb_hash_extended($1 - '{dry_run,last_seq}'::text[], 0)::text else 'true' end
$_$;

CREATE FUNCTION postrider.erasure_mentions(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean, INOUT place bigint[], OUT mentions text[]) RETURNS record
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $_$
declare
  w jsonb := "postrider".checked_selection($1, $2, $3, $4, $5);
  pattern text := "postrider".mention_pattern(w);
  source record;
  last bigint;
begin
  mentions := '{}';
  for source in
    select * from (
      select row_number() over (order by c.relname) as number, c.oid::regclass as id, k.key,
        "postrider".mentions_sql(c.oid, c.relname, k.key, deletes) as query
      from pg_class c, lateral (select case when c.relname = 'event' then 'seq'
        when c.relname in ('job_attempt', 'job_step') then 'job_id'
        when c.relname in ('job', 'job_history', 'adoption_row', 'audit', 'endpoint', 'job_group') then 'id' end) k(key)
      where c.relnamespace = '"postrider"'::regnamespace and c.relkind in ('r', 'p') and not c.relispartition
        -- Copies that maintenance is moving hold nothing that their originals do not.
        and c.relname !~ '_[0-9]{8}') t
    where t.number >= place[1] and t.query is not null and pattern is not null order by t.number
  loop
    if source.number > place[1] then
      place := array[source.number, 0];
    end if;
    if source.key is not null then
      execute format('select %1$I from %2$s where %1$I > $1 order by 1 offset 1999 limit 1', source.key, source.id)
        into last using place[2];
    end if;
    execute source.query into mentions using pattern, w ->> 'tenant', place[2],
      coalesce(last, 9223372036854775807), not w ?| '{subject,payload}';
    if mentions = '{}' and last is not null then
      place[2] := last;
      return;
    end if;
    exit when mentions <> '{}';
  end loop;
  place := null;
end
$_$;

CREATE FUNCTION postrider.erasure_rules() RETURNS TABLE(source text, condition text, assignment text)
    LANGUAGE sql IMMUTABLE
    AS $_$ values
  -- A key's entry escapes a slash in its tenant, except in programs before schema 46.
  ('audit', $if$ $3 and (target = 'tenant/' || $1 or strpos(target || ',', ', tenant ' || $1 || ',') > 0
        or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any($4)
        or target in (select 'source/' || s.name collate "default" from "postrider".source s where s.tenant = $1))
      or target like 'subscription/%/%/%' and exists (
        select from substring(target from '^subscription/[^/]+/(.*)') rest,
          unnest(array[coalesce($1, split_part(rest, '/', 1)), replace(replace($1, '%', '%25'), '/', '%2F')]) tenant
        where case when $3 then starts_with(rest, tenant || '/') else rest = tenant || '/' || $2 end)$if$,
    $set$target = 'erased'$set$),
  ('audit', $if$ $3 and via = 'portal' and actor = 'tenant ' || $1 $if$, $set$actor = 'erased'$set$),
  ('applied', 'subscription_id = any($5)', null),
  ('alert', $if$ $3 and (details ->> 'tenant' = $1 or about = any($4))$if$, null),
  ('backlog_limit', $if$ $3 and scope = 'tenant' and name = $1 $if$, null),
  -- Emptying its range ends an unfinished replay.
  ('replay', $if$ last_seq >= 0 and case when $3 then tenant = $1 else key = $2 and coalesce(tenant = $1, true) end$if$,
    $set$key = 'erased', tenant = null, last_seq = -1, max_seq = -1$set$),
  ('endpoint', '$3 and tenant = $1', null),
  ('source', '$3 and tenant = $1', null),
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
  select case when dry_run and deletes then '{adopted,groups,skip,cancel,finished,waits,copies}'::text[]
      when dry_run then '{adopted,groups,skip,cancel,clear,finished,waits,copies}'
      else '{adopted,groups,skip,cancel,await,clear,await,finished,waits,copies,orphans}' end
    || case when deletes then '{delete,names}'::text[] end
$$;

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

CREATE FUNCTION postrider.event_json(e postrider.event) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
  select jsonb_build_object(
      'id', e.id, 'seq', e.seq, 'type', e.type, 'subject', e.subject, 'key', e.key, 'tenant', e.tenant,
      'occurred_at', e.occurred_at, 'headers', coalesce(e.headers::jsonb, '{}'))
    || case when e.body is null then jsonb_build_object('data', e.data)
       else jsonb_build_object('body', encode(e.body, 'hex'), 'content_type', e.content_type) end
$$;

CREATE FUNCTION postrider.events_at(bigint[], timestamp with time zone, timestamp with time zone) RETURNS SETOF postrider.event
    LANGUAGE sql STABLE
    AS $_$
  select * from "postrider".event e
  where e.seq = any((select $1)::bigint[]) and e.occurred_at between $2 and $3
    and e.occurred_at >= "postrider".planning_day(-7) and e.occurred_at < "postrider".planning_day(3)
  union all
  select * from "postrider".events_of_day($1, $2, $3)
  where $2 < "postrider".planning_day(-7) or $2 >= "postrider".planning_day(3)
$_$;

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

CREATE FUNCTION postrider.excuse_backlogs() RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  r record;
  live record;
  last_ids jsonb := '{}';
begin
  for r in
    select o.id, o.subscription_id, w.jobs, case
        when w.jobs <> greatest(o.unstarted, 0) or o.is_backfill and num_nonnulls(o.finished_at, o.paused_at) = 0
        then 2000000 else o.excused end as excused
    from "postrider".replay o join "postrider".subscription s on s.id = o.subscription_id
    cross join lateral (select count(*) from "postrider".job j
      where j.subscription_id = s.id and j.origin = 'replay' and j.attempt = 0) w(jobs)
    -- Without lanes, live jobs overtake those of any replay but a backfill.
    where (o.is_backfill or s.lane_by is not null)
      and (o.finished_at is null or o.unstarted <> 0 or o.excused <> 0)
    order by 4
  loop
    select count(*) as jobs, max(j.id) as last_id into live from (
      select unnest(coalesce((j.batch).ids, array[j.id])) as id from "postrider".job j
      where j.subscription_id = r.subscription_id and j.origin = 'fanout'
      order by j.id limit r.excused) j;
    last_ids := last_ids || jsonb_build_object(r.subscription_id, live.last_id);
    update "postrider".replay o set excused = live.jobs, unstarted = r.jobs
      where o.id = (select l.id from "postrider".replay l where l.id = r.id for no key update skip locked);
  end loop;
  return last_ids;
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
  -- Only single jobs pin events, because older programs delete those that no row names.
  if "postrider".split_period(lower_bound, upper_bound, 0) then
    return query select 'more', 0::bigint;
    return;
  end if;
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
    if "postrider".split_period(lower_bound, upper_bound, last_job) then
      return query select 'more', held;
      return;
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

CREATE FUNCTION postrider.feed_waits() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  if exists (select from "postrider".awaited_type t where t.kept_until > now()) then
    insert into "postrider".wait_feed (first_at, last_at, seqs)
    select min(f.occurred_at), max(f.occurred_at), array_agg(f.seq) from fanned f having count(*) > 0;
  end if;
  return null;
end
$$;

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
  path text := filter::text;
begin
  if event is null then
    -- Each event and each list of subscriptions prints the filter.
    return case when octet_length(path) > 16384 then
      'its numbers have too many digits when written out, as 1e131000 has'
      when ("postrider".filter_work(filter)).levels > 1 then
      'it nests recursive wildcards (`.**`), which takes too long'
      when ("postrider".filter_work(filter)).lists > 3 then
      'it compares the items of more than three lists with each other, which takes too long'
      when "postrider".filter_looks_around(filter) then
      'its `like_regex` uses lookaround (`(?=`) or a backreference (`\1`), which takes too long' end;
  elsif (path like '%.**%.**%' or path ~ '\?\(.*\$.*\?\(.*\$.*\?\(.*\$'
      or pg_column_size(event) > 2500 and path ~ '\?\(.*\$'
      or pg_column_size(event) > 25000 and path ~ '[=<>+*/%-] [$@(]')
    and "postrider".filter_takes_long(filter, event) then
    return 'filter: it would take too long, because it scans this event repeatedly';
  elsif pg_column_size(event) > 500 and path like '% like_regex %'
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

CREATE FUNCTION postrider.finish_groups(after bigint) RETURNS bigint
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  next record;
  seen integer := 0;
  until timestamptz := clock_timestamp() + interval '100 milliseconds';
begin
  for next in
    select g, (select true from "postrider".job j where j.id = g.awaited_job_id) is null as may_finish
    from "postrider".job_group g where g.finished_at is null and g.closed_at is not null and g.id > after
    order by g.id limit 1000
  loop
    seen := seen + 1;
    if next.may_finish then
      -- Counting is slow, so one engine does it.
      if not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || '.groups', 11)) then
        return after;
      end if;
      perform "postrider".try_finish_group(next.g);
    end if;
    if seen = 1000 or clock_timestamp() > until then
      return (next.g).id;
    end if;
  end loop;
  return 0;
end
$$;

CREATE FUNCTION postrider.finish_wait(w postrider.job_step, e postrider.event) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  result jsonb := case when e.seq is not null then "postrider".event_json(e) end;
begin
  update "postrider".job_step s
    set finished_at = clock_timestamp(), event_seq = e.seq, output = result, bytes = coalesce(octet_length(result::text), 0)
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null;
  return coalesce(result, 'null');
end
$$;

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

CREATE FUNCTION postrider.follow_batching() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  -- An older program has declared limits, which batches cannot have.
  if new.batch_max = old.batch_max
     and (new.lane_rate_jobs is not null or new.lane_by is not null and new.lane_on_failure is null) then
    new.batch_max := null;
  elsif (old.batch_max is null) <> (new.batch_max is null)
     and old.lane_by = 'key' and new.lane_by = 'key'
     and exists (select from "postrider".lane l where l.subscription_id = old.id and l.held in ('parked', 'paused')) then
    perform "postrider".refuse('PR002', 'batch',
      format('batch: cannot be switched on or off while %s has parked or paused keys', old.name),
      'Release them first; `postrider keys list` shows them.');
  end if;
  if (old.batch_max is null) <> (new.batch_max is null) and new.lane_on_failure is not null then
    new.lanes_change_up_to := nextval('"postrider".job_id_seq');
  elsif new.lanes_change_up_to < old.lanes_change_up_to then
    -- The last row that has not moved may be a batch.
    new.lanes_change_up_to := least(old.lanes_change_up_to, new.lanes_change_up_to + 1000);
  elsif old.lanes_change_up_to is not null and new.lanes_change_up_to is null and new.lane_on_failure is not null then
    -- A job that ran during the change may have parked its former lane. One that blocked its lane
    -- does so again with its next failure.
    with former as (
      delete from "postrider".lane l
      where l.subscription_id = old.id and l.held in ('parked', 'blocked')
        and l.id <> "postrider".lane_of(old.id, 'key', l.tenant, l.key)
      returning l.*, "postrider".lane_of(l.subscription_id, 'key', l.tenant, l.key) as new_id)
    insert into "postrider".lane as l (id, subscription_id, held, held_reason, held_job_id, held_at, held_until, tenant, key)
    select distinct on (f.new_id) f.new_id, old.id, f.held, f.held_reason, f.held_job_id, f.held_at, f.held_until, f.tenant, f.key
    from former f where f.held = 'parked'
    on conflict (id) do update set (held, held_reason, held_job_id, held_at, held_until, tenant, key, version) = (
      excluded.held, excluded.held_reason, excluded.held_job_id, excluded.held_at, excluded.held_until,
      excluded.tenant, excluded.key, l.version + 1);
  end if;
  return new;
end
$$;

CREATE FUNCTION postrider.follow_discard() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  s record;
  e "postrider".event;
begin
  if coalesce(new.origin, old.origin) = 'enqueue' then
    update "postrider".group_member m set ended_as = new.state
      where m.job_id = coalesce(new.id, old.id) and m.job_id > 0
        and (tg_op = 'INSERT' or exists (select from "postrider".job j where j.id = old.id));
  end if;
  -- No event looks at its wait again, until a retry continues that.
  update "postrider".job_step w set subject_hash = null where w.job_id = new.id and w.finished_at is null;
  -- A job whose filter failed has never run.
  if tg_op = 'DELETE' or new.state <> 'discarded' or new.started_at is null then
    return null;
  end if;
  select u.name, u.discard_event into s from "postrider".subscription u where u.id = new.subscription_id;
  if s.discard_event is null then
    return null;
  elsif new.event_seq is not null then
    select * into e from "postrider".event_at(new.event_seq, new.event_occurred_at);
    if not found or e.headers ?| '{postrider-discarded-job,postrider-erased}' then
      return null;
    end if;
  end if;
  perform "postrider".record_unchecked(s.discard_event, coalesce(e.subject, new.key, 'job:' || new.id),
    coalesce(e.key, new.key, 'job:' || new.id), new.tenant, coalesce(e.data, new.arguments), e.body, e.content_type,
    jsonb_build_object('postrider-discarded-job', new.id::text, 'postrider-discarded-from', s.name));
  return null;
end
$$;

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

CREATE FUNCTION postrider.group_status(name text, tenant text DEFAULT ''::text) RETURNS TABLE(state text, total bigint, unfinished bigint, completed bigint, discarded bigint, cancelled bigint)
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
  select case when g.finished_at is not null then 'finished' when g.closed_at is not null then 'closed' else 'open' end,
    c.total, c.total - c.completed - c.discarded - c.cancelled, c.completed, c.discarded, c.cancelled
  from "postrider".job_group g, jsonb_to_record(coalesce(g.counts, "postrider".count_group(g.id)))
    c(total bigint, completed bigint, discarded bigint, cancelled bigint)
  where g.name = $1 and g.tenant = $2
$_$;

CREATE FUNCTION postrider.highest_of(parent text, name text, days_max integer) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  part text;
  value bigint;
  highest bigint;
begin
  for part in select parent || '_default' union all
    (select p.name from "postrider".partitions_of(parent) p
     where pg_relation_size(to_regclass(format('%s.%I', '"postrider"', p.name))) > 0
     order by p.day desc limit days_max)
  loop
    begin
      execute format('select max(%I) from %s.%I', name, '"postrider"', part) into value;
    exception when undefined_table then
      continue; -- retention has just dropped it
    end;
    highest := greatest(highest, value);
  end loop;
  return highest;
end
$$;

CREATE FUNCTION postrider.highest_referred(sequence name) RETURNS bigint
    LANGUAGE sql
    AS $_$
  select case $1
    when 'endpoint_id_seq' then (
      select max(k.key::bigint) from (
        select j.key, j.subscription_id from "postrider".job j
        union select h.key, h.subscription_id from "postrider".job_history h
        union select r.key, null from "postrider".routing_history r where r.source = 'endpoint') k
      where k.key ~ '^[0-9]{1,18}$' and (k.subscription_id is null
        or k.subscription_id in (select s.id from "postrider".subscription s where s.name = 'webhook.delivery')))
    when 'replay_id_seq' then (select max(r.replay_id) from "postrider".replay_job r)
    when 'event_seq' then (select max(s.event_seq) from "postrider".job_step s)
    when 'job_id_seq' then greatest((select max(u.job_id) from "postrider".unique_key u),
      (select max(s.job_id) from "postrider".job_step s), (select max(m.job_id) from "postrider".group_member m where m.job_id > 0),
      (select max(a.job_id) from "postrider".job_attempt a), (select max(id) from "postrider".fanout f, unnest(f.job_ids) id))
    end
$_$;

CREATE TABLE postrider.job_group (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    closed_at timestamp with time zone,
    finished_at timestamp with time zone,
    awaited_job_id bigint,
    tenant text NOT NULL,
    name text NOT NULL,
    type text COLLATE pg_catalog."C",
    counts jsonb,
    CONSTRAINT a_closed_group_has_a_type CHECK (((closed_at IS NULL) = (type IS NULL)))
);

CREATE FUNCTION postrider.hold_group(tenant text, name text) RETURNS postrider.job_group
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  held "postrider".job_group;
begin
  perform "postrider".check_text('group', $2, 1024, null), "postrider".check_text('tenant', $1, 255, null);
  loop
    select * into held from "postrider".job_group g where g.tenant = $1 and g.name = $2 for key share;
    if found then
      return held;
    end if;
    insert into "postrider".job_group (tenant, name) values ($1, $2) on conflict do nothing;
  end loop;
end
$_$;

CREATE FUNCTION postrider.hold_job(job_id bigint, token bigint) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  tenant text;
begin
  for try in 1..2 loop
    select j.tenant into tenant from "postrider".job j
      where j.id = $1 and j.lease_token = $2 and j.batch_size is null for share;
    if found then
      return tenant;
    end if;
    perform "postrider".split_whole($1, $2);
  end loop;
  perform "postrider".refuse_stale($1, $2);
end
$_$;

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

CREATE FUNCTION postrider.installed_version() RETURNS integer
    LANGUAGE sql
    RETURN 56;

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
  select ($2 = $1 ->> 'tenant' or not $1 ? 'tenant') and (not $1 ?| '{subject,payload}' or $1 ->> 'subject' in ($3, $4)
    or $1 ? 'payload' and ($5 @> ($1 -> 'payload')
      or $6 ->> 'postrider-erased' = "postrider".erasure_mark($1)))
$_$;

CREATE FUNCTION postrider.is_short(data jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select pg_column_size($1) <= 1536 and pg_column_compression($1) is null
    and octet_length($1::text) <= 1024
$_$;

CREATE FUNCTION postrider.is_stuck(lane_id bigint, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  return exists (select from "postrider".lane l where l.id = $1 and l.held is not null) or coalesce((
    select j.state = 'pending' and j.due_at > $2
      and (j.attempt > 0 or (select true from "postrider".job_step s where s.job_id = j.id and s.finished_at is null limit 1))
    from "postrider".job j
    where j.lane_id = $1 and j.place is not null order by j.place, j.id limit 1), false);
end
$_$;

CREATE FUNCTION postrider.is_too_new(w jsonb, seq bigint, headers jsonb) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $2 > ($1 -> 'last_seq')::bigint and ($3 ?| '{postrider-discarded-job,postrider-erased}') is not true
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

CREATE FUNCTION postrider.job_status(job_id bigint, tenant text DEFAULT ''::text, kind text DEFAULT NULL::text) RETURNS TABLE(state text, attempt integer, progress jsonb, waits_in text, output jsonb, error text)
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  return query
  select j.state::text, j.attempt, (select p.output from "postrider".job_step p where p.job_id = $1 and p.name = ''),
    (select w.name::text collate "default" from "postrider".job_step w
      where w.job_id = $1 and w.finished_at is null and j.state = 'pending' order by w.started_at desc limit 1),
    j.output, case when j.state <> 'completed' then j.last_error end
  from (
    select u.subscription_id, u.tenant, u.state, u.attempt, null::jsonb as output, u.last_error
    from "postrider".job u where u.id = $1
    union all
    select h.subscription_id, h.tenant, h.state, h.attempt, h.output, h.last_error
    from "postrider".job_history h where h.id = $1 limit 1) j
  join "postrider".subscription s on s.id = j.subscription_id
  where j.tenant = $2 and s.source = 'enqueue' and not "postrider".is_own(s.name) and coalesce(s.name = $3, true);
end
$_$;

CREATE FUNCTION postrider.jobs_of_rows(row_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE STRICT
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
begin
  return array(select unnest(coalesce((j.batch).ids, array[j.id])) from "postrider".job j where j.id = any(row_ids));
end
$$;

CREATE FUNCTION postrider.join_groups(jobs jsonb, ids bigint[], found_ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  joining record;
  held "postrider".job_group;
begin
  for joining in
    select coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'group' as name, array_agg(ids[e.place]) as ids
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    where e.job ->> 'group' is not null group by 1, 2 order by 1, 2
  loop
    held := "postrider".hold_group(joining.tenant, joining.name);
    if held.finished_at is not null then
      perform "postrider".refuse('PR002', 'group', format('group: %s has finished', to_json(held.name)),
        'Use a new name for a new group.');
    end if;
    insert into "postrider".group_member (group_id, job_id, was_found)
      select held.id, i.id, i.id = any(found_ids) from unnest(joining.ids) i(id) on conflict do nothing;
  end loop;
end
$$;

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

CREATE FUNCTION postrider.judge_wait(w postrider.job_step, at timestamp with time zone, OUT verdict text, OUT event postrider.event) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
begin
  verdict := case when w.due_at <= at then 'over' else 'waiting' end;
  if w.type is null then
    return;
  elsif exists (select from "postrider".awaited_type t where t.type = w.type and t.unread_seq is not null) then
    verdict := 'unknown';
    return;
  elsif verdict = 'waiting'
      and not exists (select from "postrider".listed_event x where x.subject_hash = w.subject_hash) then
    return;
  end if;
  event := "postrider".awaited_event(w, verdict = 'over');
  if event.seq is not null then
    verdict := 'over';
  elsif verdict = 'over' and w.due_at >= least(
      (select min(o.occurred_at) from (select * from "postrider".owed order by seq limit 100) o),
      (select min(f.first_at) from "postrider".wait_feed f)) then
    verdict := 'unknown';
  end if;
end
$$;

CREATE FUNCTION postrider.keep_batches_whole(whole boolean) RETURNS text
    LANGUAGE sql
    AS $$
  select set_config('postrider.batches', case when whole then 'whole' else '' end, true)
$$;

CREATE FUNCTION postrider.keep_reserved_subscription() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
  raise check_violation using message = format('%s is Postrider''s own: webhooks would stop without it', old.name);
end
$$;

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

CREATE FUNCTION postrider.keep_tenant_description() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  -- That portal's form starts with the old text, and may lose some of its white space.
  note text := regexp_replace(nullif(old.description, old.tenant_description), '[[:space:]]', '', 'g');
  written text := regexp_replace(new.description, '[[:space:]]', '', 'g');
begin
  -- The operator's note came back, shortened or with an addition.
  if note <> '' and (strpos(note, written) > 0 or strpos(written, note) > 0) then
    return null;
  end if;
  -- The entry for the very first endpoint commits just before the endpoint does.
  execute format($copy$update %1$I.endpoint set tenant_description = nullif($2, '')
      where id = $1 and exists (
        select from %1$I.audit a where a.target = 'endpoint/' || $1 and a.via = 'portal'
          and case when $3 then a.action = 'endpoint.create' and a.at > now() - interval '1 minute'
            else a.action = 'endpoint.update' and a.xmin = pg_current_xact_id()::xid end)$copy$,
      tg_table_schema)
    using new.id, new.description, tg_op = 'INSERT';
  return null;
end
$_$;

CREATE FUNCTION postrider.key_hashes(postrider.job_batch) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  return array(select "postrider".lane_of(0, 'key', e.tenant, e.key, false)
    from "postrider".members($1) m cross join "postrider".event_at(m.event_seq, m.event_occurred_at) e);
end
$_$;

CREATE FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) RETURNS bigint
    LANGUAGE plpgsql STABLE COST 10
    AS $_$
declare
  is_batched boolean := $2 = 'key' and "postrider".shares_lanes($1);
begin
  return "postrider".lane_of($1, $2, $3, $4, is_batched);
end
$_$;

CREATE FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text, is_batched boolean) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  select case lane_by
    when 'key' then hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
        & case when is_batched then 15 else -1 end
      | case when is_batched then subscription_id::bigint << 32 else 0 end
    when 'tenant' then hashtextextended(tenant, subscription_id)
    when 'subscription' then subscription_id end
$$;

CREATE FUNCTION postrider.lanes_to_claim(first_lane bigint, most bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return greatest(1, most / coalesce((
    select j.batch_size from "postrider".job j where j.lane_id = first_lane and j.place is not null
    order by j.place, j.id limit 1), 1));
end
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

CREATE FUNCTION postrider.list_fanned_events() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  f "postrider".wait_feed;
  budget integer := 10000;
begin
  for f in select * from "postrider".wait_feed order by id limit 200 loop
    with awaited as materialized (
      select "postrider".subject_hash(e.tenant, e.type, e.subject) as hash, e.occurred_at, e.seq
      from "postrider".events_at(f.seqs, f.first_at, f.last_at) e
      where (e.type in (select t.type from "postrider".awaited_type t where t.kept_until > now())) is true
    ), listed as (
      insert into "postrider".listed_event table awaited on conflict do nothing
    ), called as (
      insert into "postrider".wait_call (subject_hash)
      select distinct a.hash from awaited a
      where (select true from "postrider".job_step s where s.subject_hash = a.hash and s.finished_at is null limit 1)
    )
    delete from "postrider".wait_feed d where d.id = f.id;
    budget := budget - greatest(cardinality(f.seqs), 50);
    exit when budget <= 0;
  end loop;
  return budget <= 0;
end
$$;

CREATE FUNCTION postrider.list_past_events() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  t "postrider".awaited_type;
begin
  select * into t from "postrider".awaited_type a where a.unread_seq is not null limit 1 for no key update skip locked;
  if not found then
    return false;
  end if;
  with scanned as materialized (
    select e.seq, e.occurred_at, case when e.type = t.type then "postrider".subject_hash(e.tenant, e.type, e.subject) end as hash
    from "postrider".event e where e.seq <= t.unread_seq order by e.seq desc limit 10000
  ), listed as (
    insert into "postrider".listed_event select s.hash, s.occurred_at, s.seq from scanned s where s.hash is not null
    on conflict do nothing
  )
  update "postrider".awaited_type a set unread_seq = (select min(s.seq) - 1 from scanned s having count(*) = 10000)
    where a.type = t.type;
  return true;
end
$$;

CREATE FUNCTION postrider.load_steps(job_id bigint, token bigint) RETURNS TABLE(name text, output jsonb)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
begin
  if not exists (select from "postrider".job j where j.id = $1 and j.lease_token = $2 and j.batch_size is null) then
    perform "postrider".hold_job($1, $2);
  end if;
  return query select s.name::text collate "default", coalesce(s.output, 'null') from "postrider".job_step s
    where s.job_id = $1 and s.name <> '' and s.finished_at is not null;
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
      including indexes including storage,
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
  perform "postrider".keep_batches_whole(true);
  -- Deleting through the parent does not fire `protect_retained`.
  execute format('with moved as (delete from %1$s.%2$I where %3$s returning *)
      insert into %1$s.%4$I select * from moved',
    '"postrider"', parent, in_range, child);
  get diagnostics rows_moved = row_count;
  perform "postrider".keep_batches_whole(false);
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
  if net_is_full and not exists (select from "postrider".days_apart()) then
    net_is_full := coalesce("postrider".net_days() <> '{}', false);
    -- Until the rest can leave together, one retained day moves per call.
    if not net_is_full and retained_day is null then
      select e.occurred_at::date into retained_day from "postrider".event_default e
      where e.occurred_at >= at - ("postrider".retention_range()).longest
      group by 1 having count(*) <= 5000 order by count(*) desc limit 1;
    end if;
  end if;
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
  excused jsonb;
  backlogs jsonb;
begin
  if first_due_at is null or first_due_at > at
     or not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || ' backlogs', 11)) then
    return first_due_at is not null;
  end if;
  select s.last_value - (not s.is_called)::integer into last_seq from "postrider".event_seq s;
  excused := "postrider".excuse_backlogs();
  with unfinished as (
    (select o.seq, o.occurred_at from "postrider".owed o order by o.seq desc limit 2000000)
    union
    -- Work that is held for its tenant's move cannot be done, and must not stop other tenants.
    (select f.seq, f.occurred_at from "postrider".fanout_failure f
     where f.is_behind or f.retry_at is distinct from 'infinity' order by f.seq desc limit 2000000)
    union
    -- Replays and redeliveries must not stop business writes.
    (select unnest(coalesce((j.batch).seqs, array[j.event_seq])),
       unnest(coalesce((j.batch).times, array[j.event_occurred_at])) from "postrider".job j
     where j.origin = 'fanout' and j.id > coalesce((excused ->> j.subscription_id::text)::bigint, 0)
       -- Nor must suspended jobs, which may be waiting for those writes.
       and j.due_at < (select "postrider".tenant_horizon())
       and (j.due_at <= now()
         or (select true from "postrider".job_step s where s.job_id = j.id and s.finished_at is null limit 1) is null)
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
    due_at = started_at + greatest(interval '1 second', least(20 * (clock_timestamp() - started_at), '4 minutes')),
    is_refusing = m.backlog >= l.backlog_max or l.is_refusing and m.backlog > 0.9 * l.backlog_max
  from measured m where l.scope = m.scope and l.name = m.name;
  perform "postrider".mark_limited_types();
  return true;
end
$$;

CREATE FUNCTION postrider.members(postrider.job_batch) RETURNS TABLE(id bigint, event_seq bigint, event_occurred_at timestamp with time zone, tenant text)
    LANGUAGE sql STABLE
    AS $_$
  select m.*, coalesce((select e.tenant::text from "postrider".event_at(m.seq, m.at) e), '')
  from (select unnest($1.ids) as id, unnest($1.seqs) as seq, unnest($1.times) as at) m
$_$;

CREATE FUNCTION postrider.mention_pattern(w jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  with leaf as (
    select v #>> '{}' as name
    from jsonb_path_query(w -> 'payload', 'strict $.** ? (@.type() != "object" && @.type() != "array")') v
  ), names as (
    select w ->> 'subject' as name
    union all
    select min(name) from leaf having count(*) = 1
    union all
    select w ->> 'tenant' where (w -> 'delete')::boolean and not w ?| '{subject,payload}'
  )
  -- A word also begins after the `\n` of a JSON string, and after an escaped byte. An address is the
  -- same in any case and within a file's name, while `acme-2` and `acme/eu` are other tenants.
  select case when bool_or(k.is_address) then '(?i)' else '' end || string_agg(
    format('(?:^|[^[:alnum:]%1$s]|\\[nrt]|\\[0-7]{3})%2$s(?![[:alnum:]%1$s]%3$s)',
      case when not k.is_address then '_-' end, regexp_replace(form, '[][\\^$.|?*+(){}]', '\\\&', 'g'),
      case when not w ?| '{subject,payload}' then '|/[[:alnum:]]' end), '|')
  from names, lateral (select name like '%@%') k(is_address),
    lateral (select name union select substring(to_json(name)::text from '^"(.*)"$')
      union select encode(convert_to(name, 'UTF8'), 'escape')) f(form)
  where length(name) >= 4 and name !~ '^[-+.0-9]+$'
$_$;

CREATE FUNCTION postrider.mentions_sql(source regclass, name text, key text, deletes boolean) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format('select array(select concat(%L, '' '' || %s, '': '', c.name) from %s t '
      'cross join lateral (values %s) c(name, value) where %s and %s and c.value ~ $1 limit 10)',
    name, coalesce('t.' || key, 'null'), source,
    string_agg(format(case when a.atttypid = 'bytea'::regtype then '(%L, encode(t.%1$I, ''escape''))'
      when name = 'job_step' and not deletes
        then '(%L, case when t.event_seq is null then t.output else t.output - ''{subject,key,tenant,type}''::text[] end::text)'
      else '(%L, t.%1$I::text collate "default")' end, a.attname), ', '),
    coalesce('t.' || key || ' > $3 and t.' || key || ' <= $4', 'true'),
    case when name = 'job_attempt' then format('coalesce(coalesce(
        (select j.tenant from %1$s.job j where j.id = t.job_id),
        (select h.tenant from %1$s.job_history h where h.id = t.job_id limit 1)) = $2, true)', '"postrider"')
      when name = 'audit' then 't.target not like ''subscription/%/%/%'''
      when name = 'routing_history' then 'coalesce(t.settings ->> ''tenant'' = $2, true)'
      -- A row that could not be read has no tenant.
      when name = 'adoption_row' then '(t.subject is null or coalesce(t.tenant = $2, true))'
      when exists (select from pg_attribute n where n.attrelid = source and n.attname = 'tenant')
        then 'coalesce(t.tenant in ($2, case when $5 then '''' else $2 end), true)'
      else 'true' end)
  from pg_attribute a join pg_type y on y.oid = a.atttypid
  where a.attrelid = source and a.attnum > 0 and not a.attisdropped
    and (a.attname in ('data', 'body', 'headers', 'arguments', 'output', 'error', 'last_error', 'report',
        'held_reason', 'filter_error', 'problem') or (name, a.attname) = ('adoption_row', 'source')
      or deletes and (y.typcategory = 'S' or y.typname in ('jsonb', 'jsonpath', '_text'))
        -- These have Postrider's own words, which a tenant may happen to be called.
        and a.attname not in ('action', 'backoff', 'catch_up', 'cause', 'counts', 'discard_event', 'end_reason', 'file', 'format',
          'glob', 'globs', 'declared_globs', 'include', 'lane_by', 'lane_on_failure', 'outcome', 'phase', 'queue',
          'login_secrets', 'oauth_client_auth',
          'result', 'role', 'schema_check', 'schema_name', 'scope', 'section', 'sink', 'source', 'type', 'via')
        and name not in ('migration', 'queue', 'source_outcome'))
  having count(*) > 0
$_$;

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

CREATE FUNCTION postrider.move_faults() RETURNS TABLE(fault text, name text)
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    SET lock_timeout TO '1s'
    AS $$
  select 'sequence', c.relname::text from "postrider".sequences_behind(2) s join pg_class c on c.oid = s.sequence
  union all
  select 'row', t.name from (values
    ('setting', exists (select from "postrider".setting)), ('routing', exists (select from "postrider".routing)),
    ('access_key', exists (select from "postrider".access_key))) t(name, has_row) where not t.has_row
  union all
  select distinct u.kind, u.relation::text from "postrider".unlisted_triggers() u
  union all
  select * from "postrider".citus_faults()
  union all
  select case when m.started_at < now() - interval '1 hour' then 'tenant_late' else 'tenant' end,
    format('%s from %s to %s', to_json(m.tenant), m.source, m.target) from "postrider".tenant_move m where m.finished_at is null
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

CREATE FUNCTION postrider.net_days() RETURNS date[]
    LANGUAGE plpgsql STABLE
    AS $$
declare
  days date[];
begin
  with day as (
    select e.occurred_at::date as day, count(*) as events,
      sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))) as bytes
    from "postrider".event_default e group by 1
  ), chosen as (
    (select d.day from day d
     where d.events > 1000 or d.day >= (now() - ("postrider".retention_range()).longest)::date
     order by d.day = current_date desc, d.events desc limit 30)
    union
    select d.day from day d where d.events > 5000 and d.day >= (now() - ("postrider".retention_range()).longest)::date
  )
  select array(table chosen) into days from day d where d.day not in (table chosen)
  having coalesce(sum(d.events), 0) <= 10000 and coalesce(sum(d.bytes), 0) <= 2e7;
  return days;
end
$$;

CREATE FUNCTION postrider.next_batches(source text, after bigint, most bigint, OUT ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  -- Up to 1,000 of their jobs may lie before that range, and as many beyond the next batch's first.
  execute format('select array(select b.id from (
      select j.id, sum(j.batch_size) over (order by j.id) - j.batch_size as before from %s.%I j
      where j.batch_size is not null and j.id > greatest($1, 0) - 1000 order by j.id limit $2 + 1000) b
    where b.before < $2 + 2000)', '"postrider"', source) into ids using after, most;
end
$_$;

CREATE FUNCTION postrider.next_step_check(at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return date_trunc('day', at, 'UTC') + interval '25 hours' + (select s.completed_retention from "postrider".setting s);
end
$$;

CREATE FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  -- An engine may call this function, but must not record the application's events.
  if starts_with($1, 'postrider.') is not true then
    raise insufficient_privilege using message = 'notice records only the types postrider.*';
  end if;
  perform "postrider".record_unchecked($1, $2, $2, $3, $4, null, null, null);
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

CREATE FUNCTION postrider.past_events(after bigint, up_to bigint, since timestamp with time zone, until timestamp with time zone, types text[], of_tenant text, filter jsonpath) RETURNS TABLE(seq bigint, occurred_at timestamp with time zone, tenant text, subject text, key text, fanned_out_at timestamp with time zone, routing_version bigint, subscription_ids integer[], verdict text)
    LANGUAGE sql STABLE
    AS $$
  select e.seq, e.occurred_at, e.tenant::text, e.subject::text, e.key::text,
    f.fanned_out_at, f.routing_version, f.subscription_ids,
    case when filter is not null then
      "postrider".filter_verdict(filter, jsonb_build_object('id', e.id, 'type', e.type,
        'tenant', e.tenant, 'subject', e.subject, 'key', e.key, 'occurred_at', e.occurred_at,
        'data', e.data, 'headers', coalesce(e.headers, '{}'))) end
  from "postrider".event e
  join "postrider".fanout f on f.seq = e.seq and f.seq > after and f.seq <= up_to
    and f.occurred_at >= since and f.occurred_at < until
  where e.seq > after and e.seq <= up_to and e.occurred_at >= since and e.occurred_at < until
    and e.type = any(types) and (of_tenant is null or e.tenant = of_tenant)
    and not f.skipped and e.headers -> 'postrider-erased' is null
$$;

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

CREATE FUNCTION postrider.place_retried_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if "postrider".shares_lanes(old.subscription_id) then
    update "postrider".job j set place = least(j.place, (
      select min(o.place) from (
        select * from "postrider".job o where o.lane_id = j.lane_id and o.place < j.place
        order by o.place desc, o.id desc limit 1000) o
      left join "postrider".members(o.batch) m on true
      where o.id > j.id and coalesce(m.event_seq, o.event_seq) > j.event_seq and (
          select array[e.tenant::text, e.key] from "postrider".event_at(
            coalesce(m.event_seq, o.event_seq), coalesce(m.event_occurred_at, o.event_occurred_at)) e)
        = (select array[e.tenant::text, e.key] from "postrider".event_at(old.event_seq, old.event_occurred_at) e)))
    where j.id = old.id;
  end if;
  return null;
end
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

CREATE FUNCTION postrider.record_incoming(source text, revision uuid, sender_id bytea, type text, subject text, data jsonb, body bytea, content_type text, headers jsonb) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  tenant text := (select s.tenant from "postrider".source s where s.name = $1 and s.revision = $2);
  hash bytea := sha256(convert_to($1 || ' ', 'UTF8') || $3);
  prefix text := 'incoming.' || $1;
  is_checked boolean;
  seq bigint;
  occurred_at timestamptz;
begin
  if tenant is null then
    return null;
  end if;
  -- The transaction id first, the sequence second, as in `record`.
  seq := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();
  if not "postrider".claim_record_key(overlay(left(encode(hash, 'hex'), 32) placing '8' from 13)::uuid,
      hash, seq, occurred_at, null) then
    return 'duplicate';
  end if;
  type := prefix || '.' || $4;
  select t.is_limited or t.rules is not null into is_checked from "postrider".event_type t where t.type = $4;
  if not found then
    if (select count(*) from "postrider".event_type t where t.type > prefix || '.' and t.type < prefix || '/') >= 1000 then
      type := prefix || '.other';
      select true into is_checked from "postrider".event_type t where t.type = $4;
    end if;
  end if;
  subject := "postrider".watch_fit($5, 1024);
  data := "postrider".checked_data($4, $5, coalesce($6, '{}'), null, tenant, null, $7, $8, null);
  if is_checked then
    perform "postrider".check_unfit($4, $6, null);
  end if;
  if is_checked is not false then
    perform "postrider".check_backlog($4, tenant, seq, null);
  end if;
  insert into "postrider".event as e (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    values (seq, occurred_at, "postrider".event_id(occurred_at), tenant, $4, $5, $5, $6, $7, $8, $9);
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
  perform "postrider".wake_relay('owed');
  return 'recorded';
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
    select e.place::integer, e.seq, e.occurred_at, e.chosen_id,
      coalesce(e.chosen_id, "postrider".event_id(e.occurred_at)) as id,
      e.event ->> 'type' as type, e.event ->> 'subject' as subject, e.event ->> 'key' as key,
      coalesce(e.event ->> 'tenant', '') as tenant,
      case when e.event ->> 'body' is null then coalesce(e.event -> 'data', '{}') end as data,
      decode(e.event ->> 'body', 'hex') as body, e.event ->> 'content_type' as content_type,
      nullif(nullif(e.event -> 'headers', 'null'), '{}') as headers
    from (
      select e.*, nextval('"postrider".event_seq') as seq, clock_timestamp() as occurred_at,
        (e.event ->> 'id')::uuid as chosen_id
      from jsonb_array_elements(events) with ordinality e(event, place)) e
  ), claimed as (
    insert into "postrider".record_key (id, content_hash, seq, occurred_at)
    select b.chosen_id,
      "postrider".content_hash(b.type, b.subject, b.data, b.key, b.tenant, b.headers, b.body, b.content_type),
      b.seq, b.occurred_at
    from batch b where b.chosen_id is not null
    on conflict do nothing
    returning seq
  ), new as not materialized (
    select b.*, b.chosen_id is null or b.seq in (select c.seq from claimed c) as is_new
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

CREATE FUNCTION postrider.record_unchecked(type text, subject text, key text, tenant text, data jsonb, body bytea, content_type text, headers jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  -- The transaction id first, the sequence second, as in `record`.
  seq bigint := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  occurred_at timestamptz := clock_timestamp();
begin
  insert into "postrider".event as e (seq, occurred_at, id, type, subject, key, tenant, data, body, content_type, headers)
    values (seq, occurred_at, "postrider".event_id(occurred_at), $1, $2, $3, $4, $5, $6, $7, $8);
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
  perform "postrider".wake_relay('owed');
end
$_$;

CREATE FUNCTION postrider.recorded() RETURNS jsonb
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(jsonb_agg("postrider".event_json(e) order by e.seq), '[]') from "postrider".event e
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

CREATE FUNCTION postrider.refuse_stale(job_id bigint, token bigint) RETURNS void
    LANGUAGE sql
    AS $_$
  select "postrider".refuse('PR005', 'token', format('job %s is no longer held under token %s', $1, $2),
    'Its lease was lost; another worker has the job or has settled it. Roll back.')
$_$;

CREATE FUNCTION postrider.relation_named(schema_name text, table_name text) RETURNS regclass
    LANGUAGE sql STABLE
    AS $_$
  select c.oid::regclass from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where n.nspname = $1 and c.relname = $2 and c.relkind in ('r', 'p', 'v', 'f')
$_$;

CREATE FUNCTION postrider.repair_move() RETURNS SETOF text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $$
declare
  is_behind boolean := exists (select from "postrider".sequences_behind(2));
begin
  if is_behind then
    return query select format('advanced the sequence %s to %s', s.sequence, setval(s.sequence, s.highest))
      from "postrider".sequences_behind(null) s;
    -- Older events may have been applied and forgotten.
    perform setval('"postrider".inbox_floor',
        greatest(f.last_value, (now() - s.inbox_retention)::date - date '1970-01-01'))
      from "postrider".inbox_floor f, "postrider".setting s;
  end if;
  -- A relay would wait for a transaction that this server has not begun, and pass over its events.
  update "postrider".session s set floor = null where s.floor is not null and (is_behind or exists (
    select from generate_series(2, cardinality(s.floor), 2) p
    where case when s.floor[p] >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint
      then s.floor[p] > pg_current_xact_id()::text::bigint end));
  if found then
    return next 'discarded a relay''s checkpoint from another server';
  end if;
end
$$;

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
    stuck bigint DEFAULT 0 NOT NULL,
    excused bigint DEFAULT 0 NOT NULL,
    unstarted bigint DEFAULT '-1'::integer NOT NULL,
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
    SET plan_cache_mode TO 'force_custom_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  size integer := (
    select case when s.filter is null then 10000 else 500 end
    from "postrider".subscription s where s.id = r.subscription_id);
  day record;
  next_seq bigint;
begin
  for day in
    select * from jsonb_to_recordset(r.days) d(starts timestamptz, ends timestamptz, first bigint, last bigint)
    where d.last > r.after_seq order by d.first
  loop
    exit when day.first >= next_seq or next_seq = r.after_seq + 1;
    next_seq := least(next_seq, case when day.first > r.after_seq then day.first else (
      select e.seq from "postrider".event e
      where e.occurred_at >= day.starts and e.occurred_at < day.ends and e.seq > r.after_seq
      order by e.seq limit 1) end);
  end loop;
  return (
    select least(r.last_seq, next_seq - 1 + size,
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
    select e.seq, e.occurred_at, e.tenant, e.key, e.verdict as failure
    -- The settings above force a merge join of two index ranges, whatever the statistics say.
    from "postrider".past_events(r.after_seq, batch_end, lower_bound, upper_bound, types, s.tenant, s.filter) e
    where (r.key is null or e.key = r.key) and (r.tenant is null or e.tenant = r.tenant)
      and e.routing_version < r.routing_version
      and (not r.missed_only or s.id <> all(e.subscription_ids) and (
        select true from "postrider".replay_job j where j.event_seq = e.seq and not j.is_cancelled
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

CREATE FUNCTION postrider.replay_recount(r postrider.replay, at timestamp with time zone) RETURNS postrider.replay
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if (select s.lane_by is null from "postrider".subscription s where s.id = r.subscription_id) then
    select count(*), 0 into r.backlog, r.stuck from "postrider".replay_backlog(r);
    return r;
  end if;
  select coalesce(sum(l.jobs), 0), coalesce(sum(l.jobs - 1) filter (
      where l.jobs > 1 and "postrider".is_stuck(l.lane_id, at)), 0)
  into r.backlog, r.stuck from (
    select (select j.lane_id from "postrider".job j where j.id = b.id) as lane_id, count(*) as jobs
    from "postrider".replay_backlog(r) b(id) group by 1) l;
  return r;
end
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
  stuck bigint;
begin
  with wanted as materialized (
    select e.*, nextval('"postrider".job_id_seq') as job_id,
      "postrider".lane_of(s.id, s.lane_by, e.tenant, e.key, s.batch_max is not null) as lane_id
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
  select count(*), case when count(*) = most then max(w.seq) else batch_end end, (
    select coalesce(sum(l.jobs - 1), 0) from (
      select n.lane_id, count(*) as jobs from wanted n where n.failure is null group by 1 offset 0) l
    where l.jobs > 1 and l.lane_id is not null and not r.is_backfill and "postrider".is_stuck(l.lane_id, at))
  into created, r.after_seq, stuck from wanted w;
  r.stuck := r.stuck + stuck;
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
  rests_until timestamptz;
begin
  if r.phase = 'counting' then
    r.measured_since := at;
    r.due_at := at;
    return "postrider".replay_count(r);
  end if;
  -- A large backlog is counted only when the result matters.
  if r.backlog > 0 and (r.backlog <= 1000 or r.phase = 'finishing' or case r.stuck
    when 0 then r.backlog + most > r.backlog_max else r.backlog - r.stuck > r.backlog_max * 0.9 end)
  then
    r := "postrider".replay_recount(r, at);
    -- Nothing limits the number of stuck jobs, so counting them takes a rest in proportion.
    rests_until := at + r.stuck * interval '10 microseconds';
  end if;
  if r.after_seq < r.last_seq and r.backlog - r.stuck <= r.backlog_max * 0.9 then
    r := "postrider".replay_send(r, least(most, r.backlog_max - r.backlog + r.stuck), at);
  else
    -- The longer nothing has changed, and the more a count costs, the rarer the checks.
    r.due_at := at + least(interval '1 second',
      interval '20 milliseconds' + (at - r.advanced_at) / 2 + r.backlog * interval '10 microseconds');
  end if;
  r.due_at := greatest(r.due_at, rests_until);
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

CREATE FUNCTION postrider.report_progress(job_id bigint, token bigint, progress jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  job_tenant text := "postrider".hold_job($1, $2);
begin
  if not "postrider".is_short($3) then
    perform "postrider".refuse('PR002', 'progress', 'progress: is longer than 1024 bytes');
  end if;
  insert into "postrider".job_step (job_id, name, tenant, started_at, finished_at, check_at, output)
    values ($1, '', job_tenant, now(), now(), "postrider".next_step_check(now()), $3)
    on conflict on constraint a_step_is_stored_once do update set finished_at = now(), output = $3;
end
$_$;

CREATE FUNCTION postrider.require_test_database() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if current_database() !~* '(^|[^a-z])test(s|ing)?([^a-z]|$)|^t_[0-9a-f]{16}$' then
    perform "postrider".refuse('PR002', 'database', format('%I is not a test database', current_database()),
      'Use a database with the word "test" in its name, such as shop_test.');
  end if;
end
$_$;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY LIST (state);
ALTER TABLE ONLY postrider.job_history ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE FUNCTION postrider.restore_completed(b postrider.job_history, chosen bigint[], omitted bigint) RETURNS void
    LANGUAGE sql
    AS $$
  insert into "postrider".job_history (id, event_seq, event_occurred_at, tenant, batch_size, batch, finished_at,
    started_at, created_at, session_id, subscription_id, attempt, extra_attempts, state, origin, priority)
  select p.*, b.finished_at, b.started_at, b.created_at, b.session_id, b.subscription_id, b.attempt,
    b.extra_attempts, b.state, b.origin, b.priority
  from "postrider".batch_parts(b.batch, chosen, 1) p where p.id is distinct from omitted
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

CREATE FUNCTION postrider.row_of(job_id bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
begin
  return coalesce((
    select h.id from "postrider".job_history h
    where h.state = 'completed' and h.batch_size is not null and h.id < $1 and h.id > greatest($1, 0) - 1000
      and $1 = any((h.batch).ids)
    order by h.id desc limit 1), "postrider".unfinished_row_of($1));
end
$_$;

CREATE FUNCTION postrider.rows_at_once(lane bigint, most bigint) RETURNS integer
    LANGUAGE plpgsql STABLE
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  j record;
  fitting integer := 0;
  room bigint := most;
  first "postrider".job_batch;
  keys bigint[];
  own bigint[];
begin
  for j in
    select coalesce(o.batch_size, 1) as jobs, o.last_error is not null as has_failed,
      coalesce(o.batch, (array[o.id], array[o.event_seq], array[o.event_occurred_at])::"postrider".job_batch) as batch
    from "postrider".job o where o.lane_id = lane and o.place is not null order by o.place, o.id
  loop
    room := room - j.jobs;
    exit when room < 0 or j.has_failed;
    -- Most claims end at the second row, and so read no key.
    if fitting = 0 then
      first := j.batch;
    else
      keys := coalesce(keys, "postrider".key_hashes(first));
      own := "postrider".key_hashes(j.batch);
      exit when keys && own;
      keys := keys || own;
    end if;
    fitting := fitting + 1;
  end loop;
  return greatest(fitting, 1);
end
$$;

CREATE FUNCTION postrider.rows_to_claim(subscription integer, of_priority integer, since timestamp with time zone, until timestamp with time zone, most bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  due no scroll cursor for
    select case when j.last_error like 'attempt % died with its process %' then most else coalesce(j.batch_size, 1) end
    from "postrider".job j
    where j.subscription_id = subscription and j.priority = of_priority and j.state = 'pending'
      and j.due_at between since and until
    order by j.due_at, j.id for no key update skip locked;
  jobs bigint;
  room bigint := most;
  fitting bigint := 0;
begin
  open due;
  while room > 0 loop
    fetch due into jobs;
    exit when not found or jobs > room and fitting > 0;
    room := room - jobs;
    fitting := fitting + 1;
  end loop;
  close due;
  return fitting;
end
$$;

CREATE FUNCTION postrider.save_step(job_id bigint, token bigint, name text, output jsonb DEFAULT NULL::jsonb, duration interval DEFAULT NULL::interval) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  job_tenant text := "postrider".hold_job($1, $2);
  at timestamptz := clock_timestamp();
  size integer;
begin
  if not "postrider".is_short($4) then
    perform "postrider".check_json('output', $4, null);
  end if;
  size := coalesce(octet_length($4::text), 0);
  perform "postrider".check_step($1, $3, size);
  insert into "postrider".job_step as s (job_id, name, tenant, started_at, finished_at, check_at, bytes, output)
    values ($1, $3, job_tenant, at - least(greatest($5, '0'), '1 day'), at, "postrider".next_step_check(at), size, $4)
    -- A deployment may have turned a wait into this step.
    on conflict on constraint a_step_is_stored_once do update
      set (finished_at, bytes, output, due_at, type, subject, subject_hash) = (at, size, $4, null, null, null, null)
      where s.finished_at is null;
  if not found then
    perform "postrider".refuse('PR002', 'name', format('name: the step %s has already finished', to_json($3)),
      'Give each step of a job its own name.');
  end if;
end
$_$;

CREATE FUNCTION postrider.selected_jobs(w jsonb, source text, after bigint, OUT last bigint, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    AS $_$
begin
  execute format($query$
    with scanned as materialized (
      (select j.id, j.subscription_id, j.tenant, j.key, j.arguments, j.event_seq, j.event_occurred_at,
        %3$s as has_result
      from %1$s.%2$I j where j.id > $2 and j.batch_size is null order by j.id limit 2000)
      union all
      select m.id, j.subscription_id, case m.id when j.id then j.tenant else m.tenant end, null, null,
        m.event_seq, m.event_occurred_at, false
      from %1$s.%2$I j cross join %1$s.members(j.batch) m
      where j.id = any((select %1$s.next_batches(%2$L, $2, 2000))::bigint[]) and m.id > $2
      order by id limit 2000)
    select (select max(id) from scanned having count(*) = 2000), array(
      select j.id from scanned j where case
        when j.subscription_id in (select id from %1$s.subscription where name = 'webhook.alert')
          then $3 and ($1 -> 'delete')::boolean and (j.arguments ->> 'about' = any($4)
            or j.arguments #>> '{details,tenant}' = $1 ->> 'tenant')
        when j.tenant <> $1 ->> 'tenant' or j.event_seq > ($1 -> 'last_seq')::bigint and %1$s.is_too_new($1, j.event_seq,
          (select e.headers from %1$s.event_at(j.event_seq, j.event_occurred_at) e)) then false
        when $3 or j.event_seq is null then %1$s.is_selected($1, j.tenant, null, j.key, j.arguments, null)
        else coalesce((select %1$s.is_selected($1, e.tenant, e.subject, e.key, e.data, e.headers) is true
          from %1$s.event e where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at), j.has_result) end)
    $query$, '"postrider"', source, case source when 'job' then 'false'
      else format($if$(j.output is not null or j.last_error <> '[erased]' or j.attempt > 1
        or (select true from %s.job_step s where s.job_id = j.id limit 1))$if$, '"postrider"') end)
    into last, ids using w, after, not w ?| '{subject,payload}', "postrider".former_subscriptions(w);
end
$_$;

CREATE FUNCTION postrider.sequences_behind(days_max integer) RETURNS TABLE(sequence regclass, highest bigint)
    LANGUAGE plpgsql
    AS $$
declare
  owner record;
begin
  for owner in
    select s.oid::regclass as sequence, s.relname as name, d.refobjid::regclass as relation, a.attname
    from pg_class s
    left join pg_depend d on d.classid = 'pg_class'::regclass and d.objid = s.oid and d.deptype in ('a', 'i')
    left join pg_attribute a on a.attrelid = d.refobjid and a.attnum = d.refobjsubid
    where s.relnamespace = '"postrider"'::regnamespace and s.relkind = 'S'
      -- These number no rows.
      and s.relname not in ('batched_count', 'inbox_floor', 'lease_token_seq', 'watch_id_seq')
    order by s.relname
  loop
    sequence := owner.sequence;
    highest := null;
    if owner.name = 'event_seq' then
      highest := "postrider".highest_of('event', 'seq', days_max);
    elsif owner.name = 'job_id_seq' then
      highest := greatest((select max(j.id) from "postrider".job j),
        "postrider".highest_of('job_completed', 'id', days_max), "postrider".highest_of('job_discarded', 'id', days_max));
    elsif owner.attname is not null then
      execute format('select max(%I) from %s', owner.attname, owner.relation) into highest;
    end if;
    if days_max is null then
      highest := greatest(highest, "postrider".highest_referred(owner.name));
    end if;
    -- The sequence is read last, so that a row which is being added cannot be ahead of it.
    if highest > coalesce(pg_sequence_last_value(sequence), 0) then
      return next;
    end if;
  end loop;
end
$$;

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

CREATE FUNCTION postrider.shares_lanes(subscription_id integer) RETURNS boolean
    LANGUAGE plpgsql STABLE COST 1
    AS $_$
begin
  return exists (select from "postrider".subscription s where s.id = $1 and s.batch_max is not null and s.lane_by = 'key');
end
$_$;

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
    all_columns boolean,
    CONSTRAINT columns_are_some CHECK (((cardinality(columns) >= 1) AND (cardinality(columns) <= 1600))),
    CONSTRAINT include_is_known CHECK ((include = ANY (ARRAY['none'::text, 'new'::text, 'old'::text, 'both'::text])))
);

CREATE TABLE postrider.watch_snapshot (
    watch_id integer NOT NULL,
    definition bytea,
    after_key text[],
    last_value text,
    rows bigint DEFAULT 0 NOT NULL,
    estimated_rows bigint,
    advanced_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    finished_at timestamp with time zone,
    CONSTRAINT a_finished_snapshot_keeps_no_key CHECK (((finished_at IS NULL) OR (num_nonnulls(after_key, last_value) = 0)))
);

CREATE FUNCTION postrider.snapshot_advance(w postrider.watch, relation regclass, s postrider.watch_snapshot, OUT waits_for text) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
  names jsonb := "postrider".watch_names(w, relation);
  within_limits integer := (select min(l.backlog_max) / 4 from "postrider".backlog_limit l
    where case l.scope when 'type' then l.name = w.type else w.tenant <> '' end);
  rows_max integer;
begin
  s := "postrider".snapshot_position(w, relation, names, s);
  -- A row that is never free needs a longer place in its queue.
  if s.advanced_at < clock_timestamp() - interval '10 seconds' then
    perform set_config('lock_timeout', '900ms', true);
  end if;
  -- Smaller pieces close in on a value that has no JSON. 0 stands for its row, without the values.
  foreach rows_max in array '{500,50,5,1,0}'::integer[] loop
    begin
      perform "postrider".check_snapshot_room(w.type, '{}');
      s := "postrider".snapshot_rows(w, relation, names, s, greatest(least(rows_max, within_limits), 1), rows_max > 0);
      exit;
    exception
      -- A row that moves to another partition causes a serialization failure.
      when lock_not_available or deadlock_detected or serialization_failure or sqlstate 'PR010' then
        waits_for := case sqlstate when 'PR010' then 'backlog' else 'lock' end;
        exit;
      when data_exception or program_limit_exceeded then
        if rows_max = 0 then
          perform "postrider".refuse('PR002', 'table', 'table: the next key cannot be read: ' || sqlerrm,
            'Start over with --snapshot=again.');
        end if;
    end;
  end loop;
  update "postrider".watch_snapshot n set (definition, after_key, last_value, rows, estimated_rows, advanced_at, finished_at)
      = (s.definition, s.after_key, s.last_value, s.rows, s.estimated_rows, s.advanced_at, s.finished_at)
    where n.watch_id = w.id;
end
$$;

CREATE FUNCTION postrider.snapshot_cursor(w postrider.watch, relation regclass, names jsonb, keys jsonb, whole boolean, OUT rows refcursor) RETURNS refcursor
    LANGUAGE plpgsql
    AS $_$
declare
  e record := "postrider".watch_event(w, relation, names, 'SNAPSHOT', whole);
  locked_row text := (select format('from %s new where %s for share', relation,
      string_agg(format(k.compares, '=', format('(k.position ->> %s)', k.place - 1)), ' and '))
    from "postrider".snapshot_key(relation) k);
  sizes text := (select string_agg(format(', pg_column_size(new.%I)', n.value), '')
    from jsonb_each_text(names) n where w.include in ('new', 'both'));
begin
  open rows no scroll for execute format(
    'select k.position, r.* from jsonb_array_elements($1) with ordinality k(position, place) left join lateral (
      select %s as subject, %s as key, %s as tenant, case when k.place = 1 or greatest(0%s) < 64000 then %s end as data
      %s skip locked) r on true', e.subject, e.key, e.tenant, sizes, e.data, locked_row) using keys;
  execute format('select from (select $1 -> 0) k(position), lateral (select %s) r', locked_row) using keys;
end
$_$;

CREATE FUNCTION postrider.snapshot_key(relation regclass) RETURNS TABLE(place bigint, name text, compares text)
    LANGUAGE sql STABLE
    AS $_$
  select k.place, quote_ident(a.attname), format('new.%s::%s operator(%s.%%s) %%s::%2$s',
    replace(quote_ident(a.attname), '%', '%%'), replace(format_type(t.id, -1), '%', '%%'), c.opcnamespace::regnamespace)
  from pg_index i
  cross join lateral unnest(i.indkey::smallint[], i.indclass::oid[]) with ordinality k(number, class, place)
  join pg_attribute a on a.attrelid = i.indrelid and a.attnum = k.number
  join pg_opclass c on c.oid = k.class
  cross join lateral "postrider".watch_type(relation, a.attname) t
  where i.indrelid = relation and i.indisprimary
$_$;

CREATE FUNCTION postrider.snapshot_keys(relation regclass, s postrider.watch_snapshot, keys_max integer, OUT keys jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $_$
declare
  names text;
  texts text;
  compares text[];
  ranges text[];
  equal text;
begin
  select string_agg(k.name, ', ' order by k.place), array_agg(k.compares order by k.place),
      string_agg(format('format(''%%s'', k.%s)', k.name), ', ' order by k.place)
    into names, compares, texts from "postrider".snapshot_key(relation) k;
  -- One range for each column, because a comparison of rows can name only one operator.
  equal := format(compares[1], '<=', quote_nullable(s.last_value));
  for place in 1..coalesce(cardinality(s.after_key), 0) loop
    ranges := ranges || (equal || ' and ' || format(compares[place], '>', quote_literal(s.after_key[place])));
    equal := equal || ' and ' || format(compares[place], '=', quote_literal(s.after_key[place]));
  end loop;
  execute (select format('select to_jsonb(array(select array[%s] from (select * from (%s) k order by %s limit $1) k))',
      texts, string_agg(format('(select %s from %s new where %s order by %1$s limit $1)', names, relation, r), ' union all '), names)
    from unnest(coalesce(ranges, array[equal])) r) into keys using keys_max;
end
$_$;

CREATE FUNCTION postrider.snapshot_piece(relation regclass, type text, OUT rows bigint, OUT estimated_rows bigint, OUT finished_at timestamp with time zone, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET row_security TO 'off'
    SET lock_timeout TO '50ms'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET "IntervalStyle" TO 'postgres'
    SET bytea_output TO 'hex'
    SET extra_float_digits TO '1'
    AS $_$
declare
  w "postrider".watch;
  s "postrider".watch_snapshot;
begin
  begin
    -- First, as in `rewatch` and `unwatch`. The lock of the position then makes concurrent callers take turns.
    execute format('lock table %s in row share mode', relation);
    w := "postrider".snapshot_watch($1, $2);
    insert into "postrider".watch_snapshot (watch_id) values (w.id) on conflict do nothing;
    select * into s from "postrider".watch_snapshot n where n.watch_id = w.id and n.finished_at is null for update;
    if found then
      waits_for := "postrider".snapshot_advance(w, relation, s);
    end if;
  exception when lock_not_available then
    w := "postrider".snapshot_watch($1, $2);
    waits_for := 'lock';
  end;
  select * into s from "postrider".watch_snapshot n where n.watch_id = w.id;
  select coalesce(s.rows, 0), s.estimated_rows, s.finished_at into rows, estimated_rows, finished_at;
end
$_$;

CREATE FUNCTION postrider.snapshot_position(w postrider.watch, relation regclass, names jsonb, s postrider.watch_snapshot) RETURNS postrider.watch_snapshot
    LANGUAGE plpgsql
    AS $_$
declare
  key text[] := "postrider".watch_key(relation);
  definition bytea := sha256(convert_to(jsonb_build_array(w.subject, w.key, w.tenant, w.columns, w.include,
    array(select k.compares from "postrider".snapshot_key(relation) k order by k.place))::text, 'UTF8'));
  child regclass;
begin
  if "postrider".watch_misses_changes(w, names) then
    perform "postrider".refuse('PR002', 'table', format('table: the watch on %s misses changes', relation),
      'Repair it as `postrider doctor` says. The snapshot then starts over.');
  elsif s.definition = definition then
    return s;
  end if;
  perform "postrider".check_watched(relation);
  with recursive tree(id) as (
    select relation::oid union select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select sum(c.reltuples) filter (where c.relkind = 'r' and c.reltuples > 0),
      min(c.oid) filter (where "postrider".watch_key(c.oid) <> key)
    into s.estimated_rows, child from tree join pg_class c on c.oid = tree.id;
  if child is not null then
    perform "postrider".refuse('PR002', 'table', format('table: %s lacks the primary key of its parent', child),
      'Add it: a snapshot reads along that key.');
  end if;
  execute format('select format(''%%s'', t.%I) from %s t order by t.%1$I desc limit 1', key[1], relation) into s.last_value;
  select definition, null, 0 into s.definition, s.after_key, s.rows;
  return s;
end
$_$;

CREATE FUNCTION postrider.snapshot_record(w postrider.watch, subjects text[], keys text[], tenants text[], payloads jsonb[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  at timestamptz := clock_timestamp();
begin
  perform "postrider".check_snapshot_room(w.type, tenants);
  with events as (
    insert into "postrider".event (seq, occurred_at, id, type, subject, key, tenant, data)
    select nextval('"postrider".event_seq'), at, "postrider".event_id(at), w.type,
      "postrider".watch_fit(r.subject, 1024), "postrider".watch_fit(coalesce(r.key, r.subject), 1024),
      case w.tenant when '' then '' else "postrider".watch_fit(r.tenant, 255) end, r.data
    from unnest(subjects, keys, tenants, payloads) r(subject, key, tenant, data)
    returning seq
  )
  insert into "postrider".owed (seq, occurred_at) select e.seq, at from events e;
  perform "postrider".wake_relay('owed');
end
$$;

CREATE FUNCTION postrider.snapshot_rows(w postrider.watch, relation regclass, names jsonb, s postrider.watch_snapshot, rows_max integer, whole boolean) RETURNS postrider.watch_snapshot
    LANGUAGE plpgsql
    AS $$
declare
  positions jsonb := "postrider".snapshot_keys(relation, s, rows_max);
  rows refcursor := "postrider".snapshot_cursor(w, relation, names, positions, whole);
  until timestamptz := clock_timestamp() + interval '10 ms';
  subjects text[];
  keys text[];
  tenants text[];
  payloads jsonb[];
  bytes integer := 0;
  one record;
  last jsonb;
begin
  perform set_config('lock_timeout', '20ms', true);
  for place in 1..rows_max loop
    fetch rows into one;
    s.finished_at := case when not found then clock_timestamp() end;
    exit when one.data is null;
    if not "postrider".is_short(one.data) and "postrider".watch_is_large(one.data) then
      one.data := one.data - 'new' || '{"values_left_out": true}';
    end if;
    subjects[place] := one.subject;
    keys[place] := one.key;
    tenants[place] := one.tenant;
    payloads[place] := one.data;
    bytes := bytes + pg_column_size(one.data);
    last := one.position;
    exit when bytes > 256000 or clock_timestamp() > until;
  end loop;
  close rows;
  if last is not null then
    perform "postrider".snapshot_record(w, subjects, keys, tenants, payloads);
    select array(select jsonb_array_elements_text(last)), s.rows + cardinality(subjects), clock_timestamp()
      into s.after_key, s.rows, s.advanced_at;
  end if;
  if s.finished_at is not null then
    select null, null into s.after_key, s.last_value;
  end if;
  return s;
end
$$;

CREATE FUNCTION postrider.snapshot_watch(relation regclass, type text) RETURNS postrider.watch
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  watch_id integer := "postrider".watch_find($1, null, $2);
begin
  if watch_id is null then
    perform "postrider".refuse('PR002', 'table', format('table: %s is not watched for %s', $1, $2),
      'Give a subject to watch it, or see: postrider watch list');
  end if;
  return (select w from "postrider".watch w where w.id = watch_id);
end
$_$;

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
    batch_size smallint,
    batch postrider.job_batch,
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
ALTER TABLE ONLY postrider.job ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE FUNCTION postrider.split_batch(b postrider.job, chosen bigint[], size integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  with part as materialized (
    select * from "postrider".batch_parts(b.batch, chosen, size)
  ), shrunk as (
    update "postrider".job j set (batch_size, batch) = (select p.batch_size, p.batch from part p where p.id = b.id)
    where j.id = b.id
  )
  insert into "postrider".job (id, event_seq, event_occurred_at, tenant, batch_size, batch, due_at, created_at,
    lease_token, started_at, subscription_id, attempt, state, origin, priority, lane_id, place)
  select p.*, b.due_at, b.created_at, b.lease_token, b.started_at, b.subscription_id, b.attempt, b.state,
    b.origin, b.priority, b.lane_id, b.place
  from part p where p.id <> b.id;
  -- A claim that has not seen the new rows may take the lane for empty, and so may an older program.
  if b.lane_id is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at) values (b.subscription_id, b.lane_id, now());
  end if;
end
$$;

CREATE FUNCTION postrider.split_changed_batch() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  changes_lanes boolean;
begin
  if current_setting('postrider.batches', true) = 'whole' then
    return null;
  end if;
  if old.state = 'completed' then
    perform "postrider".restore_completed(old::"postrider".job_history, array[old.id], old.id);
    return null;
  end if;
  changes_lanes := tg_op = 'UPDATE' and (new.lane_id, new.place) is distinct from (old.lane_id, old.place);
  -- One claim can change hundreds of rows, so a large waiting batch is split in two steps.
  perform "postrider".split_batch(old, (old.batch).ids,
    case when old.state = 'pending' and not changes_lanes then 1 + old.batch_size / 32 else 1 end);
  if changes_lanes then
    with moved as (
      update "postrider".job j set place = case when new.place is not null then j.event_seq end, lane_id = (
        select "postrider".lane_of(s.id, s.lane_by, j.tenant,
          (select e.key::text from "postrider".event_at(j.event_seq, j.event_occurred_at) e))
        from "postrider".subscription s where s.id = j.subscription_id)
      where j.id = any((old.batch).ids[2:])
      returning j.lane_id)
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct old.subscription_id, m.lane_id, old.due_at from moved m where m.lane_id is not null;
  end if;
  return null;
end
$$;

CREATE FUNCTION postrider.split_off(ids bigint[], tokens bigint[], together boolean, waits boolean) RETURNS bigint[]
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    AS $$
declare
  seen record;
  b "postrider".job;
  taken bigint[] := '{}';
  has_changed boolean;
begin
  loop
    has_changed := false;
    for seen in
      select j.id, j.batch_size, j.lease_token, array(
          select m.id from (select unnest((j.batch).ids) as id) m
          where ((m.id, case when tokens is null then 0 else j.lease_token end) in (
            select w.id, coalesce(w.token, 0) from (select unnest(ids) as id, unnest(tokens) as token) w)) is true
        ) as chosen
      from "postrider".job j
      where j.batch_size is not null and j.id = any(array(
        select n.id from (select min(w.id), max(w.id) from (select unnest(ids) as id) w group by w.id / 1000) r
        cross join lateral (
          select n.id from "postrider".job n
          where n.batch_size is not null and n.id > greatest(r.min, 0) - 1000 and n.id <= r.max
            and (tokens is null or n.lease_token = any(tokens)) offset 0) n))
      order by j.id
    loop
      continue when seen.chosen = '{}';
      if waits then
        select * into b from "postrider".job j where j.id = seen.id for no key update;
      else
        select * into b from "postrider".job j where j.id = seen.id for no key update skip locked;
        continue when not found;
      end if;
      -- The jobs may have moved to rows that were not there yet.
      has_changed := (b.batch_size, b.lease_token) is distinct from (seen.batch_size, seen.lease_token);
      exit when has_changed;
      if not together or cardinality(seen.chosen) < b.batch_size then
        perform "postrider".split_batch(b, seen.chosen, case when not together then 1 end);
      end if;
      taken := taken || seen.chosen;
    end loop;
    exit when not has_changed;
  end loop;
  perform "postrider".keep_batches_whole(together);
  return taken;
end
$$;

CREATE FUNCTION postrider.split_off_completed(ids bigint[]) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $$
declare
  b "postrider".job_history;
begin
  perform "postrider".keep_batches_whole(true);
  loop
    select * into b from "postrider".job_history h
      where h.state = 'completed' and h.batch_size is not null
        and h.id > (select min(i) - 1000 from unnest(ids) i) and h.id <= (select max(i) from unnest(ids) i)
        and exists (select from unnest((h.batch).ids) m where (m in (select unnest(ids))) is true)
      order by h.id limit 1;
    exit when not found;
    delete from "postrider".job_history h where h.id = b.id and h.state = 'completed' and h.batch_size = b.batch_size;
    continue when not found;
    perform "postrider".restore_completed(b, ids, null);
  end loop;
  perform "postrider".keep_batches_whole(false);
end
$$;

CREATE FUNCTION postrider.split_period(lower_bound timestamp with time zone, upper_bound timestamp with time zone, after bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[] := array(
    select unnest((j.batch).ids) from "postrider".job j
    where j.batch_size is not null and j.id > after
      and upper_bound > any((j.batch).times) and lower_bound <= any((j.batch).times)
    order by j.id limit 20000);
begin
  perform "postrider".split_off(ids, null, false, true);
  return ids <> '{}';
end
$$;

CREATE FUNCTION postrider.split_whole(job_id bigint, token bigint) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  perform "postrider".split_off((j.batch).ids, array_fill($2, array[j.batch_size]), false, true)
  from "postrider".job j where j.id = "postrider".unfinished_row_of($1) and j.batch_size is not null;
end
$_$;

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
        where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = 'pending' and (since is null or j.created_at > since)
        order by j.id limit 1 for no key update;
    else
      select j.id into standing from "postrider".job j
        where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = 'pending' and (since is null or j.created_at > since)
        order by j.id limit 1 for share;
    end if;
  end if;
  if standing is null and 'running' = any(states) then
    -- A job that was running may have become pending since the previous statement.
    select j.id into standing from "postrider".job j
      where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = any(states) and (since is null or j.created_at > since)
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

CREATE FUNCTION postrider.subject_hash(tenant text, type text, subject text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $_$
  select hashtextextended($3, hashtextextended($2, hashtextextended($1, 0)))
$_$;

CREATE FUNCTION postrider.successor_of(relation regclass, schema_name text, table_name text) RETURNS regclass
    LANGUAGE sql STABLE
    AS $_$
  select named from "postrider".relation_named($2, $3) named
  where named <> $1 and not exists (
    select from pg_rewrite r join pg_depend d on d.classid = 'pg_rewrite'::regclass and d.objid = r.oid
    where r.ev_class = named and r.ev_type = '1' and d.refclassid = 'pg_class'::regclass and d.refobjid = $1)
$_$;

CREATE FUNCTION postrider.swap_net(days date[], copied_to bigint, staying bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  rest "postrider".event_default[];
  part record;
begin
  lock table only "postrider".event, "postrider".event_default in access exclusive mode;
  perform "postrider".copy_net(copied_to, 9223372036854775807);
  rest := array(select e from "postrider".event_default e where e.seq = any(staying)
    union all
    select e from "postrider".event_default e where e.seq > copied_to and e.occurred_at::date <> all(days));
  truncate "postrider".event_default;
  for part in select * from "postrider".days_apart() loop
    perform "postrider".attach_day('event', part.name, part.day);
  end loop;
  insert into "postrider".event_default select * from unnest(rest);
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

CREATE FUNCTION postrider.tenant_begin(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".check_text('tenant', plan ->> 'tenant', 255, null);
  insert into "postrider".tenant_move (id, tenant, tenant_hash, shard, source, target, is_target)
    select p.id, p.tenant, sha256(convert_to(p.tenant, 'UTF8')), p.shard, p.source, p.target, p.is_target
    from jsonb_populate_record(null::"postrider".tenant_move, plan) p on conflict (id) do nothing;
  perform "postrider".tenant_put_triggers() where found;
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_cancel(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".tenant_release(plan);
  delete from "postrider".tenant_move m where m.id = (plan ->> 'id')::uuid;
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_delay() RETURNS interval
    LANGUAGE sql IMMUTABLE
    AS $$
  select interval '8760000 hours'
$$;

CREATE FUNCTION postrider.tenant_export(request jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  id bigint;
  pairs jsonb[];
  bytes bigint := 0;
begin
  for id in select jsonb_array_elements_text(request -> 'ids') loop
    pairs := array_append(pairs, jsonb_build_array(id, "postrider".tenant_row(request ->> 'kind', id)));
    bytes := bytes + pg_column_size(pairs[cardinality(pairs)]);
    exit when bytes > 4000000;
  end loop;
  return jsonb_build_object('kind', request -> 'kind', 'rows', pairs);
end
$$;

CREATE FUNCTION postrider.tenant_freeze(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  busy text;
begin
  -- Each stage is held before the next, so that no work slips between them.
  perform "postrider".tenant_hold_event(x.e) from (
    select e::"postrider".event from "postrider".owed o, "postrider".event_at(o.seq, o.occurred_at) e
    where "postrider".tenant_moves(e.tenant, m.tenant, m.shard) order by o.seq for update of o) x;
  update "postrider".fanout_failure f set retry_at = 'infinity', is_behind = false, poisoned_at = null, attempts = 0
    where (f.is_behind or f.retry_at is distinct from 'infinity') and "postrider".tenant_moves(f.tenant, m.tenant, m.shard);
  perform "postrider".split_off(array(
    select b.id from "postrider".job j, "postrider".members(j.batch) b
    where j.batch_size is not null and "postrider".tenant_moves(b.tenant, m.tenant, m.shard)), null, false, true);
  -- The trigger adds the delay.
  update "postrider".job j set due_at = j.due_at
    where j.state = 'pending' and j.due_at < "postrider".tenant_horizon() and "postrider".tenant_job_moves(j, m.tenant, m.shard);
  busy := coalesce(
    (select format('job %s, which is running', j.id) from "postrider".job j
      where j.due_at < "postrider".tenant_horizon() and "postrider".tenant_job_moves(j, m.tenant, m.shard) limit 1),
    (select format('the release of the %s key %s', l.held, to_json(l.key)) from "postrider".lane l
      where l.held in ('parked', 'paused') and "postrider".tenant_moves(l.tenant, m.tenant, m.shard)
        and not exists (select from "postrider".job j where j.id = l.held_job_id) limit 1),
    (select format('replay %s, which is unfinished', r.id) from "postrider".replay r
      where r.phase in ('counting', 'sending') and "postrider".tenant_moves(coalesce(r.tenant, m.tenant), m.tenant, m.shard) limit 1),
    (select 'events that may end waits' from "postrider".wake_waits('0') w where w.next = 'now'));
  -- In a shared lane, a held job would block other tenants.
  with freed as (
    update "postrider".job j set lane_id = null, place = null from "postrider".tenant_held_jobs() h
    where busy is null and j.id = h.id and h.lane_id is not null and "postrider".shares_lanes(h.subscription_id)
    returning h.subscription_id, h.lane_id)
  insert into "postrider".lane_call select distinct f.subscription_id, f.lane_id, now() from freed f;
  return to_jsonb(busy);
end
$$;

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

CREATE FUNCTION postrider.tenant_held_events() RETURNS SETOF postrider.fanout_failure
    LANGUAGE sql STABLE
    AS $$
  select * from "postrider".fanout_failure f where f.retry_at = 'infinity' and f.poisoned_at is null and not f.is_behind
$$;

CREATE FUNCTION postrider.tenant_held_jobs() RETURNS SETOF postrider.job
    LANGUAGE sql STABLE
    AS $$
  select j.* from "postrider".subscription s, generate_series(1, 4) p, lateral (
    select * from "postrider".job j
    where j.subscription_id = s.id and j.priority = p and j.due_at > "postrider".tenant_horizon() offset 0) j
$$;

CREATE FUNCTION postrider.tenant_hold() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  shard bigint := nullif(tg_argv[1], '');
  e "postrider".event;
begin
  if tg_name = 'tenant_seal' then
    -- The job may have been copied, and the change would not follow it.
    if tg_argv[2] = '' or not "postrider".tenant_job_moves(old, tg_argv[0], shard) then
      return null;
    end if;
  elsif tg_table_name = 'job' then
    if not "postrider".tenant_job_moves(new, tg_argv[0], shard) then
      return new;
    elsif new.due_at < "postrider".tenant_horizon() then
      new.due_at := new.due_at + "postrider".tenant_delay();
    end if;
  else
    select * into e from "postrider".event_at(new.seq, new.occurred_at);
    if "postrider".tenant_moves(e.tenant, tg_argv[0], shard) is not true then
      return new;
    end if;
    perform "postrider".tenant_hold_event(e);
  end if;
  if tg_argv[2] <> '' and (tg_op = 'INSERT' or tg_name = 'tenant_seal') then
    raise serialization_failure using message = 'the tenant has moved to the database ' || tg_argv[2],
      hint = 'Repeat the transaction there.';
  end if;
  return new;
end
$$;

CREATE FUNCTION postrider.tenant_hold_event(e postrider.event) RETURNS void
    LANGUAGE sql
    AS $$
  delete from "postrider".owed o where o.seq = e.seq;
  insert into "postrider".fanout_failure (seq, occurred_at, tenant, key, type, retry_at, last_error)
  values (e.seq, e.occurred_at, e.tenant, e.key, e.type, 'infinity', 'waits for the move of its tenant')
$$;

CREATE FUNCTION postrider.tenant_horizon() RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  select now() + "postrider".tenant_delay() / 2
$$;

CREATE FUNCTION postrider.tenant_import(export jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  kind text := export ->> 'kind';
  pair record;
  id bigint;
  ids jsonb[];
begin
  for pair in select (p ->> 0)::bigint as old_id, p -> 1 as copy from jsonb_array_elements(export -> 'rows') p loop
    id := "postrider".tenant_new_id(kind, pair.old_id);
    if id is null and pair.copy <> 'null' then
      execute format('select %s.%I($1)', '"postrider"', 'tenant_import_' || kind) into id using pair.copy;
      insert into "postrider".tenant_move_row select kind, pair.old_id, id where id is not null;
    end if;
    ids := array_append(ids, jsonb_build_array(pair.old_id, id));
  end loop;
  return to_jsonb(ids);
end
$_$;

CREATE FUNCTION postrider.tenant_import_endpoint(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  n "postrider".endpoint := jsonb_populate_record(null::"postrider".endpoint, copy);
  s "postrider".endpoint_secret;
begin
  select a.endpoint_id into n.id from "postrider".applied a
    where jsonb_build_array(a.file, a.name) = copy -> 'planned' and a.endpoint_id is not null;
  if found then
    return n.id;
  end if;
  n.id := nextval('"postrider".endpoint_id_seq');
  insert into "postrider".endpoint select n.*;
  insert into "postrider".endpoint_glob select distinct n.tenant, unnest(n.globs), n.id;
  insert into "postrider".tenant_move_row values ('headers', (copy ->> 'id')::bigint, n.id);
  for s in select * from jsonb_populate_recordset(null::"postrider".endpoint_secret, copy -> 'secrets') loop
    insert into "postrider".tenant_move_row values ('secret', s.id, nextval('"postrider".endpoint_secret_id_seq'))
      returning new_id, n.id into s.id, s.endpoint_id;
    insert into "postrider".endpoint_secret select s.*;
  end loop;
  return n.id;
end
$$;

CREATE FUNCTION postrider.tenant_import_event(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  e "postrider".event := jsonb_populate_record(null::"postrider".event, copy);
begin
  e.data := (copy ->> 'data')::jsonb;
  e.seq := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  insert into "postrider".event select e.*;
  insert into "postrider".tenant_move_row select 'fanned', (copy ->> 'seq')::bigint, e.seq where copy -> 'is_owed' = 'false';
  perform "postrider".tenant_hold_event(e);
  return e.seq;
end
$$;

CREATE FUNCTION postrider.tenant_import_group(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group := jsonb_populate_record(null::"postrider".job_group, copy);
begin
  insert into "postrider".job_group as u (created_at, closed_at, tenant, name, type)
    values (g.created_at, g.closed_at, g.tenant, g.name, g.type)
    on conflict (tenant, name) do update set closed_at = coalesce(u.closed_at, g.closed_at), type = coalesce(u.type, g.type),
      finished_at = null, counts = null, awaited_job_id = null
    returning u.id into g.id;
  insert into "postrider".group_member
    select g.id, coalesce("postrider".tenant_new_id('job', (m ->> 0)::bigint), nextval('"postrider".job_id_seq')),
      (m ->> 1)::"postrider".job_state, false
    from jsonb_array_elements(copy -> 'members') m;
  return g.id;
end
$$;

CREATE FUNCTION postrider.tenant_import_job(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  j "postrider".job := jsonb_populate_record(null::"postrider".job, copy - '{lane_id,place}'::text[]);
  w "postrider".job_step;
  is_webhook boolean := copy ->> 'name' = 'webhook.delivery';
  is_listed boolean := j.origin = 'fanout' and not is_webhook;
begin
  select s.id into j.subscription_id from "postrider".subscription s where s.name = copy ->> 'name' and s.deleted_at is null;
  if not found then
    perform "postrider".refuse('PR007', 'kind', format('%s is not declared', copy ->> 'name'), 'Declare it, and repeat the move.');
  end if;
  j.id := nextval('"postrider".job_id_seq');
  j.arguments := (copy ->> 'arguments')::jsonb;
  j.event_seq := "postrider".tenant_new_id('event', j.event_seq);
  if is_webhook then
    j.key := "postrider".tenant_new_id('endpoint', j.key::bigint);
  end if;
  if is_webhook and j.key is null or j.event_seq is null and j.event_occurred_at is not null then
    return null;
  end if;
  insert into "postrider".job select j.*;
  perform "postrider".tenant_note_fanout(j.event_seq, j.event_occurred_at, j.subscription_id, j.id) where is_listed;
  insert into "postrider".endpoint_fanout select j.id, max(r.new_id) from "postrider".tenant_move_row r
    where r.kind = 'endpoint' and r.old_id <= (copy ->> 'after_endpoint')::bigint having count(*) > 0;
  for w in select * from jsonb_populate_recordset(null::"postrider".job_step, copy -> 'steps') loop
    w.job_id := j.id;
    w.event_seq := "postrider".tenant_new_id('event', w.event_seq);
    insert into "postrider".job_step select w.*;
    continue when w.finished_at is not null or w.subject_hash is null;
    perform "postrider".await_type(w.type, greatest(w.due_at, now()));
    insert into "postrider".wait_call (subject_hash, first_job_id, last_job_id) values (w.subject_hash, j.id, j.id);
  end loop;
  return j.id;
end
$$;

CREATE FUNCTION postrider.tenant_job_moves(j postrider.job, moving text, shard bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select j.tick_at is null and j.batch_size is null and "postrider".tenant_moves(j.tenant, moving, shard)
    and exists (select from "postrider".subscription s
      where s.id = j.subscription_id and s.name <> 'webhook.alert' and s.deleted_at is null)
$$;

CREATE FUNCTION postrider.tenant_leave(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  moved record;
begin
  if m.id is distinct from (plan ->> 'id')::uuid then
    return null;
  end if;
  perform set_config('postrider.moving', 'on', true);
  with gone as (
    delete from "postrider".job_group g where g.finished_at is null and "postrider".tenant_moves(g.tenant, m.tenant, m.shard)
    returning g.id)
  delete from "postrider".group_member b using gone g where b.group_id = g.id;
  for moved in
    update "postrider".job j set last_error = format('moved to %s:%s', m.target, p ->> 1)
    from jsonb_array_elements(plan -> 'jobs') p where j.id = (p ->> 0)::bigint and p ->> 1 is not null returning j.id
  loop
    perform "postrider".cancel_unfinished(moved.id, null, now());
    delete from "postrider".endpoint_fanout x where x.job_id = moved.id;
  end loop;
  with gone as (
    delete from "postrider".fanout_failure f using "postrider".tenant_held_events() h where f.seq = h.seq returning f.*)
  insert into "postrider".fanout (seq, occurred_at, fanned_out_at, routing_version, skipped, subscription_ids, job_ids)
    select g.seq, g.occurred_at, now(), r.version, true, '{}', '{}' from gone g, "postrider".routing r;
  with gone as (
    delete from "postrider".endpoint n where "postrider".tenant_moves(n.tenant, m.tenant, m.shard)
      and not exists (select from "postrider".applied a where a.endpoint_id = n.id) returning n.id, n.tenant)
  delete from "postrider".lane l using gone g, "postrider".subscription s
    where s.name = 'webhook.delivery' and l.id = "postrider".lane_of(s.id, s.lane_by, g.tenant, g.id::text, false);
  update "postrider".lane l set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.held in ('blocked', 'parked') and "postrider".tenant_moves(l.tenant, m.tenant, m.shard);
  return "postrider".tenant_release(plan);
end
$$;

CREATE FUNCTION postrider.tenant_list(request jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  moving text := request ->> 'tenant';
  shard bigint := request ->> 'shard';
begin
  return to_jsonb(case request ->> 'kind'
    when 'endpoint' then array(
      select n.id from "postrider".endpoint n where "postrider".tenant_moves(n.tenant, moving, shard) order by 1)
    when 'event' then array(
      select f.seq from "postrider".tenant_held_events() f
      union select j.event_seq from "postrider".tenant_held_jobs() j where j.event_seq is not null order by 1)
    when 'job' then array(select j.id from "postrider".tenant_held_jobs() j order by j.place, j.id)
    when 'group' then array(
      select g.id from "postrider".job_group g where g.finished_at is null and "postrider".tenant_moves(g.tenant, moving, shard))
    end);
end
$$;

CREATE FUNCTION postrider.tenant_moves(tenant text, moving text, shard bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if shard is null or tenant = moving then
    return tenant = moving;
  end if;
  begin
    return "postrider".citus_shard(tenant) is not distinct from shard;
  exception when data_exception then
    return false;
  end;
end
$$;

CREATE TABLE postrider.tenant_move (
    id uuid NOT NULL,
    tenant text,
    tenant_hash bytea NOT NULL,
    shard bigint,
    source text NOT NULL,
    target text NOT NULL,
    is_target boolean NOT NULL,
    started_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    switched_at timestamp with time zone,
    finished_at timestamp with time zone
);

CREATE FUNCTION postrider.tenant_moving() RETURNS postrider.tenant_move
    LANGUAGE sql STABLE
    AS $$
  select * from "postrider".tenant_move m where m.finished_at is null
$$;

CREATE FUNCTION postrider.tenant_needs(plan jsonb) RETURNS jsonb
    LANGUAGE sql
    AS $$
  select coalesce(jsonb_agg(s.name order by s.name), '[]') from "postrider".subscription s
  where s.deleted_at is null and s.name <> 'webhook.alert'
    and (s.tenant is null or "postrider".tenant_moves(s.tenant, plan ->> 'tenant', (plan ->> 'shard')::bigint))
$$;

CREATE FUNCTION postrider.tenant_new_id(kind text, old_id bigint) RETURNS bigint
    LANGUAGE sql
    AS $_$
  select r.new_id from "postrider".tenant_move_row r where r.kind = $1 and r.old_id = $2
$_$;

CREATE FUNCTION postrider.tenant_note_fanout(bigint, timestamp with time zone, subscription_id integer, job_id bigint) RETURNS void
    LANGUAGE sql
    AS $_$
  delete from "postrider".fanout_failure f where f.seq = $1;
  insert into "postrider".fanout as f (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  values ($1, $2, now(), 0, array_remove(array[$3], null), array_remove(array[$4], null))
  on conflict (seq, occurred_at) do update set subscription_ids = f.subscription_ids || $3, job_ids = f.job_ids || $4
    where $3 is not null and $3 <> all(f.subscription_ids)
$_$;

CREATE FUNCTION postrider.tenant_placement(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  if "postrider".citus_router() is null then
    return null;
  end if;
  return (select jsonb_build_array(p.shardid, 'node-' || p.groupid) from pg_dist_placement p
    where p.shardid = (select "postrider".citus_shard(plan ->> 'tenant')));
end
$$;

CREATE FUNCTION postrider.tenant_put_triggers() RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '100ms'
    AS $_$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  action text := format('current_setting(''postrider.moving'', true) is distinct from ''on'')
      execute function %s.tenant_hold(%L, %L, %L)',
    '"postrider"', m.tenant, concat(m.shard), case when m.switched_at is null then '' else m.target end);
begin
  -- This blocks no writer, and waits long enough for autovacuum to give way.
  perform set_config('lock_timeout', '3s', true);
  lock table "postrider".owed, "postrider".job in share update exclusive mode;
  perform set_config('lock_timeout', '100ms', true);
  for try in 1..10 loop
    begin
      if m.id is null and try > 3 then
        -- A reader, such as a backup, prevents dropping them.
        alter table "postrider".owed disable trigger tenant_hold;
        alter table "postrider".job disable trigger tenant_hold, disable trigger tenant_seal;
      elsif m.id is null then
        lock table "postrider".owed, "postrider".job;
        drop trigger if exists tenant_hold on "postrider".owed;
        drop trigger if exists tenant_hold on "postrider".job;
        drop trigger if exists tenant_seal on "postrider".job;
      else
        execute format('create or replace trigger tenant_hold after insert on %1$s.owed for each row when (%2$s;
          create or replace trigger tenant_hold before insert or update of due_at, state on %1$s.job
          for each row when (new.state = ''pending'' and %2$s;
          create or replace trigger tenant_seal after delete or update of arguments on %1$s.job
          for each row when (old.state = ''pending'' and %2$s', '"postrider"', action);
      end if;
      return;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.2);
    end;
  end loop;
  raise lock_not_available using message = 'open transactions that use events or jobs';
end
$_$;

CREATE FUNCTION postrider.tenant_release(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  m "postrider".tenant_move;
begin
  update "postrider".tenant_move u set finished_at = now(), tenant = null
    where u.id = (plan ->> 'id')::uuid and u.finished_at is null returning * into m;
  if found then
    perform set_config('postrider.moving', 'on', true);
    analyze "postrider".tenant_move_row;
    -- These events were fanned out in the source, and their jobs were cancelled before they were copied.
    perform "postrider".tenant_note_fanout(f.seq, f.occurred_at, null, null)
      from "postrider".tenant_held_events() f join "postrider".tenant_move_row r on r.kind = 'fanned' and r.new_id = f.seq;
    perform "postrider".tenant_thaw(m.is_target);
    delete from "postrider".tenant_move_row;
    perform "postrider".tenant_put_triggers();
    perform "postrider".tenant_thaw(m.is_target), "postrider".wake_relay('owed');
  end if;
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_row(kind text, wanted bigint) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  case kind
  when 'endpoint' then return (
    select to_jsonb(n) || jsonb_build_object(
      'secrets', array(select s from "postrider".endpoint_secret s where s.endpoint_id = n.id order by s.id),
      'planned', (select array[a.file, a.name] from "postrider".applied a where a.endpoint_id = n.id))
    from "postrider".endpoint n where n.id = wanted);
  when 'event' then return (
    select to_jsonb(e) || jsonb_build_object('data', e.data::text,
      'is_owed', exists (select from "postrider".fanout_failure f where f.seq = wanted))
    from "postrider".event e where e.seq = wanted);
  when 'job' then return (
    select to_jsonb(j) || jsonb_build_object('arguments', j.arguments::text, 'name', s.name,
      'after_endpoint', (select x.after_endpoint_id from "postrider".endpoint_fanout x where x.job_id = j.id),
      'steps', array(select t from "postrider".job_step t where t.job_id = j.id))
    from "postrider".job j join "postrider".subscription s on s.id = j.subscription_id where j.id = wanted and s.deleted_at is null);
  else return (
    select to_jsonb(g) || jsonb_build_object('members', array(
      select jsonb_build_array(m.job_id, coalesce(m.ended_as,
        (select h.state from "postrider".job_discarded h where m.was_found and h.id = m.job_id limit 1)))
      from "postrider".group_member m where m.group_id = g.id))
    from "postrider".job_group g where g.id = wanted and g.finished_at is null);
  end case;
end
$$;

CREATE FUNCTION postrider.tenant_standing(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  wanted text := plan ->> 'tenant';
begin
  return jsonb_build_object(
    'unfinished', (select to_jsonb(m) from "postrider".tenant_move m where m.finished_at is null),
    'finished', (select to_jsonb(m) || jsonb_build_object('tenant', wanted) from "postrider".tenant_move m
      where m.tenant_hash = sha256(convert_to(wanted, 'UTF8')) and m.finished_at is not null
      order by m.started_at desc limit 1),
    'holds_work', exists (select from "postrider".tenant_held_events()) or exists (select from "postrider".tenant_held_jobs()),
    'has_trace', exists (select from "postrider".endpoint n
        where n.tenant = wanted and not exists (select from "postrider".applied a where a.endpoint_id = n.id))
      or exists (select from (select tenant from "postrider".job limit 100000) j where j.tenant = wanted)
      or exists (select from (select tenant from "postrider".event order by seq desc limit 100000) e where e.tenant = wanted));
end
$$;

CREATE FUNCTION postrider.tenant_switch(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  update "postrider".tenant_move m set switched_at = now() where m.finished_at is null and m.switched_at is null;
  perform "postrider".tenant_put_triggers() where found;
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_thaw(is_target boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  with held as materialized (
    select f.*, nextval('"postrider".event_seq') as new_seq from (
      select f.seq, f.occurred_at from "postrider".tenant_held_events() f
      left join "postrider".tenant_move_row r on r.kind = 'event' and r.new_id = f.seq order by r.old_id, f.seq) f
  ), gone as (
    delete from "postrider".fanout_failure f using held h where f.seq = h.seq returning h.*
  ), renumbered as (
    update "postrider".event e set seq = g.new_seq from gone g where (e.seq, e.occurred_at) = (g.seq, g.occurred_at)
    returning e.id, e.seq, e.occurred_at
  ), keyed as (
    update "postrider".record_key k set seq = e.seq from renumbered e where (k.id, k.occurred_at) = (e.id, e.occurred_at)
  )
  insert into "postrider".owed select e.seq, e.occurred_at from renumbered e;
  with held as materialized (
    select h.id, coalesce(h.lane_id, "postrider".lane_of(h.subscription_id, h.lane_by, h.tenant,
        coalesce(h.key, (select e.key from "postrider".event_at(h.event_seq, h.event_occurred_at) e)))) as lane_id,
      case when h.lane_on_failure is not null then coalesce(case when not is_target then h.place end,
        h.event_seq, nextval('"postrider".job_id_seq')) end as place
    from (
      select j.*, s.lane_by, s.lane_on_failure from "postrider".tenant_held_jobs() j
      join "postrider".subscription s on s.id = j.subscription_id
      left join "postrider".tenant_move_row r on r.kind = 'job' and r.new_id = j.id order by r.new_id, j.place, j.id) h
  ), freed as (
    update "postrider".job j set due_at = greatest(j.due_at - "postrider".tenant_delay(), now()), lane_id = h.lane_id, place = h.place
    from held h where j.id = h.id returning j.subscription_id, j.lane_id, j.due_at
  )
  insert into "postrider".lane_call select distinct * from freed f where f.lane_id is not null;
end
$$;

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

CREATE FUNCTION postrider.trigger_fault(relation regclass, function text, events integer, OUT fault text, OUT detail text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
      join pg_class c on c.oid = i.inhrelid and c.relpersistence <> 't'
  ), covered as materialized (
    select t.id, coalesce(bit_or(g.tgtype::integer), 0) as events,
      bool_or(g.tgenabled in ('D', 'R')) as is_disabled, bool_and(g.tgenabled = 'A') as fires_always
    from tree t left join "postrider".triggers_of($2) g on g.tgrelid = t.id group by t.id
  )
  select f.fault, f.detail into fault, detail from (
    -- Only the root has a truncate trigger.
    select 1, 'missing', c.id::regclass::text, c.id from covered c
    where $3 & ~c.events & case when c.id = relation then -1 else ~32 end <> 0
    union all
    select 2, 'disabled', c.id::regclass::text, c.id from covered c where c.is_disabled
    union all
    select 3, 'bypassed', coalesce(nullif(s.setrole, 0)::regrole::text, ''), s.setrole from pg_db_role_setting s
    where s.setdatabase in (0, (select d.oid from pg_database d where d.datname = current_database()))
      and exists (select from unnest(s.setconfig) setting where lower(setting) = 'session_replication_role=replica')
      and (s.setrole = 0 or has_table_privilege(s.setrole, relation, 'insert, update, delete'))
      and exists (select from covered c where not c.fires_always)
    union all
    select 3, 'bypassed', '', 0 from pg_settings s
    where current_setting('session_replication_role') = 'replica' and s.name = 'session_replication_role'
      and s.source in ('configuration file', 'command line') and exists (select from covered c where not c.fires_always)
  ) f(place, fault, detail, id) order by f.place, f.id <> relation, f.id limit 1;
end
$_$;

CREATE FUNCTION postrider.triggers_of(function text) RETURNS SETOF pg_trigger
    LANGUAGE sql STABLE
    AS $_$
  select g.* from pg_depend d join pg_trigger g on g.oid = d.objid
  where d.refclassid = 'pg_proc'::regclass and d.refobjid = to_regprocedure($1)
    and d.classid = 'pg_trigger'::regclass
$_$;

CREATE FUNCTION postrider.try_finish_group(g postrider.job_group) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  -- The newest members tend to end last. Going down from the previous one reads the others only once.
  awaited bigint := coalesce((
    select m.job_id from (
      (select n.job_id from "postrider".group_member n where n.group_id = g.id order by n.job_id desc limit 100)
      union all
      (select o.job_id from "postrider".group_member o
        where o.group_id = g.id and o.job_id < coalesce(g.awaited_job_id, 9223372036854775807) order by o.job_id desc)) m
    where (select true from "postrider".job j where j.id = m.job_id) limit 1), 0);
  totals jsonb;
begin
  update "postrider".job_group u set awaited_job_id = awaited where u.id = (select l.id from "postrider".job_group l
    where l.id = g.id and l.awaited_job_id is distinct from awaited for no key update skip locked);
  perform from "postrider".job_group l where l.id = g.id and l.finished_at is null and awaited = 0 for update skip locked;
  -- During its tenant's move, a group may have members in another database.
  if not found or exists (select from "postrider".tenant_move m
      where m.finished_at is null and "postrider".tenant_moves(g.tenant, m.tenant, m.shard)) then
    return;
  end if;
  totals := "postrider".count_group(g.id);
  if totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    update "postrider".job_group u set finished_at = clock_timestamp(), counts = totals where u.id = g.id;
    perform "postrider".record_unchecked(g.type, g.name, g.name, g.tenant, totals, null, null, null);
  else
    -- A member was added or retried among those already read.
    update "postrider".job_group u set awaited_job_id = null where u.id = g.id;
  end if;
end
$_$;

CREATE FUNCTION postrider.unfinished_row_of(job_id bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
begin
  return coalesce((
    select j.id from "postrider".job j
    where j.batch_size is not null and j.id < $1 and j.id > greatest($1, 0) - 1000 and $1 = any((j.batch).ids)
    order by j.id desc limit 1), $1);
end
$_$;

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

CREATE FUNCTION postrider.unique_state(job_id bigint, state postrider.job_state) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  return case when exists (select from "postrider".job_step s where s.job_id = $1 and s.name <> '')
    then 'running' else $2::text end;
end
$_$;

CREATE FUNCTION postrider.unlisted_triggers() RETURNS TABLE(kind text, id integer, relation regclass, source text)
    LANGUAGE sql STABLE
    AS $_$
  select distinct m[1], m[2]::integer, g.tgrelid::regclass, p.prosrc
  from pg_depend d join pg_proc p on p.oid = d.objid, regexp_match(p.proname, '^(watch|adoption)_([0-9]{1,9})$') m,
    "postrider".triggers_of(p.oid::regprocedure::text) g
  where d.refclassid = 'pg_namespace'::regclass and d.refobjid = '"postrider"'::regnamespace
    and d.classid = 'pg_proc'::regclass and p.prorettype = 'trigger'::regtype and g.tgparentid = 0
    and case m[1] when 'watch' then not exists (select from "postrider".watch w where w.id = m[2]::integer)
      when 'adoption' then not exists (select from "postrider".adoption a where a.id = m[2]::integer) end
$_$;

CREATE FUNCTION postrider.unwatch(relation text, type text) RETURNS boolean
    LANGUAGE sql
    AS $_$
  select coalesce("postrider".watch_end(coalesce("postrider".watch_find(to_regclass($1), $1, $2), (
    select w.id from "postrider".watch w where w.type = $2 and "postrider".watch_successor(w) = to_regclass($1)))), false)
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

CREATE FUNCTION postrider.wake_waits(shift interval, OUT woken integer, OUT next text) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  c "postrider".wait_call;
  w "postrider".job_step;
  budget integer := 500;
  has_more boolean;
  last_job bigint;
begin
  woken := 0;
  next := (select 'activity' from "postrider".awaited_type limit 1);
  if next is null or not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || '.waits', 11)) then
    return;
  end if;
  has_more := "postrider".list_past_events();
  has_more := "postrider".list_fanned_events() or has_more;
  for c in select * from "postrider".wait_call where due_at <= now() order by due_at, id limit 500 loop
    delete from "postrider".wait_call d where d.due_at = c.due_at and d.id = c.id;
    last_job := null;
    for w in select * from "postrider".job_step s
      where s.subject_hash = c.subject_hash and s.finished_at is null
        and s.job_id between c.first_job_id and c.last_job_id order by s.job_id limit 1501
    loop
      if budget <= 0 and w.job_id > last_job then
        insert into "postrider".wait_call (subject_hash, first_job_id, last_job_id)
          values (c.subject_hash, w.job_id, c.last_job_id);
        exit;
      end if;
      woken := woken + "postrider".answer_call(w, c.created_at, clock_timestamp() + shift)::integer;
      budget := budget - 1;
      last_job := w.job_id;
    end loop;
    budget := budget - (last_job is null)::integer;
    exit when budget <= 0;
  end loop;
  next := case when has_more or budget <= 0 then 'now'
    when exists (select from "postrider".wait_call) then 'soon' else next end;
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
  is_outdated boolean := false;
begin
  begin
    if tg_op = 'INSERT' then
      subject := format('stock:%s', new.id);
      data := jsonb_build_object('op', 'created', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(new.id, null))::oid = 23 then to_jsonb(new.id) when num_nulls(new.id) = 0 then to_jsonb(format('%s', new.id)) end), 'new', jsonb_build_object('amount'::text, case when pg_typeof(coalesce(new.amount, null))::oid = 23 then to_jsonb(new.amount) when num_nulls(new.amount) = 0 then to_jsonb(format('%s', new.amount)) end));
      if not "postrider".is_short(data) and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'UPDATE' then
      subject := format('stock:%s', new.id);
      data := jsonb_build_object('op', 'updated', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(new.id, null))::oid = 23 then to_jsonb(new.id) when num_nulls(new.id) = 0 then to_jsonb(format('%s', new.id)) end), 'changed', array_remove(array[case when pg_catalog.record_image_ne(row(old.amount), row(new.amount)) then 'amount'::text end, case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then 'id'::text end], null), 'old', jsonb_build_object('amount'::text, case when pg_typeof(coalesce(old.amount, null))::oid = 23 then to_jsonb(old.amount) when num_nulls(old.amount) = 0 then to_jsonb(format('%s', old.amount)) end), 'new', jsonb_build_object('amount'::text, case when pg_typeof(coalesce(new.amount, null))::oid = 23 then to_jsonb(new.amount) when num_nulls(new.amount) = 0 then to_jsonb(format('%s', new.amount)) end))
        || case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then jsonb_build_object('old_key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(old.id, null))::oid = 23 then to_jsonb(old.id) when num_nulls(old.id) = 0 then to_jsonb(format('%s', old.id)) end)) else '{}' end;
      if not "postrider".is_short(data) and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'DELETE' then
      subject := format('stock:%s', old.id);
      data := jsonb_build_object('op', 'deleted', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(old.id, null))::oid = 23 then to_jsonb(old.id) when num_nulls(old.id) = 0 then to_jsonb(format('%s', old.id)) end), 'old', jsonb_build_object('amount'::text, case when pg_typeof(coalesce(old.amount, null))::oid = 23 then to_jsonb(old.amount) when num_nulls(old.amount) = 0 then to_jsonb(format('%s', old.amount)) end));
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

CREATE FUNCTION postrider.watch_2() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  subject text;
  key text;
  tenant text := '';
  data jsonb;
  id uuid;
  is_outdated boolean := false;
begin
  begin
    if tg_op = 'UPDATE' and record_image_eq(old, new) then
      return null;
    elsif tg_op = any ('{UPDATE,DELETE}') then
      is_outdated := exists (select from pg_attribute a
        where a.attrelid = tg_relid and a.attnum > 0 and not a.attisdropped
          and a.attname || ' ' || a.atttypid <> all ('{"id 23"}'::text[]));
    end if;
    if is_outdated then
      data := null;
    elsif tg_op = 'INSERT' then
      subject := format('shelf:%s', new.id);
      data := jsonb_build_object('op', 'created', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(new.id, null))::oid = 23 then to_jsonb(new.id) when num_nulls(new.id) = 0 then to_jsonb(format('%s', new.id)) end));
    elsif tg_op = 'UPDATE' then
      subject := format('shelf:%s', new.id);
      data := jsonb_build_object('op', 'updated', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(new.id, null))::oid = 23 then to_jsonb(new.id) when num_nulls(new.id) = 0 then to_jsonb(format('%s', new.id)) end), 'changed', array_remove(array[case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then 'id'::text end], null))
        || case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then jsonb_build_object('old_key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(old.id, null))::oid = 23 then to_jsonb(old.id) when num_nulls(old.id) = 0 then to_jsonb(format('%s', old.id)) end)) else '{}' end;
    elsif tg_op = 'DELETE' then
      subject := format('shelf:%s', old.id);
      data := jsonb_build_object('op', 'deleted', 'key', jsonb_build_object('id'::text, case when pg_typeof(coalesce(old.id, null))::oid = 23 then to_jsonb(old.id) when num_nulls(old.id) = 0 then to_jsonb(format('%s', old.id)) end), 'old', jsonb_build_object('id'::text, case when pg_typeof(coalesce(old.id, null))::oid = 23 then to_jsonb(old.id) when num_nulls(old.id) = 0 then to_jsonb(format('%s', old.id)) end));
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
      where g.tgrelid = tg_relid and g.tgname = tg_name) using 'shelf.changed', subject, data, key, tenant;
    return null;
  end if;
  if data is null then
    if tg_op = 'INSERT' then
      old := new;
    elsif tg_op = 'DELETE' then
      new := old;
    end if;
    select * into subject, key, tenant, data from "postrider".watch_anew(2, tg_op, old, new);
  end if;
  if data -> 'changed' = '[]' then
    if exists (select from pg_attribute a join pg_inherits i on i.inhrelid = a.attrelid
        where a.attrelid = tg_relid and a.attnum > 0 and a.attinhcount = 0 and not a.attisdropped) then
      return null;
    end if;
  end if;
  id := "postrider".record('shelf.changed', subject, data, key, tenant, batch_position => 0);
  return null;
end$_$;

CREATE FUNCTION postrider.watch_all_columns(relation regclass) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select array(select a.attname::text from pg_attribute a
    where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v' order by a.attnum)
$$;

CREATE FUNCTION postrider.watch_anew(watch_id integer, op text, old record, new record, OUT subject text, OUT key text, OUT tenant text, OUT data jsonb) RETURNS record
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    SET "IntervalStyle" TO 'postgres'
    SET bytea_output TO 'hex'
    SET extra_float_digits TO '1'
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
    relation := "postrider".relation_named(w.schema_name, w.table_name);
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

CREATE FUNCTION postrider.watch_body(w postrider.watch, relation regclass, names jsonb) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  fits text := '';
begin
  -- Whole rows were compared, which in a child table include its own columns.
  if w.all_columns then
    fits := $own$  if data -> 'changed' = '[]' then
    if exists (select from pg_attribute a join pg_inherits i on i.inhrelid = a.attrelid
        where a.attrelid = tg_relid and a.attnum > 0 and a.attinhcount = 0 and not a.attisdropped) then
      return null;
    end if;
  end if;
$own$;
  end if;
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
  is_outdated boolean := false;
begin
  begin
    %9$s%4$s    els%5$s    els%6$s    else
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
    "postrider".watch_branch(w, relation, names, 'DELETE'), fits, '"postrider"',
    case when w.all_columns then "postrider".watch_new_columns_branch(w, relation) end);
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

CREATE FUNCTION postrider.watch_columns(w postrider.watch, relation regclass, names jsonb) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  select w.columns || array(select c from unnest("postrider".watch_all_columns(relation)) c
    where w.all_columns and names ? c and c <> all (w.columns))
$$;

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
  w.columns := "postrider".watch_columns(w, relation, names);
  subject := "postrider".watch_template(w.subject, known, row_name);
  key := "postrider".watch_template(w.key, known, row_name);
  tenant := "postrider".watch_template(w.tenant, known, row_name);
  data := format('''op'', %L, ''key'', %s',
    case op when 'INSERT' then 'created' when 'DELETE' then 'deleted' when 'SNAPSHOT' then 'snapshot'
      else 'updated' end,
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

CREATE FUNCTION postrider.watch_fault(w postrider.watch, relation regclass, names jsonb, OUT fault text, OUT detail text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  watched text[] := array(select names ->> c from unnest("postrider".watch_columns(w, relation, names)) c);
  present text[] := "postrider".watch_all_columns(relation);
begin
  if relation is null then
    fault := case when "postrider".relation_named(w.schema_name, w.table_name) is null then 'gone' else 'lost' end;
    return;
  elsif "postrider".watch_successor(w) is not null then
    select 'replaced', relation::text into fault, detail;
    return;
  end if;
  select * into fault, detail from "postrider".trigger_fault(relation, "postrider".watch_function(w.id) || '()', 60);
  if fault is null then
    select f.fault, f.detail into fault, detail from (values
      (1, 'changed_first', case when w.named_only and w.all_columns is not true
        then "postrider".watch_changers(relation) end),
      -- A new column has the name under which events still report a renamed one.
      (2, 'name_reused', (select string_agg(p, ', ') from unnest(present) p where w.all_columns and p <> all (watched))),
      (3, 'nullable', (
        select string_agg(distinct a.attname::text, ', ')
        from unnest("postrider".watch_parts(concat(w.subject, w.key, w.tenant))) p(name)
        join pg_attribute a on a.attrelid = relation and a.attname = names ->> p.name where not a.attnotnull)),
      (4, 'renamed', (select string_agg(n.key || ' is now ' || n.value, ', ' order by n.key)
        from jsonb_each_text(names) n where n.key <> n.value)),
      -- The watch has the table's first columns in their order, so probably all were meant.
      (5, 'not_followed', case when w.all_columns is null and watched = present[:cardinality(watched)]
        then nullif(array_to_string(present[cardinality(watched) + 1:], ', '), '') end)
    ) f(place, fault, detail) where f.detail is not null order by f.place limit 1;
  end if;
end
$$;

CREATE FUNCTION postrider.watch_find(relation regclass, name text, type text) RETURNS integer
    LANGUAGE sql STABLE
    AS $_$
  select w.id from "postrider".watch w left join lateral "postrider".watch_table(w.id) t(id) on true
  where w.type = $3 and case when t.id is not null then t.id = relation when relation is null
    then parse_ident(name) in (array[w.schema_name, w.table_name], array[w.table_name])
    else relation = "postrider".relation_named(w.schema_name, w.table_name) end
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

CREATE FUNCTION postrider.watch_misses_changes(w postrider.watch, names jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select coalesce(f.fault not in ('nullable', 'renamed', 'not_followed'), false)
  from "postrider".watch_fault(w, "postrider".watch_table(w.id), names) f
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
  ), known as (
    select l.label, a.attname::text as name
    from labels l left join reads r on r.place = l.place and l.is_whole and w.bound is not null
    join pg_attribute a on a.attrelid = relation and not a.attisdropped and a.attnum > 0
      and case when r.number is null then a.attname = l.label else a.attnum = r.number end
  )
  select coalesce(jsonb_object_agg(n.label, n.name), '{}') from (
    select k.label, k.name from known k
    union all
    select c, c from unnest("postrider".watch_all_columns(relation)) c
    where w.all_columns and not exists (select from known k where c in (k.label, k.name))) n
$$;

CREATE FUNCTION postrider.watch_new_columns_branch(w postrider.watch, relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
      join pg_class c on c.oid = i.inhrelid and not c.relispartition
  )
  select format($branch$if tg_op = 'UPDATE' and record_image_eq(old, new) then
      return null;
    elsif tg_op = any (%L) then
      is_outdated := exists (select from pg_attribute a
        where a.attrelid = tg_relid and a.attnum > 0 and not a.attisdropped
          and a.attname || ' ' || a.atttypid <> all (%L::text[]));
    end if;
    if is_outdated then
      data := null;
    els$branch$,
    case when w.include in ('new', 'both') then '{INSERT,UPDATE,DELETE}' else '{UPDATE,DELETE}' end,
    array_agg(distinct a.attname || ' ' || a.atttypid))
  from tree join pg_attribute a on a.attrelid = tree.id and a.attnum > 0 and not a.attisdropped
$_$;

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
    LANGUAGE sql SECURITY DEFINER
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
  -- An unfinished snapshot starts over if the triggers were faulty or off.
  update "postrider".watch_snapshot s set definition = null from "postrider".watch k
    where s.watch_id = w.id and k.id = w.id and case when s.finished_at is null
      then "postrider".watch_misses_changes(k, "postrider".watch_names(k, relation)) end;
  foreach statement in array "postrider".watch_statements(w, relation) loop
    execute statement;
  end loop;
  -- Find renamed tables by their triggers and update their names, which may have been reused. A watch
  -- whose table was replaced keeps the name, and with it its fault, until that table is watched too.
  update "postrider".watch k set schema_name = n.nspname, table_name = c.relname
    from "postrider".watch o cross join lateral "postrider".watch_table(o.id) t(id)
    join pg_class c on c.oid = t.id join pg_namespace n on n.oid = c.relnamespace
    where o.id = k.id and (k.schema_name, k.table_name) <> (n.nspname::text, c.relname::text)
      and ("postrider".watch_successor(o) is null or (o.type, "postrider".watch_successor(o)) = (w.type, relation));
  -- Update the row in place, because a plan file may own it.
  insert into "postrider".watch as k overriding system value select w.* on conflict (id) do update
    set schema_name = w.schema_name, table_name = w.table_name, type = w.type, subject = w.subject,
      key = w.key, tenant = w.tenant, columns = w.columns, include = w.include,
      named_only = w.named_only, all_columns = w.all_columns, watched_at = w.watched_at, bound = w.bound;
end
$$;

CREATE FUNCTION postrider.watch_put_on(relation regclass, taken jsonb) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    AS $$
declare
  w "postrider".watch;
  renewed "postrider".watch;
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
    renewed := "postrider".watch_row(relation, w.type, replace(w.subject, E'\u0001', ''),
      case when w.all_columns is not true then w.columns end,
      w.include, replace(w.key, E'\u0001', ''), replace(w.tenant, E'\u0001', ''),
      -- A trigger added since then may change columns that an update does not name.
      w.named_only and "postrider".watch_changers(relation) is null);
    -- Without its triggers, the watch of a renamed table is not found again.
    renewed.id := w.id;
    renewed.all_columns := w.all_columns;
    perform "postrider".watch_put(renewed, relation);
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
  w.all_columns := $4 is null;
  if w.all_columns then
    columns := "postrider".watch_all_columns(relation);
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
  select coalesce("postrider".watch_find(relation, null, $2),
        "postrider".capture_id('watch', relation, format('record(%L,', $2), (select max(k.id) from "postrider".watch k))),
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
      case when w.all_columns then '{}' else w.columns || "postrider".watch_key(relation) end as compared,
      case when w.named_only and w.all_columns is not true then (select ' of ' || string_agg(distinct format('%I', n), ', ')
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
      (2, 'update', 'update' || named, format('row when (%s%s)',
        -- The function compares whole rows. Here that would compute virtual columns, which can fail.
        case when w.all_columns then 'true' else "postrider".watch_differs(compared) end,
        -- Never true: it binds the columns that the comparison does not name.
        (select string_agg(format(' or num_nulls(new.%I) < 0', b), '') from unnest(w.bound) b
         where b <> all (compared)))),
      (3, 'truncate', 'truncate', 'statement')
    ) t(place, name, event, scope)
    where tree.id = relation or t.name <> 'truncate'
  ), installed as (
    select g.tgrelid as id, g.tgname::text collate "default" as name from names, "postrider".triggers_of(function) g
    where g.tgparentid = 0
  ), change as (
    select bool_and(t.place is not null and i.id is not null) and exists (
        select from "postrider".watch k where k.id = w.id
          and (k.columns, k.bound, k.named_only, k.all_columns is true)
            = (w.columns, w.bound, w.named_only, w.all_columns is true)) as is_in_place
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

CREATE FUNCTION postrider.watch_states() RETURNS TABLE(id integer, relation regclass, full_name text, columns text[], renamed text[], fault text, detail text)
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $$
  select w.id, c.oid::regclass, format('%I.%I', coalesce(n.nspname, w.schema_name), coalesce(c.relname, w.table_name)),
    "postrider".watch_columns(w, t.id, names),
    array(select k.key || ' ' || k.value from jsonb_each_text(names) k where k.key <> k.value order by k.key),
    f.fault, f.detail
  from "postrider".watch w
  cross join lateral "postrider".watch_table(w.id) t(id)
  cross join lateral "postrider".watch_names(w, t.id) names
  cross join lateral "postrider".watch_fault(w, t.id, names) f
  left join pg_class c on c.oid = case when f.fault in ('lost', 'replaced')
    then "postrider".relation_named(w.schema_name, w.table_name) else t.id end
  left join pg_namespace n on n.oid = c.relnamespace
$$;

CREATE FUNCTION postrider.watch_successor(w postrider.watch) RETURNS regclass
    LANGUAGE sql STABLE
    AS $$
  select successor from "postrider".successor_of("postrider".watch_table(w.id), w.schema_name, w.table_name) successor
  where successor is not null and not exists (
    select from "postrider".watch k where k.type = w.type and "postrider".watch_table(k.id) = successor)
$$;

CREATE FUNCTION postrider.watch_table(watch_id integer) RETURNS regclass
    LANGUAGE sql STABLE
    AS $$
  with watched as (
    select g.tgrelid as id from "postrider".triggers_of("postrider".watch_function(watch_id) || '()') g
    where g.tgparentid = 0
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
  -- They are all found before the first drop locks the table.
  foreach w in array array(select k from "postrider".watch k
    where k.id in (select "postrider".watch_find(relation, null, t.type) from (select distinct type from "postrider".watch) t)
      or relation = "postrider".watch_successor(k) order by k.id)
  loop
    taken := taken || jsonb_build_object('id', w.id, 'numbers', (
      select jsonb_object_agg(n.key, a.attnum)
      from jsonb_each_text("postrider".watch_names(w, coalesce("postrider".watch_table(w.id), relation))) n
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
      when not t.is_own then 'case when pg_typeof(coalesce(%1$s.%2$I, null))::oid = %3$s then to_jsonb(%1$s.%2$I) '
        'when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end'
      when t.is_array then 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)::text[]) end'
      else 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end' end,
    row_name, name, t.id)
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
    handles text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT a_token_expires CHECK (((expires_at > created_at) AND (expires_at <= (created_at + '3660 days'::interval)))),
    CONSTRAINT only_a_consumer_names_handlers CHECK (((role = 'consumer'::text) OR (handles = '{}'::text[]))),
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

CREATE TABLE postrider.awaited_type (
    type text NOT NULL COLLATE pg_catalog."C",
    kept_until timestamp with time zone NOT NULL,
    unread_seq bigint DEFAULT '9223372036854775807'::bigint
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

CREATE SEQUENCE postrider.batched_count
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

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
    tenant_description text,
    oauth_token_url text,
    oauth_client_id text,
    oauth_client_auth text,
    oauth_scope text,
    oauth_audience text,
    login_secrets text[] DEFAULT '{}'::text[] NOT NULL,
    client_certificate_expires_at timestamp with time zone,
    CONSTRAINT a_rate_is_whole CHECK (((rate_jobs IS NULL) = (rate_per_ms IS NULL))),
    CONSTRAINT allowed_rate_is_sane CHECK (((allowed_per_minute >= 1) AND (allowed_per_minute <= 1000000))),
    CONSTRAINT description_fits CHECK ((octet_length(description) <= 1024)),
    CONSTRAINT disabled_has_a_reason CHECK (((disabled_at IS NULL) = (disabled_reason IS NULL))),
    CONSTRAINT failing_has_a_last_time CHECK ((((failing_since IS NULL) = (last_failure_at IS NULL)) AND ((failing_since IS NULL) = (failures = 0)))),
    CONSTRAINT format_is_known CHECK ((format = ANY (ARRAY['standard'::text, 'binary'::text, 'structured'::text]))),
    CONSTRAINT globs_are_few CHECK (((cardinality(globs) >= 1) AND (cardinality(globs) <= 100))),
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

CREATE TABLE postrider.event_20270103 (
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

CREATE TABLE postrider.event_20270104 (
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

CREATE TABLE postrider.event_20270105 (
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

CREATE TABLE postrider.event_20270106 (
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

CREATE TABLE postrider.fanout_20270103 (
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

CREATE TABLE postrider.fanout_20270104 (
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

CREATE TABLE postrider.fanout_20270105 (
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

CREATE TABLE postrider.fanout_20270106 (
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

CREATE TABLE postrider.fleet_join (
    name text NOT NULL,
    joined_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE postrider.fleet_lease (
    service text NOT NULL,
    session_id uuid NOT NULL
);

CREATE TABLE postrider.fleet_process (
    id uuid NOT NULL,
    service text NOT NULL,
    name text NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    list bigint NOT NULL,
    list_problem text,
    reports jsonb NOT NULL,
    failing text[] NOT NULL
);

CREATE TABLE postrider.function_set (
    only_row boolean DEFAULT true NOT NULL,
    revision integer NOT NULL,
    schema_name text,
    schema_version integer,
    applied_version integer,
    CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE postrider.group_member (
    group_id bigint NOT NULL,
    job_id bigint NOT NULL,
    ended_as postrider.job_state,
    was_found boolean NOT NULL
);

CREATE TABLE postrider.inbox (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
)
PARTITION BY RANGE (day);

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

CREATE TABLE postrider.inbox_20270103 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270104 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270105 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270106 (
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

CREATE TABLE postrider.job_attempt_20270103 (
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

ALTER TABLE ONLY postrider.job_attempt_20270103 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270104 (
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

ALTER TABLE ONLY postrider.job_attempt_20270104 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270105 (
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

ALTER TABLE ONLY postrider.job_attempt_20270105 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270106 (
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

ALTER TABLE ONLY postrider.job_attempt_20270106 REPLICA IDENTITY FULL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);
ALTER TABLE ONLY postrider.job_completed ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20261230 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20261231 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270101 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270102 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270103 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270103 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270104 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270104 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270105 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270105 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270106 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_20270106 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_completed_default ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);
ALTER TABLE ONLY postrider.job_discarded ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20261230 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20261231 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270101 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270102 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270103 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270103 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270104 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270104 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270105 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270105 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270106 (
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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_20270106 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    batch_size smallint,
    batch postrider.job_batch,
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);
ALTER TABLE ONLY postrider.job_discarded_default ALTER COLUMN batch SET STORAGE EXTERNAL;

ALTER TABLE postrider.job_group ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.job_group_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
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

CREATE TABLE postrider.listed_event (
    subject_hash bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    seq bigint NOT NULL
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
    job_id bigint NOT NULL,
    is_cancelled boolean DEFAULT false NOT NULL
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
    unfinished bigint NOT NULL,
    batched bigint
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
    worker_id uuid,
    client text,
    knows_batches boolean,
    host text,
    sinks text[],
    is_piped boolean,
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

CREATE TABLE postrider.source (
    name text NOT NULL COLLATE pg_catalog."C",
    tenant postrider.event_tenant NOT NULL,
    settings jsonb NOT NULL,
    key_id text NOT NULL,
    sealed bytea NOT NULL,
    old_secret_expires_at timestamp with time zone,
    revision uuid DEFAULT gen_random_uuid() NOT NULL,
    plan_file text COLLATE pg_catalog."C",
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT name_is_a_segment CHECK ((name ~ '^[A-Za-z0-9_-]{1,64}$'::text))
);

CREATE TABLE postrider.source_outcome (
    source text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL COLLATE pg_catalog."C",
    requests bigint NOT NULL,
    first_at timestamp with time zone NOT NULL,
    last_at timestamp with time zone NOT NULL,
    reason text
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
    batch_max integer,
    discard_event text COLLATE pg_catalog."C",
    CONSTRAINT a_kind_filters_nothing CHECK (((source <> 'enqueue'::text) OR ((filter IS NULL) AND (tenant IS NULL) AND (NOT coalesces)))),
    CONSTRAINT a_rate_is_whole CHECK ((((lane_rate_jobs IS NULL) = (lane_rate_per_ms IS NULL)) AND ((lane_rate_jobs IS NULL) OR (lane_by IS NOT NULL)) AND ((lane_rate_jobs >= 1) AND (lane_rate_jobs <= 1000000)) AND ((lane_rate_per_ms >= 1) AND (lane_rate_per_ms <= 86400000)))),
    CONSTRAINT attempts_are_bounded CHECK (((max_attempts >= 1) AND (max_attempts <= 1000))),
    CONSTRAINT batch_is_bounded CHECK (((batch_max >= 2) AND (batch_max <= 1000))),
    CONSTRAINT batches_are_of_events_without_limits CHECK (((batch_max IS NULL) OR ((source = 'events'::text) AND (lane_rate_jobs IS NULL) AND ((lane_by IS NULL) OR (lane_on_failure IS NOT NULL))))),
    CONSTRAINT custom_sink_is_well_formed CHECK ((custom_sink ~ '^[a-z][a-z0-9_-]{0,39}$'::text)),
    CONSTRAINT discard_event_is_a_type CHECK (((discard_event ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'::text) AND (discard_event !~ '^postrider(\.|$)'::text) AND (octet_length(discard_event) <= 255))),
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

CREATE TABLE postrider.subscription_sample (
    at timestamp with time zone NOT NULL,
    subscription_id integer NOT NULL,
    minutes smallint DEFAULT 1 NOT NULL,
    is_partial boolean DEFAULT false NOT NULL,
    completed bigint DEFAULT 0 NOT NULL,
    failed bigint DEFAULT 0 NOT NULL,
    discarded bigint DEFAULT 0 NOT NULL,
    timed bigint DEFAULT 0 NOT NULL,
    total_us bigint DEFAULT 0 NOT NULL,
    longest_us bigint DEFAULT 0 NOT NULL,
    lag_ms bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='70');

CREATE TABLE postrider.tenant_move_row (
    kind text NOT NULL,
    old_id bigint NOT NULL,
    new_id bigint NOT NULL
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

CREATE TABLE postrider.wait_call (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    subject_hash bigint NOT NULL,
    first_job_id bigint DEFAULT 0 NOT NULL,
    last_job_id bigint DEFAULT '9223372036854775807'::bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000');

ALTER TABLE postrider.wait_call ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.wait_call_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.wait_feed (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    first_at timestamp with time zone NOT NULL,
    last_at timestamp with time zone NOT NULL,
    seqs bigint[] NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000', toast_tuple_target='8160');

ALTER TABLE postrider.wait_feed ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.wait_feed_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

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

CREATE TABLE public.shelf (
    id integer NOT NULL
);

CREATE TABLE public.stock (
    id integer NOT NULL,
    place text,
    amount integer
);

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_default DEFAULT;

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_default DEFAULT;

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261230 FOR VALUES FROM ('2026-12-30') TO ('2026-12-31');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261231 FOR VALUES FROM ('2026-12-31') TO ('2027-01-01');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270101 FOR VALUES FROM ('2027-01-01') TO ('2027-01-02');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270102 FOR VALUES FROM ('2027-01-02') TO ('2027-01-03');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270103 FOR VALUES FROM ('2027-01-03') TO ('2027-01-04');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270104 FOR VALUES FROM ('2027-01-04') TO ('2027-01-05');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270105 FOR VALUES FROM ('2027-01-05') TO ('2027-01-06');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270106 FOR VALUES FROM ('2027-01-06') TO ('2027-01-07');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_default DEFAULT;

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_completed FOR VALUES IN ('completed');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_discarded FOR VALUES IN ('discarded', 'cancelled');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_default DEFAULT;

ALTER TABLE ONLY postrider.job ALTER COLUMN id SET DEFAULT nextval('postrider.job_id_seq'::regclass);

ALTER TABLE ONLY public.outbox ALTER COLUMN id SET DEFAULT nextval('public.outbox_id_seq'::regclass);

INSERT INTO postrider.access_key VALUES
	(true, '\xdd7c4340e92441ba8af357cd0363ff6049e7935f4aab42399351f820262de2e2677575cf697441a28cddef43e36dea6e');

INSERT INTO postrider.access_token OVERRIDING SYSTEM VALUE VALUES
	(1, 'reader', 'viewer', '\xcef22c4eac86c93ecc9985c58441242a77779386b2f6264b483bfc6bf599bc06', '2026-12-30 13:30:18.237075+00', '2036-12-27 13:30:18.237075+00', NULL, NULL, '{}'),
	(2, 'gone', 'admin', '\xa9533feaf20060e671022bca8f8ab4ea2828d59c5fc5bc7b4e085634a0d0f096', '2026-12-30 13:30:18.88929+00', '2027-03-30 13:30:18.88929+00', '2026-12-30 13:30:19.606909+00', NULL, '{}');

INSERT INTO postrider.adoption VALUES
	(1, 'public', 'outbox', '{"id": "{id}", "time": "{created_at}", "type": "{event_type}", "order": "id", "layout": "custom", "unsent": "sent_at is null", "payload": "{payload}"}', 'forwarding', 1, '2026-12-30 13:30:31.717309+00', NULL, '2026-12-30 13:30:32.098679+00', '{public,outbox}');

INSERT INTO postrider.alert OVERRIDING SYSTEM VALUE VALUES
	(1, 'discarded_jobs', 'ledger', '{"jobs": 1, "more": false}', '2026-12-30 13:29:43.61472+00', '2026-12-30 13:30:53.70403+00', NULL, NULL),
	(5, 'poisoned_events', '', '{"more": false, "events": 1}', '2026-12-30 13:30:53.704177+00', '2026-12-30 13:30:53.704177+00', NULL, NULL);

INSERT INTO postrider.applied VALUES
	('kept', 'subscriptions', 'applied', 12, NULL, NULL, NULL, '2026-12-30 13:30:17.465564+00');

INSERT INTO postrider.audit OVERRIDING SYSTEM VALUE VALUES
	(1, '2026-12-30 13:28:57.105622+00', 'root', 'cli', 'type.declare', 'type/order.placed'),
	(2, '2026-12-30 13:28:58.011168+00', 'root', 'cli', 'type.declare', 'type/order.note'),
	(3, '2026-12-30 13:28:58.750274+00', 'root', 'cli', 'type.declare', 'type/stock.changed'),
	(4, '2026-12-30 13:28:59.933428+00', 'root', 'cli', 'type.declare', 'type/payment.made'),
	(5, '2026-12-30 13:29:01.110734+00', 'root', 'cli', 'endpoint.create', 'endpoint/1'),
	(6, '2026-12-30 13:29:02.354658+00', 'root', 'cli', 'endpoint.create', 'endpoint/2'),
	(7, '2026-12-30 13:29:03.439083+00', 'root', 'cli', 'endpoint.create', 'endpoint/3'),
	(8, '2026-12-30 13:29:04.621275+00', 'root', 'cli', 'endpoint.rotate', 'endpoint/1'),
	(9, '2026-12-30 13:29:05.691544+00', 'root', 'cli', 'endpoint.disable', 'endpoint/3'),
	(10, '2026-12-30 13:29:06.563784+00', 'root', 'cli', 'subscription.create', 'subscription/mail'),
	(11, '2026-12-30 13:29:07.713982+00', 'root', 'cli', 'subscription.create', 'subscription/slow'),
	(12, '2026-12-30 13:29:08.40766+00', 'root', 'cli', 'subscription.pause', 'subscription/slow'),
	(13, '2026-12-30 13:29:09.205602+00', 'root', 'cli', 'subscription.create', 'subscription/ledger'),
	(14, '2026-12-30 13:29:10.343749+00', 'root', 'cli', 'subscription.create', 'subscription/wall'),
	(15, '2026-12-30 13:29:11.214734+00', 'root', 'cli', 'subscription.create', 'subscription/fair'),
	(16, '2026-12-30 13:29:11.923601+00', 'root', 'cli', 'subscription.create', 'subscription/fetch'),
	(17, '2026-12-30 13:29:12.925676+00', 'root', 'cli', 'subscription.create', 'subscription/odd'),
	(18, '2026-12-30 13:29:14.053282+00', 'root', 'cli', 'subscription.create', 'subscription/out'),
	(19, '2026-12-30 13:29:14.798355+00', 'root', 'cli', 'subscription.pause', 'subscription/out'),
	(20, '2026-12-30 13:29:15.364318+00', 'root', 'cli', 'kind.declare', 'subscription/report.build'),
	(21, '2026-12-30 13:29:15.782714+00', 'root', 'cli', 'queue.limit', 'queue/reports'),
	(22, '2026-12-30 13:29:16.406632+00', 'root', 'cli', 'periodic.declare', 'periodic/nightly'),
	(23, '2026-12-30 13:29:17.059367+00', 'root', 'cli', 'periodic.declare', 'periodic/paused'),
	(24, '2026-12-30 13:29:17.578496+00', 'root', 'cli', 'periodic.pause', 'periodic/paused'),
	(25, '2026-12-30 13:29:20.393483+00', 'root', 'cli', 'job.cancel', 'job/3'),
	(26, '2026-12-30 13:29:22.609963+00', 'root', 'cli', 'watch.create', 'table/stock'),
	(27, '2026-12-30 13:30:17.418182+00', 'root', 'cli', 'change', ''),
	(28, '2026-12-30 13:30:18.273504+00', 'root', 'cli', 'token.create', 'reader'),
	(29, '2026-12-30 13:30:18.916617+00', 'root', 'cli', 'token.create', 'gone'),
	(30, '2026-12-30 13:30:19.649489+00', 'root', 'cli', 'token.revoke', 'gone'),
	(31, '2026-12-30 13:30:20.777646+00', 'root', 'cli', 'retention.set', 'retention/payment.*'),
	(32, '2026-12-30 13:30:21.857524+00', 'root', 'cli', 'backpressure.set', 'tenant/acme'),
	(33, '2026-12-30 13:30:22.869506+00', 'root', 'cli', 'kind.declare', 'subscription/mail.pulled'),
	(34, '2026-12-30 13:30:24.369154+00', 'root', 'cli', 'replay.start', 'subscription/slow'),
	(35, '2026-12-30 13:30:25.076872+00', 'root', 'cli', 'replay.pause', 'replay/1'),
	(36, '2026-12-30 13:30:26.436793+00', 'root', 'cli', 'data.erase_start', 'erasure 1 (T-1)'),
	(37, '2026-12-30 13:30:28.566276+00', 'root', 'cli', 'data.erase', 'erasure 1 (T-1) cleared events: 1 (0 skipped), jobs: 5 (4 cancelled)'),
	(38, '2026-12-30 13:30:31.902926+00', 'root', 'cli', 'outbox.adopt', 'table/outbox'),
	(39, '2026-12-30 13:30:33.265454+00', 'root', 'cli', 'type.declare', 'type/parcel.packed'),
	(40, '2026-12-30 13:30:34.162217+00', 'root', 'cli', 'type.declare', 'type/import.finished'),
	(41, '2026-12-30 13:30:35.033114+00', 'root', 'cli', 'type.declare', 'type/click.made'),
	(42, '2026-12-30 13:30:36.02595+00', 'root', 'cli', 'subscription.create', 'subscription/bulk'),
	(43, '2026-12-30 13:30:37.248803+00', 'root', 'cli', 'subscription.create', 'subscription/bulk-done'),
	(44, '2026-12-30 13:30:38.359916+00', 'root', 'cli', 'source.create', 'source/crm'),
	(45, '2026-12-30 13:30:39.292782+00', 'root', 'cli', 'endpoint.create', 'endpoint/5'),
	(46, '2026-12-30 13:30:40.985237+00', 'root', 'cli', 'type.declare', 'type/shelf.changed'),
	(47, '2026-12-30 13:30:49.061754+00', 'root', 'cli', 'watch.create', 'table/shelf'),
	(48, '2026-12-30 13:30:49.953524+00', 'root', 'cli', 'watch.snapshot', 'table/shelf');

INSERT INTO postrider.awaited_type VALUES
	('parcel.packed', '2027-11-03 13:30:46.712131+00', NULL);

INSERT INTO postrider.backlog_limit VALUES
	('tenant', 'acme', 5000, 1, false, 143, '2026-12-30 13:31:02.813652+00', '2026-12-30 13:31:05.288652+00');

INSERT INTO postrider.endpoint VALUES
	(1, '', 'http://127.0.0.1:18787/', 'good', '{order.*}', NULL, NULL, NULL, 'standard', '{authorization}', 'f860c484', '\xc41656ad596e3938e7d324978028f09c1487ebc53049bf4abbfc887f050e72ee05c52ea71ce7c0ba66fed1d7c396e3e95977a5df1bbfc3b133a70d21d62e0cf3a9994406c9bf799c3034962e90b8390c3d05', '{}', 1, NULL, NULL, '2026-12-30 13:29:01.191594+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(3, 'acme', 'http://127.0.0.1:18787/acme', '', '{stock.*}', NULL, NULL, NULL, 'structured', '{}', NULL, NULL, '{}', 1, 10, 1000, '2026-12-30 13:29:03.324548+00', NULL, '2026-12-30 13:29:05.616943+00', 'by a person', NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(2, '', 'http://127.0.0.1:18788/', 'failing', '{order.*}', NULL, NULL, NULL, 'standard', '{}', NULL, NULL, '{}', 1, NULL, NULL, '2026-12-30 13:29:02.260888+00', NULL, NULL, NULL, '2026-12-30 13:29:26.411153+00', '2026-12-30 13:29:28.922861+00', 'the receiver returned 500', 5, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(5, 'other', 'http://127.0.0.1:18787/login', '', '{stock.*}', NULL, NULL, NULL, 'standard', '{}', 'f860c484', '\x1fca0c52bab831abdd61a86cc3e02e4beab4d08196ed185726221a350ca9dd6279b784008937bf89cc62543afca76640ba7c8bb97577e2524cb79ef8a3028d3d25b6f4271fb000b25121263b20b73faf915773902f82da546f9c42bff45c0a54086430cd8b4b1f59a1798ecfc3ebf796bf9389356a0fa9b184b2176e1bb247bfd0e0a3d6bea1306ce0dd2ac675439920a4bd5b2c7ddf5ce2576e9a96f1f5eafd2cf099bf', '{}', 1, NULL, NULL, '2026-12-30 13:30:39.189578+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, 'http://127.0.0.1:18787/token', 'shop', NULL, NULL, NULL, '{oauth_client_secret}', NULL);

INSERT INTO postrider.endpoint_glob VALUES
	('', 'order.*', 1),
	('', 'order.*', 2),
	('acme', 'stock.*', 3),
	('other', 'stock.*', 5);

INSERT INTO postrider.endpoint_secret VALUES
	(2, 2, 'f860c484', '\xf649870587b164196249ccc6631f8883c1760f8407a8884d4fbafcd21ca6b9f5e847ae8b6c3cc286520a75dbd8a3c38fe582a58f9b0f3a209a5b4ad1664476daed9d123750fa0370c122a99cceeec166df36e5becb2ebc9dd46a78d9b9b9612c5499512f0ea44597606639d72e4e77267f31496035654a715162a5e66f5a89291206cd7fa8', 'whpk_r3utNGUy4+Sw9BPx7VH82DUD/lmu8gb82/S+yGc3iHM=', '2026-12-30 13:29:02.260888+00', NULL),
	(3, 3, 'f860c484', '\x20c90dd3cb16909dff3769284daeb9ed22ccda38d36303fdc50482e51b60bda8f17e85cc2dcfdec2bd8f50ceb316aabbbee417286c06b5a5fbdcf1a842fb7d573f66d4216e19877ae5a68c137569cf319c3a38fa23020c41c5a3', NULL, '2026-12-30 13:29:03.324548+00', NULL),
	(1, 1, 'f860c484', '\xbdec57191c3af21969dc11c260117fed6716b01f0685ceab278e54d1fdfb0a0627ec75b760c207b94060acac8345762e6cd1626394cfa193678979fe1a54d5365b162d7ef8b76b465509327c09fec0a76189c470b1d88dadf761', NULL, '2026-12-30 13:29:01.191594+00', '2026-12-31 13:29:04.57708+00'),
	(4, 1, 'f860c484', '\x389c65ec7188e2f8a45c0bbaa671d645d8aad38c658faae6660a5eb3a1f7effdd4c7e3db155ee074bcfaced7aafd1301969f42992ffdd35dc576dfce713ab0c64562841d94eabd42ec0ce2eb09a31e9516771c03d90127d4275b', NULL, '2026-12-30 13:29:04.57708+00', NULL),
	(5, 5, 'f860c484', '\xa1614bc515dc37b83fa50c2bc27da24d0e61d81050f0165ed9a15164638388741f418aeb23d0f4962aba9a9556297333af24ff26e258e4d45ca79a9fe7607dbacd829b6b0e2375cad4e7e7616a04063481425b5305bcb92afa37', NULL, '2026-12-30 13:30:39.189578+00', NULL);

INSERT INTO postrider.endpoint_type VALUES
	('order.note', 'order.*'),
	('order.placed', 'order.*'),
	('stock.changed', 'stock.*');

INSERT INTO postrider.event_20261230 VALUES
	(1, '2026-12-30 13:29:05.630807+00', '01a2c723-db5e-7092-9bab-94a18bed4a30', 'acme', 'postrider.endpoint.disabled', 'endpoint:3', 'endpoint:3', '{"url": "http://127.0.0.1:18787/acme", "reason": "by a person", "endpoint_id": 3, "failing_since": null}', NULL, NULL, NULL),
	(2, '2026-12-30 13:29:22.900335+00', '01a2c724-1ed4-70a7-a61c-9bd85f86cb1d', '', 'order.placed', 'order:1', 'order:1', '{"amount": 1.10}', NULL, NULL, NULL),
	(3, '2026-12-30 13:29:23.172669+00', '01a2c724-1fe4-7a7f-8515-fb311144beec', '', 'order.placed', 'order:2', 'order:2', '{"amount": 2.10}', NULL, NULL, NULL),
	(5, '2026-12-30 13:29:23.856333+00', '01a2c724-2290-78a2-9e7b-5fa615563352', '', 'order.placed', 'order:big', 'order:big', '{"amount": 123456789012345678901234567890.123}', NULL, NULL, '{"trace": "abc"}'),
	(6, '2026-12-30 13:29:24.220131+00', '7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '', 'order.placed', 'order:own', 'order:own', '{"own": true}', NULL, NULL, NULL),
	(7, '2026-12-30 13:29:24.652089+00', '01a2c724-25ac-797f-9635-d6a1e89815f0', '', 'payment.made', 'account:1', 'account:1', '{"amount": 1}', NULL, NULL, NULL),
	(8, '2026-12-30 13:29:25.044447+00', '01a2c724-2734-751a-b116-af78ec80a685', '', 'payment.made', 'account:1', 'account:1', '{"amount": 2}', NULL, NULL, NULL),
	(9, '2026-12-30 13:29:25.556286+00', '01a2c724-2934-7ce5-a44f-7397e758d0e9', 'acme', 'order.note', 'note:ü', 'note:ü', '{"text": "Grüße, 世界 🎉"}', NULL, NULL, NULL),
	(10, '2026-12-30 13:29:26.583102+00', '01a2c724-2d37-7eef-b79d-75d489db7ef1', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "created", "key": {"id": 1}, "new": {"amount": 5}}', NULL, NULL, NULL),
	(11, '2026-12-30 13:29:26.707051+00', '01a2c724-2db3-7528-83bc-ac7a12873b13', '', 'stock.changed', 'stock:2', 'stock:2', '{"op": "created", "key": {"id": 2}, "new": {"amount": 6}}', NULL, NULL, NULL),
	(12, '2026-12-30 13:29:26.759584+00', '01a2c724-2de7-7617-87e2-25079bfbfe0b', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "updated", "key": {"id": 1}, "new": {"amount": 7}, "old": {"amount": 5}, "changed": ["amount"]}', NULL, NULL, NULL),
	(13, '2026-12-30 13:29:27.669333+00', '01a2c724-3175-7af6-888b-ef85fc8efb87', '', 'order.placed', 'order:bytes', 'order:bytes', NULL, '\x00ff', 'image/png', NULL),
	(15, '2026-12-30 13:30:13.347873+00', '01a2c724-e3e3-7c4a-bb07-eb196f9b79f7', '', 'order.placed', 'owed:1', 'owed:1', '{"amount": 1}', NULL, NULL, NULL),
	(16, '2026-12-30 13:30:13.964231+00', '01a2c724-e64c-763a-ab33-005a95bbdc0f', '', 'order.placed', 'owed:2', 'owed:2', '{"amount": 2}', NULL, NULL, NULL),
	(4, '2026-12-30 13:29:23.523642+00', '01a2c724-2143-7ef7-ae87-dd192efc67b9', '', 'order.placed', 'order:3', 'order:3', 'null', NULL, NULL, '{"postrider-erased": "true"}'),
	(17, '2026-12-30 13:30:29.291376+00', 'fdfaa46a-a2b8-88e7-8e93-7667aa81b79a', '', 'order.placed', 'order.placed', 'order.placed', '{}', NULL, NULL, '{"outbox-id": "1", "outbox-adoption": "1"}'),
	(18, '2026-12-30 13:30:47.758175+00', '01a2c725-6a4e-793a-b1f7-cfc5dab18525', '', 'click.made', 'click:1', 'click:1', '{}', NULL, NULL, NULL),
	(19, '2026-12-30 13:30:47.759933+00', '01a2c725-6a4f-73c6-a7b9-2cfe9e334bbf', '', 'click.made', 'click:2', 'click:2', '{}', NULL, NULL, NULL),
	(20, '2026-12-30 13:30:47.760161+00', '01a2c725-6a50-7348-a0d3-c19777571f47', '', 'click.made', 'click:3', 'click:3', '{}', NULL, NULL, NULL),
	(21, '2026-12-30 13:30:47.76033+00', '01a2c725-6a50-7c2d-8d9b-3ee2af53697d', '', 'click.made', 'click:4', 'click:4', '{}', NULL, NULL, NULL),
	(22, '2026-12-30 13:30:47.760463+00', '01a2c725-6a50-7173-a128-75004baa55a5', '', 'click.made', 'click:5', 'click:5', '{}', NULL, NULL, NULL),
	(23, '2026-12-30 13:30:47.760586+00', '01a2c725-6a50-77c7-98ff-14aa468a2088', '', 'click.made', 'click:6', 'click:6', '{}', NULL, NULL, NULL),
	(24, '2026-12-30 13:30:47.760725+00', '01a2c725-6a50-7d63-b169-3afa8a4125f9', '', 'click.made', 'click:7', 'click:7', '{}', NULL, NULL, NULL),
	(25, '2026-12-30 13:30:47.760785+00', '01a2c725-6a50-79e1-b7ad-23d20610706d', '', 'click.made', 'click:8', 'click:8', '{}', NULL, NULL, NULL),
	(26, '2026-12-30 13:30:47.796979+00', '01a2c725-6a74-7a92-889b-0e4a465634f7', '', 'click.made', 'click:9', 'click:9', '{}', NULL, NULL, NULL),
	(27, '2026-12-30 13:30:47.79722+00', '01a2c725-6a75-7627-8168-4cfec8a99e2e', '', 'click.made', 'click:10', 'click:10', '{}', NULL, NULL, NULL),
	(28, '2026-12-30 13:30:47.79729+00', '01a2c725-6a75-7b1b-a3d4-cb2e4da1a6b4', '', 'click.made', 'click:11', 'click:11', '{}', NULL, NULL, NULL),
	(29, '2026-12-30 13:30:47.797346+00', '01a2c725-6a75-76e9-9382-dcbe657d4844', '', 'click.made', 'click:12', 'click:12', '{}', NULL, NULL, NULL),
	(30, '2026-12-30 13:30:47.797397+00', '01a2c725-6a75-74bf-8c9a-2da272b88919', '', 'click.made', 'click:13', 'click:13', '{}', NULL, NULL, NULL),
	(31, '2026-12-30 13:30:47.797446+00', '01a2c725-6a75-7110-a12b-eb17f10c891b', '', 'click.made', 'click:14', 'click:14', '{}', NULL, NULL, NULL),
	(32, '2026-12-30 13:30:47.797495+00', '01a2c725-6a75-7d8b-9958-0472c3a0ae5b', '', 'click.made', 'click:15', 'click:15', '{}', NULL, NULL, NULL),
	(33, '2026-12-30 13:30:47.79755+00', '01a2c725-6a75-7bee-b3af-520c8fefb4ec', '', 'click.made', 'click:16', 'click:16', '{}', NULL, NULL, NULL),
	(34, '2026-12-30 13:30:47.797599+00', '01a2c725-6a75-7673-aac0-c93aff6a5ae2', '', 'click.made', 'click:17', 'click:17', '{}', NULL, NULL, NULL),
	(35, '2026-12-30 13:30:47.797648+00', '01a2c725-6a75-7b9b-a28a-10671919838a', '', 'click.made', 'click:18', 'click:18', '{}', NULL, NULL, NULL),
	(36, '2026-12-30 13:30:47.797695+00', '01a2c725-6a75-7b05-999e-39d900103b8a', '', 'click.made', 'click:19', 'click:19', '{}', NULL, NULL, NULL),
	(37, '2026-12-30 13:30:47.797743+00', '01a2c725-6a75-728b-9712-d627c9ce9b87', '', 'click.made', 'click:20', 'click:20', '{}', NULL, NULL, NULL),
	(38, '2026-12-30 13:30:47.797791+00', '01a2c725-6a75-7665-884b-8e0319d18274', '', 'click.made', 'click:21', 'click:21', '{}', NULL, NULL, NULL),
	(39, '2026-12-30 13:30:47.797838+00', '01a2c725-6a75-74cb-bb21-44914ba09da2', '', 'click.made', 'click:22', 'click:22', '{}', NULL, NULL, NULL),
	(40, '2026-12-30 13:30:47.797886+00', '01a2c725-6a75-7502-bc4c-5533065796de', '', 'click.made', 'click:23', 'click:23', '{}', NULL, NULL, NULL),
	(41, '2026-12-30 13:30:47.797935+00', '01a2c725-6a75-71ec-b6b4-797c7d1f7b46', '', 'click.made', 'click:24', 'click:24', '{}', NULL, NULL, NULL),
	(42, '2026-12-30 13:30:47.797983+00', '01a2c725-6a75-7e9f-b673-50fd78ef7170', '', 'click.made', 'click:25', 'click:25', '{}', NULL, NULL, NULL),
	(43, '2026-12-30 13:30:47.798035+00', '01a2c725-6a76-7715-a433-63995096ba8b', '', 'click.made', 'click:26', 'click:26', '{}', NULL, NULL, NULL),
	(44, '2026-12-30 13:30:47.798083+00', '01a2c725-6a76-7bb1-9477-57f2817a2514', '', 'click.made', 'click:27', 'click:27', '{}', NULL, NULL, NULL),
	(45, '2026-12-30 13:30:47.79813+00', '01a2c725-6a76-7b53-80d2-d3c400290cba', '', 'click.made', 'click:28', 'click:28', '{}', NULL, NULL, NULL),
	(46, '2026-12-30 13:30:47.79819+00', '01a2c725-6a76-7629-9115-5e88d688e908', '', 'click.made', 'click:29', 'click:29', '{}', NULL, NULL, NULL),
	(47, '2026-12-30 13:30:47.798241+00', '01a2c725-6a76-7928-951a-cfb9fa04c9b8', '', 'click.made', 'click:30', 'click:30', '{}', NULL, NULL, NULL),
	(48, '2026-12-30 13:30:47.798289+00', '01a2c725-6a76-7659-b977-eba6ba716676', '', 'click.made', 'click:31', 'click:31', '{}', NULL, NULL, NULL),
	(49, '2026-12-30 13:30:47.798337+00', '01a2c725-6a76-7bc4-8a8a-d317b76f87a9', '', 'click.made', 'click:32', 'click:32', '{}', NULL, NULL, NULL),
	(50, '2026-12-30 13:30:47.798385+00', '01a2c725-6a76-7273-9529-5e1ef7b285ac', '', 'click.made', 'click:33', 'click:33', '{}', NULL, NULL, NULL),
	(51, '2026-12-30 13:30:47.798432+00', '01a2c725-6a76-7f5b-979f-d9ded2a9d213', '', 'click.made', 'click:34', 'click:34', '{}', NULL, NULL, NULL),
	(52, '2026-12-30 13:30:47.798484+00', '01a2c725-6a76-73df-9990-b61a6ffe8157', '', 'click.made', 'click:35', 'click:35', '{}', NULL, NULL, NULL),
	(53, '2026-12-30 13:30:47.798532+00', '01a2c725-6a76-7a26-9f9a-ecd1125e42c2', '', 'click.made', 'click:36', 'click:36', '{}', NULL, NULL, NULL),
	(54, '2026-12-30 13:30:47.798579+00', '01a2c725-6a76-737a-9123-479b97d6160d', '', 'click.made', 'click:37', 'click:37', '{}', NULL, NULL, NULL),
	(55, '2026-12-30 13:30:47.798625+00', '01a2c725-6a76-78f6-8d25-65f5c09daf56', '', 'click.made', 'click:38', 'click:38', '{}', NULL, NULL, NULL),
	(56, '2026-12-30 13:30:47.798673+00', '01a2c725-6a76-7050-915b-e2f3ae02cab1', '', 'click.made', 'click:39', 'click:39', '{}', NULL, NULL, NULL),
	(57, '2026-12-30 13:30:47.79872+00', '01a2c725-6a76-7f4a-9fb0-2e0e3bccd329', '', 'click.made', 'click:40', 'click:40', '{}', NULL, NULL, NULL),
	(58, '2026-12-30 13:30:47.798767+00', '01a2c725-6a76-7dfe-baf2-47de2d277d37', '', 'click.made', 'click:41', 'click:41', '{}', NULL, NULL, NULL),
	(59, '2026-12-30 13:30:47.798814+00', '01a2c725-6a76-770d-8068-7a5cbbb8064c', '', 'click.made', 'click:42', 'click:42', '{}', NULL, NULL, NULL),
	(60, '2026-12-30 13:30:47.798861+00', '01a2c725-6a76-73bb-bd66-7ffca1c0e755', '', 'click.made', 'click:43', 'click:43', '{}', NULL, NULL, NULL),
	(61, '2026-12-30 13:30:47.798908+00', '01a2c725-6a76-725a-84c0-a375e17aa1ff', '', 'click.made', 'click:44', 'click:44', '{}', NULL, NULL, NULL),
	(62, '2026-12-30 13:30:47.79896+00', '01a2c725-6a76-7e62-808a-cb0de8bd0b43', '', 'click.made', 'click:45', 'click:45', '{}', NULL, NULL, NULL),
	(63, '2026-12-30 13:30:47.799007+00', '01a2c725-6a77-7d59-a122-20034db01411', '', 'click.made', 'click:46', 'click:46', '{}', NULL, NULL, NULL),
	(64, '2026-12-30 13:30:47.799055+00', '01a2c725-6a77-78a6-925c-f9c932876368', '', 'click.made', 'click:47', 'click:47', '{}', NULL, NULL, NULL),
	(65, '2026-12-30 13:30:47.799102+00', '01a2c725-6a77-72c3-a92e-fff1a635bd8b', '', 'click.made', 'click:48', 'click:48', '{}', NULL, NULL, NULL),
	(66, '2026-12-30 13:30:47.799149+00', '01a2c725-6a77-7a40-a1ca-8b53e071e9b6', '', 'click.made', 'click:49', 'click:49', '{}', NULL, NULL, NULL),
	(67, '2026-12-30 13:30:47.799206+00', '01a2c725-6a77-76c9-886b-e0d6ebd3bb35', '', 'click.made', 'click:50', 'click:50', '{}', NULL, NULL, NULL),
	(68, '2026-12-30 13:30:47.799529+00', '01a2c725-6a77-79be-9bb1-6ae4c1774452', '', 'click.made', 'click:51', 'click:51', '{}', NULL, NULL, NULL),
	(69, '2026-12-30 13:30:47.7996+00', '01a2c725-6a77-7018-a248-61bf162d04c2', '', 'click.made', 'click:52', 'click:52', '{}', NULL, NULL, NULL),
	(70, '2026-12-30 13:30:47.79965+00', '01a2c725-6a77-7593-93eb-22663f0ad7d3', '', 'click.made', 'click:53', 'click:53', '{}', NULL, NULL, NULL),
	(71, '2026-12-30 13:30:47.799698+00', '01a2c725-6a77-777e-a4fb-9bf7cb0ec598', '', 'click.made', 'click:54', 'click:54', '{}', NULL, NULL, NULL),
	(72, '2026-12-30 13:30:47.799751+00', '01a2c725-6a77-7fb7-a99c-41b7326de57c', '', 'click.made', 'click:55', 'click:55', '{}', NULL, NULL, NULL),
	(73, '2026-12-30 13:30:47.799798+00', '01a2c725-6a77-7310-8e7c-044bec60b8c6', '', 'click.made', 'click:56', 'click:56', '{}', NULL, NULL, NULL),
	(74, '2026-12-30 13:30:47.799846+00', '01a2c725-6a77-7bed-b80b-244eec61005e', '', 'click.made', 'click:57', 'click:57', '{}', NULL, NULL, NULL),
	(75, '2026-12-30 13:30:47.799893+00', '01a2c725-6a77-7182-82aa-699c72f73e3e', '', 'click.made', 'click:58', 'click:58', '{}', NULL, NULL, NULL),
	(76, '2026-12-30 13:30:47.799941+00', '01a2c725-6a77-78ff-b48f-076ff2b06e2f', '', 'click.made', 'click:59', 'click:59', '{}', NULL, NULL, NULL),
	(77, '2026-12-30 13:30:47.799989+00', '01a2c725-6a77-74a1-b004-9a21709456f9', '', 'click.made', 'click:60', 'click:60', '{}', NULL, NULL, NULL),
	(78, '2026-12-30 13:30:47.800037+00', '01a2c725-6a78-72f3-988e-7003d2be472f', '', 'click.made', 'click:61', 'click:61', '{}', NULL, NULL, NULL),
	(79, '2026-12-30 13:30:47.800084+00', '01a2c725-6a78-7e07-bc7c-c6d391236682', '', 'click.made', 'click:62', 'click:62', '{}', NULL, NULL, NULL),
	(80, '2026-12-30 13:30:47.800132+00', '01a2c725-6a78-7faf-b740-d9aa66e31725', '', 'click.made', 'click:63', 'click:63', '{}', NULL, NULL, NULL),
	(81, '2026-12-30 13:30:47.800194+00', '01a2c725-6a78-7b20-9cda-0cf2434d9d2c', '', 'click.made', 'click:64', 'click:64', '{}', NULL, NULL, NULL),
	(82, '2026-12-30 13:30:47.80025+00', '01a2c725-6a78-7c65-be48-390fc0a1d432', '', 'click.made', 'click:65', 'click:65', '{}', NULL, NULL, NULL),
	(83, '2026-12-30 13:30:47.800299+00', '01a2c725-6a78-7be1-9590-9fdaad4a18ad', '', 'click.made', 'click:66', 'click:66', '{}', NULL, NULL, NULL),
	(84, '2026-12-30 13:30:47.829056+00', '01a2c725-6a95-74a9-81c2-059f56a77d48', '', 'click.made', 'click:67', 'click:67', '{}', NULL, NULL, NULL),
	(85, '2026-12-30 13:30:47.829247+00', '01a2c725-6a95-79a5-9843-da4bb89a22ef', '', 'click.made', 'click:68', 'click:68', '{}', NULL, NULL, NULL),
	(86, '2026-12-30 13:30:47.829313+00', '01a2c725-6a95-7d66-bd36-a0d96460afa0', '', 'click.made', 'click:69', 'click:69', '{}', NULL, NULL, NULL),
	(87, '2026-12-30 13:30:47.829374+00', '01a2c725-6a95-78c0-bd0a-0a20f3c83808', '', 'click.made', 'click:70', 'click:70', '{}', NULL, NULL, NULL),
	(88, '2026-12-30 13:30:47.829425+00', '01a2c725-6a95-7d5e-87da-facd5eca175d', '', 'click.made', 'click:71', 'click:71', '{}', NULL, NULL, NULL),
	(89, '2026-12-30 13:30:47.829474+00', '01a2c725-6a95-7d2c-b7d5-558ad8f1820f', '', 'click.made', 'click:72', 'click:72', '{}', NULL, NULL, NULL),
	(90, '2026-12-30 13:30:47.829522+00', '01a2c725-6a95-7100-8c47-e03dea0f52f9', '', 'click.made', 'click:73', 'click:73', '{}', NULL, NULL, NULL),
	(91, '2026-12-30 13:30:47.82957+00', '01a2c725-6a95-7e88-b15b-e3bed5c7e0b9', '', 'click.made', 'click:74', 'click:74', '{}', NULL, NULL, NULL),
	(92, '2026-12-30 13:30:47.829618+00', '01a2c725-6a95-7176-bad3-020dd1c7555e', '', 'click.made', 'click:75', 'click:75', '{}', NULL, NULL, NULL),
	(93, '2026-12-30 13:30:47.829665+00', '01a2c725-6a95-7fb1-ae1a-df484a4d7d36', '', 'click.made', 'click:76', 'click:76', '{}', NULL, NULL, NULL),
	(94, '2026-12-30 13:30:47.829712+00', '01a2c725-6a95-772a-9a2a-7771d06c72b5', '', 'click.made', 'click:77', 'click:77', '{}', NULL, NULL, NULL),
	(95, '2026-12-30 13:30:47.829759+00', '01a2c725-6a95-7ef4-aa25-8a3a731d93ba', '', 'click.made', 'click:78', 'click:78', '{}', NULL, NULL, NULL),
	(96, '2026-12-30 13:30:47.82981+00', '01a2c725-6a95-721e-bcb3-8b16787719c3', '', 'click.made', 'click:79', 'click:79', '{}', NULL, NULL, NULL),
	(97, '2026-12-30 13:30:47.829858+00', '01a2c725-6a95-7d82-b114-15d7b5f884d0', '', 'click.made', 'click:80', 'click:80', '{}', NULL, NULL, NULL),
	(98, '2026-12-30 13:30:47.829905+00', '01a2c725-6a95-7c49-9c84-8b70166e4875', '', 'click.made', 'click:81', 'click:81', '{}', NULL, NULL, NULL),
	(99, '2026-12-30 13:30:47.829952+00', '01a2c725-6a95-7137-90dd-a12583a1adcf', '', 'click.made', 'click:82', 'click:82', '{}', NULL, NULL, NULL),
	(100, '2026-12-30 13:30:47.829999+00', '01a2c725-6a95-7353-871a-6c1ee1047752', '', 'click.made', 'click:83', 'click:83', '{}', NULL, NULL, NULL),
	(101, '2026-12-30 13:30:47.830046+00', '01a2c725-6a96-7feb-a0ae-2d60eb878d25', '', 'click.made', 'click:84', 'click:84', '{}', NULL, NULL, NULL),
	(102, '2026-12-30 13:30:47.830093+00', '01a2c725-6a96-7a6d-8bf5-1b6373a59037', '', 'click.made', 'click:85', 'click:85', '{}', NULL, NULL, NULL),
	(103, '2026-12-30 13:30:47.83014+00', '01a2c725-6a96-7ea5-8c74-babbdd7981c1', '', 'click.made', 'click:86', 'click:86', '{}', NULL, NULL, NULL),
	(104, '2026-12-30 13:30:47.830202+00', '01a2c725-6a96-7574-85d2-99d3703447a7', '', 'click.made', 'click:87', 'click:87', '{}', NULL, NULL, NULL),
	(105, '2026-12-30 13:30:47.830251+00', '01a2c725-6a96-72a4-92d9-62a73f0ecabe', '', 'click.made', 'click:88', 'click:88', '{}', NULL, NULL, NULL),
	(106, '2026-12-30 13:30:47.830303+00', '01a2c725-6a96-7ca6-a055-a048a4b4261a', '', 'click.made', 'click:89', 'click:89', '{}', NULL, NULL, NULL),
	(107, '2026-12-30 13:30:47.830351+00', '01a2c725-6a96-72a2-b95d-cc386b4f7e4b', '', 'click.made', 'click:90', 'click:90', '{}', NULL, NULL, NULL),
	(108, '2026-12-30 13:30:47.830398+00', '01a2c725-6a96-7ccb-99ea-052ed37b2102', '', 'click.made', 'click:91', 'click:91', '{}', NULL, NULL, NULL),
	(109, '2026-12-30 13:30:47.830445+00', '01a2c725-6a96-7413-ba72-f75d65669bd6', '', 'click.made', 'click:92', 'click:92', '{}', NULL, NULL, NULL),
	(110, '2026-12-30 13:30:47.830492+00', '01a2c725-6a96-7810-9d53-17fa71fa0076', '', 'click.made', 'click:93', 'click:93', '{}', NULL, NULL, NULL),
	(111, '2026-12-30 13:30:47.83054+00', '01a2c725-6a96-75c5-b8ca-ee4c24cc90ef', '', 'click.made', 'click:94', 'click:94', '{}', NULL, NULL, NULL),
	(112, '2026-12-30 13:30:47.830587+00', '01a2c725-6a96-7728-bce9-42cf596167fa', '', 'click.made', 'click:95', 'click:95', '{}', NULL, NULL, NULL),
	(113, '2026-12-30 13:30:47.830635+00', '01a2c725-6a96-706e-bf6f-c5da54d22199', '', 'click.made', 'click:96', 'click:96', '{}', NULL, NULL, NULL),
	(114, '2026-12-30 13:30:47.830682+00', '01a2c725-6a96-73a9-bc14-03dd849d6ae0', '', 'click.made', 'click:97', 'click:97', '{}', NULL, NULL, NULL),
	(115, '2026-12-30 13:30:47.830729+00', '01a2c725-6a96-7117-9c2a-343ea3e1b932', '', 'click.made', 'click:98', 'click:98', '{}', NULL, NULL, NULL),
	(116, '2026-12-30 13:30:47.830781+00', '01a2c725-6a96-7847-9235-89439794f667', '', 'click.made', 'click:99', 'click:99', '{}', NULL, NULL, NULL),
	(117, '2026-12-30 13:30:47.830829+00', '01a2c725-6a96-72b2-96e0-d403d8a59927', '', 'click.made', 'click:100', 'click:100', '{}', NULL, NULL, NULL),
	(118, '2026-12-30 13:30:47.830877+00', '01a2c725-6a96-7578-9fb2-e72645afa0c8', '', 'click.made', 'click:101', 'click:101', '{}', NULL, NULL, NULL),
	(119, '2026-12-30 13:30:47.830924+00', '01a2c725-6a96-736e-9b31-ec97841bb1cd', '', 'click.made', 'click:102', 'click:102', '{}', NULL, NULL, NULL),
	(120, '2026-12-30 13:30:47.830971+00', '01a2c725-6a96-7f98-b889-68e7e9886aa5', '', 'click.made', 'click:103', 'click:103', '{}', NULL, NULL, NULL),
	(121, '2026-12-30 13:30:47.831018+00', '01a2c725-6a97-7b58-952e-5e8ef5376176', '', 'click.made', 'click:104', 'click:104', '{}', NULL, NULL, NULL),
	(122, '2026-12-30 13:30:47.831067+00', '01a2c725-6a97-7e5b-97aa-0962373991db', '', 'click.made', 'click:105', 'click:105', '{}', NULL, NULL, NULL),
	(123, '2026-12-30 13:30:47.831115+00', '01a2c725-6a97-7366-8f28-1552eee10f2c', '', 'click.made', 'click:106', 'click:106', '{}', NULL, NULL, NULL),
	(124, '2026-12-30 13:30:47.831163+00', '01a2c725-6a97-70d1-a4bd-4f52cb17bbee', '', 'click.made', 'click:107', 'click:107', '{}', NULL, NULL, NULL),
	(125, '2026-12-30 13:30:47.831225+00', '01a2c725-6a97-7cd3-9d15-8d0f097911a4', '', 'click.made', 'click:108', 'click:108', '{}', NULL, NULL, NULL),
	(126, '2026-12-30 13:30:47.831278+00', '01a2c725-6a97-7e80-859f-da30f1c89df9', '', 'click.made', 'click:109', 'click:109', '{}', NULL, NULL, NULL),
	(127, '2026-12-30 13:30:47.831327+00', '01a2c725-6a97-7744-a404-a3d46c77bb02', '', 'click.made', 'click:110', 'click:110', '{}', NULL, NULL, NULL),
	(128, '2026-12-30 13:30:47.831375+00', '01a2c725-6a97-7d51-8298-89bd4d5ffb89', '', 'click.made', 'click:111', 'click:111', '{}', NULL, NULL, NULL),
	(129, '2026-12-30 13:30:47.831423+00', '01a2c725-6a97-7bf9-9b63-c5ce314a63d9', '', 'click.made', 'click:112', 'click:112', '{}', NULL, NULL, NULL),
	(130, '2026-12-30 13:30:47.83147+00', '01a2c725-6a97-7e6d-b9d9-bd9c65391ef8', '', 'click.made', 'click:113', 'click:113', '{}', NULL, NULL, NULL),
	(131, '2026-12-30 13:30:47.831518+00', '01a2c725-6a97-7a18-9752-968764b4523f', '', 'click.made', 'click:114', 'click:114', '{}', NULL, NULL, NULL),
	(132, '2026-12-30 13:30:47.831566+00', '01a2c725-6a97-7393-8221-6ba195b993fa', '', 'click.made', 'click:115', 'click:115', '{}', NULL, NULL, NULL),
	(133, '2026-12-30 13:30:47.831613+00', '01a2c725-6a97-7ba0-a236-cba6538a1475', '', 'click.made', 'click:116', 'click:116', '{}', NULL, NULL, NULL),
	(134, '2026-12-30 13:30:47.831661+00', '01a2c725-6a97-7178-9ad8-ba1e3f8f0a24', '', 'click.made', 'click:117', 'click:117', '{}', NULL, NULL, NULL),
	(135, '2026-12-30 13:30:47.831713+00', '01a2c725-6a97-7e90-bd72-26dac2666498', '', 'click.made', 'click:118', 'click:118', '{}', NULL, NULL, NULL),
	(136, '2026-12-30 13:30:47.831762+00', '01a2c725-6a97-7eb6-be37-d91fe0b49a7e', '', 'click.made', 'click:119', 'click:119', '{}', NULL, NULL, NULL),
	(137, '2026-12-30 13:30:47.83181+00', '01a2c725-6a97-7dc2-99c8-cf21b67658be', '', 'click.made', 'click:120', 'click:120', '{}', NULL, NULL, NULL),
	(138, '2026-12-30 13:30:47.831958+00', '01a2c725-6a97-768e-bd56-4b963650f51c', '', 'parcel.packed', 'order:3', 'order:3', '{}', NULL, NULL, NULL),
	(139, '2026-12-30 13:30:48.437588+00', '01a2c725-6cf5-7a6b-8fe5-b4c8d7c8f384', '', 'import.finished', 'done', 'done', '{"total": 1, "cancelled": 0, "completed": 1, "discarded": 0}', NULL, NULL, NULL),
	(140, '2026-12-30 13:30:49.727933+00', '01a2c725-71ff-7589-8577-24a7cdfd91b0', '', 'shelf.changed', 'shelf:1', 'shelf:1', '{"op": "snapshot", "key": {"id": 1}}', NULL, NULL, NULL),
	(141, '2026-12-30 13:30:50.435039+00', '01a2c725-74c3-7a45-8a03-5e007ca6602c', '', 'shelf.changed', 'shelf:2', 'shelf:2', '{"op": "snapshot", "key": {"id": 2}}', NULL, NULL, NULL),
	(142, '2026-12-30 13:30:50.435039+00', '01a2c725-74c3-7daf-bfd1-3fa5b2d8cba4', '', 'shelf.changed', 'shelf:3', 'shelf:3', '{"op": "snapshot", "key": {"id": 3}}', NULL, NULL, NULL),
	(143, '2026-12-30 13:30:59.580817+00', '01a2c725-987c-7f7c-b369-53bb32a8db76', '', 'incoming.crm.contact.made', 'evt_1', 'evt_1', '{"id": "evt_1", "type": "contact.made"}', NULL, NULL, '{"postrider-sender-id": "evt_1"}'),
	(144, '2026-12-30 13:31:06.274193+00', '01a2c725-b2a2-7e41-852a-303e16a23542', '', 'order.placed', 'owed:3', 'owed:3', '{"amount": 3}', NULL, NULL, NULL),
	(145, '2026-12-30 13:31:06.724681+00', '01a2c725-b464-7ce6-a989-8002049554e0', '', 'order.placed', 'owed:4', 'owed:4', '{"amount": 4}', NULL, NULL, NULL);

INSERT INTO postrider.event_type VALUES
	('order.placed', 'An order was placed.', 'external', 1, '2026-12-30 13:28:56.873663+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('order.note', '', 'internal', 1, '2026-12-30 13:28:57.85212+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('stock.changed', '', 'external', 1, '2026-12-30 13:28:58.637929+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('payment.made', '', 'external', 1, '2026-12-30 13:28:59.684174+00', '{"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number", "minimum": 0}}}', 'enforce', 'strict ((($."amount" < 0 || !($."amount".type() == "number")) || $.type() == "object" && (exists ($."amount")) is unknown) || !($.type() == "object"))', NULL, '[{"at": "/amount", "must": "be at least 0", "path": "$.\"amount\" < 0"}, {"at": "/amount", "must": "be number", "path": "!($.\"amount\".type() == \"number\")"}, {"at": "", "must": "have amount", "path": "$.type() == \"object\" && ((exists($.\"amount\")) is unknown)"}, {"at": "", "must": "be object", "path": "!($.type() == \"object\")"}]', true),
	('postrider.endpoint.disabled', 'An endpoint gets no webhooks any more.', 'internal', 1, '2026-12-30 13:29:00.933834+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('postrider.endpoint.failing', 'An endpoint fails and will be disabled.', 'internal', 1, '2026-12-30 13:29:00.934199+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('parcel.packed', '', 'internal', 1, '2026-12-30 13:30:33.175127+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('import.finished', '', 'internal', 1, '2026-12-30 13:30:33.985548+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('click.made', '', 'internal', 1, '2026-12-30 13:30:34.826461+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('shelf.changed', '', 'internal', 1, '2026-12-30 13:30:40.843301+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('incoming.crm.contact.made', '', 'internal', 1, '2026-12-30 13:30:59.961717+00', NULL, 'enforce', NULL, NULL, NULL, true);

INSERT INTO postrider.fanout_20261230 VALUES
	(1, '2026-12-30 13:29:05.630807+00', '2026-12-30 13:29:25.213014+00', 15, false, '{}', '{}', NULL),
	(2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:25.213014+00', 15, false, '{3,8,4,1}', '{11,25,16,4}', NULL),
	(3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:25.213014+00', 15, false, '{4,1,3,8}', '{17,5,12,26}', NULL),
	(4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:29:25.213014+00', 15, false, '{1,8,4,3}', '{6,27,18,13}', NULL),
	(5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.213014+00', 15, false, '{3,4,1,9,8}', '{14,19,7,30,28}', NULL),
	(6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:25.213014+00', 15, false, '{8,1,4,3}', '{29,8,20,15}', NULL),
	(7, '2026-12-30 13:29:24.652089+00', '2026-12-30 13:29:25.213014+00', 15, false, '{5,1,6}', '{21,9,23}', NULL),
	(8, '2026-12-30 13:29:25.044447+00', '2026-12-30 13:29:25.213014+00', 15, false, '{5,1,6}', '{22,10,24}', NULL),
	(9, '2026-12-30 13:29:25.556286+00', '2026-12-30 13:29:26.344947+00', 15, false, '{3}', '{42}', NULL),
	(10, '2026-12-30 13:29:26.583102+00', '2026-12-30 13:29:26.928399+00', 15, false, '{1,10,7}', '{43,44,45}', NULL),
	(11, '2026-12-30 13:29:26.707051+00', '2026-12-30 13:29:26.928399+00', 15, false, '{10,1,7}', '{47,46,48}', NULL),
	(12, '2026-12-30 13:29:26.759584+00', '2026-12-30 13:29:26.928399+00', 15, false, '{1,10,7}', '{49,50,51}', NULL),
	(13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.787726+00', 15, false, '{1,4,3,8}', '{52,53,55,56}', NULL),
	(15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.298538+00', 25, false, '{12,8,3,4,1}', '{66,67,68,70,71}', NULL),
	(16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:50.782301+00', 25, false, '{12,8,3,4,1}', '{74,75,76,78,79}', NULL),
	(18, '2026-12-30 13:30:47.758175+00', '2026-12-30 13:30:51.070029+00', 25, false, '{14,15}', '{80,81}', NULL),
	(17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.000071+00', 25, false, '{12,8,3,4,1}', '{84,85,86,88,89}', NULL),
	(19, '2026-12-30 13:30:47.759933+00', '2026-12-30 13:30:51.327939+00', 25, false, '{14,15}', '{91,92}', NULL),
	(20, '2026-12-30 13:30:47.760161+00', '2026-12-30 13:30:51.460993+00', 25, false, '{14,15}', '{94,95}', NULL),
	(21, '2026-12-30 13:30:47.76033+00', '2026-12-30 13:30:51.555498+00', 25, false, '{14,15}', '{96,97}', NULL),
	(22, '2026-12-30 13:30:47.760463+00', '2026-12-30 13:30:51.717071+00', 25, false, '{14,15}', '{98,99}', NULL),
	(23, '2026-12-30 13:30:47.760586+00', '2026-12-30 13:30:51.821272+00', 25, false, '{14,15}', '{100,101}', NULL),
	(24, '2026-12-30 13:30:47.760725+00', '2026-12-30 13:30:51.977702+00', 25, false, '{14,15}', '{102,103}', NULL),
	(26, '2026-12-30 13:30:47.796979+00', '2026-12-30 13:30:52.21776+00', 25, false, '{14,15}', '{106,107}', NULL),
	(25, '2026-12-30 13:30:47.760785+00', '2026-12-30 13:30:52.200061+00', 25, false, '{14,15}', '{104,105}', NULL),
	(27, '2026-12-30 13:30:47.79722+00', '2026-12-30 13:30:52.491057+00', 25, false, '{14,15}', '{108,109}', NULL),
	(28, '2026-12-30 13:30:47.79729+00', '2026-12-30 13:30:52.499295+00', 25, false, '{14,15}', '{110,111}', NULL),
	(30, '2026-12-30 13:30:47.797397+00', '2026-12-30 13:30:52.730042+00', 25, false, '{14,15}', '{112,113}', NULL),
	(29, '2026-12-30 13:30:47.797346+00', '2026-12-30 13:30:52.733288+00', 25, false, '{14,15}', '{114,115}', NULL),
	(31, '2026-12-30 13:30:47.797446+00', '2026-12-30 13:30:52.86776+00', 25, false, '{14,15}', '{116,117}', NULL),
	(33, '2026-12-30 13:30:47.79755+00', '2026-12-30 13:30:52.935767+00', 25, false, '{14,15}', '{118,119}', NULL),
	(34, '2026-12-30 13:30:47.797599+00', '2026-12-30 13:30:53.026829+00', 25, false, '{14,15}', '{120,121}', NULL),
	(32, '2026-12-30 13:30:47.797495+00', '2026-12-30 13:30:52.953043+00', 25, false, '{14,15}', '{122,123}', NULL),
	(35, '2026-12-30 13:30:47.797648+00', '2026-12-30 13:30:53.113132+00', 25, false, '{14,15}', '{124,125}', NULL),
	(37, '2026-12-30 13:30:47.797743+00', '2026-12-30 13:30:53.203101+00', 25, false, '{14,15}', '{126,127}', NULL),
	(36, '2026-12-30 13:30:47.797695+00', '2026-12-30 13:30:53.176936+00', 25, false, '{14,15}', '{128,129}', NULL),
	(38, '2026-12-30 13:30:47.797791+00', '2026-12-30 13:30:53.297717+00', 25, false, '{14,15}', '{130,131}', NULL),
	(40, '2026-12-30 13:30:47.797886+00', '2026-12-30 13:30:53.397748+00', 25, false, '{14,15}', '{132,133}', NULL),
	(39, '2026-12-30 13:30:47.797838+00', '2026-12-30 13:30:53.32515+00', 25, false, '{14,15}', '{134,135}', NULL),
	(41, '2026-12-30 13:30:47.797935+00', '2026-12-30 13:30:53.490546+00', 25, false, '{14,15}', '{136,137}', NULL),
	(42, '2026-12-30 13:30:47.797983+00', '2026-12-30 13:30:53.507538+00', 25, false, '{14,15}', '{138,139}', NULL),
	(43, '2026-12-30 13:30:47.798035+00', '2026-12-30 13:30:53.572066+00', 25, false, '{14,15}', '{140,141}', NULL),
	(44, '2026-12-30 13:30:47.798083+00', '2026-12-30 13:30:53.580982+00', 25, false, '{14,15}', '{142,143}', NULL),
	(46, '2026-12-30 13:30:47.79819+00', '2026-12-30 13:30:53.69744+00', 25, false, '{14,15}', '{144,145}', NULL),
	(45, '2026-12-30 13:30:47.79813+00', '2026-12-30 13:30:53.700633+00', 25, false, '{14,15}', '{146,147}', NULL),
	(48, '2026-12-30 13:30:47.798289+00', '2026-12-30 13:30:53.782088+00', 25, false, '{14,15}', '{148,149}', NULL),
	(47, '2026-12-30 13:30:47.798241+00', '2026-12-30 13:30:53.780412+00', 25, false, '{14,15}', '{150,151}', NULL),
	(49, '2026-12-30 13:30:47.798337+00', '2026-12-30 13:30:53.861598+00', 25, false, '{14,15}', '{152,153}', NULL),
	(50, '2026-12-30 13:30:47.798385+00', '2026-12-30 13:30:53.864924+00', 25, false, '{14,15}', '{154,155}', NULL),
	(51, '2026-12-30 13:30:47.798432+00', '2026-12-30 13:30:53.912936+00', 25, false, '{14,15}', '{156,157}', NULL),
	(52, '2026-12-30 13:30:47.798484+00', '2026-12-30 13:30:53.936922+00', 25, false, '{14,15}', '{158,159}', NULL),
	(53, '2026-12-30 13:30:47.798532+00', '2026-12-30 13:30:53.976934+00', 25, false, '{14,15}', '{160,161}', NULL),
	(54, '2026-12-30 13:30:47.798579+00', '2026-12-30 13:30:53.991429+00', 25, false, '{14,15}', '{162,163}', NULL),
	(55, '2026-12-30 13:30:47.798625+00', '2026-12-30 13:30:54.049431+00', 25, false, '{14,15}', '{164,165}', NULL),
	(56, '2026-12-30 13:30:47.798673+00', '2026-12-30 13:30:54.07344+00', 25, false, '{14,15}', '{166,167}', NULL),
	(57, '2026-12-30 13:30:47.79872+00', '2026-12-30 13:30:54.098959+00', 25, false, '{14,15}', '{168,169}', NULL),
	(58, '2026-12-30 13:30:47.798767+00', '2026-12-30 13:30:54.141553+00', 25, false, '{14,15}', '{170,171}', NULL),
	(59, '2026-12-30 13:30:47.798814+00', '2026-12-30 13:30:54.18758+00', 25, false, '{14,15}', '{172,173}', NULL),
	(60, '2026-12-30 13:30:47.798861+00', '2026-12-30 13:30:54.209537+00', 25, false, '{14,15}', '{174,175}', NULL),
	(61, '2026-12-30 13:30:47.798908+00', '2026-12-30 13:30:54.233054+00', 25, false, '{14,15}', '{176,177}', NULL),
	(62, '2026-12-30 13:30:47.79896+00', '2026-12-30 13:30:54.250621+00', 25, false, '{14,15}', '{178,179}', NULL),
	(64, '2026-12-30 13:30:47.799055+00', '2026-12-30 13:30:54.309502+00', 25, false, '{14,15}', '{182,183}', NULL),
	(63, '2026-12-30 13:30:47.799007+00', '2026-12-30 13:30:54.27675+00', 25, false, '{14,15}', '{180,181}', NULL),
	(65, '2026-12-30 13:30:47.799102+00', '2026-12-30 13:30:54.343388+00', 25, false, '{14,15}', '{184,185}', NULL),
	(67, '2026-12-30 13:30:47.799206+00', '2026-12-30 13:30:54.433005+00', 25, false, '{14,15}', '{188,189}', NULL),
	(69, '2026-12-30 13:30:47.7996+00', '2026-12-30 13:30:54.50564+00', 25, false, '{14,15}', '{190,191}', NULL),
	(70, '2026-12-30 13:30:47.79965+00', '2026-12-30 13:30:54.574029+00', 25, false, '{14,15}', '{194,195}', NULL),
	(72, '2026-12-30 13:30:47.799751+00', '2026-12-30 13:30:54.641133+00', 25, false, '{14,15}', '{198,199}', NULL),
	(74, '2026-12-30 13:30:47.799846+00', '2026-12-30 13:30:54.712219+00', 25, false, '{14,15}', '{202,203}', NULL),
	(76, '2026-12-30 13:30:47.799941+00', '2026-12-30 13:30:54.771753+00', 25, false, '{14,15}', '{206,207}', NULL),
	(78, '2026-12-30 13:30:47.800037+00', '2026-12-30 13:30:54.82968+00', 25, false, '{14,15}', '{208,209}', NULL),
	(79, '2026-12-30 13:30:47.800084+00', '2026-12-30 13:30:54.881077+00', 25, false, '{14,15}', '{212,213}', NULL),
	(81, '2026-12-30 13:30:47.800194+00', '2026-12-30 13:30:55.003457+00', 25, false, '{14,15}', '{218,219}', NULL),
	(83, '2026-12-30 13:30:47.800299+00', '2026-12-30 13:30:55.080076+00', 25, false, '{14,15}', '{220,221}', NULL),
	(85, '2026-12-30 13:30:47.829247+00', '2026-12-30 13:30:55.153408+00', 25, false, '{14,15}', '{224,225}', NULL),
	(87, '2026-12-30 13:30:47.829374+00', '2026-12-30 13:30:55.226314+00', 25, false, '{14,15}', '{230,231}', NULL),
	(90, '2026-12-30 13:30:47.829522+00', '2026-12-30 13:30:55.321666+00', 25, false, '{14,15}', '{232,233}', NULL),
	(91, '2026-12-30 13:30:47.82957+00', '2026-12-30 13:30:55.377329+00', 25, false, '{14,15}', '{236,237}', NULL),
	(93, '2026-12-30 13:30:47.829665+00', '2026-12-30 13:30:55.461163+00', 25, false, '{14,15}', '{240,241}', NULL),
	(95, '2026-12-30 13:30:47.829759+00', '2026-12-30 13:30:55.527457+00', 25, false, '{14,15}', '{244,245}', NULL),
	(97, '2026-12-30 13:30:47.829858+00', '2026-12-30 13:30:55.616561+00', 25, false, '{14,15}', '{248,249}', NULL),
	(99, '2026-12-30 13:30:47.829952+00', '2026-12-30 13:30:55.707823+00', 25, false, '{14,15}', '{252,253}', NULL),
	(101, '2026-12-30 13:30:47.830046+00', '2026-12-30 13:30:55.797019+00', 25, false, '{14,15}', '{256,257}', NULL),
	(103, '2026-12-30 13:30:47.83014+00', '2026-12-30 13:30:55.891348+00', 25, false, '{14,15}', '{260,261}', NULL),
	(104, '2026-12-30 13:30:47.830202+00', '2026-12-30 13:30:55.956622+00', 25, false, '{14,15}', '{262,263}', NULL),
	(106, '2026-12-30 13:30:47.830303+00', '2026-12-30 13:30:55.98995+00', 25, false, '{14,15}', '{266,267}', NULL),
	(108, '2026-12-30 13:30:47.830398+00', '2026-12-30 13:30:56.032041+00', 25, false, '{14,15}', '{270,271}', NULL),
	(110, '2026-12-30 13:30:47.830492+00', '2026-12-30 13:30:56.083753+00', 25, false, '{14,15}', '{274,275}', NULL),
	(112, '2026-12-30 13:30:47.830587+00', '2026-12-30 13:30:56.153287+00', 25, false, '{14,15}', '{278,279}', NULL),
	(114, '2026-12-30 13:30:47.830682+00', '2026-12-30 13:30:56.278953+00', 25, false, '{14,15}', '{282,283}', NULL),
	(116, '2026-12-30 13:30:47.830781+00', '2026-12-30 13:30:56.379951+00', 25, false, '{14,15}', '{288,289}', NULL),
	(119, '2026-12-30 13:30:47.830924+00', '2026-12-30 13:30:56.478006+00', 25, false, '{14,15}', '{292,293}', NULL),
	(121, '2026-12-30 13:30:47.831018+00', '2026-12-30 13:30:56.5552+00', 25, false, '{14,15}', '{296,297}', NULL),
	(123, '2026-12-30 13:30:47.831115+00', '2026-12-30 13:30:56.623956+00', 25, false, '{14,15}', '{300,301}', NULL),
	(125, '2026-12-30 13:30:47.831225+00', '2026-12-30 13:30:56.71798+00', 25, false, '{14,15}', '{304,305}', NULL),
	(127, '2026-12-30 13:30:47.831327+00', '2026-12-30 13:30:56.777156+00', 25, false, '{14,15}', '{308,309}', NULL),
	(129, '2026-12-30 13:30:47.831423+00', '2026-12-30 13:30:56.887363+00', 25, false, '{14,15}', '{314,315}', NULL),
	(132, '2026-12-30 13:30:47.831566+00', '2026-12-30 13:30:56.954387+00', 25, false, '{14,15}', '{316,317}', NULL),
	(133, '2026-12-30 13:30:47.831613+00', '2026-12-30 13:30:57.035438+00', 25, false, '{14,15}', '{320,321}', NULL),
	(135, '2026-12-30 13:30:47.831713+00', '2026-12-30 13:30:57.153616+00', 25, false, '{14,15}', '{324,325}', NULL),
	(137, '2026-12-30 13:30:47.83181+00', '2026-12-30 13:30:57.23309+00', 25, false, '{14,15}', '{328,329}', NULL),
	(139, '2026-12-30 13:30:48.437588+00', '2026-12-30 13:30:57.308601+00', 25, false, '{}', '{}', NULL),
	(141, '2026-12-30 13:30:50.435039+00', '2026-12-30 13:30:57.374681+00', 25, false, '{}', '{}', NULL),
	(66, '2026-12-30 13:30:47.799149+00', '2026-12-30 13:30:54.385232+00', 25, false, '{14,15}', '{186,187}', NULL),
	(68, '2026-12-30 13:30:47.799529+00', '2026-12-30 13:30:54.521173+00', 25, false, '{14,15}', '{192,193}', NULL),
	(71, '2026-12-30 13:30:47.799698+00', '2026-12-30 13:30:54.625392+00', 25, false, '{14,15}', '{196,197}', NULL),
	(73, '2026-12-30 13:30:47.799798+00', '2026-12-30 13:30:54.699996+00', 25, false, '{14,15}', '{200,201}', NULL),
	(75, '2026-12-30 13:30:47.799893+00', '2026-12-30 13:30:54.765893+00', 25, false, '{14,15}', '{204,205}', NULL),
	(77, '2026-12-30 13:30:47.799989+00', '2026-12-30 13:30:54.841688+00', 25, false, '{14,15}', '{210,211}', NULL),
	(80, '2026-12-30 13:30:47.800132+00', '2026-12-30 13:30:54.894847+00', 25, false, '{14,15}', '{214,215}', NULL),
	(82, '2026-12-30 13:30:47.80025+00', '2026-12-30 13:30:55.012064+00', 25, false, '{14,15}', '{216,217}', NULL),
	(84, '2026-12-30 13:30:47.829056+00', '2026-12-30 13:30:55.088702+00', 25, false, '{14,15}', '{222,223}', NULL),
	(86, '2026-12-30 13:30:47.829313+00', '2026-12-30 13:30:55.161001+00', 25, false, '{14,15}', '{226,227}', NULL),
	(88, '2026-12-30 13:30:47.829425+00', '2026-12-30 13:30:55.228918+00', 25, false, '{14,15}', '{228,229}', NULL),
	(89, '2026-12-30 13:30:47.829474+00', '2026-12-30 13:30:55.328812+00', 25, false, '{14,15}', '{234,235}', NULL),
	(92, '2026-12-30 13:30:47.829618+00', '2026-12-30 13:30:55.396605+00', 25, false, '{14,15}', '{238,239}', NULL),
	(94, '2026-12-30 13:30:47.829712+00', '2026-12-30 13:30:55.473846+00', 25, false, '{14,15}', '{242,243}', NULL),
	(96, '2026-12-30 13:30:47.82981+00', '2026-12-30 13:30:55.563551+00', 25, false, '{14,15}', '{246,247}', NULL),
	(98, '2026-12-30 13:30:47.829905+00', '2026-12-30 13:30:55.673191+00', 25, false, '{14,15}', '{250,251}', NULL),
	(100, '2026-12-30 13:30:47.829999+00', '2026-12-30 13:30:55.741064+00', 25, false, '{14,15}', '{254,255}', NULL),
	(102, '2026-12-30 13:30:47.830093+00', '2026-12-30 13:30:55.895023+00', 25, false, '{14,15}', '{258,259}', NULL),
	(105, '2026-12-30 13:30:47.830251+00', '2026-12-30 13:30:55.967358+00', 25, false, '{14,15}', '{264,265}', NULL),
	(107, '2026-12-30 13:30:47.830351+00', '2026-12-30 13:30:56.002329+00', 25, false, '{14,15}', '{268,269}', NULL),
	(109, '2026-12-30 13:30:47.830445+00', '2026-12-30 13:30:56.058935+00', 25, false, '{14,15}', '{272,273}', NULL),
	(111, '2026-12-30 13:30:47.83054+00', '2026-12-30 13:30:56.106697+00', 25, false, '{14,15}', '{276,277}', NULL),
	(113, '2026-12-30 13:30:47.830635+00', '2026-12-30 13:30:56.180656+00', 25, false, '{14,15}', '{280,281}', NULL),
	(115, '2026-12-30 13:30:47.830729+00', '2026-12-30 13:30:56.276984+00', 25, false, '{14,15}', '{284,285}', NULL),
	(117, '2026-12-30 13:30:47.830829+00', '2026-12-30 13:30:56.373264+00', 25, false, '{14,15}', '{286,287}', NULL),
	(118, '2026-12-30 13:30:47.830877+00', '2026-12-30 13:30:56.442304+00', 25, false, '{14,15}', '{290,291}', NULL),
	(120, '2026-12-30 13:30:47.830971+00', '2026-12-30 13:30:56.510687+00', 25, false, '{14,15}', '{294,295}', NULL),
	(122, '2026-12-30 13:30:47.831067+00', '2026-12-30 13:30:56.587781+00', 25, false, '{14,15}', '{298,299}', NULL),
	(124, '2026-12-30 13:30:47.831163+00', '2026-12-30 13:30:56.660144+00', 25, false, '{14,15}', '{302,303}', NULL),
	(126, '2026-12-30 13:30:47.831278+00', '2026-12-30 13:30:56.725217+00', 25, false, '{14,15}', '{306,307}', NULL),
	(128, '2026-12-30 13:30:47.831375+00', '2026-12-30 13:30:56.790035+00', 25, false, '{14,15}', '{310,311}', NULL),
	(130, '2026-12-30 13:30:47.83147+00', '2026-12-30 13:30:56.884078+00', 25, false, '{14,15}', '{312,313}', NULL),
	(131, '2026-12-30 13:30:47.831518+00', '2026-12-30 13:30:56.958565+00', 25, false, '{14,15}', '{318,319}', NULL),
	(134, '2026-12-30 13:30:47.831661+00', '2026-12-30 13:30:57.053502+00', 25, false, '{14,15}', '{322,323}', NULL),
	(136, '2026-12-30 13:30:47.831762+00', '2026-12-30 13:30:57.175484+00', 25, false, '{14,15}', '{326,327}', NULL),
	(138, '2026-12-30 13:30:47.831958+00', '2026-12-30 13:30:57.247813+00', 25, false, '{}', '{}', NULL),
	(140, '2026-12-30 13:30:49.727933+00', '2026-12-30 13:30:57.332632+00', 25, false, '{}', '{}', NULL),
	(142, '2026-12-30 13:30:50.435039+00', '2026-12-30 13:30:57.382645+00', 25, false, '{}', '{}', NULL),
	(143, '2026-12-30 13:30:59.580817+00', '2026-12-30 13:31:00.071906+00', 26, false, '{}', '{}', NULL);

INSERT INTO postrider.fanout_failure VALUES
	(14, '2026-12-30 13:29:37.813176+00', '', '', 5, NULL, '2026-12-30 13:30:12.550121+00', 'an owed event has no row in event: its partition was dropped or its row deleted by hand', false, NULL);

INSERT INTO postrider.function_set VALUES
	(true, 39, '"postrider"', 32, 56);

INSERT INTO postrider.group_member VALUES
	(1, 63, NULL, false),
	(2, 64, NULL, false),
	(2, 65, NULL, false);

INSERT INTO postrider.inbox_20261230 VALUES
	('2026-12-30', '01a2c724-1ed4-70a7-a61c-9bd85f86cb1d', 'shop', '');

INSERT INTO postrider.job VALUES
	(1, NULL, NULL, '2026-12-30 13:29:17.955668+00', NULL, NULL, '2026-12-30 13:29:17.955668+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 1}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(2, NULL, NULL, '2027-01-29 13:29:18.779723+00', NULL, NULL, '2026-12-30 13:29:18.779723+00', NULL, 11, 0, 0, 'pending', 'enqueue', 3, '', NULL, '{"month": 2}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(12, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(14, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(15, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(16, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(17, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(19, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(20, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(22, 8, '2026-12-30 13:29:25.044447+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 5, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 1961102698550752178, 8, NULL, NULL, NULL, NULL),
	(24, 8, '2026-12-30 13:29:25.044447+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 6, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 4081552632875656381, 8, NULL, NULL, NULL, NULL),
	(25, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(26, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(28, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(29, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(30, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.213014+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 9, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(32, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:31.620939+00', NULL, NULL, '2026-12-30 13:29:25.825002+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(34, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:33.009488+00', NULL, NULL, '2026-12-30 13:29:25.825002+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(23, 7, '2026-12-30 13:29:24.652089+00', '2026-12-30 13:29:57.686856+00', NULL, NULL, '2026-12-30 13:29:25.213014+00', NULL, 6, 9, 0, 'pending', 'fanout', 2, '', 'attempt 9 of 1 died with its process (vm:4862)', NULL, NULL, NULL, 4081552632875656381, 7, NULL, NULL, NULL, NULL),
	(11, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:25.213014+00', 7367219059699799, '2026-12-30 13:31:05.636548+00', '2026-12-30 13:29:25.213014+00', NULL, 3, 1, 0, 'running', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(38, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:33.594321+00', NULL, NULL, '2026-12-30 13:29:25.825002+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(40, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:33.739245+00', NULL, NULL, '2026-12-30 13:29:25.825002+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(42, 9, '2026-12-30 13:29:25.556286+00', '2026-12-30 13:29:26.344947+00', NULL, NULL, '2026-12-30 13:29:26.344947+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, 'acme', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(44, 10, '2026-12-30 13:29:26.583102+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(47, 11, '2026-12-30 13:29:26.707051+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(50, 12, '2026-12-30 13:29:26.759584+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(45, 10, '2026-12-30 13:29:26.583102+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL),
	(48, 11, '2026-12-30 13:29:26.707051+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL),
	(51, 12, '2026-12-30 13:29:26.759584+00', '2026-12-30 13:29:26.928399+00', NULL, NULL, '2026-12-30 13:29:26.928399+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL),
	(53, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.787726+00', NULL, NULL, '2026-12-30 13:29:27.787726+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(55, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.787726+00', NULL, NULL, '2026-12-30 13:29:27.787726+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(56, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.787726+00', NULL, NULL, '2026-12-30 13:29:27.787726+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(58, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.976912+00', NULL, NULL, '2026-12-30 13:29:27.976912+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(59, NULL, NULL, '2026-12-30 13:30:23.408346+00', NULL, NULL, '2026-12-30 13:30:23.408346+00', NULL, 13, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"pulled": 1}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(61, NULL, NULL, '2027-10-26 13:30:46.832934+00', NULL, NULL, '2026-12-30 13:30:46.402865+00', NULL, 16, 0, 0, 'pending', 'enqueue', 2, '', NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(60, NULL, NULL, '2027-10-26 13:30:46.93164+00', NULL, NULL, '2026-12-30 13:30:45.792638+00', NULL, 16, 0, 0, 'pending', 'enqueue', 2, '', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(65, NULL, NULL, '2026-12-30 13:30:47.577556+00', NULL, NULL, '2026-12-30 13:30:47.577556+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 9}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(66, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.298538+00', NULL, NULL, '2026-12-30 13:30:50.298538+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(67, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.298538+00', NULL, NULL, '2026-12-30 13:30:50.298538+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(68, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.298538+00', NULL, NULL, '2026-12-30 13:30:50.298538+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(70, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.298538+00', NULL, NULL, '2026-12-30 13:30:50.298538+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(73, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.768925+00', NULL, NULL, '2026-12-30 13:30:50.768925+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(74, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:50.782301+00', NULL, NULL, '2026-12-30 13:30:50.782301+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(75, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:50.782301+00', NULL, NULL, '2026-12-30 13:30:50.782301+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(76, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:50.782301+00', NULL, NULL, '2026-12-30 13:30:50.782301+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(78, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:50.782301+00', NULL, NULL, '2026-12-30 13:30:50.782301+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(80, 18, '2026-12-30 13:30:47.758175+00', '2026-12-30 13:30:51.070029+00', NULL, NULL, '2026-12-30 13:30:51.070029+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(83, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:51.15962+00', NULL, NULL, '2026-12-30 13:30:51.15962+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(84, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.000071+00', NULL, NULL, '2026-12-30 13:30:51.000071+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(85, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.000071+00', NULL, NULL, '2026-12-30 13:30:51.000071+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(86, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.000071+00', NULL, NULL, '2026-12-30 13:30:51.000071+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(88, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.000071+00', NULL, NULL, '2026-12-30 13:30:51.000071+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(91, 19, '2026-12-30 13:30:47.759933+00', '2026-12-30 13:30:51.327939+00', NULL, NULL, '2026-12-30 13:30:51.327939+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(93, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.410413+00', NULL, NULL, '2026-12-30 13:30:51.410413+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL),
	(94, 20, '2026-12-30 13:30:47.760161+00', '2026-12-30 13:30:51.460993+00', NULL, NULL, '2026-12-30 13:30:51.460993+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(96, 21, '2026-12-30 13:30:47.76033+00', '2026-12-30 13:30:51.555498+00', NULL, NULL, '2026-12-30 13:30:51.555498+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(98, 22, '2026-12-30 13:30:47.760463+00', '2026-12-30 13:30:51.717071+00', NULL, NULL, '2026-12-30 13:30:51.717071+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(102, 24, '2026-12-30 13:30:47.760725+00', '2026-12-30 13:30:51.977702+00', NULL, NULL, '2026-12-30 13:30:51.977702+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(106, 26, '2026-12-30 13:30:47.796979+00', '2026-12-30 13:30:52.21776+00', NULL, NULL, '2026-12-30 13:30:52.21776+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(108, 27, '2026-12-30 13:30:47.79722+00', '2026-12-30 13:30:52.491057+00', NULL, NULL, '2026-12-30 13:30:52.491057+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(112, 30, '2026-12-30 13:30:47.797397+00', '2026-12-30 13:30:52.730042+00', NULL, NULL, '2026-12-30 13:30:52.730042+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(116, 31, '2026-12-30 13:30:47.797446+00', '2026-12-30 13:30:52.86776+00', NULL, NULL, '2026-12-30 13:30:52.86776+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(118, 33, '2026-12-30 13:30:47.79755+00', '2026-12-30 13:30:52.935767+00', NULL, NULL, '2026-12-30 13:30:52.935767+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(120, 34, '2026-12-30 13:30:47.797599+00', '2026-12-30 13:30:53.026829+00', NULL, NULL, '2026-12-30 13:30:53.026829+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(124, 35, '2026-12-30 13:30:47.797648+00', '2026-12-30 13:30:53.113132+00', NULL, NULL, '2026-12-30 13:30:53.113132+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(126, 37, '2026-12-30 13:30:47.797743+00', '2026-12-30 13:30:53.203101+00', NULL, NULL, '2026-12-30 13:30:53.203101+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(130, 38, '2026-12-30 13:30:47.797791+00', '2026-12-30 13:30:53.297717+00', NULL, NULL, '2026-12-30 13:30:53.297717+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(132, 40, '2026-12-30 13:30:47.797886+00', '2026-12-30 13:30:53.397748+00', NULL, NULL, '2026-12-30 13:30:53.397748+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(100, 23, '2026-12-30 13:30:47.760586+00', '2026-12-30 13:30:51.821272+00', NULL, NULL, '2026-12-30 13:30:51.821272+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(186, 66, '2026-12-30 13:30:47.799149+00', '2026-12-30 13:30:54.385232+00', NULL, NULL, '2026-12-30 13:30:54.385232+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(104, 25, '2026-12-30 13:30:47.760785+00', '2026-12-30 13:30:52.200061+00', NULL, NULL, '2026-12-30 13:30:52.200061+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(110, 28, '2026-12-30 13:30:47.79729+00', '2026-12-30 13:30:52.499295+00', NULL, NULL, '2026-12-30 13:30:52.499295+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(192, 68, '2026-12-30 13:30:47.799529+00', '2026-12-30 13:30:54.521173+00', NULL, NULL, '2026-12-30 13:30:54.521173+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(114, 29, '2026-12-30 13:30:47.797346+00', '2026-12-30 13:30:52.733288+00', NULL, NULL, '2026-12-30 13:30:52.733288+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(196, 71, '2026-12-30 13:30:47.799698+00', '2026-12-30 13:30:54.625392+00', NULL, NULL, '2026-12-30 13:30:54.625392+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(122, 32, '2026-12-30 13:30:47.797495+00', '2026-12-30 13:30:52.953043+00', NULL, NULL, '2026-12-30 13:30:52.953043+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(128, 36, '2026-12-30 13:30:47.797695+00', '2026-12-30 13:30:53.176936+00', NULL, NULL, '2026-12-30 13:30:53.176936+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(134, 39, '2026-12-30 13:30:47.797838+00', '2026-12-30 13:30:53.32515+00', NULL, NULL, '2026-12-30 13:30:53.32515+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(138, 42, '2026-12-30 13:30:47.797983+00', '2026-12-30 13:30:53.507538+00', NULL, NULL, '2026-12-30 13:30:53.507538+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(142, 44, '2026-12-30 13:30:47.798083+00', '2026-12-30 13:30:53.580982+00', NULL, NULL, '2026-12-30 13:30:53.580982+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(200, 73, '2026-12-30 13:30:47.799798+00', '2026-12-30 13:30:54.699996+00', NULL, NULL, '2026-12-30 13:30:54.699996+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(146, 45, '2026-12-30 13:30:47.79813+00', '2026-12-30 13:30:53.700633+00', NULL, NULL, '2026-12-30 13:30:53.700633+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(148, 48, '2026-12-30 13:30:47.798289+00', '2026-12-30 13:30:53.782088+00', NULL, NULL, '2026-12-30 13:30:53.782088+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(204, 75, '2026-12-30 13:30:47.799893+00', '2026-12-30 13:30:54.765893+00', NULL, NULL, '2026-12-30 13:30:54.765893+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(154, 50, '2026-12-30 13:30:47.798385+00', '2026-12-30 13:30:53.864924+00', NULL, NULL, '2026-12-30 13:30:53.864924+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(210, 77, '2026-12-30 13:30:47.799989+00', '2026-12-30 13:30:54.841688+00', NULL, NULL, '2026-12-30 13:30:54.841688+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(214, 80, '2026-12-30 13:30:47.800132+00', '2026-12-30 13:30:54.894847+00', NULL, NULL, '2026-12-30 13:30:54.894847+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(136, 41, '2026-12-30 13:30:47.797935+00', '2026-12-30 13:30:53.490546+00', NULL, NULL, '2026-12-30 13:30:53.490546+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(140, 43, '2026-12-30 13:30:47.798035+00', '2026-12-30 13:30:53.572066+00', NULL, NULL, '2026-12-30 13:30:53.572066+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(144, 46, '2026-12-30 13:30:47.79819+00', '2026-12-30 13:30:53.69744+00', NULL, NULL, '2026-12-30 13:30:53.69744+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(150, 47, '2026-12-30 13:30:47.798241+00', '2026-12-30 13:30:53.780412+00', NULL, NULL, '2026-12-30 13:30:53.780412+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(152, 49, '2026-12-30 13:30:47.798337+00', '2026-12-30 13:30:53.861598+00', NULL, NULL, '2026-12-30 13:30:53.861598+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(156, 51, '2026-12-30 13:30:47.798432+00', '2026-12-30 13:30:53.912936+00', NULL, NULL, '2026-12-30 13:30:53.912936+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(160, 53, '2026-12-30 13:30:47.798532+00', '2026-12-30 13:30:53.976934+00', NULL, NULL, '2026-12-30 13:30:53.976934+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(164, 55, '2026-12-30 13:30:47.798625+00', '2026-12-30 13:30:54.049431+00', NULL, NULL, '2026-12-30 13:30:54.049431+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(168, 57, '2026-12-30 13:30:47.79872+00', '2026-12-30 13:30:54.098959+00', NULL, NULL, '2026-12-30 13:30:54.098959+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(172, 59, '2026-12-30 13:30:47.798814+00', '2026-12-30 13:30:54.18758+00', NULL, NULL, '2026-12-30 13:30:54.18758+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(176, 61, '2026-12-30 13:30:47.798908+00', '2026-12-30 13:30:54.233054+00', NULL, NULL, '2026-12-30 13:30:54.233054+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(180, 63, '2026-12-30 13:30:47.799007+00', '2026-12-30 13:30:54.27675+00', NULL, NULL, '2026-12-30 13:30:54.27675+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(184, 65, '2026-12-30 13:30:47.799102+00', '2026-12-30 13:30:54.343388+00', NULL, NULL, '2026-12-30 13:30:54.343388+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(158, 52, '2026-12-30 13:30:47.798484+00', '2026-12-30 13:30:53.936922+00', NULL, NULL, '2026-12-30 13:30:53.936922+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(162, 54, '2026-12-30 13:30:47.798579+00', '2026-12-30 13:30:53.991429+00', NULL, NULL, '2026-12-30 13:30:53.991429+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(166, 56, '2026-12-30 13:30:47.798673+00', '2026-12-30 13:30:54.07344+00', NULL, NULL, '2026-12-30 13:30:54.07344+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(170, 58, '2026-12-30 13:30:47.798767+00', '2026-12-30 13:30:54.141553+00', NULL, NULL, '2026-12-30 13:30:54.141553+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(174, 60, '2026-12-30 13:30:47.798861+00', '2026-12-30 13:30:54.209537+00', NULL, NULL, '2026-12-30 13:30:54.209537+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(178, 62, '2026-12-30 13:30:47.79896+00', '2026-12-30 13:30:54.250621+00', NULL, NULL, '2026-12-30 13:30:54.250621+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(182, 64, '2026-12-30 13:30:47.799055+00', '2026-12-30 13:30:54.309502+00', NULL, NULL, '2026-12-30 13:30:54.309502+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(188, 67, '2026-12-30 13:30:47.799206+00', '2026-12-30 13:30:54.433005+00', NULL, NULL, '2026-12-30 13:30:54.433005+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(190, 69, '2026-12-30 13:30:47.7996+00', '2026-12-30 13:30:54.50564+00', NULL, NULL, '2026-12-30 13:30:54.50564+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(194, 70, '2026-12-30 13:30:47.79965+00', '2026-12-30 13:30:54.574029+00', NULL, NULL, '2026-12-30 13:30:54.574029+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(198, 72, '2026-12-30 13:30:47.799751+00', '2026-12-30 13:30:54.641133+00', NULL, NULL, '2026-12-30 13:30:54.641133+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(202, 74, '2026-12-30 13:30:47.799846+00', '2026-12-30 13:30:54.712219+00', NULL, NULL, '2026-12-30 13:30:54.712219+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(206, 76, '2026-12-30 13:30:47.799941+00', '2026-12-30 13:30:54.771753+00', NULL, NULL, '2026-12-30 13:30:54.771753+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(208, 78, '2026-12-30 13:30:47.800037+00', '2026-12-30 13:30:54.82968+00', NULL, NULL, '2026-12-30 13:30:54.82968+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(212, 79, '2026-12-30 13:30:47.800084+00', '2026-12-30 13:30:54.881077+00', NULL, NULL, '2026-12-30 13:30:54.881077+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(218, 81, '2026-12-30 13:30:47.800194+00', '2026-12-30 13:30:55.003457+00', NULL, NULL, '2026-12-30 13:30:55.003457+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(220, 83, '2026-12-30 13:30:47.800299+00', '2026-12-30 13:30:55.080076+00', NULL, NULL, '2026-12-30 13:30:55.080076+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(224, 85, '2026-12-30 13:30:47.829247+00', '2026-12-30 13:30:55.153408+00', NULL, NULL, '2026-12-30 13:30:55.153408+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(230, 87, '2026-12-30 13:30:47.829374+00', '2026-12-30 13:30:55.226314+00', NULL, NULL, '2026-12-30 13:30:55.226314+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(216, 82, '2026-12-30 13:30:47.80025+00', '2026-12-30 13:30:55.012064+00', NULL, NULL, '2026-12-30 13:30:55.012064+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(222, 84, '2026-12-30 13:30:47.829056+00', '2026-12-30 13:30:55.088702+00', NULL, NULL, '2026-12-30 13:30:55.088702+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(226, 86, '2026-12-30 13:30:47.829313+00', '2026-12-30 13:30:55.161001+00', NULL, NULL, '2026-12-30 13:30:55.161001+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(228, 88, '2026-12-30 13:30:47.829425+00', '2026-12-30 13:30:55.228918+00', NULL, NULL, '2026-12-30 13:30:55.228918+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(234, 89, '2026-12-30 13:30:47.829474+00', '2026-12-30 13:30:55.328812+00', NULL, NULL, '2026-12-30 13:30:55.328812+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(238, 92, '2026-12-30 13:30:47.829618+00', '2026-12-30 13:30:55.396605+00', NULL, NULL, '2026-12-30 13:30:55.396605+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(242, 94, '2026-12-30 13:30:47.829712+00', '2026-12-30 13:30:55.473846+00', NULL, NULL, '2026-12-30 13:30:55.473846+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(246, 96, '2026-12-30 13:30:47.82981+00', '2026-12-30 13:30:55.563551+00', NULL, NULL, '2026-12-30 13:30:55.563551+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(250, 98, '2026-12-30 13:30:47.829905+00', '2026-12-30 13:30:55.673191+00', NULL, NULL, '2026-12-30 13:30:55.673191+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(254, 100, '2026-12-30 13:30:47.829999+00', '2026-12-30 13:30:55.741064+00', NULL, NULL, '2026-12-30 13:30:55.741064+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(258, 102, '2026-12-30 13:30:47.830093+00', '2026-12-30 13:30:55.895023+00', NULL, NULL, '2026-12-30 13:30:55.895023+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(264, 105, '2026-12-30 13:30:47.830251+00', '2026-12-30 13:30:55.967358+00', NULL, NULL, '2026-12-30 13:30:55.967358+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(232, 90, '2026-12-30 13:30:47.829522+00', '2026-12-30 13:30:55.321666+00', NULL, NULL, '2026-12-30 13:30:55.321666+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(236, 91, '2026-12-30 13:30:47.82957+00', '2026-12-30 13:30:55.377329+00', NULL, NULL, '2026-12-30 13:30:55.377329+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(240, 93, '2026-12-30 13:30:47.829665+00', '2026-12-30 13:30:55.461163+00', NULL, NULL, '2026-12-30 13:30:55.461163+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(244, 95, '2026-12-30 13:30:47.829759+00', '2026-12-30 13:30:55.527457+00', NULL, NULL, '2026-12-30 13:30:55.527457+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(248, 97, '2026-12-30 13:30:47.829858+00', '2026-12-30 13:30:55.616561+00', NULL, NULL, '2026-12-30 13:30:55.616561+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(252, 99, '2026-12-30 13:30:47.829952+00', '2026-12-30 13:30:55.707823+00', NULL, NULL, '2026-12-30 13:30:55.707823+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(256, 101, '2026-12-30 13:30:47.830046+00', '2026-12-30 13:30:55.797019+00', NULL, NULL, '2026-12-30 13:30:55.797019+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(260, 103, '2026-12-30 13:30:47.83014+00', '2026-12-30 13:30:55.891348+00', NULL, NULL, '2026-12-30 13:30:55.891348+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(262, 104, '2026-12-30 13:30:47.830202+00', '2026-12-30 13:30:55.956622+00', NULL, NULL, '2026-12-30 13:30:55.956622+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(266, 106, '2026-12-30 13:30:47.830303+00', '2026-12-30 13:30:55.98995+00', NULL, NULL, '2026-12-30 13:30:55.98995+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(270, 108, '2026-12-30 13:30:47.830398+00', '2026-12-30 13:30:56.032041+00', NULL, NULL, '2026-12-30 13:30:56.032041+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(274, 110, '2026-12-30 13:30:47.830492+00', '2026-12-30 13:30:56.083753+00', NULL, NULL, '2026-12-30 13:30:56.083753+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(268, 107, '2026-12-30 13:30:47.830351+00', '2026-12-30 13:30:56.002329+00', NULL, NULL, '2026-12-30 13:30:56.002329+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(272, 109, '2026-12-30 13:30:47.830445+00', '2026-12-30 13:30:56.058935+00', NULL, NULL, '2026-12-30 13:30:56.058935+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(276, 111, '2026-12-30 13:30:47.83054+00', '2026-12-30 13:30:56.106697+00', NULL, NULL, '2026-12-30 13:30:56.106697+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(280, 113, '2026-12-30 13:30:47.830635+00', '2026-12-30 13:30:56.180656+00', NULL, NULL, '2026-12-30 13:30:56.180656+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(284, 115, '2026-12-30 13:30:47.830729+00', '2026-12-30 13:30:56.276984+00', NULL, NULL, '2026-12-30 13:30:56.276984+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(286, 117, '2026-12-30 13:30:47.830829+00', '2026-12-30 13:30:56.373264+00', NULL, NULL, '2026-12-30 13:30:56.373264+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(290, 118, '2026-12-30 13:30:47.830877+00', '2026-12-30 13:30:56.442304+00', NULL, NULL, '2026-12-30 13:30:56.442304+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(294, 120, '2026-12-30 13:30:47.830971+00', '2026-12-30 13:30:56.510687+00', NULL, NULL, '2026-12-30 13:30:56.510687+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(298, 122, '2026-12-30 13:30:47.831067+00', '2026-12-30 13:30:56.587781+00', NULL, NULL, '2026-12-30 13:30:56.587781+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(302, 124, '2026-12-30 13:30:47.831163+00', '2026-12-30 13:30:56.660144+00', NULL, NULL, '2026-12-30 13:30:56.660144+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(306, 126, '2026-12-30 13:30:47.831278+00', '2026-12-30 13:30:56.725217+00', NULL, NULL, '2026-12-30 13:30:56.725217+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(278, 112, '2026-12-30 13:30:47.830587+00', '2026-12-30 13:30:56.153287+00', NULL, NULL, '2026-12-30 13:30:56.153287+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(324, 135, '2026-12-30 13:30:47.831713+00', '2026-12-30 13:30:57.153616+00', NULL, NULL, '2026-12-30 13:30:57.153616+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(282, 114, '2026-12-30 13:30:47.830682+00', '2026-12-30 13:30:56.278953+00', NULL, NULL, '2026-12-30 13:30:56.278953+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(288, 116, '2026-12-30 13:30:47.830781+00', '2026-12-30 13:30:56.379951+00', NULL, NULL, '2026-12-30 13:30:56.379951+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(328, 137, '2026-12-30 13:30:47.83181+00', '2026-12-30 13:30:57.23309+00', NULL, NULL, '2026-12-30 13:30:57.23309+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(292, 119, '2026-12-30 13:30:47.830924+00', '2026-12-30 13:30:56.478006+00', NULL, NULL, '2026-12-30 13:30:56.478006+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(296, 121, '2026-12-30 13:30:47.831018+00', '2026-12-30 13:30:56.5552+00', NULL, NULL, '2026-12-30 13:30:56.5552+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(300, 123, '2026-12-30 13:30:47.831115+00', '2026-12-30 13:30:56.623956+00', NULL, NULL, '2026-12-30 13:30:56.623956+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(304, 125, '2026-12-30 13:30:47.831225+00', '2026-12-30 13:30:56.71798+00', NULL, NULL, '2026-12-30 13:30:56.71798+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(308, 127, '2026-12-30 13:30:47.831327+00', '2026-12-30 13:30:56.777156+00', NULL, NULL, '2026-12-30 13:30:56.777156+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(314, 129, '2026-12-30 13:30:47.831423+00', '2026-12-30 13:30:56.887363+00', NULL, NULL, '2026-12-30 13:30:56.887363+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(316, 132, '2026-12-30 13:30:47.831566+00', '2026-12-30 13:30:56.954387+00', NULL, NULL, '2026-12-30 13:30:56.954387+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(320, 133, '2026-12-30 13:30:47.831613+00', '2026-12-30 13:30:57.035438+00', NULL, NULL, '2026-12-30 13:30:57.035438+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(310, 128, '2026-12-30 13:30:47.831375+00', '2026-12-30 13:30:56.790035+00', NULL, NULL, '2026-12-30 13:30:56.790035+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(312, 130, '2026-12-30 13:30:47.83147+00', '2026-12-30 13:30:56.884078+00', NULL, NULL, '2026-12-30 13:30:56.884078+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(318, 131, '2026-12-30 13:30:47.831518+00', '2026-12-30 13:30:56.958565+00', NULL, NULL, '2026-12-30 13:30:56.958565+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(322, 134, '2026-12-30 13:30:47.831661+00', '2026-12-30 13:30:57.053502+00', NULL, NULL, '2026-12-30 13:30:57.053502+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(326, 136, '2026-12-30 13:30:47.831762+00', '2026-12-30 13:30:57.175484+00', NULL, NULL, '2026-12-30 13:30:57.175484+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.job_attempt_20261230 VALUES
	(32, 1, '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:26.642297+00', '48813ffc-7141-410c-88eb-bc63d987300a', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2c724-1ed4-70a7-a61c-9bd85f86cb1d", "webhook-signature": "v1a,VVqLBGkI+F3Mf0j2Vb++fvD/oWtLigB5kVk9aTAKQvf+w9yrZ8Ma5FvnhJ9/YxDCFpEEeZpT0twjwB0Po9EICg==", "webhook-timestamp": "1798637366"}, "took_ms": 7, "response": {"date": "Wed, 30 Dec 2026 13:29:26 GMT", "content-length": "0"}}'),
	(21, 1, '2026-12-30 13:29:26.700821+00', '2026-12-30 13:29:27.300115+00', '81ff87f0-e529-4610-bc73-01cf2d08ac5a', 'discarded', 'exit code 1', NULL),
	(23, 1, '2026-12-30 13:29:26.644712+00', '2026-12-30 13:29:27.382692+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(34, 1, '2026-12-30 13:29:26.8853+00', '2026-12-30 13:29:27.724759+00', '48813ffc-7141-410c-88eb-bc63d987300a', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2c724-1fe4-7a7f-8515-fb311144beec", "webhook-signature": "v1a,jcyj+pzWreZ+6Wb9BhVODzcOAK0FDGkgwTMMXVvHxuxh038jmghiAjCcmPb7pRGHEW8iZmz4zUvMNuUxwzFrCA==", "webhook-timestamp": "1798637367"}, "took_ms": 5, "response": {"date": "Wed, 30 Dec 2026 13:29:27 GMT", "content-length": "0"}}'),
	(38, 1, '2026-12-30 13:29:28.337688+00', '2026-12-30 13:29:28.568959+00', '48813ffc-7141-410c-88eb-bc63d987300a', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2c724-2290-78a2-9e7b-5fa615563352", "webhook-signature": "v1a,wNFkgH3yYCpdZE4UWL4xbe9NqvSV4AjHRE+SpoaojP95TFPndO7XjIvTPCTDPvaX4zeOKaws6ZoIEtBw829zDw==", "webhook-timestamp": "1798637368"}, "took_ms": 4, "response": {"date": "Wed, 30 Dec 2026 13:29:28 GMT", "content-length": "0"}}'),
	(23, 2, '2026-12-30 13:29:28.484195+00', '2026-12-30 13:29:28.772491+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(40, 1, '2026-12-30 13:29:28.619291+00', '2026-12-30 13:29:29.010941+00', '48813ffc-7141-410c-88eb-bc63d987300a', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1a,illI8cetDGLva7km6v5+hPkFIqBcsK0nAdZFqe332yXQz755g8lN1BqJjVkZp9SrJzPC6PoyOKvCtCLB05XACw==", "webhook-timestamp": "1798637368"}, "took_ms": 17, "response": {"date": "Wed, 30 Dec 2026 13:29:28 GMT", "content-length": "0"}}'),
	(23, 3, '2026-12-30 13:29:29.874586+00', '2026-12-30 13:29:30.053089+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 4, '2026-12-30 13:29:31.245927+00', '2026-12-30 13:29:31.430617+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 5, '2026-12-30 13:29:32.437444+00', '2026-12-30 13:29:32.51622+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 6, '2026-12-30 13:29:33.540611+00', '2026-12-30 13:29:33.648946+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 7, '2026-12-30 13:29:34.700957+00', '2026-12-30 13:29:34.868697+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 8, '2026-12-30 13:29:36.026521+00', '2026-12-30 13:29:36.105067+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'retry', 'exit code 1', NULL),
	(23, 9, '2026-12-30 13:29:37.164938+00', '2026-12-30 13:29:55.965182+00', '93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'lost', 'attempt 9 of 1 died with its process (vm:4862)', NULL),
	(36, 1, '2026-12-30 13:29:27.953234+00', '2026-12-30 13:29:28.21694+00', '48813ffc-7141-410c-88eb-bc63d987300a', 'retry', '[erased]', NULL),
	(61, 1, '2026-12-30 13:30:46.540984+00', '2026-12-30 13:30:46.845+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 'snoozed', NULL, NULL),
	(60, 1, '2026-12-30 13:30:46.469198+00', '2026-12-30 13:30:46.938+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 'snoozed', NULL, NULL),
	(62, 1, '2026-12-30 13:30:47.268972+00', '2026-12-30 13:30:47.576972+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 'snoozed', NULL, NULL);

INSERT INTO postrider.job_completed_20261230 VALUES
	(4, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(5, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(6, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(7, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(8, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(9, 7, '2026-12-30 13:29:24.652089+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(10, 8, '2026-12-30 13:29:25.044447+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.213014+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(31, 2, '2026-12-30 13:29:22.900335+00', '2026-12-30 13:29:26.468921+00', '2026-12-30 13:29:25.825002+00', '2026-12-30 13:29:25.825002+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-1ed4-70a7-a61c-9bd85f86cb1d", "webhook-signature": "v1,EJ5Bw16l8Y5VVg4kE/rB6buiVAoNFgt01ka1qIXvVRo= v1,Vvp+4Imu7Avp9m/IqJ4vCo/4fruNAA7QwyADAvamAwU=", "webhook-timestamp": "1798637366"}, "took_ms": 18, "response": {"date": "Wed, 30 Dec 2026 13:29:26 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(33, 3, '2026-12-30 13:29:23.172669+00', '2026-12-30 13:29:27.069523+00', '2026-12-30 13:29:26.623844+00', '2026-12-30 13:29:25.825002+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-1fe4-7a7f-8515-fb311144beec", "webhook-signature": "v1,mqzFUr/Kd8UryJ5UiFv46PH1WLI1bWCXub7jLI0BWHo= v1,Dtx3i2wlbc/iuuZ13Aroe/DAyoAYRyXeK5ePBS2U+dw=", "webhook-timestamp": "1798637367"}, "took_ms": 1, "response": {"date": "Wed, 30 Dec 2026 13:29:27 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(43, 10, '2026-12-30 13:29:26.583102+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:26.928399+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(46, 11, '2026-12-30 13:29:26.707051+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:26.928399+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(49, 12, '2026-12-30 13:29:26.759584+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:27.125349+00', '2026-12-30 13:29:26.928399+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(37, 5, '2026-12-30 13:29:23.856333+00', '2026-12-30 13:29:27.898782+00', '2026-12-30 13:29:27.716783+00', '2026-12-30 13:29:25.825002+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-2290-78a2-9e7b-5fa615563352", "webhook-signature": "v1,igmyXWLZl4BiY2ypJiLe8+I/kezfPX0jU6KW7kajmgQ= v1,wuPj4HgieXnnH0Z14q009vkeWC766ofB8LZM6KzIoA8=", "webhook-timestamp": "1798637367"}, "took_ms": 7, "response": {"date": "Wed, 30 Dec 2026 13:29:27 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(52, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:27.976912+00', '2026-12-30 13:29:27.976912+00', '2026-12-30 13:29:27.787726+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(39, 6, '2026-12-30 13:29:24.220131+00', '2026-12-30 13:29:28.369712+00', '2026-12-30 13:29:27.976912+00', '2026-12-30 13:29:25.825002+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1,SEp2+IF2rDSq537dtSmMtGpE5iidRK4Mzml7Q4MPLFc= v1,WbQ9BvGaiqxCXz5geq/QPpYHWxgwM8TI1mtfh4K/dUQ=", "webhook-timestamp": "1798637368"}, "took_ms": 4, "response": {"date": "Wed, 30 Dec 2026 13:29:28 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(57, 13, '2026-12-30 13:29:27.669333+00', '2026-12-30 13:29:28.935928+00', '2026-12-30 13:29:28.619291+00', '2026-12-30 13:29:27.976912+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-3175-7af6-888b-ef85fc8efb87", "webhook-signature": "v1,iWdSb0ItAuzJ3qw7diHrWCorc8rR5wuywMugyPc406M= v1,mtSUrQRCaE6QSG0HseS78WknGSmqRWMnj5isSWKXLPA=", "webhook-timestamp": "1798637368"}, "took_ms": 2, "response": {"date": "Wed, 30 Dec 2026 13:29:28 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(35, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:29:27.58542+00', '2026-12-30 13:29:27.095307+00', '2026-12-30 13:29:25.825002+00', '48813ffc-7141-410c-88eb-bc63d987300a', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL),
	(63, NULL, NULL, '2026-12-30 13:30:48.205012+00', '2026-12-30 13:30:48.089761+00', '2026-12-30 13:30:47.577556+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 17, 1, 0, 'completed', 'enqueue', 2, '', NULL, '1', '1', NULL, NULL, NULL, NULL, NULL),
	(64, NULL, NULL, '2026-12-30 13:30:48.205012+00', '2026-12-30 13:30:48.089761+00', '2026-12-30 13:30:47.577556+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 17, 1, 0, 'completed', 'enqueue', 2, '', NULL, '2', '2', NULL, NULL, NULL, NULL, NULL),
	(71, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:50.768925+00', '2026-12-30 13:30:50.768925+00', '2026-12-30 13:30:50.298538+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(79, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:51.15962+00', '2026-12-30 13:30:51.15962+00', '2026-12-30 13:30:50.782301+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(72, 15, '2026-12-30 13:30:13.347873+00', '2026-12-30 13:30:51.261005+00', '2026-12-30 13:30:50.768925+00', '2026-12-30 13:30:50.768925+00', 'cc51affd-de86-4c99-88ab-aafb7db3bbb8', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-e3e3-7c4a-bb07-eb196f9b79f7", "webhook-signature": "v1,v5jqLgHlRxoxbc+UPxqZu3ZZHBn9C4Dj8/a1BDmNtyw= v1,ARV5rnJijuR6wAgWzgqgKQcQyCJWRALIj5fBYCp+m7I=", "webhook-timestamp": "1798637451"}, "took_ms": 6, "response": {"date": "Wed, 30 Dec 2026 13:30:51 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(89, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:51.410413+00', '2026-12-30 13:30:51.410413+00', '2026-12-30 13:30:51.000071+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(81, 18, '2026-12-30 13:30:47.758175+00', '2026-12-30 13:30:51.653904+00', '2026-12-30 13:30:51.241956+00', '2026-12-30 13:30:51.070029+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(92, 19, '2026-12-30 13:30:47.759933+00', '2026-12-30 13:30:51.78012+00', '2026-12-30 13:30:51.62133+00', '2026-12-30 13:30:51.327939+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(95, 20, '2026-12-30 13:30:47.760161+00', '2026-12-30 13:30:51.78012+00', '2026-12-30 13:30:51.62133+00', '2026-12-30 13:30:51.460993+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(97, 21, '2026-12-30 13:30:47.76033+00', '2026-12-30 13:30:51.880134+00', '2026-12-30 13:30:51.76093+00', '2026-12-30 13:30:51.555498+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(82, 16, '2026-12-30 13:30:13.964231+00', '2026-12-30 13:30:51.912306+00', '2026-12-30 13:30:51.410413+00', '2026-12-30 13:30:51.15962+00', 'cc51affd-de86-4c99-88ab-aafb7db3bbb8', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2c724-e64c-763a-ab33-005a95bbdc0f", "webhook-signature": "v1,IiCfdUOhktaD56iga0L78cdPD5fYMQ0WpLZhq+eWeD8= v1,cIP7Jn0jxcRCEcwZphgWvnIkPapeVhUavvDWfO29hYc=", "webhook-timestamp": "1798637451"}, "took_ms": 3, "response": {"date": "Wed, 30 Dec 2026 13:30:51 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(99, 22, '2026-12-30 13:30:47.760463+00', '2026-12-30 13:30:52.064981+00', '2026-12-30 13:30:51.924932+00', '2026-12-30 13:30:51.717071+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(101, 23, '2026-12-30 13:30:47.760586+00', '2026-12-30 13:30:52.117453+00', '2026-12-30 13:30:52.000969+00', '2026-12-30 13:30:51.821272+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(103, 24, '2026-12-30 13:30:47.760725+00', '2026-12-30 13:30:52.371534+00', '2026-12-30 13:30:52.192929+00', '2026-12-30 13:30:51.977702+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(90, 17, '2026-12-30 13:30:29.291376+00', '2026-12-30 13:30:52.561002+00', '2026-12-30 13:30:52.226319+00', '2026-12-30 13:30:51.410413+00', 'cc51affd-de86-4c99-88ab-aafb7db3bbb8', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "fdfaa46a-a2b8-88e7-8e93-7667aa81b79a", "webhook-signature": "v1,DKx9Ms5oCuFmyal+QxgNPEOJOBrgi844J3qV+ryM05c= v1,Xvjt7ESirf2eb3vO8U1Q+tvkZ3T4z3mDp7h1RhaAByE=", "webhook-timestamp": "1798637452"}, "took_ms": 4, "response": {"date": "Wed, 30 Dec 2026 13:30:52 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL),
	(107, 26, '2026-12-30 13:30:47.796979+00', '2026-12-30 13:30:52.564962+00', '2026-12-30 13:30:52.400922+00', '2026-12-30 13:30:52.21776+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(105, 25, '2026-12-30 13:30:47.760785+00', '2026-12-30 13:30:52.564962+00', '2026-12-30 13:30:52.400922+00', '2026-12-30 13:30:52.200061+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(111, 28, '2026-12-30 13:30:47.79729+00', '2026-12-30 13:30:52.741307+00', '2026-12-30 13:30:52.640723+00', '2026-12-30 13:30:52.499295+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(109, 27, '2026-12-30 13:30:47.79722+00', '2026-12-30 13:30:52.876998+00', '2026-12-30 13:30:52.728937+00', '2026-12-30 13:30:52.491057+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(113, 30, '2026-12-30 13:30:47.797397+00', '2026-12-30 13:30:52.925717+00', '2026-12-30 13:30:52.817937+00', '2026-12-30 13:30:52.730042+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(117, 31, '2026-12-30 13:30:47.797446+00', '2026-12-30 13:30:53.008041+00', '2026-12-30 13:30:52.901917+00', '2026-12-30 13:30:52.86776+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(115, 29, '2026-12-30 13:30:47.797346+00', '2026-12-30 13:30:53.008041+00', '2026-12-30 13:30:52.901917+00', '2026-12-30 13:30:52.733288+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(119, 33, '2026-12-30 13:30:47.79755+00', '2026-12-30 13:30:53.311208+00', '2026-12-30 13:30:53.041974+00', '2026-12-30 13:30:52.935767+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(121, 34, '2026-12-30 13:30:47.797599+00', '2026-12-30 13:30:53.311208+00', '2026-12-30 13:30:53.041974+00', '2026-12-30 13:30:53.026829+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(125, 35, '2026-12-30 13:30:47.797648+00', '2026-12-30 13:30:53.596941+00', '2026-12-30 13:30:53.341175+00', '2026-12-30 13:30:53.113132+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(127, 37, '2026-12-30 13:30:47.797743+00', '2026-12-30 13:30:53.596941+00', '2026-12-30 13:30:53.341175+00', '2026-12-30 13:30:53.203101+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(131, 38, '2026-12-30 13:30:47.797791+00', '2026-12-30 13:30:53.596941+00', '2026-12-30 13:30:53.341175+00', '2026-12-30 13:30:53.297717+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(123, 32, '2026-12-30 13:30:47.797495+00', '2026-12-30 13:30:53.596941+00', '2026-12-30 13:30:53.341175+00', '2026-12-30 13:30:52.953043+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(129, 36, '2026-12-30 13:30:47.797695+00', '2026-12-30 13:30:53.596941+00', '2026-12-30 13:30:53.341175+00', '2026-12-30 13:30:53.176936+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(133, 40, '2026-12-30 13:30:47.797886+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.397748+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(135, 39, '2026-12-30 13:30:47.797838+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.32515+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(139, 42, '2026-12-30 13:30:47.797983+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.507538+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(143, 44, '2026-12-30 13:30:47.798083+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.580982+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(137, 41, '2026-12-30 13:30:47.797935+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.490546+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(141, 43, '2026-12-30 13:30:47.798035+00', '2026-12-30 13:30:53.718907+00', '2026-12-30 13:30:53.60543+00', '2026-12-30 13:30:53.572066+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(155, 50, '2026-12-30 13:30:47.798385+00', '2026-12-30 13:30:54.055277+00', '2026-12-30 13:30:53.961755+00', '2026-12-30 13:30:53.864924+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(157, 51, '2026-12-30 13:30:47.798432+00', '2026-12-30 13:30:54.055277+00', '2026-12-30 13:30:53.961755+00', '2026-12-30 13:30:53.912936+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(159, 52, '2026-12-30 13:30:47.798484+00', '2026-12-30 13:30:54.055277+00', '2026-12-30 13:30:53.961755+00', '2026-12-30 13:30:53.936922+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(165, 55, '2026-12-30 13:30:47.798625+00', '2026-12-30 13:30:54.302904+00', '2026-12-30 13:30:54.181403+00', '2026-12-30 13:30:54.049431+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(169, 57, '2026-12-30 13:30:47.79872+00', '2026-12-30 13:30:54.302904+00', '2026-12-30 13:30:54.181403+00', '2026-12-30 13:30:54.098959+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(167, 56, '2026-12-30 13:30:47.798673+00', '2026-12-30 13:30:54.302904+00', '2026-12-30 13:30:54.181403+00', '2026-12-30 13:30:54.07344+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(171, 58, '2026-12-30 13:30:47.798767+00', '2026-12-30 13:30:54.302904+00', '2026-12-30 13:30:54.181403+00', '2026-12-30 13:30:54.141553+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(173, 59, '2026-12-30 13:30:47.798814+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.18758+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(177, 61, '2026-12-30 13:30:47.798908+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.233054+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(181, 63, '2026-12-30 13:30:47.799007+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.27675+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(175, 60, '2026-12-30 13:30:47.798861+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.209537+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(179, 62, '2026-12-30 13:30:47.79896+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.250621+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(183, 64, '2026-12-30 13:30:47.799055+00', '2026-12-30 13:30:54.553082+00', '2026-12-30 13:30:54.336176+00', '2026-12-30 13:30:54.309502+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(187, 66, '2026-12-30 13:30:47.799149+00', '2026-12-30 13:30:54.658426+00', '2026-12-30 13:30:54.540925+00', '2026-12-30 13:30:54.385232+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(185, 65, '2026-12-30 13:30:47.799102+00', '2026-12-30 13:30:54.658426+00', '2026-12-30 13:30:54.540925+00', '2026-12-30 13:30:54.343388+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(189, 67, '2026-12-30 13:30:47.799206+00', '2026-12-30 13:30:54.658426+00', '2026-12-30 13:30:54.540925+00', '2026-12-30 13:30:54.433005+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(191, 69, '2026-12-30 13:30:47.7996+00', '2026-12-30 13:30:54.658426+00', '2026-12-30 13:30:54.540925+00', '2026-12-30 13:30:54.50564+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(225, 85, '2026-12-30 13:30:47.829247+00', '2026-12-30 13:30:55.345682+00', '2026-12-30 13:30:55.281789+00', '2026-12-30 13:30:55.153408+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(231, 87, '2026-12-30 13:30:47.829374+00', '2026-12-30 13:30:55.345682+00', '2026-12-30 13:30:55.281789+00', '2026-12-30 13:30:55.226314+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(229, 88, '2026-12-30 13:30:47.829425+00', '2026-12-30 13:30:55.345682+00', '2026-12-30 13:30:55.281789+00', '2026-12-30 13:30:55.228918+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(243, 94, '2026-12-30 13:30:47.829712+00', '2026-12-30 13:30:55.56653+00', '2026-12-30 13:30:55.513784+00', '2026-12-30 13:30:55.473846+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(241, 93, '2026-12-30 13:30:47.829665+00', '2026-12-30 13:30:55.56653+00', '2026-12-30 13:30:55.513784+00', '2026-12-30 13:30:55.461163+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(259, 102, '2026-12-30 13:30:47.830093+00', '2026-12-30 13:30:56.040987+00', '2026-12-30 13:30:55.945001+00', '2026-12-30 13:30:55.895023+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(261, 103, '2026-12-30 13:30:47.83014+00', '2026-12-30 13:30:56.040987+00', '2026-12-30 13:30:55.945001+00', '2026-12-30 13:30:55.891348+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(273, 109, '2026-12-30 13:30:47.830445+00', '2026-12-30 13:30:56.20901+00', '2026-12-30 13:30:56.083252+00', '2026-12-30 13:30:56.058935+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(287, 117, '2026-12-30 13:30:47.830829+00', '2026-12-30 13:30:56.517136+00', '2026-12-30 13:30:56.437651+00', '2026-12-30 13:30:56.373264+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(289, 116, '2026-12-30 13:30:47.830781+00', '2026-12-30 13:30:56.517136+00', '2026-12-30 13:30:56.437651+00', '2026-12-30 13:30:56.379951+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(291, 118, '2026-12-30 13:30:47.830877+00', '2026-12-30 13:30:56.557106+00', '2026-12-30 13:30:56.512967+00', '2026-12-30 13:30:56.442304+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(295, 120, '2026-12-30 13:30:47.830971+00', '2026-12-30 13:30:56.611805+00', '2026-12-30 13:30:56.552976+00', '2026-12-30 13:30:56.510687+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(293, 119, '2026-12-30 13:30:47.830924+00', '2026-12-30 13:30:56.611805+00', '2026-12-30 13:30:56.552976+00', '2026-12-30 13:30:56.478006+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(303, 124, '2026-12-30 13:30:47.831163+00', '2026-12-30 13:30:56.712056+00', '2026-12-30 13:30:56.66895+00', '2026-12-30 13:30:56.660144+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(301, 123, '2026-12-30 13:30:47.831115+00', '2026-12-30 13:30:56.712056+00', '2026-12-30 13:30:56.66895+00', '2026-12-30 13:30:56.623956+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(145, 46, '2026-12-30 13:30:47.79819+00', '2026-12-30 13:30:53.828361+00', '2026-12-30 13:30:53.718603+00', '2026-12-30 13:30:53.69744+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(147, 45, '2026-12-30 13:30:47.79813+00', '2026-12-30 13:30:53.875686+00', '2026-12-30 13:30:53.825049+00', '2026-12-30 13:30:53.700633+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(149, 48, '2026-12-30 13:30:47.798289+00', '2026-12-30 13:30:53.954777+00', '2026-12-30 13:30:53.887566+00', '2026-12-30 13:30:53.782088+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(151, 47, '2026-12-30 13:30:47.798241+00', '2026-12-30 13:30:53.954777+00', '2026-12-30 13:30:53.887566+00', '2026-12-30 13:30:53.780412+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(153, 49, '2026-12-30 13:30:47.798337+00', '2026-12-30 13:30:53.954777+00', '2026-12-30 13:30:53.887566+00', '2026-12-30 13:30:53.861598+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(161, 53, '2026-12-30 13:30:47.798532+00', '2026-12-30 13:30:54.127094+00', '2026-12-30 13:30:54.060909+00', '2026-12-30 13:30:53.976934+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(163, 54, '2026-12-30 13:30:47.798579+00', '2026-12-30 13:30:54.127094+00', '2026-12-30 13:30:54.060909+00', '2026-12-30 13:30:53.991429+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(197, 71, '2026-12-30 13:30:47.799698+00', '2026-12-30 13:30:54.720731+00', '2026-12-30 13:30:54.652877+00', '2026-12-30 13:30:54.625392+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(193, 68, '2026-12-30 13:30:47.799529+00', '2026-12-30 13:30:54.720731+00', '2026-12-30 13:30:54.652877+00', '2026-12-30 13:30:54.521173+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(195, 70, '2026-12-30 13:30:47.79965+00', '2026-12-30 13:30:54.720731+00', '2026-12-30 13:30:54.652877+00', '2026-12-30 13:30:54.574029+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(201, 73, '2026-12-30 13:30:47.799798+00', '2026-12-30 13:30:54.851692+00', '2026-12-30 13:30:54.797936+00', '2026-12-30 13:30:54.699996+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(205, 75, '2026-12-30 13:30:47.799893+00', '2026-12-30 13:30:54.851692+00', '2026-12-30 13:30:54.797936+00', '2026-12-30 13:30:54.765893+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(203, 74, '2026-12-30 13:30:47.799846+00', '2026-12-30 13:30:54.851692+00', '2026-12-30 13:30:54.797936+00', '2026-12-30 13:30:54.712219+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(211, 77, '2026-12-30 13:30:47.799989+00', '2026-12-30 13:30:54.940695+00', '2026-12-30 13:30:54.849805+00', '2026-12-30 13:30:54.841688+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(207, 76, '2026-12-30 13:30:47.799941+00', '2026-12-30 13:30:54.940695+00', '2026-12-30 13:30:54.849805+00', '2026-12-30 13:30:54.771753+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(209, 78, '2026-12-30 13:30:47.800037+00', '2026-12-30 13:30:54.940695+00', '2026-12-30 13:30:54.849805+00', '2026-12-30 13:30:54.82968+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(215, 80, '2026-12-30 13:30:47.800132+00', '2026-12-30 13:30:55.029626+00', '2026-12-30 13:30:54.974919+00', '2026-12-30 13:30:54.894847+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(213, 79, '2026-12-30 13:30:47.800084+00', '2026-12-30 13:30:55.029626+00', '2026-12-30 13:30:54.974919+00', '2026-12-30 13:30:54.881077+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(219, 81, '2026-12-30 13:30:47.800194+00', '2026-12-30 13:30:55.10094+00', '2026-12-30 13:30:55.025859+00', '2026-12-30 13:30:55.003457+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(217, 82, '2026-12-30 13:30:47.80025+00', '2026-12-30 13:30:55.10094+00', '2026-12-30 13:30:55.025859+00', '2026-12-30 13:30:55.012064+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(227, 86, '2026-12-30 13:30:47.829313+00', '2026-12-30 13:30:55.252913+00', '2026-12-30 13:30:55.192177+00', '2026-12-30 13:30:55.161001+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(233, 90, '2026-12-30 13:30:47.829522+00', '2026-12-30 13:30:55.418255+00', '2026-12-30 13:30:55.361897+00', '2026-12-30 13:30:55.321666+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(235, 89, '2026-12-30 13:30:47.829474+00', '2026-12-30 13:30:55.463319+00', '2026-12-30 13:30:55.403732+00', '2026-12-30 13:30:55.328812+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(237, 91, '2026-12-30 13:30:47.82957+00', '2026-12-30 13:30:55.463319+00', '2026-12-30 13:30:55.403732+00', '2026-12-30 13:30:55.377329+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(239, 92, '2026-12-30 13:30:47.829618+00', '2026-12-30 13:30:55.516948+00', '2026-12-30 13:30:55.469293+00', '2026-12-30 13:30:55.396605+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(245, 95, '2026-12-30 13:30:47.829759+00', '2026-12-30 13:30:55.635391+00', '2026-12-30 13:30:55.573009+00', '2026-12-30 13:30:55.527457+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(247, 96, '2026-12-30 13:30:47.82981+00', '2026-12-30 13:30:55.724916+00', '2026-12-30 13:30:55.640972+00', '2026-12-30 13:30:55.563551+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(251, 98, '2026-12-30 13:30:47.829905+00', '2026-12-30 13:30:55.805+00', '2026-12-30 13:30:55.717996+00', '2026-12-30 13:30:55.673191+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(249, 97, '2026-12-30 13:30:47.829858+00', '2026-12-30 13:30:55.805+00', '2026-12-30 13:30:55.717996+00', '2026-12-30 13:30:55.616561+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(253, 99, '2026-12-30 13:30:47.829952+00', '2026-12-30 13:30:55.805+00', '2026-12-30 13:30:55.717996+00', '2026-12-30 13:30:55.707823+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(255, 100, '2026-12-30 13:30:47.829999+00', '2026-12-30 13:30:55.857006+00', '2026-12-30 13:30:55.80656+00', '2026-12-30 13:30:55.741064+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(257, 101, '2026-12-30 13:30:47.830046+00', '2026-12-30 13:30:55.938387+00', '2026-12-30 13:30:55.860977+00', '2026-12-30 13:30:55.797019+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(263, 104, '2026-12-30 13:30:47.830202+00', '2026-12-30 13:30:56.080938+00', '2026-12-30 13:30:56.035483+00', '2026-12-30 13:30:55.956622+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(267, 106, '2026-12-30 13:30:47.830303+00', '2026-12-30 13:30:56.080938+00', '2026-12-30 13:30:56.035483+00', '2026-12-30 13:30:55.98995+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(271, 108, '2026-12-30 13:30:47.830398+00', '2026-12-30 13:30:56.080938+00', '2026-12-30 13:30:56.035483+00', '2026-12-30 13:30:56.032041+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(265, 105, '2026-12-30 13:30:47.830251+00', '2026-12-30 13:30:56.080938+00', '2026-12-30 13:30:56.035483+00', '2026-12-30 13:30:55.967358+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(269, 107, '2026-12-30 13:30:47.830351+00', '2026-12-30 13:30:56.080938+00', '2026-12-30 13:30:56.035483+00', '2026-12-30 13:30:56.002329+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(277, 111, '2026-12-30 13:30:47.83054+00', '2026-12-30 13:30:56.304941+00', '2026-12-30 13:30:56.198324+00', '2026-12-30 13:30:56.106697+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(281, 113, '2026-12-30 13:30:47.830635+00', '2026-12-30 13:30:56.304941+00', '2026-12-30 13:30:56.198324+00', '2026-12-30 13:30:56.180656+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(275, 110, '2026-12-30 13:30:47.830492+00', '2026-12-30 13:30:56.304941+00', '2026-12-30 13:30:56.198324+00', '2026-12-30 13:30:56.083753+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(279, 112, '2026-12-30 13:30:47.830587+00', '2026-12-30 13:30:56.304941+00', '2026-12-30 13:30:56.198324+00', '2026-12-30 13:30:56.153287+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(285, 115, '2026-12-30 13:30:47.830729+00', '2026-12-30 13:30:56.422391+00', '2026-12-30 13:30:56.349027+00', '2026-12-30 13:30:56.276984+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(283, 114, '2026-12-30 13:30:47.830682+00', '2026-12-30 13:30:56.422391+00', '2026-12-30 13:30:56.349027+00', '2026-12-30 13:30:56.278953+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(299, 122, '2026-12-30 13:30:47.831067+00', '2026-12-30 13:30:56.648117+00', '2026-12-30 13:30:56.604584+00', '2026-12-30 13:30:56.587781+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(297, 121, '2026-12-30 13:30:47.831018+00', '2026-12-30 13:30:56.648117+00', '2026-12-30 13:30:56.604584+00', '2026-12-30 13:30:56.5552+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(311, 128, '2026-12-30 13:30:47.831375+00', '2026-12-30 13:30:56.914736+00', '2026-12-30 13:30:56.878877+00', '2026-12-30 13:30:56.790035+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(313, 130, '2026-12-30 13:30:47.83147+00', '2026-12-30 13:30:56.960681+00', '2026-12-30 13:30:56.912297+00', '2026-12-30 13:30:56.884078+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(315, 129, '2026-12-30 13:30:47.831423+00', '2026-12-30 13:30:57.033908+00', '2026-12-30 13:30:56.947871+00', '2026-12-30 13:30:56.887363+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(321, 133, '2026-12-30 13:30:47.831613+00', '2026-12-30 13:30:57.196734+00', '2026-12-30 13:30:57.117283+00', '2026-12-30 13:30:57.035438+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(323, 134, '2026-12-30 13:30:47.831661+00', '2026-12-30 13:30:57.196734+00', '2026-12-30 13:30:57.117283+00', '2026-12-30 13:30:57.053502+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(325, 135, '2026-12-30 13:30:47.831713+00', '2026-12-30 13:30:57.256996+00', '2026-12-30 13:30:57.198044+00', '2026-12-30 13:30:57.153616+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(329, 137, '2026-12-30 13:30:47.83181+00', '2026-12-30 13:30:57.300509+00', '2026-12-30 13:30:57.251481+00', '2026-12-30 13:30:57.23309+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(327, 136, '2026-12-30 13:30:47.831762+00', '2026-12-30 13:30:57.300509+00', '2026-12-30 13:30:57.251481+00', '2026-12-30 13:30:57.175484+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(199, 72, '2026-12-30 13:30:47.799751+00', '2026-12-30 13:30:54.791858+00', '2026-12-30 13:30:54.729147+00', '2026-12-30 13:30:54.641133+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(221, 83, '2026-12-30 13:30:47.800299+00', '2026-12-30 13:30:55.184366+00', '2026-12-30 13:30:55.095654+00', '2026-12-30 13:30:55.080076+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(223, 84, '2026-12-30 13:30:47.829056+00', '2026-12-30 13:30:55.184366+00', '2026-12-30 13:30:55.095654+00', '2026-12-30 13:30:55.088702+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(305, 125, '2026-12-30 13:30:47.831225+00', '2026-12-30 13:30:56.835244+00', '2026-12-30 13:30:56.723085+00', '2026-12-30 13:30:56.71798+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(307, 126, '2026-12-30 13:30:47.831278+00', '2026-12-30 13:30:56.891295+00', '2026-12-30 13:30:56.832766+00', '2026-12-30 13:30:56.725217+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(309, 127, '2026-12-30 13:30:47.831327+00', '2026-12-30 13:30:56.891295+00', '2026-12-30 13:30:56.832766+00', '2026-12-30 13:30:56.777156+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(317, 132, '2026-12-30 13:30:47.831566+00', '2026-12-30 13:30:57.096422+00', '2026-12-30 13:30:57.032236+00', '2026-12-30 13:30:56.954387+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(319, 131, '2026-12-30 13:30:47.831518+00', '2026-12-30 13:30:57.096422+00', '2026-12-30 13:30:57.032236+00', '2026-12-30 13:30:56.958565+00', '9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(62, NULL, NULL, '2026-12-30 13:30:57.668994+00', '2026-12-30 13:30:57.512961+00', '2026-12-30 13:30:47.03323+00', '7b4f1fce-5221-4deb-9cc8-06494a871630', 16, 1, 0, 'completed', 'enqueue', 2, '', NULL, '{"shipped": true}', '3', NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.job_discarded_20261230 VALUES
	(3, NULL, NULL, '2026-12-30 13:29:20.160991+00', NULL, '2026-12-30 13:29:19.510916+00', NULL, 11, 0, 0, 'cancelled', 'enqueue', 2, '', 'cancelled by a person', NULL, '{"month": 3}', NULL, NULL, NULL, NULL, NULL),
	(21, 7, '2026-12-30 13:29:24.652089+00', '2026-12-30 13:29:27.300115+00', '2026-12-30 13:29:26.700821+00', '2026-12-30 13:29:25.213014+00', '81ff87f0-e529-4610-bc73-01cf2d08ac5a', 5, 1, 0, 'discarded', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(13, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:30:26.833358+00', NULL, '2026-12-30 13:29:25.213014+00', NULL, 3, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(18, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:30:26.833358+00', NULL, '2026-12-30 13:29:25.213014+00', NULL, 4, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(27, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:30:26.833358+00', NULL, '2026-12-30 13:29:25.213014+00', NULL, 8, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(36, 4, '2026-12-30 13:29:23.523642+00', '2026-12-30 13:30:26.833358+00', NULL, '2026-12-30 13:29:25.825002+00', NULL, 2, 1, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, '2', NULL, NULL, NULL, NULL);

INSERT INTO postrider.job_group OVERRIDING SYSTEM VALUE VALUES
	(1, '2026-12-30 13:30:47.683881+00', '2026-12-30 13:30:47.728009+00', '2026-12-30 13:30:48.436601+00', 0, '', 'done', 'import.finished', '{"total": 1, "cancelled": 0, "completed": 1, "discarded": 0}'),
	(2, '2026-12-30 13:30:47.725744+00', '2026-12-30 13:30:47.728612+00', NULL, 65, '', 'open', 'import.finished', NULL);

INSERT INTO postrider.job_step VALUES
	(60, '2026-12-30 13:30:46.598228+00', '2026-12-30 13:30:46.601902+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 1}'),
	(61, '2026-12-30 13:30:46.640162+00', '2026-12-30 13:30:46.6411+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 2}'),
	(60, '2026-12-30 13:30:46.67706+00', '2026-12-30 13:30:46.67706+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}'),
	(61, '2026-12-30 13:30:46.710314+00', '2026-12-30 13:30:46.710314+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}'),
	(60, '2026-12-30 13:30:46.729537+00', NULL, '2027-01-01 01:00:00+00', '2027-10-26 13:30:46.712131+00', NULL, 576397900350293145, NULL, 0, 'packed', '', 'parcel.packed', 'order:1', NULL),
	(61, '2026-12-30 13:30:46.751545+00', NULL, '2027-01-01 01:00:00+00', '2027-10-26 13:30:46.750243+00', NULL, NULL, NULL, 0, 'pause', '', NULL, NULL, NULL),
	(62, '2026-12-30 13:30:47.383222+00', '2026-12-30 13:30:47.388642+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 3}'),
	(62, '2026-12-30 13:30:47.486741+00', '2026-12-30 13:30:57.427242+00', '2027-01-01 01:00:00+00', '2027-10-26 13:30:47.485283+00', NULL, -7817246048190241313, 138, 215, 'packed', '', 'parcel.packed', 'order:3', '{"id": "01a2c725-6a97-768e-bd56-4b963650f51c", "key": "order:3", "seq": 138, "data": {}, "type": "parcel.packed", "tenant": "", "headers": {}, "subject": "order:3", "occurred_at": "2026-12-30T13:30:47.831958+00:00"}'),
	(62, '2026-12-30 13:30:47.446721+00', '2026-12-30 13:30:57.609148+00', '2027-01-01 01:00:00+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}');

INSERT INTO postrider.lane VALUES
	(-6943534087222558946, 2, 1, false, false, NULL, NULL, NULL, NULL, NULL, DEFAULT, '{}', NULL, 10, 1000, NULL, NULL, NULL, NULL, 'acme', '3'),
	(1961102698550752178, 5, 4, false, true, '2026-12-30 13:29:25.213014+00', '2026-12-30 13:29:27.300115+00', NULL, NULL, 'infinity', DEFAULT, '{}', NULL, NULL, NULL, 'parked', 'exit code 1', 21, '2026-12-30 13:29:27.300115+00', '', 'account:1'),
	(-893114180038061095, 2, 12, false, false, '2026-12-30 13:29:27.976912+00', '2026-12-30 13:29:29.010941+00', NULL, NULL, '2026-12-30 13:34:28.922861+00', DEFAULT, '{}', NULL, NULL, NULL, 'failing', 'the receiver returned 500', NULL, '2026-12-30 13:29:28.940915+00', '', '2'),
	(4081552632875656381, 6, 35, false, true, '2026-12-30 13:29:25.213014+00', '2026-12-30 13:29:56.165193+00', NULL, NULL, NULL, DEFAULT, '{}', NULL, NULL, NULL, 'blocked', 'exit code 1', 23, '2026-12-30 13:29:27.382692+00', '', 'account:1');

INSERT INTO postrider.lane_call VALUES
	(7, 2755504096093790112, '2026-12-30 13:29:26.928399+00');

INSERT INTO postrider.lease OVERRIDING SYSTEM VALUE VALUES
	(7367219059699799, '4aa2de98-9d88-47ca-a568-3ef3efc31e65', '{11}', '2026-12-30 13:31:05.636548+00', NULL);

INSERT INTO postrider.listed_event VALUES
	(-7817246048190241313, '2026-12-30 13:30:47.831958+00', 138);

INSERT INTO postrider.migration VALUES
	(1, 'core', '2026-12-30 13:28:35.296128+00'),
	(2, 'application_jobs', '2026-12-30 13:28:35.924779+00'),
	(3, 'watch', '2026-12-30 13:28:36.170856+00'),
	(4, 'alerts', '2026-12-30 13:28:36.511438+00'),
	(5, 'lanes', '2026-12-30 13:28:37.0093+00'),
	(6, 'access', '2026-12-30 13:28:37.673212+00'),
	(7, 'inbox', '2026-12-30 13:28:37.942698+00'),
	(8, 'sink_settings', '2026-12-30 13:28:38.035014+00'),
	(9, 'order', '2026-12-30 13:28:38.170451+00'),
	(10, 'queues', '2026-12-30 13:28:38.382929+00'),
	(11, 'endpoints', '2026-12-30 13:28:38.900785+00'),
	(12, 'watch_renames', '2026-12-30 13:28:39.083598+00'),
	(13, 'type_schemas', '2026-12-30 13:28:39.165576+00'),
	(14, 'consumer_role', '2026-12-30 13:28:39.273665+00'),
	(15, 'hot_tables', '2026-12-30 13:28:39.353553+00'),
	(16, 'event_payload', '2026-12-30 13:28:39.421911+00'),
	(17, 'applied', '2026-12-30 13:28:39.55175+00'),
	(18, 'jobs_in_order', '2026-12-30 13:28:39.561447+00'),
	(19, 'alert_webhook', '2026-12-30 13:28:39.626118+00'),
	(20, 'request_keys', '2026-12-30 13:28:39.753671+00'),
	(21, 'watch_named_only', '2026-12-30 13:28:39.822057+00'),
	(22, 'endpoint_consent', '2026-12-30 13:28:39.949881+00'),
	(23, 'failure_types', '2026-12-30 13:28:40.058854+00'),
	(24, 'runs_in_order', '2026-12-30 13:28:40.194463+00'),
	(25, 'request_results', '2026-12-30 13:28:40.348809+00'),
	(26, 'deliveries_by_event', '2026-12-30 13:28:40.509328+00');

INSERT INTO postrider.owed VALUES
	(144, '2026-12-30 13:31:06.274193+00'),
	(145, '2026-12-30 13:31:06.724681+00');

INSERT INTO postrider.periodic OVERRIDING SYSTEM VALUE VALUES
	(1, 'nightly', 'report.build', '30 2 * * *', 'Europe/Berlin', '{}', NULL, 'once', 100, 1, '2026-12-30 13:29:16.372325+00', NULL, '2026-12-31 01:30:00+00', NULL, NULL, NULL, NULL, NULL),
	(2, 'paused', 'report.build', '@hourly', 'UTC', '{}', NULL, 'once', 100, 1, '2026-12-30 13:29:17.034255+00', '2026-12-30 13:29:17.539549+00', '2026-12-30 14:00:00+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.queue VALUES
	('reports', 3, NULL, NULL);

INSERT INTO postrider.record_key VALUES
	('7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '\xf3ceca5ced5d3ae86273f5f8da20702b1a0e133b85886240ffb88f06c1760ff1', 6, '2026-12-30 13:29:24.220131+00'),
	('fdfaa46a-a2b8-88e7-8e93-7667aa81b79a', '\xae83beb6009324bc1076554ac7c7dab913b975eba6bd226353c23f03dbf8a88c', 17, '2026-12-30 13:30:32.177371+00'),
	('a3e88cfc-6bba-81fd-6782-883243909297', '\xa3e88cfc6bba61fd67828832439092974d6372b699c2491bc79298a0d7430587', 143, '2026-12-30 13:30:59.580817+00');

INSERT INTO postrider.registration VALUES
	('48813ffc-7141-410c-88eb-bc63d987300a', 2, '{}'),
	('93e6a302-9fa3-43cb-8d90-26b97d5944f6', 6, '{payment.*}'),
	('81ff87f0-e529-4610-bc73-01cf2d08ac5a', 5, '{payment.*}'),
	('1e017beb-0b0a-4ed4-bb17-549d9f2c5128', 2, '{}'),
	('7b4f1fce-5221-4deb-9cc8-06494a871630', 16, '{}'),
	('7b4f1fce-5221-4deb-9cc8-06494a871630', 17, '{}'),
	('cc51affd-de86-4c99-88ab-aafb7db3bbb8', 2, '{}'),
	('9f366133-25e2-488f-8b15-2ea90d3acaaa', 15, '{click.made}'),
	('4aa2de98-9d88-47ca-a568-3ef3efc31e65', 3, '{order.*}');

INSERT INTO postrider.replay OVERRIDING SYSTEM VALUE VALUES
	(1, 4, false, false, NULL, NULL, NULL, '{}', NULL, NULL, NULL, false, 18, NULL, 1000, 'counting', 0, 16, NULL, 0, NULL, NULL, NULL, NULL, 0, 0, '2026-12-30 13:30:25.031524+00', 0, '2026-12-30 13:30:24.281101+00', '2026-12-30 13:30:25.031524+00', '2026-12-30 13:30:25.031524+00', '2026-12-30 13:30:25.031524+00', NULL, NULL, 0, 0, -1);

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
	('order.placed', 12),
	('click.made', 14),
	('click.made', 15);

INSERT INTO postrider.routing VALUES
	(true, 26, 1666, '2026-12-30 13:28:42.004977+00');

INSERT INTO postrider.routing_history OVERRIDING SYSTEM VALUE VALUES
	(1, 'endpoint', '3', '{"globs": ["stock.*"], "filter": null, "tenant": "acme", "created_at": "2026-12-30T13:29:03.324548+00:00", "disabled_reason": null, "subject_patterns": null}', 6, '2026-12-30 13:29:05.674809+00', false);

INSERT INTO postrider.sample VALUES
	('2026-12-30 13:29:20+00', 12, 42, 7, 0, 0, NULL, 32, 0),
	('2026-12-30 13:29:40+00', 14, 58, 17, 14, 0, NULL, 37, 0),
	('2026-12-30 13:29:50+00', 14, 58, 17, 14, 0, NULL, 37, 0),
	('2026-12-30 13:30:00+00', 14, 58, 17, 15, 0, NULL, 37, 0),
	('2026-12-30 13:30:50+00', 142, 101, 22, 18, 119, 4217, 63, 0),
	('2026-12-30 13:31:00+00', 143, 329, 137, 18, 0, NULL, 172, 0);

INSERT INTO postrider.session VALUES
	('48813ffc-7141-410c-88eb-bc63d987300a', 'vm:4860', '0.1.1', true, '2026-12-30 13:29:24.321906+00', '2026-12-30 13:29:49.319892+00', '2026-12-30 13:29:37.37089+00', 'stopped', '{13}', '{f860c484}', NULL, NULL, true, 'vm', '{mqtt,nats,rabbitmq,redis,sql}', false),
	('93e6a302-9fa3-43cb-8d90-26b97d5944f6', 'vm:4862', '0.1.1', true, '2026-12-30 13:29:25.840408+00', '2026-12-30 13:29:50.821991+00', '2026-12-30 13:29:55.828924+00', 'lost', '{13}', '{}', NULL, NULL, true, 'vm', '{}', false),
	('81ff87f0-e529-4610-bc73-01cf2d08ac5a', 'vm:4861', '0.1.1', true, '2026-12-30 13:29:25.941174+00', '2026-12-30 13:29:50.928681+00', '2026-12-30 13:29:55.829031+00', 'lost', '{13}', '{}', NULL, NULL, true, 'vm', '{}', false),
	('1e017beb-0b0a-4ed4-bb17-549d9f2c5128', 'vm:5330', '0.1.1', true, '2026-12-30 13:29:40.437178+00', '2026-12-30 13:30:25.427172+00', '2026-12-30 13:30:12.923768+00', 'stopped', '{14}', '{f860c484}', NULL, NULL, true, 'vm', '{mqtt,nats,rabbitmq,redis,sql}', false),
	('7b4f1fce-5221-4deb-9cc8-06494a871630', 'vm:6924 python', '0.1.1', false, '2026-12-30 13:30:44.710518+00', '2026-12-30 13:31:14.714212+00', '2026-12-30 13:31:02.759102+00', 'stopped', NULL, '{}', NULL, NULL, true, 'vm', '{}', true),
	('cc51affd-de86-4c99-88ab-aafb7db3bbb8', 'vm:7052', '0.1.1', true, '2026-12-30 13:30:49.453639+00', '2026-12-30 13:31:14.445884+00', '2026-12-30 13:31:02.761055+00', 'stopped', '{143}', '{f860c484}', NULL, NULL, true, 'vm', '{mqtt,nats,rabbitmq,redis,sql}', false),
	('9f366133-25e2-488f-8b15-2ea90d3acaaa', 'vm:7053', '0.1.1', true, '2026-12-30 13:30:50.421183+00', '2026-12-30 13:31:15.401328+00', '2026-12-30 13:31:02.771515+00', 'stopped', '{143}', '{}', NULL, NULL, true, 'vm', '{}', false),
	('4aa2de98-9d88-47ca-a568-3ef3efc31e65', 'vm:7410', '0.1.1', true, '2026-12-30 13:31:05.19667+00', '2026-12-30 13:31:20.19667+00', NULL, NULL, NULL, '{}', NULL, NULL, true, 'vm', '{}', false);

INSERT INTO postrider.setting VALUES
	(true, 262144, false, '7 days', '7 days', '24:00:00', '7 days', 1000, 300, 0, 300, 25, 1000, '30 days');

INSERT INTO postrider.source VALUES
	('crm', '', '{"name": "crm", "rate": {"jobs": 1000, "per_ms": 1000}, "preset": "hmac", "tenant": "", "id_from": "$.id", "payload": "json", "overlap_ms": 86400000, "tolerance_ms": 300000, "body_bytes_max": 262144, "signature_header": "x-signature"}', 'f860c484', '\xb5abf47bc675424b2a042be4915d21ff1653a096e0d7da250b24e4500aedfc31d75d3ca50a0b3ffafba177deddf103e97260ae9c8de7ecb0ee', NULL, '11252372-722f-4a27-b424-632ef83c6a8c', NULL, '2026-12-30 13:30:38.332458+00', '2026-12-30 13:30:38.332458+00');

INSERT INTO postrider.source_outcome VALUES
	('crm', 'recorded', 1, '2026-12-30 13:30:59.719838+00', '2026-12-30 13:30:59.719838+00', NULL);

INSERT INTO postrider.subscription OVERRIDING SYSTEM VALUE VALUES
	(1, 'webhook.fanout', '{**}', '{**}', NULL, NULL, 'webhook', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:00.958536+00', 6, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(2, 'webhook.delivery', '{}', '{}', NULL, NULL, 'handler', false, 'webhook', 18, '{"list": {"delays_ms": [5000, 300000, 1800000, 7200000, 18000000, 36000000]}}', 60000, 2, 1, '2026-12-30 13:29:00.995007+00', 6, NULL, NULL, NULL, NULL, 'enqueue', 'key', 1, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(3, 'mail', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:06.457437+00', 7, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(4, 'slow', '{order.placed}', '{order.placed}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:07.621901+00', 8, '2026-12-30 13:29:08.387822+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(5, 'ledger', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:09.072555+00', 9, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'park', NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(6, 'wall', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-30 13:29:10.198259+00', 10, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'block', NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(7, 'fair', '{stock.*}', '{stock.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:11.112383+00', 11, NULL, NULL, NULL, NULL, 'events', 'tenant', 2, NULL, 100, 1000, '{}', NULL, NULL, NULL, NULL),
	(8, 'fetch', '{order.*}', '{order.*}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:11.847051+00', 12, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(9, 'odd', '{order.*}', '{order.*}', NULL, '($."data"."amount" > 100)', 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:12.792363+00', 13, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(10, 'out', '{stock.*}', '{stock.*}', NULL, NULL, 'nats', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:29:13.921819+00', 14, '2026-12-30 13:29:14.747324+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{"url": "sealed:f860c484:DlDlWH9LqBH9HKuzB6GmpfPj+SEV9uLDRFMF5dByBEKeuyK0eZ3YZR8UhgtedRKTlDQUQLID2+068UxF7Y+FLPt4riSw7AM0ew==", "subject": "release.{type}"}', NULL, NULL, NULL, NULL),
	(11, 'report.build', '{}', '{}', NULL, NULL, 'handler', false, 'default', 2, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-30 13:29:15.258796+00', 15, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(12, 'applied', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:17.214034+00', 16, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(13, 'mail.pulled', '{}', '{}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:22.746439+00', 17, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(14, 'bulk', '{click.made}', '{click.made}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:35.89007+00', 22, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, 50, NULL),
	(15, 'bulk-done', '{click.made}', '{click.made}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:37.122494+00', 23, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, 50, NULL),
	(16, 'order.fulfil', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:44.573748+00', 25, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(17, 'import.file', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-30 13:30:44.585319+00', 25, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL);

INSERT INTO postrider.subscription_sample VALUES
	('2026-12-30 13:29:00+00', 0, 1, false, 0, 0, 0, 0, 0, 0, 0),
	('2026-12-30 13:29:00+00', 3, 1, false, 0, 0, 0, 0, 0, 0, 2924),
	('2026-12-30 13:29:00+00', 4, 1, false, 0, 0, 0, 0, 0, 0, 2924),
	('2026-12-30 13:29:00+00', 7, 1, false, 0, 0, 0, 0, 0, 0, 1209),
	('2026-12-30 13:29:00+00', 8, 1, false, 0, 0, 0, 0, 0, 0, 2924),
	('2026-12-30 13:29:00+00', 9, 1, false, 0, 0, 0, 0, 0, 0, 2924),
	('2026-12-30 13:29:00+00', 10, 1, false, 0, 0, 0, 0, 0, 0, 1209),
	('2026-12-30 13:29:00+00', 11, 1, false, 0, 0, 0, 0, 0, 0, 10181),
	('2026-12-30 13:29:00+00', 1, 1, false, 11, 0, 0, 0, 0, 0, 349),
	('2026-12-30 13:29:00+00', 2, 1, false, 6, 5, 0, 11, 1267238, 431213, 2312),
	('2026-12-30 13:29:00+00', 5, 1, false, 0, 1, 1, 1, 60305, 60305, 2924),
	('2026-12-30 13:29:00+00', 6, 1, false, 0, 6, 0, 5, 104793, 52508, 2924),
	('2026-12-30 13:30:00+00', 0, 1, false, 0, 0, 0, 0, 0, 0, 0),
	('2026-12-30 13:30:00+00', 3, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 4, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 5, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 6, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 7, 1, false, 0, 0, 0, 0, 0, 0, 38618),
	('2026-12-30 13:30:00+00', 8, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 9, 1, false, 0, 0, 0, 0, 0, 0, 40334),
	('2026-12-30 13:30:00+00', 10, 1, false, 0, 0, 0, 0, 0, 0, 38618),
	('2026-12-30 13:30:00+00', 11, 1, false, 0, 0, 0, 0, 0, 0, 47591),
	('2026-12-30 13:30:00+00', 17, 1, false, 2, 0, 0, 2, 34005, 17003, 0),
	('2026-12-30 13:30:00+00', 1, 1, false, 3, 0, 0, 0, 0, 0, 0),
	('2026-12-30 13:30:00+00', 2, 1, false, 3, 0, 0, 3, 110985, 45653, 37570),
	('2026-12-30 13:30:00+00', 15, 1, false, 120, 0, 0, 120, 316040, 27141, 0),
	('2026-12-30 13:30:00+00', 16, 1, false, 1, 0, 0, 1, 83007, 83007, 0);

INSERT INTO postrider.unique_key VALUES
	('\x6a7466227bbffb2215b63681fa33d76274ffc8cf46558dad2f502954e40d7370', 1, '2026-12-30 13:29:17.955668+00', '2026-12-30 13:29:17.955668+00', NULL, NULL, NULL);

INSERT INTO postrider.watch OVERRIDING SYSTEM VALUE VALUES
	(1, 'public', 'stock', 'stock.changed', 'stock:{id}', NULL, '', '{amount}', 'both', '2026-12-30 13:29:21.947755+00', '{id,amount}', false, false),
	(2, 'public', 'shelf', 'shelf.changed', 'shelf:{id}', NULL, '', '{id}', 'none', '2026-12-30 13:30:48.599764+00', '{id}', false, true);

INSERT INTO postrider.watch_snapshot VALUES
	(2, '\xebde987fd1419ab99f0043865609455aaf2314fdb9dfdba6e2ebf5a14548d8f2', NULL, NULL, 3, NULL, '2026-12-30 13:30:50.477062+00', '2026-12-30 13:30:50.434983+00');

INSERT INTO public.outbox VALUES
	(1, 'order.placed', 'adopted:1', '{}', '2026-12-30 13:30:29.291376+00', NULL);

INSERT INTO public.shelf VALUES
	(1),
	(2),
	(3);

INSERT INTO public.stock VALUES
	(2, 'b', 6),
	(1, 'a', 7);

SELECT pg_catalog.setval('postrider.access_token_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.adoption_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.adoption_row_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.alert_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.audit_id_seq', 48, true);

SELECT pg_catalog.setval('postrider.batched_count', 1, false);

SELECT pg_catalog.setval('postrider.endpoint_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.endpoint_secret_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.erasure_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.event_seq', 145, true);

SELECT pg_catalog.setval('postrider.inbox_floor', 20787, true);

SELECT pg_catalog.setval('postrider.job_group_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.job_id_seq', 329, true);

SELECT pg_catalog.setval('postrider.lease_token_seq', 87, true);

SELECT pg_catalog.setval('postrider.periodic_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.replay_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.routing_history_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.subscription_id_seq', 17, true);

SELECT pg_catalog.setval('postrider.wait_call_id_seq', 3, true);

SELECT pg_catalog.setval('postrider.wait_feed_id_seq', 129, true);

SELECT pg_catalog.setval('postrider.watch_id_seq', 1, false);

SELECT pg_catalog.setval('public.outbox_id_seq', 1, true);

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT a_file_has_a_name_once PRIMARY KEY (file, section, name);

ALTER TABLE ONLY postrider.job_history
    ADD CONSTRAINT a_finished_job_is_one PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.endpoint_type
    ADD CONSTRAINT a_glob_matches_a_type_once PRIMARY KEY (type, glob);

ALTER TABLE ONLY postrider.job_group
    ADD CONSTRAINT a_group_name_is_unique UNIQUE (tenant, name);

ALTER TABLE ONLY postrider.group_member
    ADD CONSTRAINT a_job_joins_a_group_once PRIMARY KEY (group_id, job_id);

ALTER TABLE ONLY postrider.replay_job
    ADD CONSTRAINT a_replay_sends_an_event_once PRIMARY KEY (event_seq, replay_id);

ALTER TABLE ONLY postrider.tenant_move_row
    ADD CONSTRAINT a_row_is_copied_once PRIMARY KEY (kind, old_id);

ALTER TABLE ONLY postrider.erasure
    ADD CONSTRAINT a_selection_has_one_erasure UNIQUE (selection_hash);

ALTER TABLE ONLY postrider.queue_share
    ADD CONSTRAINT a_session_has_one_share PRIMARY KEY (queue, session_id);

ALTER TABLE ONLY postrider.registration
    ADD CONSTRAINT a_session_registers_once PRIMARY KEY (session_id, subscription_id);

ALTER TABLE ONLY postrider.job_step
    ADD CONSTRAINT a_step_is_stored_once PRIMARY KEY (job_id, name);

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

ALTER TABLE ONLY postrider.awaited_type
    ADD CONSTRAINT awaited_type_pkey PRIMARY KEY (type);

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

ALTER TABLE ONLY postrider.event_20261230
    ADD CONSTRAINT event_20261230_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261231
    ADD CONSTRAINT event_20261231_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270101
    ADD CONSTRAINT event_20270101_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270102
    ADD CONSTRAINT event_20270102_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270103
    ADD CONSTRAINT event_20270103_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270104
    ADD CONSTRAINT event_20270104_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270105
    ADD CONSTRAINT event_20270105_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270106
    ADD CONSTRAINT event_20270106_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_default
    ADD CONSTRAINT event_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_type
    ADD CONSTRAINT event_type_pkey PRIMARY KEY (type);

ALTER TABLE ONLY postrider.fanout_20261230
    ADD CONSTRAINT fanout_20261230_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261231
    ADD CONSTRAINT fanout_20261231_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270101
    ADD CONSTRAINT fanout_20270101_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270102
    ADD CONSTRAINT fanout_20270102_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270103
    ADD CONSTRAINT fanout_20270103_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270104
    ADD CONSTRAINT fanout_20270104_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270105
    ADD CONSTRAINT fanout_20270105_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270106
    ADD CONSTRAINT fanout_20270106_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_default
    ADD CONSTRAINT fanout_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_failure
    ADD CONSTRAINT fanout_failure_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY postrider.fleet_join
    ADD CONSTRAINT fleet_join_pkey PRIMARY KEY (name);

ALTER TABLE ONLY postrider.fleet_lease
    ADD CONSTRAINT fleet_lease_pkey PRIMARY KEY (service);

ALTER TABLE ONLY postrider.fleet_process
    ADD CONSTRAINT fleet_process_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.function_set
    ADD CONSTRAINT function_set_pkey PRIMARY KEY (only_row);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT headers_are_sealed CHECK ((((cardinality((header_names || login_secrets)) > 0) = (headers_sealed IS NOT NULL)) AND ((headers_sealed IS NULL) = (headers_key_id IS NULL)) AND (cardinality(header_names) <= 20))) NOT VALID;

ALTER TABLE ONLY postrider.inbox_20261230
    ADD CONSTRAINT inbox_20261230_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261231
    ADD CONSTRAINT inbox_20261231_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270101
    ADD CONSTRAINT inbox_20270101_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270102
    ADD CONSTRAINT inbox_20270102_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270103
    ADD CONSTRAINT inbox_20270103_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270104
    ADD CONSTRAINT inbox_20270104_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270105
    ADD CONSTRAINT inbox_20270105_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270106
    ADD CONSTRAINT inbox_20270106_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_default
    ADD CONSTRAINT inbox_default_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.job_completed
    ADD CONSTRAINT job_completed_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261230
    ADD CONSTRAINT job_completed_20261230_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261231
    ADD CONSTRAINT job_completed_20261231_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270101
    ADD CONSTRAINT job_completed_20270101_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270102
    ADD CONSTRAINT job_completed_20270102_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270103
    ADD CONSTRAINT job_completed_20270103_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270104
    ADD CONSTRAINT job_completed_20270104_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270105
    ADD CONSTRAINT job_completed_20270105_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270106
    ADD CONSTRAINT job_completed_20270106_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_default
    ADD CONSTRAINT job_completed_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded
    ADD CONSTRAINT job_discarded_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261230
    ADD CONSTRAINT job_discarded_20261230_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261231
    ADD CONSTRAINT job_discarded_20261231_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270101
    ADD CONSTRAINT job_discarded_20270101_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270102
    ADD CONSTRAINT job_discarded_20270102_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270103
    ADD CONSTRAINT job_discarded_20270103_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270104
    ADD CONSTRAINT job_discarded_20270104_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270105
    ADD CONSTRAINT job_discarded_20270105_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270106
    ADD CONSTRAINT job_discarded_20270106_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_default
    ADD CONSTRAINT job_discarded_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_group
    ADD CONSTRAINT job_group_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT label_fits CHECK ((octet_length(label) <= 255)) NOT VALID;

ALTER TABLE ONLY postrider.lane
    ADD CONSTRAINT lane_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.lease
    ADD CONSTRAINT lease_pkey PRIMARY KEY (token);

ALTER TABLE ONLY postrider.listed_event
    ADD CONSTRAINT listed_event_pkey PRIMARY KEY (subject_hash, occurred_at, seq);

ALTER TABLE ONLY postrider.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT oauth_is_whole CHECK (((oauth_token_url IS NULL) OR ((oauth_client_id IS NOT NULL) AND (login_secrets <> '{}'::text[])))) NOT VALID;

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

ALTER TABLE ONLY postrider.source_outcome
    ADD CONSTRAINT source_outcome_pkey PRIMARY KEY (source, outcome);

ALTER TABLE ONLY postrider.source
    ADD CONSTRAINT source_pkey PRIMARY KEY (name);

ALTER TABLE ONLY postrider.subscription
    ADD CONSTRAINT subscription_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.subscription_sample
    ADD CONSTRAINT subscription_sample_pkey PRIMARY KEY (subscription_id, at, minutes);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT tenant_description_fits CHECK ((octet_length(tenant_description) <= 1024)) NOT VALID;

ALTER TABLE ONLY postrider.tenant_move
    ADD CONSTRAINT tenant_move_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.unique_key
    ADD CONSTRAINT unique_key_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY postrider.wait_call
    ADD CONSTRAINT wait_call_pkey PRIMARY KEY (due_at, id);

ALTER TABLE ONLY postrider.wait_feed
    ADD CONSTRAINT wait_feed_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.watch
    ADD CONSTRAINT watch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.watch_snapshot
    ADD CONSTRAINT watch_snapshot_pkey PRIMARY KEY (watch_id);

ALTER TABLE ONLY postrider.web_session
    ADD CONSTRAINT web_session_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.shelf
    ADD CONSTRAINT shelf_pkey PRIMARY KEY (id);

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

CREATE INDEX event_20261230_id_idx ON postrider.event_20261230 USING btree (id);

CREATE INDEX event_20261231_id_idx ON postrider.event_20261231 USING btree (id);

CREATE INDEX event_20270101_id_idx ON postrider.event_20270101 USING btree (id);

CREATE INDEX event_20270102_id_idx ON postrider.event_20270102 USING btree (id);

CREATE INDEX event_20270103_id_idx ON postrider.event_20270103 USING btree (id);

CREATE INDEX event_20270104_id_idx ON postrider.event_20270104 USING btree (id);

CREATE INDEX event_20270105_id_idx ON postrider.event_20270105 USING btree (id);

CREATE INDEX event_20270106_id_idx ON postrider.event_20270106 USING btree (id);

CREATE INDEX event_default_id_idx ON postrider.event_default USING btree (id);

CREATE INDEX fanout_failure_behind ON postrider.fanout_failure USING btree (tenant, key, seq) WHERE is_behind;

CREATE INDEX fanout_failure_due ON postrider.fanout_failure USING btree (retry_at) WHERE (poisoned_at IS NULL);

CREATE INDEX fanout_failure_of_key ON postrider.fanout_failure USING btree (tenant, key, seq);

CREATE INDEX group_member_of_job ON postrider.group_member USING btree (job_id) WHERE (job_id > 0);

CREATE INDEX job_attempt_of_job ON ONLY postrider.job_attempt USING btree (job_id);

CREATE INDEX job_attempt_20261230_job_id_idx ON postrider.job_attempt_20261230 USING btree (job_id);

CREATE INDEX job_attempt_20261231_job_id_idx ON postrider.job_attempt_20261231 USING btree (job_id);

CREATE INDEX job_attempt_20270101_job_id_idx ON postrider.job_attempt_20270101 USING btree (job_id);

CREATE INDEX job_attempt_20270102_job_id_idx ON postrider.job_attempt_20270102 USING btree (job_id);

CREATE INDEX job_attempt_20270103_job_id_idx ON postrider.job_attempt_20270103 USING btree (job_id);

CREATE INDEX job_attempt_20270104_job_id_idx ON postrider.job_attempt_20270104 USING btree (job_id);

CREATE INDEX job_attempt_20270105_job_id_idx ON postrider.job_attempt_20270105 USING btree (job_id);

CREATE INDEX job_attempt_20270106_job_id_idx ON postrider.job_attempt_20270106 USING btree (job_id);

CREATE INDEX job_attempt_default_job_id_idx ON postrider.job_attempt_default USING btree (job_id);

CREATE INDEX job_batches ON postrider.job USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_history_batches ON ONLY postrider.job_history USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_job_history_batches ON ONLY postrider.job_completed USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20261230_id_idx ON postrider.job_completed_20261230 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_history_of_endpoint ON ONLY postrider.job_history USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_key_event_seq_idx ON ONLY postrider.job_completed USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261230_key_event_seq_idx ON postrider.job_completed_20261230 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261231_id_idx ON postrider.job_completed_20261231 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20261231_key_event_seq_idx ON postrider.job_completed_20261231 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270101_id_idx ON postrider.job_completed_20270101 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270101_key_event_seq_idx ON postrider.job_completed_20270101 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270102_id_idx ON postrider.job_completed_20270102 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270102_key_event_seq_idx ON postrider.job_completed_20270102 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270103_id_idx ON postrider.job_completed_20270103 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270103_key_event_seq_idx ON postrider.job_completed_20270103 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270104_id_idx ON postrider.job_completed_20270104 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270104_key_event_seq_idx ON postrider.job_completed_20270104 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270105_id_idx ON postrider.job_completed_20270105 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270105_key_event_seq_idx ON postrider.job_completed_20270105 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270106_id_idx ON postrider.job_completed_20270106 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270106_key_event_seq_idx ON postrider.job_completed_20270106 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_default_job_history_batches ON postrider.job_completed_default USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_default_key_event_seq_idx ON postrider.job_completed_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_job_history_batches ON ONLY postrider.job_discarded USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20261230_id_idx ON postrider.job_discarded_20261230 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_key_event_seq_idx ON ONLY postrider.job_discarded USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261230_key_event_seq_idx ON postrider.job_discarded_20261230 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_of_subscription ON ONLY postrider.job_discarded USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261230_subscription_id_id_idx ON postrider.job_discarded_20261230 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261231_id_idx ON postrider.job_discarded_20261231 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20261231_key_event_seq_idx ON postrider.job_discarded_20261231 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261231_subscription_id_id_idx ON postrider.job_discarded_20261231 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270101_id_idx ON postrider.job_discarded_20270101 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270101_key_event_seq_idx ON postrider.job_discarded_20270101 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270101_subscription_id_id_idx ON postrider.job_discarded_20270101 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270102_id_idx ON postrider.job_discarded_20270102 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270102_key_event_seq_idx ON postrider.job_discarded_20270102 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270102_subscription_id_id_idx ON postrider.job_discarded_20270102 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270103_id_idx ON postrider.job_discarded_20270103 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270103_key_event_seq_idx ON postrider.job_discarded_20270103 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270103_subscription_id_id_idx ON postrider.job_discarded_20270103 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270104_id_idx ON postrider.job_discarded_20270104 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270104_key_event_seq_idx ON postrider.job_discarded_20270104 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270104_subscription_id_id_idx ON postrider.job_discarded_20270104 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270105_id_idx ON postrider.job_discarded_20270105 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270105_key_event_seq_idx ON postrider.job_discarded_20270105 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270105_subscription_id_id_idx ON postrider.job_discarded_20270105 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270106_id_idx ON postrider.job_discarded_20270106 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270106_key_event_seq_idx ON postrider.job_discarded_20270106 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270106_subscription_id_id_idx ON postrider.job_discarded_20270106 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_default_job_history_batches ON postrider.job_discarded_default USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_default_key_event_seq_idx ON postrider.job_discarded_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_default_subscription_id_id_idx ON postrider.job_discarded_default USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_due_in_lane ON postrider.job USING btree (lane_id, priority, due_at, id) WHERE ((lane_id IS NOT NULL) AND (place IS NULL));

CREATE INDEX job_group_closed ON postrider.job_group USING btree (id) WHERE ((finished_at IS NULL) AND (closed_at IS NOT NULL));

CREATE INDEX job_group_finished ON postrider.job_group USING btree (finished_at) WHERE (finished_at IS NOT NULL);

CREATE INDEX job_group_unfinished ON postrider.job_group USING btree (id) WHERE (finished_at IS NULL);

CREATE INDEX job_next ON postrider.job USING btree (subscription_id, priority, due_at, id) WHERE (subscription_id IS NOT NULL);

CREATE INDEX job_of_endpoint ON postrider.job USING btree (lane_id, event_seq, id) WHERE ((lane_id IS NOT NULL) AND (event_seq IS NOT NULL) AND (key IS NOT NULL));

CREATE INDEX job_place_in_lane ON postrider.job USING btree (lane_id, place, id) WHERE (place IS NOT NULL);

CREATE INDEX job_step_to_check ON postrider.job_step USING btree (check_at) WHERE (check_at IS NOT NULL);

CREATE INDEX job_step_waiting ON postrider.job_step USING btree (subject_hash, job_id) WHERE ((subject_hash IS NOT NULL) AND (finished_at IS NULL));

CREATE INDEX job_to_stop ON postrider.job USING btree (id) WHERE (cancel_requested_at IS NOT NULL);

CREATE INDEX lane_call_due ON postrider.lane_call USING btree (subscription_id, due_at);

CREATE INDEX lane_held ON postrider.lane USING btree (subscription_id, held_at) WHERE (held IS NOT NULL);

CREATE INDEX lane_turn ON postrider.lane USING btree (subscription_id, turn_at) WHERE (turn_at IS NOT NULL);

CREATE INDEX lease_of_session ON postrider.lease USING btree (session_id);

CREATE INDEX listed_event_age ON postrider.listed_event USING btree (occurred_at) WHERE (seq > 0);

CREATE UNIQUE INDEX one_move_at_a_time ON postrider.tenant_move USING btree ((true)) WHERE (finished_at IS NULL);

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

CREATE INDEX subscription_sample_age ON postrider.subscription_sample USING btree (minutes, at);

CREATE INDEX tenant_move_row_by_new_id ON postrider.tenant_move_row USING btree (kind, new_id);

CREATE UNIQUE INDEX token_name_is_unique ON postrider.access_token USING btree (name) WHERE (revoked_at IS NULL);

CREATE INDEX unique_key_looked ON postrider.unique_key USING btree (looked_at);

CREATE INDEX unique_key_of_job ON postrider.unique_key USING btree (job_id);

CREATE INDEX wait_feed_age ON postrider.wait_feed USING btree (first_at);

CREATE INDEX web_session_expiry ON postrider.web_session USING btree (expires_at);

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261230_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261230_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261231_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261231_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270101_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270101_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270102_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270102_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270103_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270103_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270104_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270104_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270105_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270105_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270106_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270106_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_default_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_default_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261230_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261231_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270101_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270102_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270103_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270104_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270105_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270106_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_default_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261230_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261231_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270101_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270102_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270103_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270104_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270105_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270106_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_default_pkey;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261230_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261231_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270101_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270102_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270103_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270104_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270105_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270106_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_default_job_id_idx;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20261230_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261230_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261230_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20261231_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261231_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261231_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270101_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270101_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270101_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270102_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270102_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270102_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270103_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270103_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270103_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270104_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270104_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270104_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270105_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270105_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270105_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270106_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270106_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270106_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_default_job_history_batches;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_default_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_default_pkey;

ALTER INDEX postrider.job_history_batches ATTACH PARTITION postrider.job_completed_job_history_batches;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_completed_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_completed_pkey;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20261230_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261230_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261230_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261230_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20261231_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261231_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261231_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261231_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270101_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270101_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270101_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270101_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270102_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270102_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270102_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270102_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270103_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270103_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270103_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270103_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270104_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270104_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270104_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270104_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270105_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270105_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270105_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270105_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270106_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270106_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270106_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270106_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_default_job_history_batches;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_default_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_default_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_default_subscription_id_id_idx;

ALTER INDEX postrider.job_history_batches ATTACH PARTITION postrider.job_discarded_job_history_batches;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_discarded_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_discarded_pkey;

CREATE TRIGGER admit_older AFTER INSERT ON postrider.session FOR EACH ROW WHEN (((new.knows_batches IS NULL) AND (new.version <> 'pull'::text))) EXECUTE FUNCTION postrider.admit_older_engine();

CREATE TRIGGER feed_waits AFTER INSERT ON postrider.fanout REFERENCING NEW TABLE AS fanned FOR EACH STATEMENT EXECUTE FUNCTION postrider.feed_waits();

CREATE TRIGGER follow_batching BEFORE UPDATE ON postrider.subscription FOR EACH ROW WHEN ((num_nonnulls(old.batch_max, new.batch_max, old.lanes_change_up_to) > 0)) EXECUTE FUNCTION postrider.follow_batching();

CREATE TRIGGER follow_discard AFTER INSERT OR DELETE ON postrider.job_discarded FOR EACH ROW EXECUTE FUNCTION postrider.follow_discard();

CREATE CONSTRAINT TRIGGER keep_first_tenant_description AFTER INSERT ON postrider.endpoint DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.description <> ''::text)) EXECUTE FUNCTION postrider.keep_tenant_description();

CREATE TRIGGER keep_history AFTER UPDATE OF globs, subject_patterns, filter, disabled_reason ON postrider.endpoint FOR EACH ROW WHEN (((old.globs IS DISTINCT FROM new.globs) OR (old.subject_patterns IS DISTINCT FROM new.subject_patterns) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text) OR (old.disabled_reason IS DISTINCT FROM new.disabled_reason))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER keep_history AFTER UPDATE OF exposure ON postrider.event_type FOR EACH ROW WHEN ((old.exposure <> new.exposure)) EXECUTE FUNCTION postrider.keep_routing_history('type', 'exposure');

CREATE TRIGGER keep_history AFTER UPDATE OF globs, tenant, filter, sink ON postrider.subscription FOR EACH ROW WHEN (((old.globs IS DISTINCT FROM new.globs) OR (old.tenant IS DISTINCT FROM new.tenant) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text) OR (old.sink IS DISTINCT FROM new.sink))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'globs', 'tenant', 'filter', 'sink');

CREATE TRIGGER keep_history_of_deleted AFTER DELETE ON postrider.endpoint FOR EACH ROW EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER keep_reserved BEFORE UPDATE ON postrider.subscription FOR EACH ROW WHEN (((old.name = ANY (ARRAY['webhook.alert'::text, 'webhook.delivery'::text, 'webhook.fanout'::text])) AND (old.deleted_at IS NULL) AND ((new.deleted_at IS NOT NULL) OR (new.name <> old.name) OR ((old.name = 'webhook.fanout'::text) AND ((new.sink <> old.sink) OR (new.declared_globs <> old.declared_globs) OR (num_nonnulls(new.tenant, new.filter) > 0)))))) EXECUTE FUNCTION postrider.keep_reserved_subscription();

CREATE CONSTRAINT TRIGGER keep_tenant_description AFTER UPDATE OF description ON postrider.endpoint DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((old.description <> new.description)) EXECUTE FUNCTION postrider.keep_tenant_description();

CREATE TRIGGER place_retried AFTER DELETE ON postrider.job_history FOR EACH ROW WHEN (((old.state <> 'completed'::postrider.job_state) AND (old.origin = 'fanout'::postrider.job_origin) AND (old.key IS NULL))) EXECUTE FUNCTION postrider.place_retried_job();

CREATE TRIGGER protect_retained AFTER DELETE ON postrider.event_default REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION postrider.protect_retained();

CREATE TRIGGER split_changed AFTER DELETE OR UPDATE OF state, due_at, cancel_requested_at, lane_id, place ON postrider.job FOR EACH ROW WHEN ((old.batch_size IS NOT NULL)) EXECUTE FUNCTION postrider.split_changed_batch();

CREATE TRIGGER split_deleted AFTER DELETE ON postrider.job_history FOR EACH ROW WHEN ((old.batch_size IS NOT NULL)) EXECUTE FUNCTION postrider.split_changed_batch();

CREATE TRIGGER stamp BEFORE INSERT ON postrider.lease FOR EACH ROW WHEN ((new.token < '1000000000000'::bigint)) EXECUTE FUNCTION postrider.stamp_lease();

CREATE TRIGGER postrider_adoption_1_6fc34474 AFTER INSERT ON public.outbox FOR EACH ROW EXECUTE FUNCTION postrider.adoption_1('forward');

CREATE TRIGGER postrider_watch_1_rows AFTER INSERT OR DELETE ON public.stock FOR EACH ROW EXECUTE FUNCTION postrider.watch_1();

CREATE TRIGGER postrider_watch_1_truncate AFTER TRUNCATE ON public.stock FOR EACH STATEMENT EXECUTE FUNCTION postrider.watch_1();

CREATE TRIGGER postrider_watch_1_update AFTER UPDATE ON public.stock FOR EACH ROW WHEN (record_image_ne(ROW(old.amount, old.id), ROW(new.amount, new.id))) EXECUTE FUNCTION postrider.watch_1();

CREATE TRIGGER postrider_watch_2_rows AFTER INSERT OR DELETE ON public.shelf FOR EACH ROW EXECUTE FUNCTION postrider.watch_2();

CREATE TRIGGER postrider_watch_2_truncate AFTER TRUNCATE ON public.shelf FOR EACH STATEMENT EXECUTE FUNCTION postrider.watch_2();

CREATE TRIGGER postrider_watch_2_update AFTER UPDATE ON public.shelf FOR EACH ROW WHEN ((true OR (num_nulls(new.id) < 0))) EXECUTE FUNCTION postrider.watch_2();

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

ALTER TABLE ONLY postrider.source_outcome
    ADD CONSTRAINT source_outcome_source_fkey FOREIGN KEY (source) REFERENCES postrider.source(name) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.watch_snapshot
    ADD CONSTRAINT watch_snapshot_watch_id_fkey FOREIGN KEY (watch_id) REFERENCES postrider.watch(id) ON DELETE CASCADE;

ALTER TABLE ONLY postrider.web_session
    ADD CONSTRAINT web_session_token_id_fkey FOREIGN KEY (token_id) REFERENCES postrider.access_token(id);

REVOKE ALL ON TYPE postrider.event_headers FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_key FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_subject FROM PUBLIC;

REVOKE ALL ON TYPE postrider.event_tenant FROM PUBLIC;

REVOKE ALL ON TYPE postrider.exposure FROM PUBLIC;

REVOKE ALL ON TYPE postrider.inbox_consumer FROM PUBLIC;

REVOKE ALL ON TYPE postrider.inbox_replay FROM PUBLIC;

REVOKE ALL ON TYPE postrider.job_batch FROM PUBLIC;

REVOKE ALL ON TYPE postrider.job_origin FROM PUBLIC;

REVOKE ALL ON TYPE postrider.job_state FROM PUBLIC;

REVOKE ALL ON TYPE postrider.lane_held FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.add_counts(one jsonb, other jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.admit_older_engine() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_begin(relation regclass, given jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_carrier(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_column(relation regclass, names text, types regtype[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_columns(relation regclass, mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_copy(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_decode(origin text, fields jsonb, seen_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_defaults(relation regclass, layout text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_deleter(a postrider.adoption) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_deleter_sql(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_drain(a postrider.adoption) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_fault(a postrider.adoption, OUT fault text, OUT detail text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_fields_sql(mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_finish(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_forward(adoption_id integer, origin text, mode text, source jsonb, fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_function(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_function_sql(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_headers(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_integer(bytes bytea, at integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_is_behind(adoption_id integer, is_new boolean, id bigint, e postrider.adoption_row) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_is_routed(type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_is_routed(type text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_keep(adoption_id integer, is_new boolean, source jsonb, e postrider.adoption_row) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_layout(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_mapping(relation regclass, given jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_masstransit(fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_member(relation regclass, field text, value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_misreads(relation regclass, mapping jsonb, unsent text, sample text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_only_sql(mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_parts(relation regclass, mapping jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_payload(e postrider.adoption_row, fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_plan(relation regclass, given jsonb, OUT mapping jsonb, OUT statements text[], OUT unsent bigint, OUT undeclared text[], OUT unrouted text[], OUT problems text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_plan_parts(relation regclass, given jsonb) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.advance_time(span interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.answer_call(w postrider.job_step, called_at timestamp with time zone, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.attach_day(parent text, name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.await_table(relation regclass, since timestamp with time zone, tries integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.await_type(wanted text, deadline timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.awaited_event(w postrider.job_step, has_failed boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.batch_parts(postrider.job_batch, chosen bigint[], size integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.begin_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, OUT result jsonb, OUT delay interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_job(job_id bigint, tenant text, kind text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_unfinished(job_id bigint, reason text, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.capture_id(kind text, relation regclass, mark text, last bigint) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.check_snapshot_room(type text, tenants text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_span(field text, span interval, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_step(job_id bigint, name text, bytes integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_text(field text, value text, bytes_max integer, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_undeclared(type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_unfit(type text, data jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_part(relation regclass, name text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_template(relation regclass, template text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watched(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_due_at(arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_check_capture(relation regclass, is_watch boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_choose(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_distribute(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_faults() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_is_coordinator() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_renew() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_router() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_run(tenant text, call text, OUT answer jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_send(tenant text, call text, OUT answer jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_send_many(function text, batch jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.citus_shard(tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claimed_jobs(row_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.clear_work() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.close_erasure(id bigint, deletes boolean, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.close_group(name text, type text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete_many(job_ids bigint[], token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete_rows(ids bigint[], token bigint, output jsonb, batches boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.content_hash(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copied_without_fanout(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_fanouts(day date, seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_net(after bigint, up_to bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_pinned(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_retained(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_batch(size smallint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_group(group_id bigint) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.enqueued() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, all_tenants boolean, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_adopted(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_batch(w jsonb, step text, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_copies(w jsonb, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_events(w jsonb, after bigint, deletes boolean, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_finished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_groups(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_names(w jsonb, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_orphans(after bigint, OUT last bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_owed(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_unfinished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_waits(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_mark(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_mentions(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean, INOUT place bigint[], OUT mentions text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_rules() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erasure_steps(deletes boolean, dry_run boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_at(bigint, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_id(occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_json(e postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.events_at(bigint[], timestamp with time zone, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.events_of_day(seqs bigint[], first timestamp with time zone, last timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.excuse_backlogs() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.expire_event_day(day date, pinned_max integer, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.feed_waits() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_looks_around(filter jsonpath) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_takes_long(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_work(filter jsonpath, OUT lists integer, OUT levels integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.finish_groups(after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.finish_wait(w postrider.job_step, e postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id uuid, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.follow_batching() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.follow_discard() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.forget_inbox(at timestamp with time zone, rows_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.former_subscriptions(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.group_status(name text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.highest_of(parent text, name text, days_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.highest_referred(sequence name) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hold_group(tenant text, name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hold_job(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.id_time(id text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_field(event_id uuid) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.installed_version() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_engine_running() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name(value text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name_or_absent(field jsonb, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_own(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_selected(w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_short(data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_stuck(lane_id bigint, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_too_new(w jsonb, seq bigint, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_trace_only(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_unmeasured(due_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_uuid(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.job_status(job_id bigint, tenant text, kind text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.jobs_of_rows(row_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.join_groups(jobs jsonb, ids bigint[], found_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.json_size(data jsonb, OUT bytes bigint, OUT is_expanded boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.judge_wait(w postrider.job_step, at timestamp with time zone, OUT verdict text, OUT event postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_batches_whole(whole boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_reserved_subscription() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_routing_history() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_tenant_description() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.key_hashes(postrider.job_batch) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text, is_batched boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lanes_to_claim(first_lane bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.limit_backlog(scope text, name text, backlog_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.list_fanned_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.list_past_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.load_steps(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lock_key(key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_day(parent text, column_name text, name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partition(parent text, column_name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partitions(at timestamp with time zone, days_ahead integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.mark_limited_types() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.measure_backlogs(at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.members(postrider.job_batch) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.mention_pattern(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.mentions_sql(source regclass, name text, key text, deletes boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.most_alike(wanted text, names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.move_faults() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_kinds(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_types(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.net_days() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_batches(source text, after bigint, most bigint, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_step_check(at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.open_erasure(w jsonb, reference text, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partition_of(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partitions_of(parent text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.past_events(after bigint, up_to bigint, since timestamp with time zone, until timestamp with time zone, types text[], of_tenant text, filter jsonpath) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.pinned_events(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.place_retried_job() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.planning_day(days integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.protect_retained() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.recent_event(bigint, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record(type text, subject text, data jsonb, key text, tenant text, headers jsonb, id uuid, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_incoming(source text, revision uuid, sender_id bytea, type text, subject text, data jsonb, body bytea, content_type text, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_many(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_unchecked(type text, subject text, key text, tenant text, data jsonb, body bytea, content_type text, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.recorded() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse(code text, field text, problem text, hint text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_kind(kind text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_stale(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.relation_named(schema_name text, table_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.repair_move() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replace_day(parent text, day date, late bigint[], is_much boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_backlog(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_batch_end(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_count(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_days(r postrider.replay) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_events(r postrider.replay, batch_end bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_needs(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_recount(r postrider.replay, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_send(r postrider.replay, most bigint, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.replay_step(r postrider.replay, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.report_progress(job_id bigint, token bigint, progress jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.require_test_database() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.restore_completed(b postrider.job_history, chosen bigint[], omitted bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retained_types(day date, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_of(type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_range(OUT shortest interval, OUT longest interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rewatch(relation text, change text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.row_of(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rows_at_once(lane bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rows_to_claim(subscription integer, of_priority integer, since timestamp with time zone, until timestamp with time zone, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.save_step(job_id bigint, token bigint, name text, output jsonb, duration interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.selected_jobs(w jsonb, source text, after bigint, OUT last bigint, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.sequences_behind(days_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.share_routing(seen bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.shares_lanes(subscription_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.skip_erased(seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_advance(w postrider.watch, relation regclass, s postrider.watch_snapshot, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_cursor(w postrider.watch, relation regclass, names jsonb, keys jsonb, whole boolean, OUT rows refcursor) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_key(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_keys(relation regclass, s postrider.watch_snapshot, keys_max integer, OUT keys jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_piece(relation regclass, type text, OUT rows bigint, OUT estimated_rows bigint, OUT finished_at timestamp with time zone, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_position(w postrider.watch, relation regclass, names jsonb, s postrider.watch_snapshot) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_record(w postrider.watch, subjects text[], keys text[], tenants text[], payloads jsonb[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_rows(w postrider.watch, relation regclass, names jsonb, s postrider.watch_snapshot, rows_max integer, whole boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.snapshot_watch(relation regclass, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_batch(b postrider.job, chosen bigint[], size integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_changed_batch() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_off(ids bigint[], tokens bigint[], together boolean, waits boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_off_completed(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_period(lower_bound timestamp with time zone, upper_bound timestamp with time zone, after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.split_whole(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.stamp_lease() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.standing_earlier(jobs bigint[], states text[], since timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.start_copy(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.stop_copies(days date[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.subject_hash(tenant text, type text, subject text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.successor_of(relation regclass, schema_name text, table_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.swap_net(days date[], copied_to bigint, staying bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.take_inventory(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_begin(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_cancel(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_delay() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_export(request jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_freeze(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_held_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_held_jobs() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_hold() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_hold_event(e postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_horizon() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import(export jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_endpoint(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_event(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_group(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_job(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_job_moves(j postrider.job, moving text, shard bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_leave(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_list(request jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_moves(tenant text, moving text, shard bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_moving() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_needs(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_new_id(kind text, old_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_note_fanout(bigint, timestamp with time zone, subscription_id integer, job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_placement(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_put_triggers() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_release(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_row(kind text, wanted bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_standing(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_switch(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_thaw(is_target boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_fit(data jsonb, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_of(list jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.trigger_fault(relation regclass, function text, events integer, OUT fault text, OUT detail text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.triggers_of(function text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.try_finish_group(g postrider.job_group) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unfinished_row_of(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_hash(kind_id integer, tenant text, arguments jsonb, unique_by text[], batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_state(job_id bigint, state postrider.job_state) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unlisted_triggers() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unwatch(relation text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_keys(OUT channel text, OUT bell bigint, OUT duty bigint, OUT routing bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_relay(reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_waits(shift interval, OUT woken integer, OUT next text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_1() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_2() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_all_columns(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_anew(watch_id integer, op text, old record, new record, OUT subject text, OUT key text, OUT tenant text, OUT data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_body(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_bound(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_branch(w postrider.watch, relation regclass, names jsonb, op text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_changers(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_column(relation regclass, name text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_columns(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_differs(columns text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_end(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_event(w postrider.watch, relation regclass, names jsonb, op text, whole boolean, OUT subject text, OUT key text, OUT tenant text, OUT data text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_fault(w postrider.watch, relation regclass, names jsonb, OUT fault text, OUT detail text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_find(relation regclass, name text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_fit(text text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_function(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_is_large(data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_is_plain(template text, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_key(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_make(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_mend(w postrider.watch, relation regclass, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_misses_changes(w postrider.watch, names jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_names(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_new_columns_branch(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_object(relation regclass, labels text[], names jsonb, row_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_parts(template text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_preview(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_put(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_put_on(relation regclass, taken jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_record(type text, subject text, data jsonb, key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_renew() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_row(relation regclass, type text, subject text, columns text[], include text, key text, tenant text, named_only boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_statements(w postrider.watch, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_states() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_successor(w postrider.watch) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_table(watch_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_take_off(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_template(template text, names jsonb, row_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_type(relation regclass, name text, OUT id oid, OUT is_own boolean, OUT is_array boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.watch_value(relation regclass, name text, row_name text) FROM PUBLIC;

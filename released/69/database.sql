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

CREATE FUNCTION postrider.admit_step(job_id bigint, name text, bytes integer, OUT ordinal integer, OUT bytes_before bigint) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  steps_max constant integer := 1000;
  -- A wait's copy of an incoming webhook may be larger, and counts as this size.
  result_max bigint := (select t.data_bytes_max from "postrider".setting t);
  bytes_max bigint := 16 * result_max;
  latest integer;
begin
  if "postrider".is_name(name, 255) is not true then
    perform "postrider".check_text('name', name, 255, null);
  end if;

  select max(s.ordinal), max(s.ordinal) + count(*),
    max(s.bytes_before) + sum(least(s.bytes, result_max))
    into latest, ordinal, bytes_before from "postrider".job_step s
    where s.job_id = admit_step.job_id and s.ordinal = (
      select l.ordinal from "postrider".job_step l
      where l.job_id = admit_step.job_id and l.ordinal is not null order by l.ordinal desc limit 1);
  if ordinal / 100 = latest / 100 and ordinal <= steps_max
      and bytes_before + bytes <= bytes_max then
    return;
  end if;

  select count(*) + 1, coalesce(sum(least(s.bytes, result_max)), 0) into ordinal, bytes_before
    from "postrider".job_step s
    where s.job_id = admit_step.job_id and s.name not in ('', admit_step.name);
  if ordinal > steps_max or bytes_before + bytes > bytes_max then
    perform "postrider".refuse('PR003', 'name',
      format('a job may have %s steps, and %s bytes of results', steps_max, bytes_max),
      'Divide the work among children.');
  end if;
end
$$;

CREATE FUNCTION postrider.adopt_base64(payload text) RETURNS bytea
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
  return decode(payload, 'base64');
exception when data_exception then
  raise 'payload: is not Base64, although its content type is binary';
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

      update "postrider".adoption k
        set mapping = a.mapping, phase = a.phase, continued_at = a.continued_at,
        known_as = a.known_as where k.id = a.id;
      if not found then
        insert into "postrider".adoption select (a).*;
        perform setval(s, greatest(a.id, pg_sequence_last_value(s)))
          from to_regclass('"postrider".adoption_id_seq') s;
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
    AS $$
  select min(g.tgrelid)::regclass from "postrider".triggers_of("postrider".adopt_function(adoption_id)) g
  where g.tgparentid = 0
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

CREATE FUNCTION postrider.adopt_columns(relation regclass, mapping jsonb) RETURNS TABLE(number smallint, name text, fields text[], selects boolean, meaning text)
    LANGUAGE sql STABLE
    AS $_$
  select a.attnum, a.attname::text,
    array(select replace(replace(f.key, 'header:', 'header '), 'bytes', 'payload')
      from jsonb_each_text(mapping - '{unsent,only,request_id,destination}'::text[]) f
      where strpos(f.value, '{' || a.attname || '}') > 0 or (f.key, f.value) = ('order', a.attname)
      order by 1),
    split_part(mapping ->> 'only', '=', 1) is not distinct from a.attname
      or '{' || a.attname || '}' in (coalesce(mapping ->> 'request_id', ''),
        coalesce(mapping ->> 'destination', ''))
      or strpos(mapping ->> 'unsent', '"' || a.attname || '"') > 0
      or a.attname = any(regexp_split_to_array(lower(mapping ->> 'unsent'), '\W+')),
    case when loose ~ '^(outbox|delivery)?(status|state)$' then 'status'
      when loose
        ~ '^(is)?(cancell?ed|deleted|discarded|skipped|dead(lettered)?|abandoned|failed)(at|on)?$'
          then 'mark'
      when loose
        ~ '^(notbefore|(scheduled|available|deliver|send|publish|run|execute|visible)(at|after|for))$'
        then 'schedule'
      when loose ~ '^(deliverby|expirationtime|expir(es|y)(at)?)$' then 'expiry'
      when loose
        ~ '^(is)?(sent|published|processed|dispatched|delivered|completion)(at|on|onutc|date)?$'
          then 'sent'
      when loose
        ~ '^(last|next|num|completion)?(attempt|retr[yi]|tries|error|resubmission)|^(lock|claim|lease)'
        or loose ~ '^(created|inserted|updated|modified)(at|on)$'
        or a.attidentity <> '' or pg_get_serial_sequence(relation::text, a.attname) is not null
        or mapping ->> 'layout' = 'wolverine' and loose in ('ownerid', 'timestamp')
        or mapping ->> 'layout' = 'masstransit'
          and loose ~ '^(inbox.*|outboxid|properties|initiatorid|(source|response|fault)address)$'
            then 'bookkeeping'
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
    drained_to bigint,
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

  e.type := btrim(regexp_replace(fields ->> 'type', '[^A-Za-z0-9_\u0080-\U0010ffff-]+', '.', 'g'),
    '.');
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
      concat_ws(' ', origin, id, fields ->> 'time'), 'UTF8')), 'hex'), 32) placing '8'
    from 13) placing '8' from 17);
    e.headers := e.headers || jsonb_build_object('outbox-id', id);
  else
    raise '%', case when fields is null
      then 'a column was renamed or dropped: adopt the table again'
      else 'id: is empty' end;
  end if;

  e.occurred_at := least(seen_at,
    case when fields ? 'time' then "postrider".adopt_time(fields ->> 'time') end);
  if fields ->> 'trace' <> '' then
    -- Debezium's column holds Java properties, one of which is the W3C header.
    e.headers := jsonb_strip_nulls(jsonb_build_object('traceparent',
      substring(fields ->> 'trace', '(?n)^(?:traceparent=)?(00-[0-9a-f-]{52})\r?$'))) || e.headers;
  end if;

  if fields ->> 'headers' <> '' then
    e.headers := coalesce("postrider".adopt_headers((fields ->> 'headers')::jsonb), '{}') || e.headers;
  end if;

  -- Typical rows skip the full check: the names of mapped headers were checked with the mapping.
  if (fields ->> 'headers' is null and e.headers::text !~ '[\\\u007f-\u009f]'
      and pg_column_size(e.headers) < 2000
      and "postrider".is_short(e.data) and not starts_with(e.type, 'postrider.')
      and not fields ? 'not_before')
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
    if e.type ~ '^[A-Za-z0-9_.-]{1,255}$' and not exists (
        select from "postrider".event_type t where t.type = e.type)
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
  e.tenant := coalesce("postrider".watch_fit(nullif(coalesce(e.tenant, fields ->> 'tenant'), ''), 255),
    '');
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
  select jsonb_strip_nulls(jsonb_object_agg(d.field,
    '{' || "postrider".adopt_column(relation, d.names) || '}'))
  into m from (values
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
  ) d(of_layout, field, names) where coalesce(d.of_layout, layout) = layout;

  if layout = 'wolverine' then
    -- This layout's optional timestamp column is only for recovery. The envelope has the time of
    -- the message.
    m := m - 'time';
  end if;

  return m - '{aggregate,sent_time,correlation}'::text[] || jsonb_strip_nulls(jsonb_build_object(
    'layout', layout,
    'time', m ->> 'sent_time',
    'subject', coalesce(m ->> 'correlation', (m ->> 'aggregate') || ':' || (m ->> 'subject')),
    'type', case layout
      when 'debezium' then (m ->> 'aggregate') || coalesce('.' || (m ->> 'type'), '') end,
    'order', "postrider".adopt_column(relation, 'sequencenumber seq position id', '{int4,int8}'),
    'unsent', coalesce(
      quote_ident("postrider".adopt_column(relation, 'completiondate sentat publishedat processedat '
        'processedon processedonutc dispatchedat deliveredat')) || ' is null',
      quote_ident("postrider".adopt_column(relation, 'sent published processed dispatched delivered',
        '{bool}'))
        || ' is not true',
      -- Debezium reads the WAL and marks nothing. The other two delete the rows that they have
      -- sent.
      case when layout = 'debezium' then 'false'
        when layout in ('wolverine', 'masstransit') then 'true' end)));
end
$$;

CREATE FUNCTION postrider.adopt_deleter(a postrider.adoption) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select coalesce(
    (select g.tgfoid::regprocedure::text from pg_trigger g
      where g.tgrelid = t.relation and g.tgname = name),
    format('%s.%I()',
      coalesce((select c.relnamespace::regnamespace::text from pg_class c where c.oid = t.relation),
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
    format(
      'create constraint trigger %I after insert on %s initially deferred for each row '
      '%sexecute function %s',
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
  for waiting in execute
      format('select id, is_new, source, occurred_at, %s as fields from %s.adoption_row
      where adoption_id = $1 and problem is null and (is_new, id) > (false, $2) order by is_new, id limit 1000',
      "postrider".adopt_fields_sql(a.mapping), '"postrider"') using a.id, coalesce(a.drained_to, 0)
  loop
    -- Lets the next chunk skip the drained rows, which an open snapshot keeps in the index. New
    -- rows are never skipped, because they may commit late.
    a.drained_to := case when waiting.is_new then a.drained_to else waiting.id end;
    perform from "postrider".adoption_row r where r.id = waiting.id for update;
    -- Skips a row that was discarded or erased meanwhile.
    continue when not found;
    e := "postrider".adopt_decode(format('%I.%I', a.schema_name, a.table_name), waiting.fields,
      waiting.occurred_at);
    if e.problem is null and has_problem
        and "postrider".adopt_is_behind(a.id, waiting.is_new, waiting.id, e) then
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

  update "postrider".adoption k set taken_over = k.taken_over + recorded, drained_to = a.drained_to
    where k.id = a.id;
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
        else format('format(%L%s)',
          regexp_replace(replace(f.value, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
          (select string_agg(format(', source ->> %L', p.name), '' order by p.place)
           from unnest(parts) with ordinality p(name, place))) end as value
    from jsonb_each_text(mapping - '{order,only,unsent}'::text[]) f,
      "postrider".watch_parts(f.value) parts
  )
  select format(E'case when source ?& %L then jsonb_build_object(\n    %s%s) end',
    array(select distinct unnest(f.parts) from field f order by 1),
    string_agg(format('%L, %s', name, value), E',\n    ') filter (where not is_header),
    E',\n    ''named'', jsonb_object(array['
      || string_agg(format('%L, %s', substr(name, 8), value), ', ')
        filter (where is_header) || '])')
  from field
$$;

CREATE FUNCTION postrider.adopt_finish(adoption_id integer) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $$
declare
  a "postrider".adoption;
  relation regclass := (select t.relation from "postrider".adoption k, "postrider".adopt_table(k) t
    where k.id = adoption_id);
  statement text;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      select * into a from "postrider".adoption k where k.id = adoption_id for update;
      if not found then
        return 'missing';
      elsif a.phase <> 'forwarding' or not ("postrider".adopt_table(a)).is_active then
        return 'not_forwarding';
      end if;
      perform "postrider".check_adopt_finish(a, relation);
      foreach statement in array "postrider".adopt_deleter_sql(a, relation) loop
        execute statement;
      end loop;
      update "postrider".adoption k set finished_at = coalesce(k.finished_at, clock_timestamp())
        where k.id = adoption_id;
      return 'finished';
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.adopt_forward(adoption_id integer, origin text, mode text, source jsonb, fields jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
  e "postrider".adoption_row := "postrider".adopt_decode(origin, fields, clock_timestamp());
  outcome text;
begin
  if mode = 'forward' and e.problem is null
      and not "postrider".adopt_is_behind(adoption_id, true, 9223372036854775807, e) then
    outcome := "postrider".adopt_record(adoption_id, e);
    if outcome <> 'taken' then
      return outcome;
    end if;
    e.problem := format('id: %s was already recorded with different content', e.event_id);
  end if;

  e.id := "postrider".adopt_keep(adoption_id, true, source, e);
  if e.problem is null then
    return 'waiting';
  end if;

  raise warning 'Postrider set aside row % of %', e.id, origin
    using hint = format('See: postrider adopt rows %L', origin);
  return 'set_aside';
end
$$;

CREATE FUNCTION postrider.adopt_function(adoption_id integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$ select format('%s.adoption_%s()', '"postrider"', adoption_id) $$;

CREATE FUNCTION postrider.adopt_function_sql(a postrider.adoption, relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format(E'create or replace function %s returns trigger language plpgsql security definer\n'
      '  set search_path = pg_catalog, pg_temp set timezone = ''UTC'' set datestyle = ''ISO''\n'
      '  set bytea_output = ''hex'' as %s', "postrider".adopt_function(a.id),
    case when strpos(body, '$adopt$') = 0 then '$adopt$' || body || '$adopt$'
      else quote_literal(body) end)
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
    AS $$
  select get_byte(bytes, at) + get_byte(bytes, at + 1) * 256 + get_byte(bytes, at + 2) * 65536
    + get_byte(bytes, at + 3) * 16777216::bigint
$$;

CREATE FUNCTION postrider.adopt_is_behind(adoption_id integer, is_new boolean, id bigint, e postrider.adoption_row) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  perform from "postrider".adoption_row r
    where r.adoption_id = adopt_is_behind.adoption_id and r.key = e.key
      and (r.is_new, r.id) < (adopt_is_behind.is_new, adopt_is_behind.id) and r.tenant = e.tenant
    order by r.is_new, r.id limit 1;
  if found then
    perform from "postrider".route r join "postrider".subscription s on s.id = r.subscription_id
      where r.type = e.type and s.lane_on_failure is not null limit 1;
  end if;
  return found;
end
$$;

CREATE FUNCTION postrider.adopt_is_routed(type text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$ select "postrider".adopt_is_routed(type, null) $$;

CREATE FUNCTION postrider.adopt_is_routed(type text, tenant text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select exists (
    select from "postrider".route r join "postrider".subscription s on s.id = r.subscription_id
    where r.type = adopt_is_routed.type and s.deleted_at is null
      and coalesce(s.tenant = adopt_is_routed.tenant, true)
      and (s.name <> 'webhook.fanout' or exists (
        select from "postrider".endpoint_type t join "postrider".endpoint_glob g on g.glob = t.glob
        join "postrider".endpoint n on n.id = g.endpoint_id and n.disabled_at is null
        where t.type = adopt_is_routed.type
          and (adopt_is_routed.tenant is null or g.tenant = adopt_is_routed.tenant))))
  or not exists (select from "postrider".event_type t where t.type = adopt_is_routed.type) and exists (
    select from "postrider".subscription s, unnest(s.globs) g(glob)
    where s.deleted_at is null and coalesce(s.tenant = adopt_is_routed.tenant, true)
      and s.sink in ('handler', 'sql')
      -- The rules of `Glob::matches`, with a dot after each segment.
      and (adopt_is_routed.type || '.') ~ (
        select '^' || string_agg(case p.segment when '**' then '([^.]+[.])*'
          when '*' then '[^.]+[.]'
          else p.segment || '[.]' end, '' order by p.place) || '$'
        from string_to_table(g.glob, '.') with ordinality p(segment, place)))
$_$;

CREATE FUNCTION postrider.adopt_keep(adoption_id integer, is_new boolean, source jsonb, e postrider.adoption_row) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
begin
  e.id := nextval('"postrider".adoption_row_id_seq');
  e.adoption_id := adoption_id;
  e.is_new := is_new;
  e.source := source;
  insert into "postrider".adoption_row select (e).*;
  return e.id;
end
$$;

CREATE FUNCTION postrider.adopt_layout(relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select case when exact @> '{id,aggregatetype,aggregateid,payload}' then 'debezium'
    when loose @> '{id,ownerid,destination,body,messagetype}' then 'wolverine'
    when loose @> '{sequencenumber,messageid,senttime,contenttype,body}' then 'masstransit'
    when loose @> '{id,listenerid,eventtype,serializedevent,publicationdate}' then 'modulith'
    else 'custom' end
  from (
    select array_agg(a.attname::text) as exact,
      array_agg(replace(lower(a.attname), '_', '')) as loose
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
      format('layout: %s is not one of debezium, wolverine, masstransit, modulith, custom',
        to_json(layout)));
  end if;

  select jsonb_object_agg(f.key, "postrider".adopt_member(relation, f.key, f.value)) into m
    from jsonb_each_text("postrider".adopt_defaults(relation, layout) || jsonb_strip_nulls(given)) f
    where f.value <> '';

  foreach field in array '{id,type,payload}'::text[] loop
    -- Older MassTransit tables have the type only in the envelope.
    continue when m ? field or (layout, field) = ('masstransit', 'type');
    perform "postrider".refuse('PR002', field,
      format('%s: no column of %s was recognized', field, relation),
      (select format('Name one with --%s: %s.', field, string_agg(a.attname, ', '
        order by a.attnum))
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  end loop;

  if not m ? 'unsent' then
    perform "postrider".refuse('PR002', 'unsent',
      format('unsent: cannot tell which rows of %s were sent', relation),
      'Give a condition such as --unsent "status = ''new''", '
      'or --unsent true if sent rows are deleted.');
  end if;

  -- The trigger has the rights of Postrider's owner, and would read any object that a writer names.
  select f.key into field
    from jsonb_each_text(m - 'unsent') f, unnest("postrider".watch_parts(f.value)) p(name)
    where ("postrider".watch_type(relation, p.name)).id = 'oid'::regtype
      and f.key in ('payload', 'headers');
  if found then
    perform "postrider".refuse('PR002', field,
      format('%s: %s holds large objects (oid)', field, m ->> field),
      'Store the value in a text, jsonb or bytea column; in JPA, remove @Lob.');
  end if;

  if ("postrider".watch_type(relation, btrim(m ->> 'payload', '{}'))).id = 'bytea'::regtype then
    m := m - 'payload' || jsonb_build_object('bytes', m -> 'payload');
  end if;

  -- Whoever selects rows by their destination knows better which of them are events.
  return m - case when '{' || split_part(m ->> 'only', '=', 1) || '}' = m ->> 'destination'
    then 'destination' else '' end;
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
  elsif fields ->> 'content_type' ~* '^[^;]*(msgpack|bson|\+aes)'
      and fields ->> 'payload' is not null then
    fields := fields - 'payload'
      || jsonb_build_object('bytes', "postrider".adopt_base64(fields ->> 'payload'));
  end if;

  return fields || jsonb_build_object(
    'type', regexp_replace(coalesce(nullif(fields ->> 'type', ''), envelope #>> '{messageType,0}'),
      'urn:message:|;.*', '', 'g'),
    'headers', jsonb_build_object('traceparent',
      substring(headers ->> 'MT-Activity-Id', '^00-[0-9a-f-]{52}$'))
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
      select from pg_attribute a
      where a.attrelid = relation and a.attnum > 0 and a.attname = value)) then
    value := '{' || value || '}';
  end if;

  if regexp_replace(value, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform "postrider".refuse('PR002', field,
      format('%s: %s has an unmatched brace', field, to_json(value)),
      'Columns are written in braces, such as order:{id}.');
  elsif field = 'payload' and value !~ '^\{[^{}]+\}$' then
    perform "postrider".refuse('PR002', field, 'payload: must be one column');
  end if;

  perform "postrider".watch_column(relation, p.name, field)
    from unnest("postrider".watch_parts(value)) p(name);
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
      ('status', unsent,
        $if$v !~* '^(new|pending|created|ready|open|unsent|unpublished|queued|waiting|retry.*|0)$'$if$,
        'is %L in rows that would be sent; exclude them with --unsent'),
      ('mark', unsent, $if$v not in ('f', '0')$if$,
        'is %L in rows that would be sent; exclude them with --unsent'),
      ('schedule', sample,
        $if$case when v ~ '^\d{10}' then left(v, 10)::bigint > extract(epoch from now())
        else v ~ '^\d{4}-' and v > now()::text end$if$,
          'is %L in a row, which would be sent at once'),
      ('expiry', sample, 'true', 'is %L in a row, but events do not expire'),
      ('payload', sample,
        $if$v ~ '^[0-9]{4,10}$' and v in (select oid::text from pg_largeobject_metadata)$if$,
        'holds the numbers of large objects, such as %s, and not their contents; '
        'store the text itself'),
      ('payload', sample, $if$not $2 and v ~ '\{\s*"(\$type|\$id|@type|@class)"'$if$,
        'has JSON whose readers may depend on the order of its keys, which changes; '
        'keep it with --verbatim')
    ) d(meaning, rows, condition, fate) on case d.meaning
      when 'payload' then 'payload' = any(c.fields)
      else d.meaning = c.meaning and c.fields = '{}' and not c.selects
        and (d.meaning <> 'status' or mapping ->> 'layout' = 'custom') end
    order by c.number
  loop
    execute format(
      'select left(v, 40) from (%s) u, concat(u.source ->> $1) v where v <> '''' and %s limit 1',
      doubt.rows, doubt.condition) into example
      using doubt.name, mapping ? 'verbatim'
        or ("postrider".watch_type(relation, doubt.name)).id = 'jsonb'::regtype;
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
    select format('num_nulls(new.%I) = 1', btrim(mapping ->> 'request_id', '{}'))
    where mapping ? 'request_id'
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
      when c.meaning = 'request'
        then 'marks responses, which would be deleted; adopt the table again to keep them'
      when c.selects then 'selects the rows'
      when c.meaning in ('schedule', 'expiry')
        then 'is ignored: events are sent at once and do not expire'
      when c.meaning is not null then 'is the old relay''s own, and is not sent'
      else 'reaches no recipient; map it, for example with --header' end,
    case when c.fields = '{}' and not c.selects and coalesce(c.meaning, 'request') = 'request'
      then 'finish' end
  from col c order by c.number)
  union all
  (select 'constraint', (select x.relname::text from pg_class x where x.oid = i.indexrelid),
    case when u.is_id and u.has_time and not u.is_generated
        then 'covers the event''s id, which depends on the row''s time unless it is a UUID; '
          || 'to prevent repeats once rows are deleted, add --time '''''
      when u.is_id
        then 'covers the event''s id; once rows are deleted, '
             'the idempotency window prevents repeats'
      when u.is_generated then 'covers a generated value, and prevents no repeats'
      else 'is unique, and prevents repeats only while rows stay; make its column the --id, '
           'with --time ''''' end,
    case when not (u.is_id and (i.indisprimary or not u.has_time) or u.is_generated)
      then 'finish' end
  from pg_index i, lateral (
    select coalesce(bool_and(c.number = any(i.indkey)) filter (where 'id' = any(c.fields)),
      false) as is_id,
      coalesce(bool_or(c.number = any(i.indkey)
        and pg_get_serial_sequence(relation::text, c.name) is not null),
        false) as is_generated,
      bool_or('time' = any(c.fields)) and not exists (select from pg_attribute a
        where a.attrelid = relation and a.attnum = any(i.indkey)
          and a.atttypid = 'uuid'::regtype) as has_time
    from col c) u
  where i.indrelid in (select relation union select t.relid from pg_partition_tree(relation) t)
    and (i.indisunique or i.indisexclusion) and not exists (
      select from pg_inherits h where h.inhrelid = i.indexrelid)
  order by 2)
  union all
  (select 'constraint', k.conname::text, case when k.confrelid = relation
    then 'refers to the rows, so `finish` cannot delete them'
      else 'still applies to writers' end, null
  from pg_constraint k where k.conparentid = 0
    and (k.conrelid = relation and k.contype in ('c', 'f') or k.confrelid = relation) order by 2)
  union all
  (select distinct 'partition key', c.name,
    case when m.moves
      then format('changes when a row is sent. A row that moves to another partition counts as '
      'inserted, and would be sent again; select new rows with --only %s=VALUE', c.name)
      else 'must not change: a row that moves to another partition counts as inserted' end,
    case when m.moves then 'apply' end
  from pg_partition_tree(relation) t
  join col c on c.name = any(regexp_split_to_array(pg_get_partkeydef(t.relid), '\W+'))
    or strpos(pg_get_partkeydef(t.relid), '"' || c.name || '"') > 0
  cross join lateral (
    select split_part(mapping ->> 'only', '=', 1) is distinct from c.name and c.fields = '{}'
    and (c.selects or c.meaning in ('status', 'mark', 'sent')) is true) m(moves))
  union all
  (select 'policy', p.polname::text,
    case when t.relforcerowsecurity and t.relrowsecurity
      then 'is forced, so it may keep `finish` from deleting rows; every insert is forwarded'
      else 'does not restrict which rows are forwarded' end,
    case when t.relforcerowsecurity and t.relrowsecurity then 'finish' end
  from pg_policy p join pg_class t on t.oid = p.polrelid where p.polrelid = relation order by 2)
  union all
  select 'layout', 'wolverine',
    'has no rows for local queues, or for endpoints that are not durable', null
  where mapping ->> 'layout' = 'wolverine'
$$;

CREATE FUNCTION postrider.adopt_payload(e postrider.adoption_row, fields jsonb) RETURNS postrider.adoption_row
    LANGUAGE plpgsql STABLE
    AS $_$
begin
  if coalesce(fields ->> 'content_type' ~* '^(application/json *(;.*)?)?$',
      fields ->> 'bytes' is null) then
    begin
      e.data := coalesce(fields ->> 'payload', convert_from((fields ->> 'bytes')::bytea, 'UTF8'),
        'null')::jsonb;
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
    case when fields ? 'bytes' then 'application/octet-stream'
      else 'text/plain; charset=utf-8' end);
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
    perform "postrider".refuse('PR002', 'unsent',
      format('unsent: over 1000000 rows of %s match', relation),
      'Let the old relay catch up, or narrow the condition with --unsent.');
  end if;

  execute format($query$
    with seen as materialized (
      select distinct e.type, e.tenant, e.problem, e.problem like 'type: %% is not declared' as is_undeclared
      from ((%2$s limit 10000) union all (%3$s limit 1000)) u, %1$s.adopt_decode('', u.fields, now()) e)
    select array(select distinct type from seen where is_undeclared order by 1 limit 200),
      array(select s.type from seen s
        where s.problem is null or exists (select from %1$s.event_type t where t.type = s.type)
        group by 1 having not bool_or(%1$s.adopt_is_routed(s.type, s.tenant)) order by 1 limit 200),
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
  sample text := format('(%s) union all (%s limit 1000)', unsent,
    "postrider".adopt_rows_sql(relation, a.mapping, 'true'));
begin
  return (
    select jsonb_agg(jsonb_build_object('kind', p.kind, 'name', p.name,
      'fate', coalesce(m.fate, p.fate),
      'stops', case when m.fate is null then p.stops else 'apply' end) order by p.ordinality)
    from "postrider".adopt_parts(relation, a.mapping) with ordinality p
    left join "postrider".adopt_misreads(relation, a.mapping, unsent, sample) m
      on (p.kind, p.name) = ('column', m.name));
end
$$;

CREATE FUNCTION postrider.adopt_record(adoption_id integer, e postrider.adoption_row) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
  -- The transaction id first, the sequence second: the relay's watermark relies on this order.
  number bigint := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  -- The same hash as in `record`, so that a writer may do both with one id.
  hash bytea := sha256(
    convert_to(jsonb_build_array(e.type, e.subject, e.data, encode(e.body, 'base64'),
    e.content_type, e.key, e.tenant,
    nullif(e.headers - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'));
begin
  -- The idempotency window starts now, whatever the age of the row.
  insert into "postrider".record_key (id, content_hash, seq, occurred_at)
    values (e.event_id, hash, number, clock_timestamp()) on conflict do nothing;
  if not found then
    perform from "postrider".record_key k where k.id = e.event_id and k.content_hash = hash;
    return case when found then 'duplicate' else 'taken' end;
  end if;

  -- The doctor finds these events by the header. A counter would make writers wait for each other.
  insert into "postrider".event (seq, occurred_at, id, tenant, type, subject, key, data, body,
    content_type, headers)
    values (number, e.occurred_at, e.event_id, e.tenant, e.type, e.subject, e.key, e.data, e.body,
      e.content_type, e.headers || jsonb_build_object('outbox-adoption', adoption_id::text));

  insert into "postrider".owed (seq, occurred_at) values (number, e.occurred_at);
  if not pg_try_advisory_xact_lock_shared(-4398839489680313256) then
    -- A transaction that has notified cannot be prepared, and this writer knows nothing of
    -- Postrider.
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5
       and (current_setting('max_prepared_transactions') = '0'
         or current_setting('postrider.wake', true) = 'on') then
      perform pg_notify('postrider_c99f30b6553dbaf5', 'owed');
    end if;
  end if;

  return 'recorded';
end
$$;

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
    AS $$
declare
  a "postrider".adoption;
  class pg_class := (select c from pg_class c where c.oid = relation);
  mapping jsonb;
begin
  perform "postrider".citus_check_capture(relation, false);
  if class.relkind not in ('r', 'p') or class.relpersistence = 't' or class.relispartition
      or class.relnamespace in ('"postrider"'::regnamespace, 'pg_catalog'::regnamespace)
      or class.relkind = 'r' and exists (
        select from pg_inherits i where i.inhparent = relation) then
    perform "postrider".refuse('PR002', 'table', format('table: %s cannot be adopted', relation),
      'Name an ordinary or partitioned table of the application: no view, '
      'partition or inheritance parent.');
  elsif not pg_has_role(class.relowner, 'usage') then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s belongs to %s', relation, class.relowner::regrole),
      'Connect as a role that is a member of both the table''s owner and Postrider''s owner.');
  end if;

  mapping := "postrider".adopt_mapping(relation, given);
  if row_security_active(relation) and lower(btrim(mapping ->> 'unsent')) <> 'false' then
    perform "postrider".refuse('PR002', 'unsent',
      format('unsent: row security hides rows of %s', relation),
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

  select k.* into a from "postrider".adoption k, "postrider".adopt_table(k) t
  where adopt_row.relation in (t.relation, "postrider".adopt_carrier(k.id));
  if not found then
    select "postrider".capture_id('adoption', relation, '',
      pg_sequence_last_value('"postrider".adoption_id_seq')),
        n.nspname, class.relname, 0, clock_timestamp()
          into a.id, a.schema_name, a.table_name, a.taken_over, a.adopted_at
      from pg_namespace n where n.oid = class.relnamespace;
  end if;

  a.known_as := (select array[n.nspname, class.relname] from pg_namespace n
    where n.oid = class.relnamespace);
  -- Look for unsent rows again if the trigger has missed some, or other rows are wanted now.
  if not ("postrider".adopt_table(a)).is_active
      or (a.mapping -> 'unsent', a.mapping -> 'only') is distinct from (mapping -> 'unsent',
        mapping -> 'only') then
    a.phase := 'copying';
  elsif a.phase = 'forwarding' and a.mapping <> mapping then
    -- Rows that were set aside have an outdated key or none, so new rows would overtake them.
    a.phase := 'draining';
  end if;

  a.mapping := mapping;
  a.continued_at := clock_timestamp();
  return a;
end
$$;

CREATE FUNCTION postrider.adopt_rows_sql(relation regclass, mapping jsonb, condition text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select format(
    E'select s.*, %s as fields from (select %s as source, %s as place, new.ctid as address '
      'from %s new where (%s\n) and %s offset 0) s',
    "postrider".adopt_fields_sql(mapping), "postrider".adopt_source_sql(relation),
    coalesce('new.' || quote_ident(mapping ->> 'order'), '0'),
    case when row_security_active(relation)
      then format('(select *, null::tid as ctid from jsonb_populate_recordset(null::%s, ''[]''))',
        relation)
      else relation::text end,
    condition, coalesce("postrider".adopt_only_sql(mapping), 'true'))
$$;

CREATE FUNCTION postrider.adopt_source(relation regclass, new record, OUT source jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
begin
  execute format('select %s from (select ($1).*) new', "postrider".adopt_source_sql(relation))
    into source using new;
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
    AS $$
  select coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)), s.stall,
    coalesce(nullif(aside.events, 0), waiting.events)
  from "postrider".adoption a, "postrider".adopt_table(a) t,
    lateral (select count(*) from (select from "postrider".adoption_row r
      where r.adoption_id = a.id and r.problem is not null
      order by r.id limit count_max + 1) r) aside(events),
    lateral (select count(*) from (select from "postrider".adoption_row r
      where r.adoption_id = a.id and r.problem is null
        and (r.is_new, r.id) > (false, coalesce(a.drained_to, 0))
      order by r.is_new, r.id limit count_max + 1) r) waiting(events),
    lateral (select case when ("postrider".adopt_fault(a)).fault is not null then 'trigger'
      when aside.events > 0 then 'set_aside'
      when (waiting.events > 0 or t.is_active and a.phase <> 'forwarding')
        and a.continued_at < at - interval '5 minutes' then 'interrupted' end) s(stall)
  where s.stall is not null
$$;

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
    AS $$
declare
  a "postrider".adoption;
  adopted record;
  since timestamptz := clock_timestamp();
begin
  select t.* into adopted from "postrider".adoption k, "postrider".adopt_table(k) t
  where k.id = adoption_id;
  for tries in 1..1000 loop
    begin
      select * into a from "postrider".adoption k where k.id = adoption_id for update;
      if not found then
        return 'missing';
      elsif retries then
        update "postrider".adoption_row r set problem = null
          where r.adoption_id = adopt_step.adoption_id and r.problem is not null;
        update "postrider".adoption k set drained_to = null where k.id = adoption_id;
      elsif a.phase = 'copying' and adopted.relation is not null then
        perform "postrider".adopt_copy(a, adopted.relation);
        update "postrider".adoption k set phase = 'draining', drained_to = null
          where k.id = adoption_id;
        -- Analyzes the waiting rows, because without statistics each chunk would sort all of them.
        analyze (skip_locked) "postrider".adoption_row (adoption_id, problem, key);
      elsif "postrider".adopt_waiting(adoption_id) > 100 then
        perform "postrider".adopt_drain(a);
      else
        if adopted.is_active then
          execute format('lock table %s in share row exclusive mode', adopted.relation);
        end if;
        -- A large transaction may have committed meanwhile. Writers must not wait for all its rows.
        if "postrider".adopt_waiting(adoption_id) <= 200 then
          perform "postrider".adopt_drain(a);
          if adopted.is_active and a.phase <> 'forwarding' then
            update "postrider".adoption k set phase = 'forwarding' where k.id = adoption_id
              returning * into a;
            execute "postrider".adopt_trigger_sql(a, adopted.relation);
          end if;
          return 'done';
        end if;
      end if;

      update "postrider".adoption k set continued_at = clock_timestamp() where k.id = adoption_id;
      return 'more';
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform "postrider".await_table(adopted.relation, since, tries);
  end loop;
end
$$;

CREATE FUNCTION postrider.adopt_table(a postrider.adoption, OUT relation regclass, OUT is_active boolean) RETURNS record
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(s.successor, carrier, "postrider".relation_named(name[1], name[2])),
    s.successor is null and coalesce((
      select bool_and(g.tgenabled in ('O', 'A'))
      from "postrider".triggers_of("postrider".adopt_function(a.id)) g), false)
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
    AS $$
  select coalesce(
    (select g.tgname::text
      from "postrider".triggers_of("postrider".adopt_function(adoption_id)) g limit 1),
    format('postrider_adoption_%s_%s', adoption_id,
      left(encode(sha256(convert_to('"postrider"', 'UTF8')), 'hex'), 8)))
$$;

CREATE FUNCTION postrider.adopt_trigger_sql(a postrider.adoption, relation regclass) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  select format(
    E'create or replace trigger %I after insert on %s\n  for each row %sexecute function %s(%L)',
    "postrider".adopt_trigger(a.id), relation, 'when (' || "postrider".adopt_only_sql(a.mapping) || ') ',
    left("postrider".adopt_function(a.id), -2), case a.phase when 'forwarding' then 'forward'
      else 'wait' end)
$$;

CREATE FUNCTION postrider.adopt_undo(adoption_id integer, discards boolean) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $$
declare
  a "postrider".adoption;
  relation regclass := (select t.relation from "postrider".adoption k, "postrider".adopt_table(k) t
    where k.id = adoption_id);
  since timestamptz := clock_timestamp();
begin
  -- Most rows are deleted before writers are locked out.
  delete from "postrider".adoption_row r where r.adoption_id = adopt_undo.adoption_id and discards;
  for tries in 1..1000 loop
    begin
      delete from "postrider".adoption k where k.id = adoption_id returning * into a;
      if not found then
        return 'missing';
      end if;
      if a.finished_at is not null then
        execute format('drop function if exists %s cascade', "postrider".adopt_deleter(a));
      end if;

      execute format('drop function if exists %s cascade', "postrider".adopt_function(adoption_id));
      delete from "postrider".adoption_row r where r.adoption_id = adopt_undo.adoption_id and discards;
      if exists (
          select from "postrider".adoption_row r where r.adoption_id = adopt_undo.adoption_id) then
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
$$;

CREATE FUNCTION postrider.adopt_unique_key(hash bytea, portable_hash bytea) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  with copied as (
    delete from "postrider".unique_key c
    where c.hash = adopt_unique_key.portable_hash
      and not exists (select from "postrider".unique_key u
        where u.hash = adopt_unique_key.hash and u.enqueued_at >= c.enqueued_at)
    returning c.*)
  insert into "postrider".unique_key as u
    (hash, job_id, enqueued_at, looked_at, earlier_job_ids, kept_until, ended_as, portable_hash,
      tenant_hash)
  select adopt_unique_key.hash, c.job_id, c.enqueued_at, c.looked_at, c.earlier_job_ids,
    c.kept_until, c.ended_as, adopt_unique_key.portable_hash, c.tenant_hash
  from copied c
  on conflict on constraint unique_key_pkey do update
    set (job_id, enqueued_at, earlier_job_ids, kept_until, ended_as, portable_hash,
      tenant_hash) = (excluded.job_id,
      excluded.enqueued_at, excluded.earlier_job_ids, excluded.kept_until, excluded.ended_as,
      adopt_unique_key.portable_hash, excluded.tenant_hash)
    where u.enqueued_at < excluded.enqueued_at;
end
$$;

CREATE FUNCTION postrider.adopt_waiting(adoption_id integer) RETURNS bigint
    LANGUAGE sql
    AS $$
  select count(*) from (select from "postrider".adoption_row r
    where r.adoption_id = adopt_waiting.adoption_id and r.problem is null
      and (r.is_new, r.id) > (false, coalesce((select a.drained_to from "postrider".adoption a
        where a.id = adopt_waiting.adoption_id), 0))
    order by r.is_new, r.id limit 1000) w
$$;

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
  ticks := (("postrider".adopt_integer(envelope, 4) & 1073741823) << 32) + "postrider".adopt_integer(
    envelope, 0);

  return jsonb_build_object('time', (ticks - 621355968000000000) / 10,
      'subject', coalesce(headers -> 'partition-key', headers -> 'group-id', headers -> 'saga-id'),
      'tenant', nullif(headers ->> 'tenant-id', '*DEFAULT*'),
      'content_type', headers -> 'content-type', 'not_before', headers -> 'time-to-send',
      'headers', headers - '{id,content-type,attempts,accepted-content-types}'::text[]
        || jsonb_build_object('traceparent',
          substring(headers ->> 'parent-id', '^00-[0-9a-f-]{52}$')))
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
    select greatest(0.02, extract(epoch from o.due_at - at)) * 1000000 into wait_us
    from "postrider".replay o
    where o.finished_at is null and o.paused_at is null order by o.due_at limit 1;
    return;
  end if;

  -- The routing lock keeps retention from deleting an event while its job is created.
  -- Only one chunk runs at a time, which limits the load of all replays together.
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
    if exists (select from "postrider".subscription s
        where s.id = r.subscription_id and s.deleted_at is null) then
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
      due_at = greatest(r.due_at,
        case when yields then at + least(4 * (clock_timestamp() - now()), '10 seconds') end),
      advanced_at = case when (r.phase, r.after_seq, r.backlog) = (old.phase, old.after_seq,
        old.backlog)
        then o.advanced_at else at end,
      finished_at = case when r.phase in ('completed', 'cancelled') then at end, last_error = null
    where o.id = r.id;

    has_jobs := case when r.is_backfill then r.phase = 'completed' else r.jobs > old.jobs end;
  exception
    when lock_not_available then
      update "postrider".replay o set due_at = at + interval '100 milliseconds' where o.id = old.id;
    when others then
      update "postrider".replay o set due_at = at + interval '5 seconds', last_error =
        left(sqlerrm, 1000)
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
  update "postrider".job set due_at = due_at - span, created_at = created_at - span,
    idempotency_key = "postrider".job_idempotency_key(idempotency_key, origin, id, created_at);
  perform "postrider".keep_batches_whole(false);
  update "postrider".lane set next_due_at = next_due_at - span, served_at = served_at - span,
    token_at = token_at - span, bucket_full_at = bucket_full_at - span,
    held_until = held_until - span;

  -- A deadline in the past would not wait for the fan-out of the events that were recorded since.
  update "postrider".job_step set due_at = greatest(due_at - span, clock_timestamp())
    where finished_at is null and kind is distinct from 'failure';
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
    output_text text,
    ordinal integer,
    bytes_before bigint,
    event_occurred_at timestamp with time zone,
    listed_up_to bigint,
    kind text,
    lease_token bigint,
    failures integer,
    is_handled boolean,
    selection jsonb,
    search_seq bigint,
    discard_event_id uuid,
    CONSTRAINT only_a_wait_is_unfinished CHECK (((finished_at IS NOT NULL) OR (due_at IS NOT NULL)))
);

CREATE TABLE postrider.wait_call (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    subject_hash bigint NOT NULL,
    first_job_id bigint DEFAULT 0 NOT NULL,
    last_job_id bigint DEFAULT '9223372036854775807'::bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000');

CREATE FUNCTION postrider.answer_call(w postrider.job_step, c postrider.wait_call, at timestamp with time zone, OUT is_woken boolean, OUT cost integer) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  judged record := "postrider".judge_wait(w, at, 2000);
  woken record;
  result jsonb;
begin
  is_woken := false;
  cost := 1 + judged.passed / 4;
  if judged.passed > 0 then
    perform "postrider".keep_search_position(judged.w);
  end if;
  if judged.verdict = 'waiting' then
    return;
  end if;

  select j.subscription_id, j.lane_id into woken from "postrider".job j
    where j.id = w.job_id and j.state = 'pending' and judged.verdict = 'over'
      for no key update skip locked;
  -- The job may have run since its wait was read.
  if not found or not exists (
      select from "postrider".job_step s
      where s.job_id = w.job_id and s.name = w.name and "postrider".is_same_wait(s, w)) then
    c.created_at := case when judged.verdict = 'searching' then now() else c.created_at end;
    insert into "postrider".wait_call (created_at, due_at, subject_hash, first_job_id, last_job_id)
      select c.created_at, now() + least((now() - c.created_at) / 4, '5 seconds'), w.subject_hash,
        w.job_id, w.job_id
      where exists (select from "postrider".job j where j.id = w.job_id);
    return;
  end if;

  if w.kind = 'condition' then
    -- No further event concerns it until the handler opens it again.
    update "postrider".job_step s set subject_hash = null
      where s.job_id = w.job_id and s.name = w.name;
  else
    -- Copying the largest event takes a second, and many children take a while to count.
    result := "postrider".finish_wait(judged.w, judged.event);
    cost := cost + pg_column_size(result) / 32768 + coalesce((result -> 'total')::integer, 0) / 200;
  end if;

  update "postrider".job j set due_at = least(j.due_at, at) where j.id = w.job_id;
  if woken.lane_id is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, at
    from (select woken.subscription_id, woken.lane_id) j
    where j.lane_id is not null;
  end if;
  is_woken := true;
end
$$;

CREATE FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
begin
  -- The jobs of a batch mostly share their headers, so each value is checked once.
  if jobs @? '$[*].headers' then
    perform "postrider".check_headers(h.headers, null)
    from (select distinct e.job -> 'headers' from jsonb_array_elements(jobs) e(job)) h(headers)
    where h.headers <> 'null' and not "postrider".is_trace_only(h.headers);
  end if;

  return not exists (
    select from (
      select e.job -> 'kind' as kind, coalesce(e.job -> 'arguments', '{}') as arguments,
        nullif(e.job -> 'tenant', '""') as tenant, e.job -> 'key' as key,
        e.job -> 'group' as group_name, case when jsonb_typeof(e.job) = 'object'
          then e.job - '{kind,arguments,tenant,key,group,headers}'::text[] end as options
      from jsonb_array_elements(jobs) e(job) offset 0) b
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
          and b.options
            - '{run_at,delay,priority,max_attempts,unique_by,unique_states,unique_for,debounce,debounce_max}'::text[] = '{}'
          and "postrider".is_name_or_absent(b.options -> 'run_at', 100)
          and "postrider".is_name_or_absent(b.options -> 'delay', 100)
          and "postrider".is_name_or_absent(b.options -> 'priority', 100)
          and coalesce(jsonb_typeof(b.options -> 'max_attempts'), 'null') in ('number', 'null')
          and num_nonnulls(b.options ->> 'run_at', b.options ->> 'delay') < 2
          and coalesce(b.options ->> 'priority', 'normal') in ('high', 'normal', 'low', 'bulk')
          and coalesce((b.options ->> 'max_attempts')::integer, 1) between 1 and 1000
          and coalesce((b.options ->> 'delay')::interval, '0') between '0' and '366 days'
          and coalesce((b.options ->> 'run_at')::timestamptz,
            at + (b.options ->> 'delay')::interval, at)
            between at - interval '100 years' and at + interval '100 years')));
exception when data_exception or sqlstate 'PR002' then
  return false;
end
$_$;

CREATE FUNCTION postrider.as_children(jobs jsonb, tenant text) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
begin
  if jobs @? '$[*] ? (@.group.type() != "null" || @.unique_by.type() != "null")' then
    perform "postrider".refuse('PR002', 'jobs', 'jobs: a child cannot be unique, or join a group');
  elsif jsonb_path_exists(jobs, '$[*].tenant ? (@ != null && @ != "" && @ != $tenant)',
      jsonb_build_object('tenant', tenant)) then
    perform "postrider".refuse('PR002', 'tenant', 'tenant: a child has the tenant of its parent');
  elsif tenant = '' then
    return jobs;
  end if;

  return (
    select coalesce(jsonb_agg(e.job || jsonb_build_object('tenant', tenant) order by e.place), '[]')
    from jsonb_array_elements(jobs) with ordinality e(job, place));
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
    AS $$
declare
  holder record;
begin
  -- Autovacuum yields only to a session that has waited for `deadlock_timeout`.
  perform set_config('lock_timeout', case when exists (
      select from pg_locks l join pg_stat_activity a on a.pid = l.pid and a.usesysid is null
      where l.granted and l.relation = await_table.relation and l.mode = 'ShareUpdateExclusiveLock')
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
      and l.relation in (select t.relid from pg_partition_tree(await_table.relation) t
        union all select i.inhrelid from pg_inherits i where i.inhparent = await_table.relation
        union all select await_table.relation
        union all select '"postrider".watch'::regclass)
    order by a.xact_start limit 1;

  raise lock_not_available using
    message = format('the table %s is in use: its triggers could not be changed within 20 s',
      relation),
    detail = coalesce(case when holder.pid is not null then format(
      'Process %s (%s) has used it in a transaction%s.', holder.pid,
      concat_ws(', ', nullif(holder.application_name, ''), holder.usename),
      ' since ' || to_char(holder.xact_start, 'YYYY-MM-DD HH24:MI:SS')) end,
      'The table is in constant use.'),
    hint = 'Try again when the transactions that use it have ended.';
end
$$;

CREATE FUNCTION postrider.await_types(w postrider.job_step, deadline timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  wanted record;
begin
  -- In order, so that two waits cannot deadlock.
  for wanted in select * from "postrider".named_types(w) n order by n.type loop
    continue when exists (select from "postrider".awaited_type t
      where t.type = wanted.type and t.kept_until > deadline + interval '7 days');

    insert into "postrider".awaited_type as t (type, pattern, kept_until)
      values (wanted.type, wanted.pattern, deadline + interval '8 days')
      on conflict (type) do update set kept_until = greatest(t.kept_until, excluded.kept_until),
        -- Fan-outs may have stopped noting its events, or may do so before this commits.
        unread_seq = case when t.kept_until < now() + interval '1 day' then excluded.unread_seq
          else t.unread_seq end;
  end loop;
end
$$;

CREATE FUNCTION postrider.batch_parts(postrider.job_batch, chosen bigint[], size integer) RETURNS TABLE(id bigint, event_seq bigint, event_occurred_at timestamp with time zone, tenant text, batch_size smallint, batch postrider.job_batch)
    LANGUAGE sql STABLE
    AS $_$
  select p.ids[1], p.seqs[1], p.times[1],
    coalesce((select e.tenant::text from "postrider".event_at(p.seqs[1], p.times[1]) e), ''),
    nullif(p.jobs, 1)::smallint,
    case when p.jobs > 1 then (p.ids, p.seqs, p.times)::"postrider".job_batch end
  from (
    select count(*) as jobs, array_agg(m.id order by m.id) as ids,
      array_agg(m.seq order by m.id) as seqs, array_agg(m.at order by m.id) as times
    from unnest($1.ids, $1.seqs, $1.times) with ordinality m(id, seq, at, nth)
    group by case when m.id in (select unnest(chosen))
      then coalesce((m.nth + size - 2) / size, 0) end) p
$_$;

CREATE FUNCTION postrider.begin_cancelling(group_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group;
begin
  update "postrider".job_group u
    set cancelled_at = coalesce(u.cancelled_at, clock_timestamp()), cancel_from = 0
    where u.id = group_id returning u.* into g;
  insert into "postrider".group_call (group_id) values (g.id);
  perform "postrider".cancel_members(g);
end
$$;

CREATE FUNCTION postrider.begin_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, OUT result jsonb, OUT delay interval) RETURNS record
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select * from "postrider".open_wait(
    job_id, token, name, duration, type, subject, since, shift, null, false)
$$;

CREATE FUNCTION postrider.call_group() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  if tg_op <> 'DELETE' then
    insert into "postrider".group_call (group_id) values (new.id);
    return null;
  end if;

  insert into "postrider".group_call (job_id) values (old.id);
  if old.state = 'running' then
    perform "postrider".keep_child_output(old.id);
  end if;
  return null;
end
$$;

CREATE FUNCTION postrider.call_groups_of_jobs(after bigint) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  with ended as (
    delete from "postrider".group_call d
    where d.id = any(array(select c.id from "postrider".next_group_calls(1000, after) c
      where c.job_id is not null))
    returning d.id, d.job_id
  ), called as (
    insert into "postrider".group_call (group_id)
    select distinct m.group_id from ended e cross join lateral (
      select m.group_id from "postrider".group_member m
      where m.job_id = e.job_id and m.job_id > 0 offset 0) m
  )
  select array_agg(e.id) into ids from ended e;
  return ids;
end
$$;

CREATE FUNCTION postrider.call_waits(hashes bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  waiting bigint[] := array(
    select s.subject_hash from "postrider".job_step s
    where s.subject_hash = any(hashes) and s.finished_at is null
    order by s.subject_hash limit 1000);
begin
  if cardinality(waiting) = 1000 then
    waiting := waiting || array(
      select h.hash from unnest(hashes) h(hash)
      where h.hash > waiting[1000] and (select true from "postrider".job_step s
        where s.subject_hash = h.hash and s.finished_at is null limit 1));
  end if;

  insert into "postrider".wait_call (subject_hash) select distinct unnest(waiting);
end
$$;

CREATE FUNCTION postrider.can_resume_children(step postrider.job_step) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  resumed bigint := ("postrider".children_of(step)).id;
begin
  return step.kind is not distinct from 'children'
    and exists (
      select from "postrider".group_member m where m.group_id = resumed and m.error is not null)
    and not exists (
      select from "postrider".group_member m
      where m.group_id = resumed and m.place is not null and m.output is null
        and coalesce((select true from "postrider".job j where j.id = m.job_id), (
          select h.last_error is distinct from '[erased]' from "postrider".job_discarded h
          where h.id = m.job_id limit 1)) is not true);
end
$$;

CREATE FUNCTION postrider.cancel_children(w postrider.job_step) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group := "postrider".children_of(w);
begin
  if not g.is_detached and g.finished_at is null then
    perform "postrider".begin_cancelling(g.id);
  end if;
end
$$;

CREATE FUNCTION postrider.cancel_enqueued(job_id bigint, reason text) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
  c record;
begin
  select * into c from "postrider".cancel_unfinished(job_id, reason, clock_timestamp());
  update "postrider".lane l
    set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.id = c.lane_id and l.held = 'blocked' and l.held_job_id = job_id;
  return c.was;
end
$$;

CREATE FUNCTION postrider.cancel_group(name text, tenant text DEFAULT ''::text) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  g "postrider".job_group;
begin
  -- Waits for the transactions that are adding jobs, so that none of those is missed.
  select * into g from "postrider".job_group o
    where o.tenant = cancel_group.tenant and o.name = cancel_group.name for update;
  if not found then
    return 'not_found';
  -- A finished group has jobs again if they were retried.
  elsif g.finished_at is not null
      and "postrider".current_counts(g) @@ '$.total == $.completed + $.discarded + $.cancelled' then
    return 'already_finished';
  end if;

  perform "postrider".begin_cancelling(g.id);
  return 'cancelled';
end
$_$;

CREATE FUNCTION postrider.cancel_job(job_id bigint, tenant text DEFAULT ''::text, kind text DEFAULT NULL::text) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if not exists (select from "postrider".job_status(job_id, tenant, kind)) then
    return 'not_found';
  end if;
  return case "postrider".cancel_enqueued(job_id, 'cancelled by the application')
    when 'pending' then 'cancelled' when 'running' then 'asked_to_stop' else 'already_finished' end;
end
$$;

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
    cancelled_at timestamp with time zone,
    cancel_from bigint,
    is_detached boolean,
    CONSTRAINT a_closed_group_has_a_type CHECK (((closed_at IS NULL) = (type IS NULL)))
);

CREATE FUNCTION postrider.cancel_members(g postrider.job_group) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  members_max constant integer := 1000;
  reason text := case when starts_with(g.type, 'postrider.')
    then 'cancelled with its parent or group' else 'cancelled with its group' end;
  cancelled integer;
  member bigint;
  first_left bigint;
begin
  for member in
    select m.job_id from "postrider".group_member m
    where m.group_id = g.id and m.job_id >= g.cancel_from and not m.was_found
      and (select j.cancel_requested_at is null from "postrider".job j where j.id = m.job_id)
    order by m.job_id
  loop
    cancelled := coalesce(nullif(current_setting('postrider.cancelled', true), ''), '0');
    if cancelled >= members_max or pg_trigger_depth() > 8 then
      first_left := least(first_left, member);
      exit;
    end if;

    perform from "postrider".job j where j.id = member for update skip locked;
    if found then
      perform set_config('postrider.cancelled', (cancelled + 1)::text, true);
      perform "postrider".cancel_enqueued(member, reason);
    else
      first_left := least(first_left, member);
    end if;
  end loop;

  update "postrider".job_group u set cancel_from = first_left
    where u.id = g.id and u.cancel_from is distinct from first_left;
end
$$;

CREATE FUNCTION postrider.cancel_unfinished(job_id bigint, reason text, at timestamp with time zone) RETURNS TABLE(was text, lane_id bigint)
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job;
begin
  select * into g from "postrider".job j where j.id = job_id for no key update;
  if g.state = 'running' then
    update "postrider".job j set cancel_requested_at = coalesce(j.cancel_requested_at, now())
      where j.id = job_id;
    return query select 'running', null::bigint;
  elsif g.state = 'pending' then
    delete from "postrider".job j where j.id = job_id;
    return query
    with called as (
      insert into "postrider".lane_call (subscription_id, lane_id, due_at)
      select distinct j.subscription_id, j.lane_id, at
      from (select g.*) j
      where j.lane_id is not null
    ),

    kept as (
      insert into "postrider".job_history (
        id, event_seq, event_occurred_at, tenant,
        created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
        state, finished_at, last_error, output, session_id, started_at,
        attempt, extra_attempts, attempts_before, batch_size, batch)
      select j.id, j.event_seq, j.event_occurred_at, j.tenant,
        created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
        'cancelled', at, coalesce(j.last_error, reason), null, null, j.started_at,
        j.attempt, j.extra_attempts, j.attempts_before,
        case when false then j.batch_size end,
        case when false then j.batch end
      from (select g.*) j
    )
    select 'pending', g.lane_id;
  end if;
end
$$;

CREATE FUNCTION postrider.capture_id(kind text, relation regclass, mark text, last bigint) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
  select coalesce(min(u.id) filter (where u.relation = capture_id.relation
    and strpos(u.source, mark) > 0), greatest(max(u.id), last, 0) + 1)
  from "postrider".unlisted_triggers() u where u.kind = capture_id.kind
$$;

CREATE FUNCTION postrider.carry_job_context() RETURNS trigger
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  select j.idempotency_key, j.headers into new.idempotency_key, new.headers
  from "postrider".job j where j.id = new.id;
  return new;
end
$$;

CREATE FUNCTION postrider.check_adopt_finish(a postrider.adoption, relation regclass) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  reason text := case
    when a.mapping ->> 'layout' in ('wolverine', 'modulith')
      then 'its library sends from memory, and needs them to recover from a crash'
    when exists (select from pg_constraint c where c.confrelid = relation)
      then 'a foreign key refers to them'
    when exists (select from pg_trigger g
      where g.tgrelid = relation and g.tgtype & 8 > 0 and not g.tgisinternal)
      then 'the table has a delete trigger'
    when exists (select from pg_class c
        where c.relkind = 'r' and c.relreplident <> 'f'
          and pg_get_replica_identity_index(c.oid) is null
          and c.oid in (select relation union select t.relid from pg_partition_tree(relation) t))
      then 'the table has no primary key or replica identity' end;
begin
  if reason is not null then
    perform "postrider".refuse('PR002', 'table',
      format('the rows of %s cannot be deleted: %s', relation, reason),
      'Stop the old relay yourself. Inserts are forwarded until you run `postrider adopt undo`.');
  end if;
end
$$;

CREATE FUNCTION postrider.check_awaited_type(wanted text, pattern text) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  source_name text := substring(wanted from '^incoming[.]([A-Za-z0-9_-]+|[*]+)[.]');
begin
  if exists (select from "postrider".event_type t where t.type = wanted) then
    return;
  elsif pattern is not null then
    if exists (select from "postrider".event_type t where t.type ~ pattern) then
      return;
    end if;
  end if;

  -- The type of an incoming webhook is declared only with its first event.
  if exists (select from "postrider".source s
      where s.name = source_name or source_name like '*%'
        or wanted = 'incoming.**') then
    return;
  -- Without any source, `incoming` may be a prefix of the application's own.
  elsif (select s.undeclared_types from "postrider".setting s)
      and (source_name is null or not exists (select from "postrider".source)) then
    perform "postrider".check_undeclared(wanted, null) where pattern is null;
  elsif source_name not like '*%' then
    perform "postrider".refuse('PR001', 'type',
      format('type: %s names the source %s, which does not exist', wanted, source_name),
      'Check its name with `postrider sources list`. In a test, declare the type instead.');
  elsif pattern is not null then
    perform "postrider".refuse('PR001', 'type', format('type: %s matches no declared type', wanted),
      '`*` stands for one segment, and `**` for any number of them.');
  else
    perform "postrider".check_undeclared(wanted, null);
  end if;
end
$$;

CREATE FUNCTION postrider.check_backlog(type text, tenant text, seq bigint, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  near record;
begin
  if batch_position = 0 and pg_trigger_depth() > 0 then
    return;
  end if;

  for near in
    select l.* from "postrider".backlog_limit l
    where (l.scope = 'type' and l.name = type or l.scope = 'tenant' and l.name = tenant)
      and (l.is_refusing or seq - l.counted_seq >= least(l.backlog_max - l.backlog, 1000))
  loop
    if near.is_refusing and not "postrider".is_unmeasured(near.due_at) then
      perform "postrider".refuse('PR010', near.scope,
        format('%s: the backlog of %s reached its limit of %s', near.scope, near.name,
          near.backlog_max),
        'Try again once more events are delivered: see `postrider backpressure list`.',
        batch_position);
    elsif not "postrider".is_engine_running() then
      perform "postrider".count_new_events(near.scope, near.name, seq);
    end if;
  end loop;
end
$$;

CREATE FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  if body is null then
    perform "postrider".refuse('PR002', 'body', 'body: is required with content_type', null,
      batch_position);
  elsif data is distinct from '{}' then
    perform "postrider".refuse('PR002', 'data', 'data: an event has data or a body, not both', null,
      batch_position);
  end if;
  perform "postrider".check_text('content_type', content_type, 255, batch_position);
  if content_type !~ '^[^/]+/[^/]+$' then
    perform "postrider".refuse('PR002', 'content_type',
      format('content_type: %s is not a media type such as image/png', to_json(content_type)), null,
      batch_position);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_child_lanes(parent bigint, lanes bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  while parent is not null loop
    if (select j.lane_id = any(lanes) from "postrider".job j where j.id = parent) then
      perform "postrider".refuse('PR002', 'key',
        format('key: a child would be in order behind job %s, which waits for it', parent),
        'Give the child another key or kind.');
    end if;

    select s.job_id into parent from "postrider".job_step s
      where s.kind = 'children' and s.subject = (
        select g.name from "postrider".job_group g where g.id = (
          select m.group_id from "postrider".group_member m
          where m.job_id = parent and m.job_id > 0 limit 1));
  end loop;
end
$$;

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
    where k not in ('type', 'subject', 'data', 'body', 'content_type', 'key', 'tenant',
      'headers', 'id');
  if odd is not null then
    perform "postrider".refuse('PR002', 'events', 'unknown field: ' || odd, null, batch_position);
  end if;

  select f.key into odd from jsonb_each(event) f
    where f.key not in ('data', 'headers')
      and jsonb_typeof(f.value) not in ('string', 'null') limit 1;
  if odd is not null then
    perform "postrider".refuse('PR002', odd,
      format('%s: must be a string, not a JSON %s', odd, jsonb_typeof(event -> odd)), null,
      batch_position);
  end if;

  if not "postrider".is_uuid(event ->> 'id') then
    perform "postrider".refuse('PR002', 'id', format('id: %s is not a UUID', event -> 'id'), null,
      batch_position);
  end if;

  if event ->> 'body' ~* '[^0-9a-f]' or length(event ->> 'body') % 2 = 1 then
    perform "postrider".refuse('PR002', 'body', 'body: is not valid hex', null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_events(events jsonb) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  event jsonb;
  place integer;
  data jsonb;
  oldest timestamptz := clock_timestamp() - (select s.idempotency_window from "postrider".setting s);
  newest timestamptz := clock_timestamp() + interval '1 day';
  -- Most batches have one type. If it has neither a schema nor a limit, it is looked up once.
  usual jsonb := (
    select to_jsonb(t.type) from "postrider".event_type t
    where t.type = events -> 0 ->> 'type' and t.rules is null and not t.is_limited);
begin
  for event, place in
    select b.event, b.place
    from (
      select e.event, e.place, e.event -> 'type' as type, e.event -> 'subject' as subject,
        e.event -> 'key' as key, nullif(e.event -> 'tenant', '""') as tenant, e.event -> 'id' as id,
        coalesce(e.event -> 'data', '{}') as data, e.event -> 'headers' as headers
      from jsonb_array_elements(events) with ordinality e(event, place) offset 0) b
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
$$;

CREATE FUNCTION postrider.check_group(group_id bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group;
begin
  select * into g from "postrider".job_group o where o.id = group_id;
  if g.cancel_from is not null then
    select * into g from "postrider".job_group o where o.id = group_id for no key update skip locked;
    -- After its tenant's writes have switched, the other database goes on cancelling.
    perform "postrider".cancel_members(g) where found and not (
      "postrider".tenant_is_moving(g.tenant) and ("postrider".tenant_moving()).switched_at is not null);
    return 0;
  elsif g.closed_at is null or g.finished_at is not null then
    return null;
  end if;

  if not exists (select from "postrider".job j where j.id = g.awaited_job_id) then
    perform "postrider".try_finish_group(g);
    select * into g from "postrider".job_group o where o.id = group_id;
  end if;
  return case when g.finished_at is null then coalesce(g.awaited_job_id, 0) end;
end
$$;

CREATE FUNCTION postrider.check_group_tenant(closing postrider.job_group) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  meant text;
begin
  if closing.closed_at is not null
      or exists (select from "postrider".group_member m where m.group_id = closing.id) then
    return;
  end if;

  select g.tenant into meant from (
    select o.id, o.tenant from "postrider".job_group o
    where o.name = closing.name and o.name <> '' and o.finished_at is null and closing.tenant = ''
    union all
    select o.id, o.tenant from "postrider".job_group o
    where o.name = closing.name and o.name <> '' and o.finished_at is null
      and lower(btrim(o.tenant) collate "C") in ('', lower(btrim(closing.tenant) collate "C"))) g
  where g.id <> closing.id and (select true from "postrider".group_member m
    where m.group_id = g.id limit 1) limit 1;

  if found then
    perform "postrider".refuse('PR002', 'tenant',
      format('tenant: the jobs of the group %s have %s, not %s', to_json(closing.name),
        coalesce('the tenant ' || to_json(nullif(meant, '')), 'no tenant'),
        coalesce('the tenant ' || to_json(nullif(closing.tenant, '')), 'an empty one')),
      'Close the group with the tenant of its jobs. If you meant an empty group, '
      'give it another name.');
  end if;
end
$$;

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
      format('headers: take over %s bytes in total; the limit is 8192',
        pg_column_size(headers) / 2),
      null, batch_position);
  end if;

  for header in select h.key as name, h.value from jsonb_each(headers) h loop
    if header.name !~ '^[A-Za-z0-9!#$%&''*+.^_`|~-]{1,128}$' then
      perform "postrider".refuse('PR002', 'headers',
        format('headers: %s is not a valid header name', to_json(header.name)), null,
        batch_position);
    end if;

    if lower(header.name) = 'content-type' or lower(header.name) ~ '^(postrider-|webhook-|ce-)' then
      perform "postrider".refuse('PR002', 'headers', format('headers: %s is reserved', header.name),
        'Names that begin with postrider-, webhook- or ce-, and content-type, '
        'are set by Postrider.',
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
    AS $$
declare
  made_at timestamptz := "postrider".id_time(id::text);
begin
  if made_at is null then
    return;
  end if;
  if made_at < clock_timestamp() - (select s.idempotency_window from "postrider".setting s)
     or made_at > clock_timestamp() + interval '1 day' then
    perform "postrider".refuse('PR002', 'id',
      format('id: %s is a UUIDv7 dated %s', id, to_char(made_at at time zone 'UTC', 'YYYY-MM-DD')),
      'Consumers read the age of an event from its id. Use a new UUIDv7, '
      'or a UUID of another version.', batch_position);
  end if;
end
$$;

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
    where k not in ('kind', 'arguments', 'run_at', 'delay', 'priority', 'max_attempts',
      'tenant', 'key', 'unique_by', 'unique_states', 'unique_for', 'debounce', 'debounce_max',
      'group', 'headers');
  if odd is not null then
    perform "postrider".refuse('PR002', 'jobs', 'unknown field: ' || odd, null, batch_position);
  end if;

  select f.key into odd from jsonb_each(job) f
    where f.key <> 'arguments' and jsonb_typeof(f.value) not in ('null', case f.key
      when 'max_attempts' then 'number' when 'unique_by' then 'array'
      when 'unique_states' then 'array'
      when 'headers' then 'object' else 'string' end) limit 1;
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
      -- Keeps the cast's SQLSTATE, because callers may catch it.
      perform "postrider".refuse(sqlstate, odd,
        format('%s: %s is not %s', odd, left((job -> odd)::text, 100),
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

CREATE FUNCTION postrider.check_large_event(subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, bytes_max integer, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  bytes bigint := octet_length(body);
  is_expanded boolean;
begin
  -- An empty payload stands in for the real one.
  perform "postrider".checked_data(null, subject, case when body is null then '{}'
    else coalesce(data, '{}') end,
    key, tenant, headers, case when body is not null then bytea '' end, content_type,
    batch_position);

  if body is null and not "postrider".is_short(data) then
    select z.bytes, z.is_expanded into bytes, is_expanded from "postrider".json_size(data) z;
  end if;

  if is_expanded then
    perform "postrider".check_json('data', data, batch_position);
  elsif bytes > bytes_max and bytes > (select s.data_bytes_max from "postrider".setting s) then
    perform "postrider".refuse('PR003', 'data',
      format('data: is %s bytes long; the limit is %s', bytes, bytes_max), null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_selection(w postrider.job_step) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  problem text;
begin
  perform "postrider".check_awaited_type(t.type, t.pattern) from "postrider".named_types(w) t;
  if w.selection ? 'filter' then
    begin
      problem := "postrider".filter_verdict((w.selection ->> 'filter')::jsonpath, null);
    exception when syntax_error or data_exception or feature_not_supported then
      problem := sqlerrm;
    end;
    perform "postrider".refuse('PR002', 'filter', 'filter: ' || problem,
      'A filter is a JSON path, such as $.data.amount > 100.') where problem is not null;
  end if;
end
$_$;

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
    AS $$
  select "postrider".refuse('PR010', l.scope, 'the backlog is over half its limit')
  from "postrider".backlog_limit l
  where l.name = any (case l.scope when 'type' then array[type] else tenants end)
    and l.backlog + (
      select q.last_value from "postrider".event_seq q) - l.counted_seq > l.backlog_max / 2
$$;

CREATE FUNCTION postrider.check_span(field text, span interval, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if span < interval '0' or span > interval '366 days' then
    perform "postrider".refuse('PR002', field,
      format('%s: %s is out of range (0 to 1 year)', field, span), null, batch_position);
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
      format('type: %s is not a dotted name of letters, digits, _ and -',
        to_json(check_undeclared.type)),
      null, batch_position);
  end if;

  if check_undeclared.type ~ '^postrider(\.|$)' then
    perform "postrider".refuse('PR002', 'type',
      format('type: %s is reserved: only Postrider uses the prefix postrider.',
        check_undeclared.type),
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
  select * into declared from "postrider".event_type t where t.type = check_unfit.type;
  if not found then
    perform "postrider".check_undeclared(type, batch_position);
    return;
  elsif declared.rules is null or "postrider".data_fit(data, declared.broken, declared.texts) then
    -- The event is valid: its type has a backlog limit, or the relay has just declared it.
    return;
  end if;

  select format('data: %s must %s', case r ->> 'at' when '' then 'it' else r ->> 'at' end,
    r ->> 'must')
    into problem
    from jsonb_array_elements(declared.rules || coalesce(declared.texts, '[]')) r
    where case when r ? 'length' then not "postrider".texts_fit(data, jsonb_build_array(r))
      else jsonb_path_match(data, ('strict ' || (r ->> 'path'))::jsonpath, '{}', true) end
    limit 1;
  if problem is null then
    return;
  end if;

  if declared.schema_check = 'enforce'
      and (batch_position is distinct from 0 or pg_trigger_depth() = 0) then
    perform "postrider".refuse('PR002', 'data', problem,
      format('See the schema of %s: postrider types show %1$s', type), batch_position);
  end if;

  raise warning '%: %', type, problem;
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
      format('%s: the column %s is of type %s, which is not supported here', field, to_json(name),
        part.type),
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
      format('Events identify rows by primary key; run: alter table %s add primary key (...)',
        relation));
  end if;
end
$$;

CREATE FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  if starts_with(type, 'postrider.') then
    perform "postrider".check_undeclared(type, batch_position);
  end if;

  if ("postrider".is_name(subject, 1024) and "postrider".is_name(coalesce(key, subject), 1024)
      and (tenant = '' or "postrider".is_name(tenant, 255))) is not true then
    perform "postrider".check_text('subject', subject, 1024, batch_position);
    perform "postrider".check_text('key', coalesce(key, subject), 1024, batch_position);
    perform "postrider".check_text('tenant', tenant, 255, batch_position);
  end if;

  if body is not null or content_type is not null then
    perform "postrider".check_bytes(data, body, content_type, batch_position);
    perform "postrider".check_size('data', octet_length(body), batch_position);
  elsif data is null then
    perform "postrider".refuse('PR002', 'data', 'data: is missing',
      'JSON null is written ''null''::jsonb.', batch_position);
  elsif not "postrider".is_short(data) then
    perform "postrider".check_json('data', data, batch_position);
  end if;

  if not "postrider".is_trace_only(headers) then
    perform "postrider".check_headers(headers, batch_position);
  end if;

  return case when body is null then data end;
end
$$;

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

  if ((tenant = '' or "postrider".is_name(tenant, 255))
      and (key is null or "postrider".is_name(key, 1024)))
      is not true then
    perform "postrider".check_text('tenant', tenant, 255, batch_position);
    perform "postrider".check_text('key', key, 1024, batch_position);
  end if;

  if num_nonnulls(run_at, delay, debounce) > 1 then
    perform "postrider".refuse('PR002', 'run_at',
      'run_at: only one of run_at, delay and debounce is allowed', null, batch_position);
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
      format('priority: %s is not one of high, normal, low, bulk', to_json(priority)), null,
      batch_position);
  end if;

  if max_attempts not between 1 and 1000 then
    perform "postrider".refuse('PR002', 'max_attempts',
      'max_attempts: must be between 1 and 1000', null, batch_position);
  end if;

  if unique_by is null and num_nonnulls(unique_for, debounce, debounce_max) > 0
     or debounce is null and debounce_max is not null then
    perform "postrider".refuse('PR002', 'unique_by',
      'unique_by: is required with unique_for or debounce; debounce_max requires debounce', null,
      batch_position);
  end if;

  if unique_by is not null
      and (unique_states is null or array_position(unique_states, null) is not null
      or not unique_states <@ '{pending,running,completed,discarded,cancelled}'::text[]
      or cardinality(unique_states) = 0) then
    perform "postrider".refuse('PR002', 'unique_states',
      'unique_states: must be one or more of pending, running, completed, discarded, cancelled',
      null, batch_position);
  end if;

  return due;
end
$$;

CREATE FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
declare
  w jsonb := jsonb_strip_nulls(jsonb_build_object('tenant', coalesce(tenant, ''),
    'subject', subject, 'delete', deletes));
  live text;
begin
  if num_nonnulls(tenant, subject, payload) = 0 then
    perform "postrider".refuse('PR002', 'subject', 'a tenant, subject or payload is required');
  end if;

  perform "postrider".check_text('tenant', nullif(tenant, ''), 255, null) where tenant is not null;
  perform "postrider".check_text('subject', subject, 1024, null) where subject is not null;
  if jsonb_typeof(payload) <> 'object' or pg_column_size(payload) > 8192
     or not payload @? 'strict $.** ? (@.type() == "number" || @.type() == "string" && @ != "")'
  then
    perform "postrider".refuse('PR002', 'payload',
      'payload: must be a JSON object of up to 8 kB with an identifying value, '
      'such as {"customer_id": 7}');
  end if;

  select string_agg(s.name, ', ' order by s.name) into live from "postrider".subscription s
    where deletes and subject is null and payload is null and s.tenant = checked_selection.tenant
      and s.deleted_at is null;
  if live is not null then
    perform "postrider".refuse('PR002', 'tenant', 'tenant: still has subscriptions: ' || live,
      'Delete each with `postrider subscriptions delete NAME`.');
  end if;

  return case when payload is null then w else w || jsonb_build_object('payload', payload) end;
end
$_$;

CREATE FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  if all_tenants and (tenant is not null or num_nonnulls(subject, payload) = 0) then
    perform "postrider".refuse('PR002', 'all_tenants',
      'all_tenants: needs a subject or payload, and no tenant');
  end if;
  return "postrider".checked_selection(tenant, subject, payload, deletes) - case when all_tenants
    then 'tenant' else '' end;
end
$$;

CREATE FUNCTION postrider.children_of(w postrider.job_step) RETURNS postrider.job_group
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return (select g from "postrider".job_group g where g.tenant = w.tenant and g.name = w.subject);
end
$$;

CREATE FUNCTION postrider.children_results(job_id bigint, name text, first_place integer) RETURNS SETOF text
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  w "postrider".job_step;
  collected bigint;
  child record;
  result text;
  bytes integer := 0;
begin
  select * into w from "postrider".job_step s
    where s.job_id = children_results.job_id and s.name = children_results.name
      and s.kind = 'children' and s.finished_at is not null;
  if not found then
    perform "postrider".refuse('PR002', 'name', 'name: no finished step of this name has children');
  end if;

  collected := ("postrider".children_of(w)).id;
  for child in
    select m.* from generate_series(
      (select first_place), least(first_place + 1000, (w.output -> 'total')::integer) - 1) p(place)
    left join lateral (
      select * from "postrider".group_member m
      -- As a range, so that no plan reads the whole group by its primary key.
      where (m.group_id, m.place) >= (collected, p.place) and m.place is not null
      order by m.group_id, m.place limit 1) m on m.group_id = collected and m.place = p.place
  loop
    result := case when child.error is null and child.output is not null
      then jsonb_build_object('job_id', child.job_id, 'output', child.output)
      else jsonb_build_object(
        'job_id', coalesce(child.job_id, 0), 'error', coalesce(child.error, '[erased]')) end;
    return next result;

    bytes := bytes + octet_length(result);
    exit when bytes > 1048576;
  end loop;
end
$$;

CREATE FUNCTION postrider.citus_check_capture(relation regclass, is_watch boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if to_regclass('pg_catalog.pg_dist_partition') is null then
    return;
  elsif exists (select from pg_dist_partition p where p.logicalrelid = relation) then
    perform "postrider".refuse('PR002', 'table', format('table: %s is distributed by Citus', relation),
      'Run `postrider citus install`, and call record in the transactions that write to it; '
      'see docs/operating/citus.md.');
  elsif is_watch and "postrider".citus_router() is not null then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s cannot be watched, because Citus routes events', relation),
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
        || case when in_use is null then ' distributed by a column'
          else ' colocated with the tables that route events' end,
      'Distribute your tables by their tenant, with create_distributed_table.');
  elsif cardinality(tables) > 1 then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s are not colocated', array_to_string(tables[:5], ', ')),
      'Name one that is distributed by tenant, with --table.');
  elsif exists (select from pg_dist_shard s join pg_dist_placement p using (shardid)
      join pg_dist_node n using (groupid)
      where s.logicalrelid = tables[1] and n.noderole = 'primary'
      group by s.shardid having count(*) > 1 or bool_or(n.groupid = 0 or not n.metadatasynced)) then
    perform "postrider".refuse('PR002', 'table',
      format('table: each shard of %s must be on one worker that has metadata', tables[1]),
      'Use citus_drain_node on the coordinator, start_metadata_sync_to_all_nodes, '
      'and a replication factor of 1.');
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
      where o.classid = 'pg_proc'::regclass and o.objid = "postrider".citus_router()
        and o.force_delegation) then
    return;
  end if;

  drop function if exists "postrider".citus_call;
  execute format('create function %s.citus_call(tenant %s, call text) returns jsonb language plpgsql
      set search_path = pg_catalog, pg_temp as %L', '"postrider"',
    (select a.atttypid::regtype from pg_dist_partition p
      join pg_attribute a on a.attrelid = p.logicalrelid
      where p.logicalrelid = relation
        and a.attname = column_to_column_name(p.logicalrelid, p.partkey)),
    format('begin return %s.citus_run($1::text, $2); end', '"postrider"'));

  perform create_distributed_function("postrider".citus_router(), '$1', relation::text,
    force_delegation => true);
end
$_$;

CREATE FUNCTION postrider.citus_faults() RETURNS TABLE(fault text, name text)
    LANGUAGE plpgsql
    AS $$
begin
  if not "postrider".citus_is_coordinator() then
    return;
  elsif (select p.prosecdef from pg_proc p
      where p.oid = '"postrider".record_many(jsonb)'::regprocedure) then
    return query select distinct 'citus', s.logicalrelid::text
      from pg_dist_shard s join pg_dist_placement p using (shardid) where p.groupid <> 0
      order by 2 limit 5;
  elsif not exists (select from "postrider".fleet_process p where p.expires_at > now()) then
    return query select distinct 'citus_unserved', 'node-' || n.groupid from pg_dist_node n
      where n.groupid <> 0 order by 2 limit 5;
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
  grant execute on function "postrider".citus_call, "postrider".citus_router,
    "postrider".citus_is_coordinator,
    "postrider".citus_shard, "postrider".citus_run, "postrider".citus_send,
    "postrider".citus_send_many to public;

  for routed in
    select p.oid, t.name, t.body,
      case when t.name like '%many' then format('citus_send_many(%L, $1)', t.name) else (
        -- During a migration, a node's `enqueue` may still lack `headers`, so they are sent only if
        -- given.
        select format('citus_send(tenant, concat(format(''%I(%s'', %s), %s, '')''))', t.name,
          string_agg('%L', ', '), string_agg('$' || n, ', '),
          case t.name when 'enqueue' then ''', headers => '' || quote_literal($15)' else 'null' end)
        from generate_series(1, p.pronargs - (t.name = 'enqueue')::integer) n) end as call
    from (values
      ('record', 'return %s ->> 0'), ('lock_key', 'return %s ->> 0'),
        ('cancel_job', 'return %s ->> 0'),
      ('close_group', 'perform %s'), ('cancel_group', 'return %s ->> 0'),
      ('enqueue',
        'select * into job_id, result from jsonb_to_recordset(%s) r(job_id bigint, result text)'),
      ('record_many', 'return array(select (r.answer ->> 0)::uuid from %s r order by r.place)'),
      ('enqueue_many',
        'return query select r.place, (r.answer ->> ''job_id'')::bigint, '
        'r.answer ->> ''result'' from %s r order by 1'),
      ('job_status', 'return query select * from jsonb_to_recordset(%s) r%s'),
      ('group_status', 'return query select * from jsonb_to_recordset(%s) r%s')) t(name, body)
    join pg_proc p on p.proname = t.name and p.pronamespace = '"postrider"'::regnamespace
    where "postrider".citus_is_coordinator()
  loop
    execute format('create or replace function %s.%I(%s) returns %s language plpgsql
        set search_path = pg_catalog, pg_temp set datestyle = iso set intervalstyle = iso_8601 as %L',
      '"postrider"', routed.name, pg_get_function_arguments(routed.oid),
      pg_get_function_result(routed.oid),
      format('begin ' || routed.body || '; end', '"postrider"' || '.' || routed.call,
        ltrim(pg_get_function_result(routed.oid), 'TABLE')));
  end loop;
end
$_$;

CREATE FUNCTION postrider.citus_router() RETURNS regprocedure
    LANGUAGE sql STABLE
    AS $$
  select p.oid::regprocedure from pg_proc p
  where p.proname = 'citus_call' and p.pronamespace = '"postrider"'::regnamespace
$$;

CREATE FUNCTION postrider.citus_run(tenant text, call text, OUT answer jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  shard bigint := "postrider".citus_shard(tenant);
begin
  if "postrider".citus_is_coordinator() then
    raise object_not_in_prerequisite_state
      using message = 'Citus did not send the call to the node of its tenant',
      hint
        = 'Call the function in a statement of its own. If that fails too, '
          'run `postrider citus install`.';
  elsif not exists (select from pg_dist_placement p join pg_dist_local_group g using (groupid)
      where p.shardid = shard) then
    raise serialization_failure using message = 'the tenant has moved to another node',
      hint = 'Repeat the transaction.';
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
  if (case jsonb_typeof(batch) when 'array' then jsonb_array_length(batch) > 10000
      else true end) then
    raise exception using errcode = 'PR002', constraint = 'PR002', column = field,
      message = field || ': must be an array of at most 10000 objects';
  end if;

  for part in
    with element as (
      select e.*, coalesce(e.value ->> 'tenant', '') as tenant
      from jsonb_array_elements(batch) with ordinality e(value, nth)
    ), routed as materialized (
      select e.tenant, "postrider".citus_shard(e.tenant) as shard from element e group by e.tenant
    )
    select min(r.tenant) as tenant, jsonb_agg(e.value order by e.nth) as elements,
      array_agg(e.nth order by e.nth) as places
    from element e join routed r using (tenant) group by r.shard order by r.shard
  loop
    answers := "postrider".citus_send(part.tenant, format('%I(%L)', function, part.elements));
    return query select part.places[a.nth]::integer, a.value
      from jsonb_array_elements(case field when 'events' then answers -> 0
        else answers end) with ordinality a(value, nth);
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
    where p.colocationid = (select o.colocationid from pg_dist_object o
      where o.classid = 'pg_proc'::regclass and o.objid = router)
    order by s.shardid limit 1);
begin
  if relation is null then
    raise object_not_in_prerequisite_state
      using message = 'the tables by which events were routed are gone',
      hint = 'Run `postrider citus install`.';
  end if;
  select format_type(t.oid, -1) as name, t.typcategory = 'S' as is_text into type
    from pg_proc p join pg_type t on t.oid = p.proargtypes[0] where p.oid = router;
  if tenant = '' and not type.is_text then
    return null;
  end if;
  execute format('select worker_hash($1::%s)', type.name) into hash using tenant;
  return (select s.shardid from pg_dist_shard s where s.logicalrelid = relation
    and case when s.logicalrelid = relation
      then hash between s.shardminvalue::integer and s.shardmaxvalue::integer end);
end
$_$;

CREATE FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  known bytea;
begin
  perform "postrider".check_id_time(id, batch_position);
  loop
    insert into "postrider".record_key as k (id, content_hash, seq, occurred_at)
      values (claim_record_key.id, hash, claim_record_key.seq, claim_record_key.occurred_at)
      on conflict do nothing;
    if found then
      return true;
    end if;
    select k.content_hash into known from "postrider".record_key k where k.id = claim_record_key.id;
    exit when found;
    -- The row was deleted between the two statements, so the id is free again.
  end loop;

  if known = hash then
    return false;
  end if;

  perform "postrider".refuse('PR004', 'id',
    format('id: %s was already recorded with different content', id),
    'An id identifies one event; use a new id for a new event.', batch_position);
end
$$;

CREATE FUNCTION postrider.claim_unique_job(kind_id integer, kind text, identity jsonb, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  hash bytea := "postrider".unique_hash(to_jsonb(kind_id), identity);
  portable bytea := "postrider".unique_hash(to_jsonb(kind), identity);
  has_arrivals boolean := exists (select from "postrider".tenant_move m where m.is_target);
  standing bigint;
begin
  if has_arrivals then
    perform "postrider".adopt_unique_key(hash, portable);
  end if;
  standing := "postrider".claim_unique_key(hash, new_job, states, unique_for, at, will_change,
    portable, hashtextextended(identity ->> 0, 0));

  if has_arrivals and ("postrider".tenant_moving()).is_target
      and "postrider".tenant_is_moving(identity ->> 0) then
    insert into "postrider".tenant_move_claim
      select new_job, portable, states, unique_for, will_change where standing is null;
    update "postrider".tenant_move_claim c set replaces = true
      where c.job_id = standing and will_change;
  end if;
  return standing;
end
$$;

CREATE FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean, portable_hash bytea, tenant_hash bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  holder "postrider".unique_key%rowtype;
  standing bigint;
  found_state text;
  was_locked boolean;
  -- A finished job counts as a duplicate until this time, even if its history is deleted.
  lasts_until timestamptz := case when states && '{completed,discarded,cancelled}'
    then at + unique_for end;
begin
  loop
    was_locked := 'running' = any(states);
    insert into "postrider".unique_key as u (hash, job_id, enqueued_at, looked_at, kept_until,
      portable_hash, tenant_hash)
      values (claim_unique_key.hash, new_job, at, at, lasts_until, claim_unique_key.portable_hash,
        claim_unique_key.tenant_hash) on conflict do nothing;
    if found then
      return null;
    end if;

    select u.* into holder from "postrider".unique_key u where u.hash = claim_unique_key.hash;
    -- The key may have been deleted between the two statements, in which case it is free again.
    continue when not found;

    if unique_for is null or holder.enqueued_at > at - unique_for then
      if not 'running' = any(states) then
        if will_change then
          perform from "postrider".job j
            where j.id = holder.job_id and j.state = 'pending' for no key update;
        else
          perform from "postrider".job j where j.id = holder.job_id and j.state = 'pending' for share;
        end if;
        was_locked := found;
      end if;

      select coalesce(
          (select "postrider".unique_state(j.id, j.state) from "postrider".job j
            where j.id = holder.job_id),
          (select h.state::text from "postrider".job_history h where h.id = holder.job_id limit 1),
          -- Retention deleted the history, and recorded any final state other than completed.
          holder.ended_as::text, case when holder.kept_until > at then 'completed' end)
        into found_state;

      -- The job became pending after the attempt to lock it: try again.
      continue when found_state = 'pending' and not was_locked;
      if found_state = any(states) then
        return holder.job_id;
      end if;
    end if;

    if holder.earlier_job_ids is not null then
      standing := "postrider".standing_earlier(holder.earlier_job_ids, states, at - unique_for,
        will_change);
      if standing is not null then
        return standing;
      end if;
    end if;

    update "postrider".unique_key u
      set job_id = new_job, enqueued_at = at, looked_at = at, kept_until = lasts_until,
        portable_hash = claim_unique_key.portable_hash, tenant_hash = claim_unique_key.tenant_hash,
        ended_as = null, earlier_job_ids = nullif(array(
          select j.id from "postrider".job j where j.id = any(u.earlier_job_ids || u.job_id)
          order by j.id desc limit 100), '{}')
      where u.hash = claim_unique_key.hash and u.job_id = holder.job_id;
    if found then
      return null;
    end if;
  end loop;
end
$$;

CREATE FUNCTION postrider.claimed_jobs(row_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STRICT
    AS $$
begin
  perform "postrider".keep_batches_whole(true);
  return "postrider".jobs_of_rows(row_ids);
end
$$;

CREATE FUNCTION postrider.clear_child_results(ids bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
  update "postrider".group_member m
  set error = null, output = case when m.output = 'null' then m.output end
  where m.job_id = any(ids) and m.job_id > 0 and (m.error is not null or m.output <> 'null')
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
  foreach name in array array['owed', 'fanout_failure', 'fanout', 'endpoint_fanout',
      'replay_job', 'replay',
    'job', 'job_history', 'job_attempt', 'lease', 'lane_call', 'lane', 'unique_key', 'record_key',
    'request_key', 'inbox', 'periodic', 'alert', 'event', 'job_step', 'wait_feed', 'wait_call',
    'listed_event', 'job_group', 'group_member', 'group_call', 'source_outcome', 'watch_snapshot',
    'subscription_sample']
  loop
    execute format('delete from %s.%I', '"postrider"', name);
  end loop;
  perform "postrider".keep_batches_whole(false);
end
$$;

CREATE FUNCTION postrider.close_erasure(id bigint, deletes boolean, actor text, via text) RETURNS bigint
    LANGUAGE sql
    AS $$
  with closed as (delete from "postrider".erasure e where e.id = close_erasure.id returning e.*)
  insert into "postrider".audit as a (at, actor, via, action, target)
  select clock_timestamp(), close_erasure.actor, close_erasure.via, 'data.erase',
    format('erasure %s%s %s events: %s (%s skipped), jobs: %s (%s cancelled)', c.id,
      ' (' || c.reference || ')', case when deletes then 'deleted' else 'cleared' end,
      c.counts -> 'events', c.counts -> 'skipped_events',
      c.counts -> 'jobs', c.counts -> 'cancelled_jobs')
    || concat(', endpoints: ' || nullif(c.counts ->> 'endpoints', '0'),
      ', other rows: ' || nullif(c.counts ->> 'other_rows', '0'))
  from closed c returning a.id
$$;

CREATE FUNCTION postrider.close_group(name text, type text, tenant text DEFAULT ''::text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  held "postrider".job_group := "postrider".hold_group(tenant, name);
begin
  perform "postrider".check_undeclared(type, null) where starts_with(type, 'postrider.');
  perform "postrider".check_unfit(type, '{"total": 1, "completed": 1, "discarded": 0, "cancelled": 0}',
    null);
  perform "postrider".check_group_tenant(held);
  update "postrider".job_group g set closed_at = clock_timestamp(), type = close_group.type
    where g.id = held.id and g.closed_at is null;
  select * into held from "postrider".job_group g where g.id = held.id;
  if held.type <> type then
    perform "postrider".refuse('PR002', 'type',
      format('type: the group was closed with the type %s', held.type));
  end if;
end
$$;

CREATE FUNCTION postrider.collect_children(w postrider.job_step) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  collected bigint := ("postrider".children_of(w)).id;
begin
  if collected is null then
    return '{"total": 1, "failed": 1}';
  end if;

  update "postrider".group_member m set error = null
    where m.group_id = collected and m.error is not null and m.output is not null;
  return (
    select jsonb_build_object('total', count(*),
      'failed', count(*) filter (where m.error is not null or m.output is null))
    from "postrider".group_member m where m.group_id = collected and m.place is not null);
end
$$;

CREATE FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb DEFAULT NULL::jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if output is not null and not "postrider".is_short(output)
      and ("postrider".json_size(output)).is_expanded then
    perform "postrider".refuse('PR003', 'output',
      'output: the exponents of its numbers make it too long',
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.');
  end if;
  if "postrider".complete_rows(array[job_id], token, output, false) = 1 then
    return;
  end if;
  perform "postrider".split_whole(job_id, token);
  if "postrider".complete_rows(array[job_id], token, output, false) = 0 then
    perform "postrider".refuse_stale(job_id, token);
  end if;
end
$$;

CREATE FUNCTION postrider.complete_many(job_ids bigint[], token bigint) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  lost bigint;
begin
  if job_ids is null or cardinality(job_ids) > 1000 then
    perform "postrider".refuse('PR002', 'job_ids', 'job_ids: must be an array of at most 1000 ids');
  end if;
  perform "postrider".split_off(job_ids, array_fill(token, array[cardinality(job_ids)]), true, true);
  lost := (select count(distinct id) from unnest(job_ids) id)
    - "postrider".complete_rows(job_ids, token, null, true);
  perform "postrider".keep_batches_whole(false);
  if lost > 0 then
    perform "postrider".refuse('PR005', 'token',
      format('%s of the jobs are no longer held under token %s', lost, token),
      'Their lease was lost; another worker has the jobs or has settled them. Roll back.');
  end if;
end
$$;

CREATE FUNCTION postrider.complete_rows(ids bigint[], token bigint, output jsonb, batches boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  jobs bigint;
begin
  with gone as (
    delete from "postrider".job j
    where j.id = any((select ids)::bigint[]) and j.lease_token = complete_rows.token
      and (batches or j.batch_size is null)
    returning j.*, "postrider".count_batch(j.batch_size)
  ), kept as (
    insert into "postrider".job_history (
      id, event_seq, event_occurred_at, tenant,
      created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
      state, finished_at, last_error, output, session_id, started_at,
      attempt, extra_attempts, attempts_before, batch_size, batch)
    select j.id, j.event_seq, j.event_occurred_at, j.tenant,
      created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
      'completed', clock_timestamp(), j.last_error, complete_rows.output, (select l.session_id from "postrider".lease l where l.token = complete_rows.token), j.started_at,
      j.attempt, j.extra_attempts, null,
      case when true then j.batch_size end,
      case when true then j.batch end
    from gone j
  )
  select coalesce(sum(coalesce(g.batch_size, 1)), 0) into jobs from gone g;

  return jobs;
end
$$;

CREATE FUNCTION postrider.content_hash(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
  select sha256(convert_to(jsonb_build_array(type, subject, data, encode(body, 'base64'),
    content_type, coalesce(key, subject), tenant,
    nullif(headers - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'))
$$;

CREATE FUNCTION postrider.continue_children(job_id bigint, token bigint, name text, has_retried boolean, shift interval, OUT result jsonb, OUT delay interval, OUT group_to_retry bigint) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  at timestamptz := clock_timestamp() + shift;
  w "postrider".job_step;
  resumed bigint;
begin
  perform "postrider".hold_job(job_id, token);
  select * into strict w from "postrider".job_step s
    where s.job_id = continue_children.job_id and s.name = continue_children.name;
  resumed := ("postrider".children_of(w)).id;

  -- The step has no hash if its job has ended since, or if `reopen_children` has taken it.
  if w.subject_hash is null and resumed is not null then
    update "postrider".job_group g
      set cancelled_at = null, cancel_from = null, finished_at = null, counts = null,
        awaited_job_id = null, closed_at = clock_timestamp()
      where g.id = resumed;
    if not has_retried then
      -- A child that has not stopped yet would otherwise end as cancelled after the retries.
      update "postrider".job u set cancel_requested_at = null where u.id = any(array(
        select j.id from "postrider".job j
        where j.cancel_requested_at is not null and (
          select true from "postrider".group_member m where m.group_id = resumed and m.job_id = j.id)
        for no key update skip locked));
      group_to_retry := resumed;
      return;
    end if;
  end if;

  update "postrider".job_step s
    set subject_hash = "postrider".wait_hash(s), due_at = at + interval '365 days'
    where s.job_id = w.job_id and s.name = w.name returning s.* into w;
  select c.result, c.delay into result, delay from "postrider".continue_wait(w, token, at) c;
end
$$;

CREATE FUNCTION postrider.continue_wait(w postrider.job_step, token bigint, at timestamp with time zone, OUT result jsonb, OUT delay interval) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  judged record := "postrider".judge_wait(w, at, 2000);
begin
  w := judged.w;
  if judged.verdict = 'over' then
    w.lease_token := token;
    result := "postrider".finish_wait(w, judged.event);
    return;
  elsif judged.passed > 0 then
    perform "postrider".keep_search_position(w);
  end if;

  delay := case when w.due_at > at then w.due_at - at else interval '1 hour' end;
  insert into "postrider".wait_call (subject_hash, first_job_id, last_job_id)
    select w.subject_hash, w.job_id, w.job_id where w.type is not null;
end
$$;

CREATE FUNCTION postrider.copied_event(s postrider.job_step) RETURNS jsonb
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when (s.kind is null and s.type is not null and s.output is not null) then s.output end
$$;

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
      '"postrider"', part.name) using after, up_to, part.day::timestamptz,
        (part.day + 1)::timestamptz;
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
  select * into progress from "postrider".day_inventory i where i.day = copy_retained.day;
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

  execute format(
    'select max(seq) from (select seq from %s where seq > $1 order by seq limit 20000) e',
    events) into up_to using progress.copied_to;
  if up_to is null then
    return 'copied';
  end if;

  execute format('with copied as (
        insert into %1$s_kept select * from %1$s where seq > $1 and seq <= $2 and type = any($3)
        returning seq)
      select array_agg(seq) from copied', events) into copied
    using progress.copied_to, up_to, retained;

  perform "postrider".copy_fanouts(day, copied);
  update "postrider".day_inventory i set copied_to = up_to where i.day = copy_retained.day;
  return 'more';
end
$_$;

CREATE FUNCTION postrider.count_batch(size smallint) RETURNS smallint
    LANGUAGE plpgsql STRICT SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  perform setval('"postrider".batched_count',
    nextval('"postrider".batched_count') + size - 2);
  return size;
end
$$;

CREATE FUNCTION postrider.count_group(group_id bigint) RETURNS jsonb
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return (
    select jsonb_build_object('total', count(*),
      'completed', count(*) filter (where m.state is null),
      'discarded', count(*) filter (where m.state = 'discarded'), 'cancelled',
      count(*) filter (where m.state = 'cancelled'))
    from (
      select coalesce((select j.state from "postrider".job j where j.id = m.job_id), m.ended_as,
        -- A job that existed before it joined may have ended before it was seen to be a member.
        case when m.was_found then (select h.state from "postrider".job_discarded h
          where h.id = m.job_id limit 1) end) as state
      from "postrider".group_member m where m.group_id = count_group.group_id offset 0) m);
end
$$;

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
    where l.scope = count_new_events.scope and l.name = count_new_events.name
      and l.counted_seq < seq for no key update skip locked;
  if not found then
    return;
  end if;

  -- Planned for each call, so that only recent partitions are locked.
  execute format(
    'select $1 + count(*) filter (where e.name = $5), case count(*) when 1000 then max(e.seq) else $3 end
      from (select e.seq, e.%I as name from %s.event e
        where e.seq > $2 and e.seq <= $3 and e.occurred_at >= $4 order by e.seq limit 1000) e',
          scope, '"postrider"')
    into total, up_to using known.backlog, known.counted_seq, seq,
      known.measured_at - interval '1 hour', name;

  total := total + (up_to = seq)::integer;
  update "postrider".backlog_limit l
    set backlog = total, counted_seq = up_to, is_refusing = l.is_refusing or total >= l.backlog_max
    where l.scope = count_new_events.scope and l.name = count_new_events.name;
end
$_$;

CREATE FUNCTION postrider.counts_since(w postrider.job_step) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  select greatest(w.since,
    now() - "postrider".retention_of(case when w.selection is null then w.type else '**' end))
$$;

CREATE FUNCTION postrider.current_counts(g postrider.job_group) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $_$
  select case when g.counts @@ '$.total == $.completed' then g.counts
    else "postrider".count_group(g.id) end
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

CREATE FUNCTION postrider.data_for_filters(data jsonb, filters jsonpath[]) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  paths text := array_to_string(filters, ' ');
  -- A printed path quotes every name as a JSON string.
  quoted constant text := '"(?:[^"\\]|\\.)*"';
  names text[] := array(select distinct m[1]::jsonb #>> '{}'
    from regexp_matches(paths, quoted, 'g') m);
begin
  if regexp_replace(paths, quoted, '', 'g') ~ '\.\*|keyvalue' then
    return data;
  elsif not 'data' = any(names) then
    return null;
  end if;

  -- A stored value would be decompressed again for each name.
  data := data #> '{}';
  if jsonb_typeof(data) <> 'object' then
    return data;
  end if;
  return (select coalesce(jsonb_object_agg(n.name, data -> n.name), '{}') from unnest(names) n(name)
    where data ? n.name);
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
  update "postrider".day_inventory i set copying = null, copied_to = null, owed = null
    where i.day = discard_copy.day;
end
$_$;

CREATE FUNCTION postrider.discard_headers(job_id bigint, handled_by text, error text) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$
begin
  -- The error of a call with several jobs may quote the others, whose erasure would not find it.
  if exists (select from "postrider".job_attempt a
      where a.job_id = discard_headers.job_id and a.error = discard_headers.error
        and a.report -> 'neighbours' <> jsonb_build_array(array[a.job_id, a.job_id])) then
    error := 'failed in a call with other jobs; see the job for its error';
  end if;

  return jsonb_build_object(
    'postrider-discarded-job', job_id::text,
    'postrider-discarded-from', handled_by,
    'postrider-error', btrim(regexp_replace(
      left(split_part(error, E'\n', 1), 500), E'[\\u0001-\\u001f\\u007f-\\u009f]', ' ', 'g')),
    'postrider-finished-steps', to_json(array(
      select n.name from (
        select s.name, sum(octet_length(to_json(to_json(s.name)::text)::text))
          over (order by s.finished_at, s.name) as bytes
        from "postrider".job_step s
        where s.job_id = discard_headers.job_id and s.name <> '' and s.finished_at is not null
          and (s.kind is null or coalesce(s.failures, 0) = 0)) n
      where n.bytes <= 5000 order by n.bytes))::text);
end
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

  staying := array(select e.seq from "postrider".event_default e
    where e.occurred_at::date <> all(days) limit 15001);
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

CREATE FUNCTION postrider.end_run(job_id bigint, token bigint, begun text[], forgives text, starts_over boolean, OUT unfinished text[], OUT forgiven integer) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  select case
      when forgives in ('all', 'earlier') or forgives = 'if_progress' and (j.attempt - 1 > coalesce(j.attempts_before, 0)
        and (
          select true
          from "postrider".job_step x
          where x.job_id = j.id and x.lease_token = j.lease_token
          limit 1) is not null)
      then j.attempt - (forgives <> 'all')::integer - coalesce(j.attempts_before, 0) else 0 end
    into forgiven
    from "postrider".job j where j.id = end_run.job_id and j.lease_token = token for no key update;
  if not found then
    perform "postrider".refuse_stale(job_id, token);
  elsif forgiven > 0 then
    update "postrider".job j
      set attempts_before = coalesce(j.attempts_before, 0) + forgiven,
        extra_attempts = least(j.extra_attempts::bigint + forgiven, 2147483647)
      where j.id = end_run.job_id;
  end if;

  -- A check that has failed is repeated after the backoff, and not after each event.
  update "postrider".job_step s set subject_hash = null
    where s.job_id = end_run.job_id and s.name = any(begun) and s.kind = 'condition';

  unfinished := array(
    select b.name from unnest(begun) b(name)
    where (select s.finished_at is not null and s.kind is distinct from 'failure'
      from "postrider".job_step s where s.job_id = end_run.job_id and s.name = b.name) is not true
    limit 10);
  perform "postrider".forget_failures(job_id) where starts_over;
end
$$;

CREATE FUNCTION postrider.enqueue(kind text, arguments jsonb DEFAULT '{}'::jsonb, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, delay interval DEFAULT NULL::interval, priority text DEFAULT NULL::text, max_attempts integer DEFAULT NULL::integer, tenant text DEFAULT ''::text, key text DEFAULT NULL::text, unique_by text[] DEFAULT NULL::text[], unique_states text[] DEFAULT '{pending}'::text[], unique_for interval DEFAULT NULL::interval, debounce interval DEFAULT NULL::interval, debounce_max interval DEFAULT NULL::interval, batch_position integer DEFAULT NULL::integer, headers jsonb DEFAULT NULL::jsonb, OUT job_id bigint, OUT result text) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  found_kind record;
  standing bigint;
  at timestamptz := clock_timestamp();
  due timestamptz := at;
  lane bigint;
  new_idempotency_key uuid;
begin
  select s.id, s.priority, s.max_attempts, s.lane_by, s.lane_on_failure into found_kind
    from "postrider".subscription s
    where s.name = kind and s.source = 'enqueue' and s.deleted_at is null
      and not "postrider".is_own(s.name);
  if not found then
    perform "postrider".refuse_kind(kind, batch_position);
  end if;

  -- Typical jobs pass in one expression; each extra one would slow down every job.
  if (num_nonnulls(run_at, delay, priority, max_attempts, key, unique_by, unique_for, debounce,
      debounce_max) = 0 and tenant = '' and "postrider".is_short(arguments))
      is not true then
    due := "postrider".checked_due_at(arguments, run_at, delay, priority, max_attempts, tenant, key,
      unique_by, unique_states, unique_for, debounce, debounce_max, batch_position, at);
  end if;

  if not "postrider".is_trace_only(headers) then
    perform "postrider".check_headers(headers, batch_position);
  end if;

  enqueue.job_id := nextval('"postrider".job_id_seq');
  enqueue.result := 'inserted';
  if unique_by is not null then
    standing := "postrider".claim_unique_job(found_kind.id, kind,
      "postrider".unique_identity(tenant, arguments, unique_by, batch_position),
      enqueue.job_id, unique_states, unique_for, at, debounce is not null);
  end if;

  if standing is not null then
    enqueue.job_id := standing;
    enqueue.result := 'exists';
    if debounce is null then
      return;
    end if;

    -- Debounce: take the latest arguments and restart the delay, up to `debounce_max` if set. The
    -- job gets a new idempotency key, because with the key of an earlier attempt another system
    -- would take the new arguments for a repetition.
    update "postrider".job j
      set arguments = enqueue.arguments, headers = nullif(enqueue.headers, '{}'),
        idempotency_key = gen_random_uuid(),
        due_at = case when debounce_max is null then due
          else least(due, greatest(at, j.created_at + debounce_max)) end
      where j.id = standing and "postrider".unique_state(j.id, j.state) = 'pending';
    if found then
      enqueue.result := 'replaced';
      insert into "postrider".lane_call (subscription_id, lane_id, due_at)
      select distinct j.subscription_id, j.lane_id, j.due_at
      from (select * from "postrider".job j where j.id = standing) j
      where j.lane_id is not null;
    end if;

    return;
  end if;

  if found_kind.lane_by is not null then
    lane := "postrider".lane_of(found_kind.id, found_kind.lane_by, tenant, key, false);
  end if;

  -- Draws the key outside the insert, where a volatile function would add a step to the plan.
  new_idempotency_key := gen_random_uuid();

  -- Inserts and calls in two statements, so that a job without a lane pays only for the first.
  insert into "postrider".job (
    id, subscription_id, origin, priority, tenant, created_at, due_at,
    event_seq, event_occurred_at, arguments, headers, idempotency_key, key, tick_at,
    lane_id, place, state, lease_token, started_at,
    attempt, extra_attempts, batch_size, batch)
  select enqueue.job_id, found_kind.id, 'enqueue', coalesce(
        array_position('{high,normal,low,bulk}'::text[], enqueue.priority)::smallint,
        found_kind.priority), enqueue.tenant, at, due,
    null, null, enqueue.arguments, nullif(enqueue.headers, '{}'), new_idempotency_key, enqueue.key, null,
    lane, case when found_kind.lane_on_failure is not null then enqueue.job_id end, 'pending', null, null,
    0, coalesce(enqueue.max_attempts - found_kind.max_attempts, 0), null, null
  from (select) one_row;

  if lane is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, due
    from (select found_kind.id as subscription_id, lane as lane_id) j
    where j.lane_id is not null;
  end if;

  -- As in `record`, notify only if a relay is asleep. Jobs due later are found by polling.
  if due <= at and current_setting('postrider.wake', true) is distinct from 'off'
     and not pg_try_advisory_xact_lock_shared(-4398839489680313256)
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify('postrider_c99f30b6553dbaf5', 'enqueued');
  end if;
end
$$;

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
    (job ->> 'debounce_max')::interval, batch_position, nullif(job -> 'headers', 'null')) e;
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
        select distinct coalesce(job ->> 'tenant', ''), job ->> 'group'
        from jsonb_array_elements(jobs) job
        where job ->> 'group' is not null order by 1, 2) g(tenant, name);
    end if;

    select array_agg(e.job_id), array_agg(e.result),
      array_agg(e.job_id) filter (where e.result <> 'inserted')
      into ids, results, found_ids
      from jsonb_array_elements(jobs) with ordinality b(job, place)
      cross join lateral "postrider".enqueue_element(b.job, -b.place::integer) e;

    if has_groups then
      perform "postrider".join_groups(jobs, ids, coalesce(found_ids, '{}'));
    end if;

    return query select i.place::integer, i.id, i.outcome
      from unnest(ids, results) with ordinality i(id, outcome, place);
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
      coalesce(e.job -> 'arguments', '{}') as arguments,
      s.lane_on_failure is not null as is_ordered,
      nullif(nullif(e.job -> 'headers', 'null'), '{}') as headers,
      "postrider".lane_of(s.id, s.lane_by, coalesce(e.job ->> 'tenant', ''), e.job ->> 'key',
        false) as lane_id
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    left join lateral (
      select usual.* where usual.name = e.job ->> 'kind'
      union all
      select * from "postrider".subscription s
      where s.name = e.job ->> 'kind' and s.source = 'enqueue' and s.deleted_at is null limit 1) s
        on true
  ),
  added as (
    insert into "postrider".job (
      id, subscription_id, origin, priority, tenant, created_at, due_at,
      event_seq, event_occurred_at, arguments, headers, idempotency_key, key, tick_at,
      lane_id, place, state, lease_token, started_at,
      attempt, extra_attempts, batch_size, batch)
    select b.id, b.subscription_id, 'enqueue', b.priority, b.tenant, at, b.due_at,
      null, null, b.arguments, b.headers, gen_random_uuid(), b.key, null,
      b.lane_id, case when b.is_ordered then b.id end, 'pending', null, null,
      0, b.extra_attempts, null, null
    from batch b where b.subscription_id is not null
    returning job.id, job.subscription_id, job.lane_id, job.due_at
  ),

  called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, j.due_at
    from added j
    where j.lane_id is not null
  )
  select array_agg(b.id), bool_or(b.due_at <= at),
    min(b.place) filter (where b.subscription_id is null)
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

  return query select i.place::integer, i.id, 'inserted'
    from unnest(ids) with ordinality i(id, place);
end
$_$;

CREATE FUNCTION postrider.enqueue_without_headers(kind text, arguments jsonb DEFAULT '{}'::jsonb, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, delay interval DEFAULT NULL::interval, priority text DEFAULT NULL::text, max_attempts integer DEFAULT NULL::integer, tenant text DEFAULT ''::text, key text DEFAULT NULL::text, unique_by text[] DEFAULT NULL::text[], unique_states text[] DEFAULT '{pending}'::text[], unique_for interval DEFAULT NULL::interval, debounce interval DEFAULT NULL::interval, debounce_max interval DEFAULT NULL::interval, batch_position integer DEFAULT NULL::integer, OUT job_id bigint, OUT result text) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  select * into job_id, result
  from "postrider".enqueue(kind, arguments, run_at, delay, priority, max_attempts, tenant, key,
    unique_by, unique_states, unique_for, debounce, debounce_max, batch_position);
end
$$;

CREATE FUNCTION postrider.enqueued() RETURNS jsonb
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(jsonb_agg(jsonb_build_object(
      'id', j.id, 'kind', s.name, 'arguments', j.arguments, 'tenant', j.tenant, 'key', j.key,
      'state', j.state, 'due_at', j.due_at, 'output', j.output, 'headers',
      coalesce(j.headers, '{}'))
    order by j.id), '[]')
  from (
    select w.id, w.subscription_id, w.arguments, w.tenant, w.key, w.state, w.due_at,
      null::jsonb as output, w.headers
    from "postrider".job w
    union all
    select h.id, h.subscription_id, h.arguments, h.tenant, h.key, h.state, null, h.output, h.headers
    from "postrider".job_history h) j
  join "postrider".subscription s on s.id = j.subscription_id
  where s.source = 'enqueue' and not "postrider".is_own(s.name)
$$;

CREATE FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, all_tenants boolean, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '100ms'
    AS $$
declare
  w jsonb := "postrider".checked_selection(tenant, subject, payload, deletes, all_tenants);
  steps text[] := "postrider".erasure_steps(deletes, dry_run);
  opened "postrider".erasure;
  batch record;
  next_place bigint[] := place;
  total jsonb := counts;
begin
  perform "postrider".check_text('reference', reference, 128, null) where reference is not null;
  perform "postrider".refuse_erasure_in_move(w ->> 'tenant');
  if not dry_run then
    opened := "postrider".open_erasure(w, reference, coalesce(actor, session_user), via);
    total := opened.counts;
  end if;

  if (place[1] = coalesce(opened.id, 0) and place[2] > 0) is not true then
    next_place := array[coalesce(opened.id, 0), 1, 0, 0];
    total := opened.counts;
  end if;

  select * into batch from "postrider".erase_batch(
    w || jsonb_build_object('dry_run', dry_run, 'last_seq', next_place[4]), steps[next_place[2]],
    next_place[3]);
  total := "postrider".add_counts(total, batch.counts);

  -- Until the first step ends, adopted rows can still become events.
  if next_place[2] = 1 then
    next_place[4] := (select s.last_value from "postrider".event_seq s);
  end if;

  if batch.waits_for is null then
    next_place[2:3] := array[next_place[2] + (batch.last is null)::integer,
      coalesce(batch.last, 0)];
  end if;

  is_done := next_place[2] > cardinality(steps);
  if not dry_run then
    update "postrider".erasure e set counts = total where e.id = opened.id;
    if is_done then
      receipt := "postrider".close_erasure(opened.id, deletes, coalesce(actor, session_user), via);
    end if;
  end if;

  select next_place, total, batch.waits_for into place, counts, waits_for;
exception when lock_not_available or deadlock_detected then
  select false, 'a lock that another transaction holds' into is_done, waits_for;
end
$$;

CREATE FUNCTION postrider.erase_adopted(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
  matches bigint;
begin
  select case count(*) when 2000 then max(r.id) end,
      array_agg(r.id)
        filter (where "postrider".is_selected(w, r.tenant, r.subject, r.key, r.data, null))
    into last, ids
    from (select * from "postrider".adoption_row r where r.id > after order by r.id limit 2000) r;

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
    when 'await' then select * into last, counts, waits_for
      from "postrider".erase_unfinished(w, after);
    when 'clear', 'delete' then
      select * into last, counts from "postrider".erase_events(w, after, step = 'delete');
    when 'neighbours' then select * into last, counts from "postrider".erase_neighbours(w, after);
    when 'finished' then select * into last, counts from "postrider".erase_finished(w, after);
    when 'waits' then select * into last, counts from "postrider".erase_waits(w, after);
    when 'children' then select * into last, counts from "postrider".erase_children(w, after);
    when 'copies' then select * into last, counts from "postrider".erase_copies(w);
    when 'orphans' then select * into last from "postrider".erase_orphans(after);
    when 'names' then select * into last, counts from "postrider".erase_names(w);
    else perform "postrider".refuse('PR002', 'after',
      'after: is not the `next` value of this erasure');
  end case;
end
$$;

CREATE FUNCTION postrider.erase_children(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  selected bigint[];
  orphans bigint[];
begin
  select m.job_id into last from "postrider".group_member m where m.job_id > after and m.job_id > 0
    order by m.job_id offset 1999 limit 1;
  select
      array_agg(m.job_id)
        filter (where "postrider".is_selected(w, g.tenant, null, null, m.output, null)),
      array_agg(m.job_id) filter (where g.type = 'postrider.orphans')
    into selected, orphans
    from "postrider".group_member m
    cross join lateral (select * from "postrider".job_group g where g.id = m.group_id limit 1) g
    where m.job_id > after and m.job_id > 0 and m.job_id <= coalesce(last, 9223372036854775807)
      and (m.error is not null or m.output <> 'null');

  counts := jsonb_build_object('other_rows', cardinality(selected));
  if not (w -> 'dry_run')::boolean then
    perform "postrider".clear_child_results(selected || orphans);
  end if;
end
$$;

CREATE FUNCTION postrider.erase_copies(w jsonb, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  lanes bigint[] := array(
    select l.id from "postrider".lane l join "postrider".subscription s on s.id = l.subscription_id
    where l.held is not null and l.held_reason not in ('', '[erased]')
      and s.name <> 'webhook.delivery'
      and ("postrider".is_selected(w, l.tenant, null, l.key, null, null)
        or coalesce(l.tenant = w ->> 'tenant', true) and l.held_job_id is not null
          and (select true from "postrider".job j where j.id = l.held_job_id) is null
          and (select true from "postrider".job_history h
            where h.id = l.held_job_id limit 1) is null));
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
    update "postrider".subscription s set filter_error = null, filter_error_at = null
      where s.id = any(subscriptions);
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
  select array_agg(e.seq), array_agg(e.id), array_agg(distinct e.occurred_at::date)
    into seqs, ids, days
    from "postrider".event e where e.seq > after and e.seq <= coalesce(last, last_seq)
      and "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers)
      and not "postrider".is_too_new(w, e.seq, e.headers)
      and (deletes = (e.headers -> 'postrider-erased' is not null)
        or deletes and (w -> 'dry_run')::boolean);

  counts := jsonb_build_object('events', case when deletes = (w -> 'delete')::boolean
    then cardinality(seqs) end);
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  if seqs is not null then
    perform "postrider".stop_copies(days);
    delete from "postrider".listed_event x where x.seq = any(seqs) and x.subject_hash = any(array(
      select "postrider".subject_hash(e.tenant, e.type, e.subject) from "postrider".event e
      where e.seq = any(seqs)));
    -- Events that committed after the first step are still owed.
    counts := counts || jsonb_build_object('skipped_events', "postrider".skip_erased(seqs));
  end if;

  for target in
    select 'event' where seqs is not null
    union all
    select c.relname::text from pg_class c
    where c.relnamespace = '"postrider"'::regnamespace and c.relkind = 'r'
      and not c.relispartition and c.relname ~ '^event_[0-9]{8}'
  loop
    execute format(case when deletes then 'delete from %1$s.%2$I e
          where e.headers -> ''postrider-erased'' is not null and'
        else 'update %1$s.%2$I e set data = ''null'', body = null, content_type = null, headers = $4
          where e.headers -> ''postrider-erased'' is null and' end
        || ' e.seq > $2 and e.seq <= $3 and ($5 is null or e.seq = any($5)) and not %1$s.is_too_new($1, e.seq, e.headers)
          and %1$s.is_selected($1, e.tenant, e.subject, e.key, e.data, e.headers)',
            '"postrider"', target)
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
      h.output is not null or h.arguments <> 'null' or h.headers is not null
      or coalesce(h.last_error <> '[erased]', h.state <> 'completed')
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
      set output = null, headers = null, arguments = case when h.arguments is not null
        then 'null'::jsonb end,
        last_error = case when h.last_error is not null or h.state <> 'completed'
          then '[erased]' end
      where h.id = any(ids);
    update "postrider".job_attempt a
      set report = null, error = case when a.error is not null then '[erased]' end
      where a.job_id = any(ids);
  end if;

  perform "postrider".clear_child_results(ids);
  delete from "postrider".job_step s where s.job_id = any(ids);
  delete from "postrider".endpoint_fanout f where f.job_id = any(ids);
  update "postrider".periodic p set last_error = null where p.last_job_id = any(ids);

  -- A key that was held for one of these jobs continues with its next job.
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
      where "postrider".is_selected(w, g.tenant, g.name, null, null, null)
        and (deletes or g.finished_at is null and starts_with(g.type, 'postrider.') is not true))
    into last, ids
    from (select * from "postrider".job_group g where g.id > after order by g.id limit 2000) g;

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  -- A parent that the erasure spares must not wait for a group that it can no longer find.
  insert into "postrider".wait_call (subject_hash)
    select "postrider".subject_hash(g.tenant, g.type, g.name) from "postrider".job_group g
    where g.id = any(ids) and g.type = 'postrider.children';

  update "postrider".job_group g
    set finished_at = coalesce(g.finished_at, now()),
      name = case when deletes then 'erased-' || gen_random_uuid() else g.name end,
      tenant = case when deletes then '' else g.tenant end,
      type = case g.type when 'postrider.children' then 'postrider.orphans' else g.type end
    where g.id = any(ids);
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
    execute format('select count(*) from %s.%I where %s', '"postrider"', rule.source,
      rule.condition)
      into matches using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
    counts := "postrider".add_counts(counts,
      jsonb_build_object(case rule.source when 'endpoint' then 'endpoints' else 'other_rows' end,
        matches));
  end loop;

  if (w -> 'dry_run')::boolean then
    return;
  end if;

  for rule in select * from "postrider".erasure_rules() loop
    execute format(case when rule.assignment is null then 'delete from %s.%I where %s'
        else 'update %s.%I set %4$s where %3$s' end, '"postrider"', rule.source, rule.condition,
          rule.assignment)
      using w ->> 'tenant', w ->> 'subject', is_whole, names, ids, lanes;
  end loop;

  perform "postrider".mark_limited_types();
end
$_$;

CREATE FUNCTION postrider.erase_neighbours(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  cleared constant text := '[erased with its batch]';
  ids bigint[];
  calls jsonb[];
begin
  select a.job_id into last from "postrider".job_attempt a where a.job_id > after
    order by a.job_id offset 1999 limit 1;
  -- Each neighbour is looked up, so the range also ends after 2,000 of them.
  select least(last, min(c.first_id)) into last from (
    select min(a.job_id) as first_id, sum((
        select sum((run ->> 1)::bigint - (run ->> 0)::bigint + 1)
        from jsonb_array_elements(a.runs) run))
      over (order by min(a.job_id)) as neighbours
    from (
      select t.job_id, t.report -> 'neighbours' as runs from "postrider".job_attempt t
      where t.job_id > after and t.job_id <= coalesce(last, 9223372036854775807)
        and t.report ? 'neighbours') a
    group by a.runs) c
  where c.neighbours >= 2000;

  with failed as materialized (
    select a.job_id, a.report -> 'neighbours' as runs from "postrider".job_attempt a
    where a.job_id > after and a.job_id <= coalesce(last, 9223372036854775807)
      and a.report ? 'neighbours' and a.error not in ('[erased]', cleared)
  ), judged as materialized (
    select c.runs, array_agg(n.id) filter (where s.is_selected) as selected_ids,
      array_agg(n.id) filter (where s.is_selected is null) as expired_ids
    from (select distinct f.runs from failed f) c
    cross join jsonb_array_elements(c.runs) run
    cross join generate_series((run ->> 0)::bigint, (run ->> 1)::bigint) n(id)
    cross join "postrider".is_job_selected(w, n.id) s(is_selected)
    group by c.runs
  )
  select array_agg(f.job_id), array_agg(f.runs) into ids, calls
  from failed f join judged c on c.runs = f.runs
  -- A selected job is cleared as a whole, by the next step.
  where (f.job_id = any(c.selected_ids)) is not true and (c.selected_ids is not null
    or not (w -> 'dry_run')::boolean and array_remove(c.expired_ids, f.job_id) <> '{}'
      and (not w ? 'tenant' or w ->> 'tenant' = coalesce(
      (select j.tenant from "postrider".job j where j.id = f.job_id),
      (select h.tenant from "postrider".job_history h where h.id = f.job_id limit 1))));

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean or ids is null then
    return;
  end if;

  with quoting as materialized (
    select a.job_id, a.error from "postrider".job_attempt a
    where a.job_id = any(ids) and (a.job_id, a.report -> 'neighbours') in (
      select * from unnest(ids, calls))
  ), of_unfinished as (
    update "postrider".job j set last_error = cleared
      where j.id = any(ids) and (j.id, j.last_error) in (table quoting)
  ), of_finished as (
    update "postrider".job_history h set last_error = cleared
    where h.id = any(ids) and (h.id, h.last_error) in (table quoting)
  ), of_children as (
    update "postrider".group_member m set error = cleared
    where m.job_id = any(ids) and m.job_id > 0 and (m.job_id, m.error) in (table quoting)
  ), of_keys as (
    update "postrider".lane l set held_reason = cleared, version = l.version + 1
    where l.held is not null and l.held_job_id = any(ids)
  ), of_periodic as (
    update "postrider".periodic p set last_error = null where p.last_job_id = any(ids)
  )
  update "postrider".job_attempt a set error = cleared
  where a.job_id = any(ids) and (a.job_id, a.error) in (table quoting);
end
$$;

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
  held := array(
    select j.id from "postrider".job j where j.id = any(ids) and j.cancel_requested_at is null
    order by j.id for update skip locked);
  update "postrider".job j set cancel_requested_at = now()
    where j.id = any(held) and j.state = 'running';

  with gone as (
    delete from "postrider".job j where j.id = any(held) and j.state = 'pending' returning j.*
  ),
  called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, now()
    from gone j
    where j.lane_id is not null
  ),

  kept as (
    insert into "postrider".job_history (
      id, event_seq, event_occurred_at, tenant,
      created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
      state, finished_at, last_error, output, session_id, started_at,
      attempt, extra_attempts, attempts_before, batch_size, batch)
    select j.id, j.event_seq, j.event_occurred_at, j.tenant,
      created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
      'cancelled', now(), coalesce(j.last_error, 'cancelled by an erasure'), null, null, j.started_at,
      j.attempt, j.extra_attempts, j.attempts_before,
      case when false then j.batch_size end,
      case when false then j.batch end
    from gone j
  )
  select jsonb_build_object('cancelled_jobs', cardinality(held)) into counts;

  select format('job %s, which %s', j.id, case j.state
    when 'running' then 'is running and was asked to stop'
      else 'an open transaction holds' end)
    into waits_for from "postrider".job j
    where j.id = any(ids || array(select "postrider".unfinished_row_of(i) from unnest(ids) i
      where i <> all(held)))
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
  cleared jsonb := '{"data": null, "headers": {"postrider-erased": "true"}}'
    || case when deletes then '{"subject": "erased", "key": "erased"}' else '{}' end::jsonb;
  ids bigint[];
  names text[];
begin
  select s.job_id into last from "postrider".job_step s where s.job_id > after
  order by s.job_id offset 1999 limit 1;
  select array_agg(s.job_id), array_agg(s.name) into ids, names
    from "postrider".job_step s, "postrider".copied_event(s) e(event)
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (s.subject_hash is not null or s.subject <> 'erased')
      and s.kind is distinct from 'children'
      and (deletes or not e.event -> 'headers' ? 'postrider-erased')
      -- A tenant's job may have waited for an event without a tenant.
      and exists (
        select from (values (s.tenant), (e.event ->> 'tenant')) t(tenant)
        where "postrider".is_selected(
          w, t.tenant, s.subject, e.event ->> 'key', e.event -> 'data', null));

  counts := jsonb_build_object('other_rows', cardinality(ids));
  if (w -> 'dry_run')::boolean then
    return;
  end if;

  update "postrider".job_step s
    set output = coalesce(
        "postrider".copied_event(s) - '{body,content_type}'::text[] || cleared, s.output),
      subject = case when deletes then 'erased' else s.subject end,
      subject_hash = case when not deletes then s.subject_hash end,
      selection = s.selection - 'filter',
      -- A later wait must not continue a search whose filter is no longer known.
      listed_up_to = null
    where s.job_id = any(ids) and (s.job_id, s.name) in (select * from unnest(ids, names));

  delete from "postrider".job_step s
    where s.job_id > after and s.job_id <= coalesce(last, 9223372036854775807)
      and (select true from "postrider".job j where j.id = s.job_id) is null
      and (select true from "postrider".job_history h where h.id = s.job_id limit 1) is null;
end
$$;

CREATE FUNCTION postrider.erasure_mark(w jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when (w -> 'delete')::boolean
    then 'deleting ' || jsonb_hash_extended(w - '{dry_run,last_seq}'::text[], 0)::text
      else 'true' end
$$;

CREATE FUNCTION postrider.erasure_mentions(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean, INOUT place bigint[], OUT mentions text[]) RETURNS record
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $_$
declare
  w jsonb := "postrider".checked_selection(tenant, subject, payload, deletes, all_tenants);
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
        when c.relname in ('job_attempt', 'job_step', 'group_member') then 'job_id'
        when c.relname in ('job', 'job_history', 'adoption_row', 'audit', 'endpoint', 'job_group')
          then 'id' end) k(key)
      where c.relnamespace = '"postrider"'::regnamespace and c.relkind in ('r', 'p')
        and not c.relispartition
        -- Copies that maintenance is moving hold nothing that their originals do not.
        and c.relname !~ '_[0-9]{8}') t
    where t.number >= place[1] and t.query is not null and pattern is not null order by t.number
  loop
    if source.number > place[1] then
      place := array[source.number, 0];
    end if;

    if source.key is not null then
      execute format('select %1$I from %2$s where %1$I > $1 order by 1 offset 1999 limit 1',
        source.key, source.id)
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
  ('audit',
    $if$ $3 and (target = 'tenant/' || $1 or strpos(target || ',', ', tenant ' || $1 || ',') > 0
        or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any($4)
        or target in (select 'source/' || s.name collate "default" from "postrider".source s where s.tenant = $1))
      or target like 'subscription/%/%/%' and exists (
        select from substring(target from '^subscription/[^/]+/(.*)') rest,
          unnest(array[coalesce($1, split_part(rest, '/', 1)), replace(replace($1, '%', '%25'), '/', '%2F')]) tenant
        where case when $3 then starts_with(rest, tenant || '/') else rest = tenant || '/' || $2 end)$if$,
    $set$target = 'erased'$set$),
  ('audit', $if$ $3 and via = 'portal' and actor = 'tenant ' || $1 $if$,
    $set$actor = 'erased'$set$),
  ('applied', 'subscription_id = any($5)', null),
  ('alert', $if$ $3 and (details ->> 'tenant' = $1 or about = any($4))$if$, null),
  ('backlog_limit', $if$ $3 and scope = 'tenant' and name = $1 $if$, null),
  -- Emptying its range ends an unfinished replay.
  ('replay',
    $if$ last_seq >= 0 and case when $3 then tenant = $1 else key = $2 and coalesce(tenant = $1, true) end$if$,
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
  select case when dry_run and deletes
      then '{adopted,groups,skip,cancel}'::text[]
      when dry_run then '{adopted,groups,skip,cancel,clear}'
      else '{adopted,groups,skip,cancel,await,clear,await}' end
    || '{neighbours,finished,waits,children,copies}'::text[]
    || case when not dry_run then '{orphans}'::text[] end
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

CREATE FUNCTION postrider.event_json(e postrider.event) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
  select jsonb_build_object(
      'id', e.id, 'seq', e.seq, 'type', e.type, 'subject', e.subject, 'key', e.key,
      'tenant', e.tenant, 'occurred_at', e.occurred_at, 'headers', coalesce(e.headers::jsonb, '{}'))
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
        when w.jobs <> greatest(o.unstarted, 0)
          or o.is_backfill and num_nonnulls(o.finished_at, o.paused_at) = 0
        then 2000000 else o.excused end as excused
    from "postrider".replay o join "postrider".subscription s on s.id = o.subscription_id
    cross join lateral (
      select coalesce(sum(scanned.jobs), 0) as jobs, count(*) as rows_read
      from (
        select one_scan.jobs
        from (select) one_row
        cross join lateral (
          select case when true then coalesce(j.batch_size, 1) else 0 end as jobs
          from "postrider".job j
          where j.subscription_id = s.id and j.origin = 'replay' and j.attempt = 0
          limit all) one_scan
        limit all) scanned) w
    -- Without lanes, live jobs overtake those of any replay but a backfill.
    where (o.is_backfill or s.lane_by is not null)
      and (o.finished_at is null or o.unstarted <> 0 or o.excused <> 0)
    order by 4
  loop
    select count(*) as jobs, max(j.id) as last_id into live from (
      select unnest(coalesce((j.batch).ids, array[j.id])) as id,
      unnest(coalesce((j.batch).seqs, array[j.event_seq])) as event_seq,
      unnest(coalesce((j.batch).times, array[j.event_occurred_at])) as event_occurred_at,
      j.batch_size is not null as is_batched from "postrider".job j
      where j.subscription_id = r.subscription_id and j.origin = 'fanout'
      order by j.id limit r.excused) j;
    last_ids := last_ids || jsonb_build_object(r.subscription_id, live.last_id);
    update "postrider".replay o set excused = live.jobs, unstarted = r.jobs
      where o.id = (
        select l.id from "postrider".replay l where l.id = r.id for no key update skip locked);
  end loop;

  return last_ids;
end
$$;

CREATE FUNCTION postrider.excuse_older_engine() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  new.last_error := 'not sent: the endpoint''s style needs an engine of version 0.2.0 or later';
  new.failures := least(new.failures, 4);
  new.failing_since := greatest(new.failing_since, new.last_failure_at - interval '1 hour');
  return new;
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
      where e.occurred_at::date = day and upper_bound + "postrider".retention_of(e.type) > at)
        then 'kept'
    when retained is not null then "postrider".copy_retained(day, retained)
    when "postrider".take_inventory(day) then 'more'
    else 'busy' end;
  if step <> 'copied' then
    return query select step, coalesce(sum(i.pinned), 0)::bigint
      from "postrider".day_inventory i where i.day = expire_event_day.day;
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

  -- Only single jobs pin events, because maintenance deletes those that no row names.
  if "postrider".split_period(lower_bound, upper_bound, 0) then
    return query select 'more', 0::bigint;
    return;
  end if;

  -- Count without holding the lock, so that a day that must stay delays no other session.
  select count(*) into held from "postrider".pinned_events(lower_bound, upper_bound);
  is_much := held > least(pinned_max, 2000);
  if held > 0 and not is_much and events is not null then
    execute format(
      'select coalesce(sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))), 0) > 1e6
        from %s e join %s.pinned_events($1, $2) p on p.seq = e.seq', events, '"postrider"')
      into is_much using lower_bound, upper_bound;
  end if;

  if is_much and retained = '{}' then
    execute format('select count(*) <= 2 * $1 from (select from %s limit 2 * $1 + 1) e',
      coalesce(events, "postrider".partition_of('fanout', day))) into is_half using held;
    if is_half then
      update "postrider".day_inventory i set pinned = held
        where i.day = expire_event_day.day and i.pinned <> held;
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
      -- These events are too many to look up under the lock. Copies their fan-out records first, so
      -- that those which were fanned out do not count in the next call.
      perform "postrider".copy_fanouts(day, unfanned);
      return query select 'pinned', held;
      return;
    end if;
  end if;

  begin
    perform pg_advisory_xact_lock(-4414737433923350903);
    -- Rules change only under the routing lock.
    if "postrider".retained_types(day, at) is distinct from retained then
      raise lock_not_available
        using message = 'the rules or the day changed during the copy; retry';
    end if;

    if "postrider".split_period(lower_bound, upper_bound, last_job) then
      return query select 'more', held;
      return;
    end if;

    -- Events that were owed when they were copied may have been fanned out since.
    perform "postrider".copy_fanouts(day,
      unfanned || (select i.owed from "postrider".day_inventory i where i.day = expire_event_day.day));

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
      raise lock_not_available
        using message = 'over 2000 events were pinned during the copy; retry';
    end if;

    delete from "postrider".day_inventory i where i.day = expire_event_day.day;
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

CREATE FUNCTION postrider.fail_step(job_id bigint, token bigint, name text, error text, max_attempts integer, duration interval, OUT attempts integer, OUT is_final boolean) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  job_tenant text := "postrider".hold_job(job_id, token);
  at timestamptz := clock_timestamp();
  failure jsonb := jsonb_build_object('error', error);
  size integer := octet_length(failure::text);
  totals record := "postrider".admit_step(job_id, name, size);
begin
  insert into "postrider".job_step as s
      (job_id, name, tenant, kind, started_at, due_at, finished_at, check_at, failures, output,
        bytes, lease_token, ordinal, bytes_before)
    values (fail_step.job_id, fail_step.name, job_tenant, 'failure', at - duration, at - duration,
      case when max_attempts <= 1 then at end, "postrider".next_step_check(at), 1, failure, size,
      token, totals.ordinal, totals.bytes_before)
    on conflict on constraint a_step_is_stored_once do update
      set kind = 'failure', failures = coalesce(s.failures, 0) + 1, output = failure, bytes = size,
        finished_at = case when coalesce(s.failures, 0) + 1 >= max_attempts then at end,
        lease_token = token, due_at = s.started_at, type = null, selection = null, subject = null,
        subject_hash = null
      where s.finished_at is null and s.kind is distinct from 'children'
    returning s.failures, s.finished_at is not null into attempts, is_final;
end
$$;

CREATE FUNCTION postrider.feed_waits() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  if exists (select from "postrider".awaited_type t where t.kept_until > now()) then
    insert into "postrider".wait_feed (first_at, last_at, seqs)
    select min(f.occurred_at), max(f.occurred_at), array_agg(f.seq) from fanned f
    having count(*) > 0;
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
      'its `like_regex` uses lookaround (`(?=`) or a backreference (`\1`), which takes too long'
        end;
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
  until timestamptz := clock_timestamp() + interval '100 milliseconds';
  c "postrider".group_call;
  seen integer := 0;
  resume_after bigint := 0;
  handled bigint[];
  call_ids bigint[];
  job_ids bigint[];
begin
  if not exists (select from "postrider".next_group_calls(1, after)) then
    return 0;
  elsif not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || '.groups', 11)) then
    return after;
  end if;

  handled := "postrider".call_groups_of_jobs(after);
  for c in select * from "postrider".next_group_calls(1000, after) loop
    if c.group_id is not null then
      call_ids := call_ids || c.id;
      job_ids := job_ids || "postrider".check_group(c.group_id);
    end if;
    seen := seen + 1;
    if seen = 1000 or clock_timestamp() > until then
      resume_after := c.id;
      exit;
    end if;
  end loop;

  -- Jobs are locked last, so that they are not locked while a large group is counted.
  perform "postrider".note_handled('group_call', handled || "postrider".watch_members(call_ids, job_ids));
  return resume_after;
end
$$;

CREATE FUNCTION postrider.finish_wait(w postrider.job_step, e postrider.event) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  result jsonb;
begin
  if w.kind = 'children' then
    result := "postrider".collect_children(w);
  elsif e.seq is not null then
    result := "postrider".event_json("postrider".with_current_counts(e));
  end if;

  update "postrider".job_step s
    set finished_at = clock_timestamp(), event_seq = e.seq, output = result,
      bytes = coalesce(octet_length(result::text), 0), failures = (result -> 'failed')::integer,
      event_occurred_at = e.occurred_at, listed_up_to = w.listed_up_to, lease_token = w.lease_token
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null;
  return coalesce(result, 'null');
end
$$;

CREATE FUNCTION postrider.finished_steps(job_id bigint, token bigint) RETURNS SETOF postrider.job_step
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
begin
  -- The count is one only for a job that is leased under the token and has a row of its own.
  if (select c.jobs <> 1 from (select coalesce(sum(scanned.jobs), 0) as jobs, count(*) as rows_read
  from (
    select one_scan.jobs
    from (select) one_row
    cross join lateral (
      select case when true then coalesce(j.batch_size, 1) else 0 end as jobs
      from "postrider".job j
      where j.id = job_id and j.lease_token = token
      limit all) one_scan
    limit all) scanned) c)
  then
    perform "postrider".hold_job(job_id, token);
  end if;
  return query select * from "postrider".job_step s
    where s.job_id = finished_steps.job_id and s.name <> '' and s.finished_at is not null;
end
$$;

CREATE FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone DEFAULT NULL::timestamp with time zone, replay text DEFAULT NULL::text) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if event_id is null or event_id !~ '[^[:space:]]' then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif event_id !~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
    perform "postrider".refuse('PR002', 'event_id', format('event_id: %s is not a UUID',
      to_json(case when length(event_id) > 60 then left(event_id, 60) || '...' else event_id end)));
  end if;
  return "postrider".first_time(consumer, event_id::uuid, occurred_at, replay);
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
  if consumer is null or consumer !~ '^[A-Za-z0-9._-]{1,128}$' then
    perform "postrider".refuse('PR002', 'consumer',
      'consumer: must be 1 to 128 characters from letters, digits, ., _ and -');
  elsif event_id is null then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif octet_length(replay) > 128 or replay = '' then
    perform "postrider".refuse('PR002', 'replay', 'replay: must be 1 to 128 bytes long');
  end if;

  day := "postrider".inbox_day(event_id, occurred_at);
  insert into "postrider".inbox as i (day, id, consumer, replay)
    values (day, event_id, first_time.consumer, coalesce(first_time.replay, ''))
    on conflict do nothing;
  is_first := found;

  -- Check after the insert: its lock blocks retention, and an earlier run has already raised the
  -- floor.
  if day - date '1970-01-01' < (select f.last_value from "postrider".inbox_floor f) then
    perform "postrider".refuse('PR009', "postrider".inbox_field(event_id),
      format('%s: the event %s is dated %s, which is older than the inbox retention',
        "postrider".inbox_field(event_id), event_id, day),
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
  if (old.batch_max is null) <> (new.batch_max is null)
     and old.lane_by = 'key' and new.lane_by = 'key'
     and exists (select from "postrider".lane l
       where l.subscription_id = old.id and l.held in ('parked', 'paused')) then
    perform "postrider".refuse('PR002', 'batch',
      format('batch: cannot be switched on or off while %s has parked or paused keys', old.name),
      'Release them first; `postrider keys list` shows them.');
  end if;

  if (old.batch_max is null) <> (new.batch_max is null) and new.lane_on_failure is not null then
    new.lanes_change_up_to := nextval('"postrider".job_id_seq');
  elsif new.lanes_change_up_to < old.lanes_change_up_to then
    -- Adds 1,000 to the bound, because the last row that has not changed lanes may be a batch,
    -- whose other jobs have higher ids.
    new.lanes_change_up_to := least(old.lanes_change_up_to, new.lanes_change_up_to + 1000);
  elsif old.lanes_change_up_to is not null and new.lanes_change_up_to is null
      and new.lane_on_failure is not null then
    -- Moves holds to the new lanes, because a job that ran during the change may have parked its
    -- former lane. A block is only deleted: the job blocks its new lane when it fails again.
    with former as (
      delete from "postrider".lane l
      where l.subscription_id = old.id and l.held in ('parked', 'blocked')
        and l.id <> "postrider".lane_of(old.id, 'key', l.tenant, l.key)
      returning l.*, "postrider".lane_of(l.subscription_id, 'key', l.tenant, l.key) as new_id)
    insert into "postrider".lane as l (id, subscription_id, held, held_reason, held_job_id, held_at,
      held_until, tenant, key)
    select distinct on (f.new_id) f.new_id, old.id, f.held, f.held_reason, f.held_job_id, f.held_at,
      f.held_until, f.tenant, f.key
    from former f where f.held = 'parked'
    on conflict (id) do update
      set (held, held_reason, held_job_id, held_at, held_until, tenant, key, version) = (
      excluded.held, excluded.held_reason, excluded.held_job_id, excluded.held_at,
      excluded.held_until, excluded.tenant, excluded.key, l.version + 1);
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
  w "postrider".job_step;
begin
  -- A tenant's move only copies and deletes what has been followed before.
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  elsif tg_op = 'DELETE' then
    perform "postrider".follow_retry(j.id) from "postrider".job j where j.id = old.id;
    return null;
  end if;

  if new.origin = 'enqueue' then
    update "postrider".group_member m set ended_as = new.state,
      error = case
        when m.place is null then null
        -- The parent may have got this error already.
        when m.error is not null and (
          select g.finished_at is not null from "postrider".job_group g where g.id = m.group_id)
          then m.error
        when new.state = 'cancelled' then 'cancelled'
        else new.last_error
      end
      where m.job_id = new.id and m.job_id > 0;
  end if;

  -- No event looks at its wait again, until a retry continues that.
  for w in
    update "postrider".job_step s set subject_hash = null
    where s.job_id = new.id and s.finished_at is null returning s.*
  loop
    if w.kind = 'children' and new.state = 'cancelled' then
      perform "postrider".cancel_children(w);
    end if;
  end loop;

  -- A job whose filter failed has never run.
  if new.state = 'discarded' and new.started_at is not null then
    perform "postrider".record_discard(row(new.*)::"postrider".job_history);
  end if;
  return null;
end
$$;

CREATE FUNCTION postrider.follow_retry(job_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  with member as (
    update "postrider".group_member m set ended_as = null
    where m.job_id = follow_retry.job_id and m.job_id > 0 returning m.place
  )
  update "postrider".job j set is_awaited = true
    where j.id = follow_retry.job_id and exists (select from member m where m.place is not null);

  -- A retry from a step says itself what to forget.
  if current_setting('postrider.retry', true) is distinct from 'from_step'
      and exists (select from "postrider".job_step s where s.job_id = follow_retry.job_id) then
    perform "postrider".forget_failures(job_id);
  end if;
end
$$;

CREATE FUNCTION postrider.forget_failures(job_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  delete from "postrider".job_step s
    where s.job_id = forget_failures.job_id and s.kind = 'failure' and s.is_handled is null;
  update "postrider".job_step s
  set finished_at = null, output = null, failures = null, is_handled = null, subject_hash = null
  where s.kind = 'children' and (s.job_id = forget_failures.job_id and s.failures > 0 and s.is_handled is null);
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
    select s.name from "postrider".subscription s
    where not w ?| '{subject,payload}' and s.tenant = w ->> 'tenant'
    except select s.name from "postrider".subscription s where s.deleted_at is null)
$$;

CREATE FUNCTION postrider.group_status(name text, tenant text DEFAULT ''::text) RETURNS TABLE(state text, total bigint, unfinished bigint, completed bigint, discarded bigint, cancelled bigint)
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select case when g.finished_at is not null then 'finished'
    when g.closed_at is not null then 'closed' else 'open' end,
    c.total, c.total - c.completed - c.discarded - c.cancelled, c.completed, c.discarded,
    c.cancelled
  from "postrider".job_group g, jsonb_to_record("postrider".current_counts(g))
    c(total bigint, completed bigint, discarded bigint, cancelled bigint)
  where g.name = group_status.name and g.tenant = group_status.tenant
$$;

CREATE FUNCTION postrider.handle_failures(job_id bigint, token bigint, names text[]) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  perform "postrider".hold_job(job_id, token);
  update "postrider".job_step s set is_handled = true
    where s.job_id = handle_failures.job_id and s.name = any(names);
end
$$;

CREATE FUNCTION postrider.has_unlisted_events(deadline timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return exists (
      select from (
        select o.occurred_at from "postrider".owed o where o.seq > (select "postrider".relay_watermark())
        order by o.seq limit 100) o
      where o.occurred_at <= deadline)
    or exists (select from "postrider".next_wait_feeds(1000) f having min(f.first_at) <= deadline
      or count(*) = 1000);
end
$$;

CREATE FUNCTION postrider.have_children_ended(w postrider.job_step) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
declare
  g "postrider".job_group := "postrider".children_of(w);
begin
  return g.id is null or g.finished_at is not null;
end
$$;

CREATE FUNCTION postrider.hears_tenant(w postrider.job_step, tenant text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select tenant = w.tenant or tenant = '' and (w.selection ? 'without_tenant') is true
$$;

CREATE FUNCTION postrider.hears_type(w postrider.job_step, type text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if w.selection is null then
    return w.type = type;
  end if;
  return exists (
    select from "postrider".named_types(w) t
    where hears_type.type = t.type or hears_type.type ~ t.pattern);
end
$$;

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
  select case sequence
    when 'endpoint_id_seq' then (
      select max(k.key::bigint) from (
        select j.key, j.subscription_id from "postrider".job j
        union select h.key, h.subscription_id from "postrider".job_history h
        union select r.key, null from "postrider".routing_history r where r.source = 'endpoint') k
      where k.key ~ '^[0-9]{1,18}$' and (k.subscription_id is null
        or k.subscription_id in (select s.id from "postrider".subscription s
          where s.name = 'webhook.delivery')))
    when 'replay_id_seq' then (select max(r.replay_id) from "postrider".replay_job r)
    when 'listing_seq' then greatest((select max(x.id) from "postrider".listed_event x),
      (select max(s.listed_up_to) from "postrider".job_step s))
    when 'event_seq' then (select max(s.event_seq) from "postrider".job_step s)
    when 'job_id_seq' then greatest((select max(u.job_id) from "postrider".unique_key u),
      (select max(s.job_id) from "postrider".job_step s), (
        select max(m.job_id) from "postrider".group_member m where m.job_id > 0),
      (select max(a.job_id) from "postrider".job_attempt a), (
        select max(id) from "postrider".fanout f, unnest(f.job_ids) id))
    end
$_$;

CREATE FUNCTION postrider.hold_group(tenant text, name text) RETURNS postrider.job_group
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  held "postrider".job_group;
begin
  perform "postrider".check_text('group', name, 1024, null),
    "postrider".check_text('tenant', tenant, 255, null);
  loop
    select * into held from "postrider".job_group g
    where g.tenant = hold_group.tenant and g.name = hold_group.name for key share;
    if found then
      return held;
    end if;
    insert into "postrider".job_group (tenant, name) values (hold_group.tenant, hold_group.name)
      on conflict do nothing;
  end loop;
end
$$;

CREATE FUNCTION postrider.hold_job(job_id bigint, token bigint) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
  tenant text;
begin
  for try in 1..2 loop
    select j.tenant into tenant from "postrider".job j
      where j.id = job_id and j.lease_token = token and j.batch_size is null for share;
    if found then
      return tenant;
    end if;
    perform "postrider".split_whole(job_id, token);
  end loop;
  perform "postrider".refuse_stale(job_id, token);
end
$$;

CREATE FUNCTION postrider.id_time(id text) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when id ~* '^.{14}7.{4}[89ab]'
    then to_timestamp(('x' || left(replace(id, '-', ''), 12))::bit(48)::bigint / 1000.0) end
$$;

CREATE FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) RETURNS date
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  digits text := replace(event_id::text, '-', '');
  day date;
begin
  if digits ~ '^(0{32}|f{32})$' then
    perform "postrider".refuse('PR002', 'event_id',
      format('event_id: %s is a placeholder UUID', event_id));
  elsif digits ~ '^.{12}7.{3}[89ab]' then
    day := date '1970-01-01' + (('x' || left(digits, 12))::bit(48)::bigint / 86400000)::integer;
  elsif occurred_at is null or not isfinite(occurred_at) then
    perform "postrider".refuse('PR002', 'occurred_at',
      format('occurred_at: is required because the id %s is not a UUIDv7', event_id),
      'Pass the time of the event (`time` in a CloudEvent), not the time it arrived.');
  else
    day := (occurred_at at time zone 'UTC')::date;
  end if;

  if day > (clock_timestamp() at time zone 'UTC')::date + 1 then
    perform "postrider".refuse('PR002', "postrider".inbox_field(event_id),
      format('%s: the event %s is dated %s, which is in the future', "postrider".inbox_field(event_id),
        event_id, day),
      'Check the clocks of this database and of the one that recorded the event.');
  end if;

  return day;
end
$_$;

CREATE FUNCTION postrider.inbox_field(event_id uuid) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when replace(event_id::text, '-', '') ~ '^.{12}7.{3}[89ab]' then 'event_id'
    else 'occurred_at' end
$$;

CREATE FUNCTION postrider.installed_version() RETURNS integer
    LANGUAGE sql
    RETURN 69;

CREATE FUNCTION postrider.is_engine_running() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
  return exists (
    select from "postrider".session s
    where s.ended_at is null and s.expires_at > statement_timestamp());
end
$$;

CREATE FUNCTION postrider.is_job_selected(w jsonb, job_id bigint) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
declare
  job record;
begin
  select o.tenant, o.key, o.arguments, o.event_seq, o.event_occurred_at into job
  from (select job_id as id, own.event_seq, own.event_occurred_at,
     case
       when stored.batch_size is null then stored.tenant
       else coalesce(
         (select e.tenant::text from "postrider".event_at(own.event_seq, own.event_occurred_at) e), '')
     end as tenant,
     created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
     state, due_at, started_at, finished_at, cancel_requested_at, session_id,
     attempt, extra_attempts, last_error, output
   from "postrider".row_of(job_id) home(row_id)
   cross join lateral (
     select *
     from (
       select id, event_seq, event_occurred_at, tenant, batch_size, batch,
         created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
         state, due_at, started_at, finished_at, cancel_requested_at, session_id,
         attempt, extra_attempts, last_error, output
       from (select j.*, null::timestamptz as finished_at, null::jsonb as output,
          (select l.session_id from "postrider".lease l where l.token = j.lease_token) as session_id
        from "postrider".job j) unfinished
       union all
       select id, event_seq, event_occurred_at, tenant, batch_size, batch,
         created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
         state, due_at, started_at, finished_at, cancel_requested_at, session_id,
         attempt, extra_attempts, last_error, output
       from (select h.*, null::timestamptz as due_at, null::timestamptz as cancel_requested_at
        from "postrider".job_history h) finished) both_tables
     where both_tables.id = home.row_id
     limit 1) stored
   cross join lateral (select array_position((stored.batch).ids, job_id) as nth) member
   cross join lateral (
     select coalesce((stored.batch).seqs[member.nth], stored.event_seq) as event_seq,
       coalesce((stored.batch).times[member.nth], stored.event_occurred_at) as event_occurred_at) own) o;
  if not found then
    return null;
  elsif job.event_seq is null then
    return "postrider".is_selected(w, job.tenant, null, job.key, job.arguments, null) is true;
  end if;

  return (
    select "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is true
      and not "postrider".is_too_new(w, e.seq, e.headers)
    from "postrider".event_at(job.event_seq, job.event_occurred_at) e);
end
$$;

CREATE FUNCTION postrider.is_moved_job(state postrider.job_state, last_error text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select (state = 'cancelled' and last_error ~ '^moved to [^ ]+:[0-9]+$') is true
$_$;

CREATE FUNCTION postrider.is_name(value text, bytes_max integer) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select value ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length(value) <= bytes_max
$_$;

CREATE FUNCTION postrider.is_name_or_absent(field jsonb, bytes_max integer) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select case jsonb_typeof(field) when 'string' then "postrider".is_name(field ->> 0, bytes_max)
    else field is null or field = 'null' end
$$;

CREATE FUNCTION postrider.is_own(name text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select name in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
$$;

CREATE FUNCTION postrider.is_same_wait(w postrider.job_step, earlier postrider.job_step) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select w.finished_at is null
    and (w.subject_hash, w.started_at, w.since, w.kind, w.selection) is not distinct from
      (earlier.subject_hash, earlier.started_at, earlier.since, earlier.kind, earlier.selection)
$$;

CREATE FUNCTION postrider.is_selected(w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select (tenant = w ->> 'tenant' or not w ? 'tenant')
    and (not w ?| '{subject,payload}' or w ->> 'subject' in (subject, key)
    or w ? 'payload' and (data @> (w -> 'payload')
      or headers ->> 'postrider-erased' = "postrider".erasure_mark(w)))
$$;

CREATE FUNCTION postrider.is_short(data jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select pg_column_size(data) <= 1536 and pg_column_compression(data) is null
    and octet_length(data::text) <= 1024
$$;

CREATE FUNCTION postrider.is_stuck(lane_id bigint, at timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return exists (select from "postrider".lane l where l.id = is_stuck.lane_id and l.held is not null)
    or coalesce((
    select j.state = 'pending' and j.due_at > at
      and (j.attempt > 0 or (select true from "postrider".job_step s
        where s.job_id = j.id and s.finished_at is null limit 1))
    from "postrider".job j
    where j.lane_id = is_stuck.lane_id and j.place is not null order by j.place, j.id limit 1),
      false);
end
$$;

CREATE FUNCTION postrider.is_too_new(w jsonb, seq bigint, headers jsonb) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select seq > (w -> 'last_seq')::bigint
    and (headers ?| '{postrider-discarded-job,postrider-erased}') is not true
$$;

CREATE FUNCTION postrider.is_trace_only(headers jsonb) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
  select pg_column_size(headers) <= 100 and headers::text ~ '^{"traceparent": "[0-9a-f-]{55}"}$'
$_$;

CREATE FUNCTION postrider.is_unmeasured(due_at timestamp with time zone) RETURNS boolean
    LANGUAGE sql
    AS $$
  select due_at < clock_timestamp() - interval '5 minutes' and "postrider".is_engine_running()
$$;

CREATE FUNCTION postrider.is_uuid(value text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select value ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
$_$;

CREATE FUNCTION postrider.is_wait_over(w postrider.job_step) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if ("postrider".judge_wait(w, now(), 20)).verdict <> 'over' then
    return false;
  end if;

  -- A condition is also judged to be over when older events are listed or forgotten.
  return w.kind is distinct from 'condition' or exists (
    select from "postrider".listed_event x
    where x.subject_hash = any("postrider".wait_streams(w)) and x.occurred_at > w.since);
end
$$;

CREATE FUNCTION postrider.job_idempotency_key(stored uuid, origin postrider.job_origin, id bigint, created_at timestamp with time zone) RETURNS uuid
    LANGUAGE sql STABLE
    AS $$
  -- The bytes 0x80 are the version and the variant of a custom UUID.
  select coalesce(stored, case when origin <> 'fanout' then encode(
    set_byte(set_byte(substr(sha256(timestamptz_send(created_at) || int8send(id)), 1, 16), 6, 128),
      8, 128),
    'hex')::uuid end)
$$;

CREATE FUNCTION postrider.job_status(job_id bigint, tenant text DEFAULT ''::text, kind text DEFAULT NULL::text) RETURNS TABLE(state text, attempt integer, progress jsonb, waits_in text, output jsonb, error text)
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return query
  select j.state::text, j.attempt, (select p.output from "postrider".job_step p
    where p.job_id = job_status.job_id and p.name = ''),
    (select w.name::text collate "default" from "postrider".job_step w
      where w.job_id = job_status.job_id and w.finished_at is null and j.state = 'pending'
        and w.kind is distinct from 'failure'
      order by w.started_at desc limit 1),
    j.output, case when j.state <> 'completed' then j.last_error end
  from (
    select u.subscription_id, u.tenant, u.state, u.attempt, null::jsonb as output, u.last_error
    from "postrider".job u where u.id = job_status.job_id
    union all
    select h.subscription_id, h.tenant, h.state, h.attempt, h.output, h.last_error
    from "postrider".job_history h where h.id = job_status.job_id limit 1) j
  join "postrider".subscription s on s.id = j.subscription_id
  where j.tenant = job_status.tenant and s.source = 'enqueue' and not "postrider".is_own(s.name)
    and coalesce(s.name = kind, true);
end
$$;

CREATE FUNCTION postrider.jobs_of_rows(row_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE STRICT
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
begin
  return array(select unnest(coalesce((j.batch).ids, array[j.id])) from "postrider".job j
    where j.id = any(row_ids));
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
    select coalesce(e.job ->> 'tenant', '') as tenant, e.job ->> 'group' as name,
      array_agg(ids[e.place]) as ids
    from jsonb_array_elements(jobs) with ordinality e(job, place)
    where e.job ->> 'group' is not null group by 1, 2 order by 1, 2
  loop
    held := "postrider".hold_group(joining.tenant, joining.name);
    if held.finished_at is not null then
      perform "postrider".refuse('PR002', 'group',
        format('group: %s has finished', to_json(held.name)), 'Use a new name for a new group.');
    elsif held.cancelled_at is not null then
      perform "postrider".refuse('PR002', 'group',
        format('group: %s was cancelled', to_json(held.name)), 'Use a new name for a new group.');
    end if;
    insert into "postrider".group_member (group_id, job_id, was_found)
      select held.id, i.id, i.id = any(found_ids) from unnest(joining.ids) i(id)
      on conflict do nothing;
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

CREATE FUNCTION postrider.judge_wait(INOUT w postrider.job_step, at timestamp with time zone, passed_max integer, OUT verdict text, OUT event postrider.event, OUT passed integer) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  listed record;
  search record;
begin
  passed := 0;
  verdict := case when w.due_at <= at then 'over' else 'waiting' end;
  if w.type is null then
    return;
  -- The events and children of a moving tenant may be held, or in the other database.
  elsif "postrider".tenant_is_moving(w.tenant) then
    verdict := 'unknown';
    return;
  elsif w.kind = 'children' then
    verdict := case when "postrider".have_children_ended(w) then 'over' else 'waiting' end;
    return;
  end if;

  listed := "postrider".listed_streams(w);
  if w.kind = 'condition' then
    verdict := case when listed.last_id = w.listed_up_to then verdict else 'over' end;
    return;
  elsif exists (
      select from "postrider".named_types(w) n
      where (select t.unread_seq is not null from "postrider".awaited_type t where t.type = n.type))
  then
    verdict := 'unknown';
    return;
  end if;

  if listed.streams is not null then
    search := "postrider".search_streams(w, listed.streams, passed_max);
    event := search.event;
    passed := search.passed;
    w.event_occurred_at := search.occurred_at;
    w.search_seq := search.seq;
  end if;
  w.listed_up_to := listed.last_id;

  if passed = passed_max then
    verdict := 'searching';
  elsif event.seq is not null then
    verdict := 'over';
  elsif verdict = 'over' then
    event := "postrider".search_failed_fanouts(w);
    if event.seq is null and "postrider".has_unlisted_events(w.due_at) then
      verdict := 'unknown';
    end if;
  end if;
end
$$;

CREATE FUNCTION postrider.keep_batches_whole(whole boolean) RETURNS text
    LANGUAGE sql
    AS $$
  select set_config('postrider.batches', case when whole then 'whole' else '' end, true)
$$;

CREATE FUNCTION postrider.keep_child_output(child bigint) RETURNS void
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  kept jsonb;
  problem text;
begin
  -- The first search reads one day. The second is for a clock that a test has moved.
  select coalesce(h.output, 'null') into kept from "postrider".job_completed h
    where h.id = child and h.finished_at between now() and now() + interval '1 hour' limit 1;
  if not found then
    select coalesce(h.output, 'null') into kept from "postrider".job_completed h
      where h.id = child limit 1;
  end if;

  if kept = jsonb_build_object('output_not_stored', kept ->> 'output_not_stored') then
    problem := 'its output was not stored: ' || (kept ->> 'output_not_stored');
  end if;
  update "postrider".group_member m
    set output = case when problem is null then kept end, error = coalesce(problem, m.error)
    where m.job_id = child and m.job_id > 0 and m.place is not null and kept is not null;
end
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

CREATE FUNCTION postrider.keep_search_position(w postrider.job_step) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  update "postrider".job_step u
    set event_occurred_at = w.event_occurred_at, search_seq = w.search_seq,
      listed_up_to = w.listed_up_to
    where u.ctid = (
      select s.ctid from "postrider".job_step s
      where s.job_id = w.job_id and s.name = w.name and "postrider".is_same_wait(s, w)
      for no key update skip locked);
end
$$;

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
    AS $$
declare
  is_batched boolean := lane_by = 'key' and "postrider".shares_lanes(subscription_id);
begin
  return "postrider".lane_of(subscription_id, lane_by, tenant, key, is_batched);
end
$$;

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
    AS $$
begin
  perform "postrider".check_text(scope, nullif(name, ''), 255, null);
  if backlog_max not between 1 and 1000000 then
    perform "postrider".refuse('PR002', 'backlog_max', 'backlog_max: must be between 1 and 1,000,000');
  end if;

  perform pg_advisory_xact_lock(hashtextextended('"postrider"' || ' backlogs', 11));
  delete from "postrider".backlog_limit l
    where l.scope = limit_backlog.scope and l.name = limit_backlog.name;

  if backlog_max is null then
    if not found then
      return 'not_found';
    end if;
    perform "postrider".mark_limited_types();
    return 'removed';
  end if;

  if scope = 'type' and not exists (select from "postrider".event_type t where t.type = name) then
    perform "postrider".check_undeclared(name, null);
  end if;
  if (select count(*) from "postrider".backlog_limit) >= 1000 then
    perform "postrider".refuse('PR002', scope, scope || ': there are already 1,000 backlog limits',
      'Remove one with `postrider backpressure remove`.');
  end if;

  insert into "postrider".backlog_limit (scope, name, backlog_max)
    values (limit_backlog.scope, limit_backlog.name, limit_backlog.backlog_max);
  perform "postrider".measure_backlogs('infinity');
  return 'set';
end
$$;

CREATE FUNCTION postrider.list_fanned_events() RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  f "postrider".wait_feed;
  budget integer := 10000;
  handled bigint[];
  hashes bigint[];
begin
  for f in select * from "postrider".next_wait_feeds(200) loop
    with awaited as materialized (
      select "postrider".subject_hash(e.tenant, e.type, e.subject) as hash, e.occurred_at, e.seq,
        e.tenant, e.subject
      from "postrider".events_at(f.seqs, f.first_at, f.last_at) e
      where (e.type in (select t.type from "postrider".awaited_type t where t.kept_until > now())
        -- The patterns are joined, because the server caches only 32.
        or e.type ~ (select string_agg(t.pattern, '|') from "postrider".awaited_type t
          where t.kept_until > now())) is true
    ), listed as (
      insert into "postrider".listed_event select a.hash, a.occurred_at, a.seq from awaited a
      on conflict do nothing
    ), deleted as (
      delete from "postrider".wait_feed d where d.id = f.id
    )
    -- Every `wait_hash` that a wait for these events may have.
    select hashes || array_agg(a.hash) || array_agg("postrider".subject_hash(a.tenant, '*', a.subject))
        || array_agg("postrider".subject_hash('*', '*', a.subject))
      into hashes from awaited a;

    handled := handled || f.id;
    budget := budget - greatest(cardinality(f.seqs), 50);
    exit when budget <= 0;
  end loop;

  if hashes is not null then
    perform "postrider".call_waits(hashes);
  end if;
  perform "postrider".note_handled('wait_feed', handled);
  return budget <= 0;
end
$$;

CREATE FUNCTION postrider.list_past_events() RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  t "postrider".awaited_type;
  since timestamptz;
begin
  select * into t from "postrider".awaited_type a
  where a.unread_seq is not null limit 1 for no key update skip locked;
  if not found then
    return false;
  end if;

  since := now() - "postrider".retention_of(t.type);
  with scanned as materialized (
    select e.seq, e.occurred_at,
      case when e.type = t.type or e.type ~ t.pattern
        then "postrider".subject_hash(e.tenant, e.type, e.subject) end as hash
    from "postrider".event e where e.seq <= t.unread_seq and e.occurred_at >= since
    order by e.seq desc limit 10000
  ), listed as (
    insert into "postrider".listed_event select s.hash, s.occurred_at, s.seq from scanned s
      where s.hash is not null
    -- Updates a known row, because its new version escapes a cleanup that began before the type was
    -- awaited.
    on conflict (subject_hash, occurred_at, seq) do update set id = excluded.id
  )
  update "postrider".awaited_type a
    set unread_seq = (select min(s.seq) - 1 from scanned s having count(*) = 10000)
    where a.type = t.type;

  return true;
end
$$;

CREATE FUNCTION postrider.listed_streams(w postrider.job_step, OUT streams bigint[], OUT last_id bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  stream bigint;
begin
  last_id := 0;
  foreach stream in array "postrider".wait_streams(w) loop
    if exists (select from "postrider".listed_event x where x.subject_hash = stream) then
      streams := streams || stream;
      last_id := greatest(last_id, (
        select x.id from "postrider".listed_event x
        where x.subject_hash = stream and x.id is not null order by x.id desc limit 1));
    end if;
  end loop;
end
$$;

CREATE FUNCTION postrider.load_steps(job_id bigint, token bigint) RETURNS TABLE(name text, output jsonb)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  step "postrider".job_step;
begin
  for step in select * from "postrider".finished_steps(job_id, token) loop
    if step.kind in ('failure', 'children') then
      perform "postrider".refuse('PR002', 'name',
        format('the step %s has a stored failure or children, which need a newer worker',
          to_json(step.name)));
    end if;

    name := step.name;
    output := coalesce(step.output, 'null');
    return next;
  end loop;
end
$$;

CREATE FUNCTION postrider.lock_key(key text, tenant text DEFAULT ''::text) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  perform pg_advisory_xact_lock(hashtextextended(key, hashtextextended(tenant, 7)));
  return key;
end
$$;

CREATE FUNCTION postrider.lossy_jsonb(json_text text) RETURNS jsonb
    LANGUAGE plpgsql IMMUTABLE
    AS $$
declare
  -- Stands for a backslash that must stay. Valid JSON has no such character.
  mask constant text := chr(1);
  masked text;
begin
  if json_text !~* E'\\\\u(0000|d[89a-f])' then
    return json_text::jsonb;
  end if;
  perform json_text::json;
  masked := replace(json_text, E'\\\\', mask || mask);
  masked := regexp_replace(masked, E'\\\\(ud[89ab]..)\\\\(ud[c-f]..)',
    mask || E'\\1' || mask || E'\\2', 'gi');
  masked := regexp_replace(masked, E'\\\\u(?:0000|d[89a-f]..)', E'\\\\ufffd', 'gi');
  return replace(masked, mask, E'\\')::jsonb;
end
$$;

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
    where e.occurred_at >= at - case when has_rules then "postrider".retention_of(e.type)
      else by_default end
    limit 5001) fell);
  -- Events that only a rule keeps must leave the default partition, where `protect_retained` would
  -- fail a deletion that includes them. One day moves per call.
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
    (select o.seq, o.occurred_at from "postrider".owed o
     where o.seq > (select "postrider".relay_watermark()) order by o.seq desc limit 2000000)
    union
    -- Work that is held for its tenant's move cannot be done, and must not stop other tenants.
    (select f.seq, f.occurred_at from "postrider".fanout_failure f
     where f.is_behind or f.retry_at is distinct from 'infinity' order by f.seq desc limit 2000000)
    union
    -- Replays and redeliveries must not stop business writes.
    select live.event_seq, live.event_occurred_at from (
      select unnest(coalesce((j.batch).ids, array[j.id])) as id,
      unnest(coalesce((j.batch).seqs, array[j.event_seq])) as event_seq,
      unnest(coalesce((j.batch).times, array[j.event_occurred_at])) as event_occurred_at,
      j.batch_size is not null as is_batched from "postrider".job j
      where j.origin = 'fanout'
        and j.id > coalesce((excused ->> j.subscription_id::text)::bigint, 0)
        -- Suspended jobs must not stop business writes either, since they may be waiting for them.
        and j.due_at < (select "postrider".tenant_horizon())
        and (j.due_at <= now()
          or (select true from "postrider".job_step s
            where s.job_id = j.id and s.finished_at is null limit 1) is null)
      order by j.id desc limit 2000000) live
  ), described as (
    select e.tenant, e.type from unfinished u cross join "postrider".event_at(u.seq, u.occurred_at) e
    where u.seq <= last_seq and u.occurred_at >= recent_from
    union all
    -- Older events are read in chunks, because each lookup is planned anew.
    select e.tenant, e.type from (
      select array_agg(u.seq) as seqs, min(u.occurred_at) as first, max(u.occurred_at) as last
      from unfinished u where u.seq <= last_seq and u.occurred_at < recent_from
      group by date_trunc('day', u.occurred_at, 'UTC'), u.seq / 2000) b
    cross join "postrider".events_of_day(b.seqs, b.first, b.last) e
  ), counted as (
    select coalesce('tenant ' || e.tenant, 'type ' || e.type collate "default") as label,
      count(*) as events
    from described e group by grouping sets (e.tenant, e.type)
  )
  select jsonb_object_agg(c.label, c.events) into backlogs from counted c
  where c.label in (select l.scope || ' ' || l.name collate "default"
    from "postrider".backlog_limit l);

  with measured as materialized (
    select l.scope, l.name,
      coalesce((backlogs ->> (l.scope || ' ' || l.name))::bigint, 0) as backlog
    from "postrider".backlog_limit l for no key update skip locked
  )
  update "postrider".backlog_limit l
  set backlog = m.backlog, counted_seq = last_seq, measured_at = started_at,
    due_at = started_at + greatest(interval '1 second',
      least(20 * (clock_timestamp() - started_at), '4 minutes')),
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
    from jsonb_path_query(w -> 'payload',
      'strict $.** ? (@.type() != "object" && @.type() != "array")') v
  ), names as (
    select w ->> 'subject' as name
    union all
    select min(name) from leaf having count(*) = 1
    union all
    select w ->> 'tenant' where (w -> 'delete')::boolean and not w ?| '{subject,payload}'
  )
  -- A word also begins after the `\n` of a JSON string, and after an escaped byte. An address is
  -- the same in any case and within a file's name, while `acme-2` and `acme/eu` are other tenants.
  select case when bool_or(k.is_address) then '(?i)' else '' end || string_agg(
    format('(?:^|[^[:alnum:]%1$s]|\\[nrt]|\\[0-7]{3})%2$s(?![[:alnum:]%1$s]%3$s)',
      case when not k.is_address then '_-' end,
      regexp_replace(form, '[][\\^$.|?*+(){}]', '\\\&', 'g'),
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
    string_agg(format(case when a.atttypid = 'bytea'::regtype
      then '(%L, encode(t.%1$I, ''escape''))'
      when (name, a.attname) = ('job_step', 'selection') then '(%L, t.selection ->> ''filter'')'
      when name = 'job_step' and not deletes
        then '(%L, coalesce(%s.copied_event(t) - ''{subject,key,tenant,type}''::text[], '
             't.output)::text)'
      else '(%L, t.%1$I::text collate "default")' end, a.attname, '"postrider"'), ', '),
    coalesce('t.' || key || ' > $3 and t.' || key || ' <= $4', 'true'),
    case when name = 'job_attempt' then format('coalesce(coalesce(
        (select j.tenant from %1$s.job j where j.id = t.job_id),
        (select h.tenant from %1$s.job_history h where h.id = t.job_id limit 1)) = $2, true)',
          '"postrider"')
      when name = 'group_member' then format('t.job_id > 0 and t.place is not null and coalesce(
        (select g.tenant = $2 or $5 and g.tenant = '''' from %s.job_group g
          where g.id = t.group_id), true)', '"postrider"')
      when name = 'job_step' then format('($2 is null or $5 and t.tenant = ''''
        or $2 in (t.tenant, %s.copied_event(t) ->> ''tenant''))', '"postrider"')
      when name = 'audit' then 't.target not like ''subscription/%/%/%'''
      when name = 'routing_history' then 'coalesce(t.settings ->> ''tenant'' = $2, true)'
      -- A row that could not be read has no tenant.
      when name = 'adoption_row' then '(t.subject is null or coalesce(t.tenant = $2, true))'
      when exists (select from pg_attribute n where n.attrelid = source and n.attname = 'tenant')
        then 'coalesce(t.tenant in ($2, case when $5 then '''' else $2 end), true)'
      else 'true' end)
  from pg_attribute a join pg_type y on y.oid = a.atttypid
  where a.attrelid = source and a.attnum > 0 and not a.attisdropped
    and (a.attname in ('data', 'body', 'headers', 'arguments', 'output', 'error',
        'last_error', 'report', 'held_reason', 'filter_error', 'problem')
          or (name, a.attname) in (('adoption_row', 'source'), ('job_step', 'selection'))
      or deletes and (y.typcategory = 'S' or y.typname in ('jsonb', 'jsonpath', '_text'))
        -- Skips the columns that contain Postrider's own words, which a tenant may happen to be
        -- called.
        and a.attname not in ('action', 'backoff', 'catch_up', 'cause', 'counts', 'discard_event',
          'end_reason', 'file', 'format',
          'glob', 'globs', 'declared_globs', 'include', 'lane_by', 'lane_on_failure', 'outcome',
          'phase', 'queue', 'login_secrets', 'oauth_client_auth',
          'result', 'role', 'schema_check', 'schema_name', 'scope', 'section', 'sink', 'source',
          'type', 'via')
        and (name, a.attname) <> ('job_step', 'kind')
        and name not in ('awaited_type', 'migration', 'queue', 'source_outcome'))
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
  select 'sequence', c.relname::text from "postrider".sequences_behind(2) s
  join pg_class c on c.oid = s.sequence
  union all
  select 'row', t.name from (values
    ('setting', exists (select from "postrider".setting)),
      ('routing', exists (select from "postrider".routing)),
    ('access_key', exists (select from "postrider".access_key))) t(name, has_row) where not t.has_row
  union all
  select distinct u.kind, u.relation::text from "postrider".unlisted_triggers() u
  union all
  select * from "postrider".citus_faults()
  union all
  select case when m.started_at < now() - interval '1 hour' then 'tenant_late' else 'tenant' end,
    format('%s from %s to %s', to_json(m.tenant), m.source, m.target) from "postrider".tenant_move m
      where m.finished_at is null
$$;

CREATE FUNCTION postrider.named_types(w postrider.job_step) RETURNS TABLE(type text, pattern text)
    LANGUAGE sql STABLE
    AS $$
  select w.type::text collate "default", null
  where w.selection is null and w.type is not null and w.kind is distinct from 'children'
  union all
  select t.key, t.value from jsonb_each_text(w.selection -> 'types') t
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
    select d.day from day d
    where d.events > 5000 and d.day >= (now() - ("postrider".retention_range()).longest)::date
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
  -- Allows for 2,000 extra jobs, because up to 1,000 jobs of these batches may have ids up to
  -- `after`, and as many may have ids above the first job of the next batch.
  execute format('select array(select b.id from (
      select j.id, sum(j.batch_size) over (order by j.id) - j.batch_size as before from %s.%I j
      where j.batch_size is not null and j.id > greatest($1, 0) - 1000 order by j.id limit $2 + 1000) b
    where b.before < $2 + 2000)', '"postrider"', source) into ids using after, most;
end
$_$;

CREATE TABLE postrider.group_call (
    id bigint NOT NULL,
    group_id bigint,
    job_id bigint,
    CONSTRAINT a_call_names_a_group_or_a_job CHECK ((num_nonnulls(group_id, job_id) = 1))
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000');

CREATE FUNCTION postrider.next_group_calls(rows_max integer, after bigint) RETURNS SETOF postrider.group_call
    LANGUAGE sql STABLE
    AS $$
  select c.* from "postrider".unhandled_ranges('group_call', after) r cross join lateral (
    select * from "postrider".group_call c where c.id between r.first_id and r.last_id
    order by c.id limit rows_max) c
  limit rows_max
$$;

CREATE FUNCTION postrider.next_step_check(at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return (select (date_trunc('day', at, 'UTC') + interval '25 hours' + t.completed_retention
    + (at - date_trunc('day', at, 'UTC')) / 24) from "postrider".setting t);
end
$$;

CREATE FUNCTION postrider.next_wait_calls(rows_max integer, due_by timestamp with time zone) RETURNS SETOF postrider.wait_call
    LANGUAGE sql STABLE
    AS $$
  select c.* from "postrider".unhandled_ranges('wait_call', 0) r cross join lateral (
    select * from "postrider".wait_call c
    where c.id between r.first_id and r.last_id and (c.due_at <= due_by) is true
    order by c.id limit rows_max) c
  limit rows_max
$$;

CREATE TABLE postrider.wait_feed (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    first_at timestamp with time zone NOT NULL,
    last_at timestamp with time zone NOT NULL,
    seqs bigint[] NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000', toast_tuple_target='8160');

CREATE FUNCTION postrider.next_wait_feeds(rows_max integer) RETURNS SETOF postrider.wait_feed
    LANGUAGE sql STABLE
    AS $$
  select f.* from "postrider".unhandled_ranges('wait_feed', 0) r cross join lateral (
    select * from "postrider".wait_feed f where f.id between r.first_id and r.last_id
    order by f.id limit rows_max) f
  limit rows_max
$$;

CREATE FUNCTION postrider.note_handled(queue text, ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  remaining int8multirange;
begin
  if coalesce(ids, '{}') = '{}' then
    return;
  end if;

  remaining := "postrider".unhandled_set(queue) - (select range_agg(int8range(id, id + 1))
    from unnest(ids) id);
  if (select count(*) from unnest(remaining)) > 16 then
    remaining := "postrider".without_gaps(queue, remaining);
  end if;

  delete from "postrider".scan_position p
    where p.ctid = (select n.ctid from "postrider".scan_position n where n.queue = note_handled.queue
      order by n.id desc limit 1);
  insert into "postrider".scan_position (queue, unhandled) values (note_handled.queue, remaining);
end
$$;

CREATE FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  -- An engine may call this function, but must not record the application's events.
  if starts_with(type, 'postrider.') is not true then
    raise insufficient_privilege using message = 'notice records only the types postrider.*';
  end if;
  perform "postrider".record_own(type, subject, key => subject, tenant => tenant, data => data,
    body => null, content_type => null, headers => null);
end
$$;

CREATE TABLE postrider.erasure (
    id bigint NOT NULL,
    selection_hash bytea NOT NULL,
    reference text,
    counts jsonb DEFAULT '{}'::jsonb NOT NULL,
    continued_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE FUNCTION postrider.open_erasure(w jsonb, reference text, actor text, via text) RETURNS postrider.erasure
    LANGUAGE plpgsql
    AS $$
declare
  hash bytea := sha256(convert_to(w::text, 'UTF8'));
  opened "postrider".erasure;
begin
  update "postrider".erasure e
    set continued_at = clock_timestamp(), reference = coalesce(open_erasure.reference, e.reference)
    where e.selection_hash = hash returning e.* into opened;
  if found then
    return opened;
  end if;

  delete from "postrider".erasure e where e.continued_at < now() - interval '30 days';
  insert into "postrider".erasure as e (selection_hash, reference)
    values (hash, open_erasure.reference)
    on conflict do nothing returning e.* into opened;
  if not found then
    raise lock_not_available;
  end if;

  insert into "postrider".audit (at, actor, via, action, target)
    values (clock_timestamp(), open_erasure.actor, open_erasure.via,
    'data.erase_start', concat('erasure ', opened.id, ' (' || reference || ')'));
  return opened;
end
$$;

CREATE FUNCTION postrider.open_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, selection jsonb, is_condition boolean, OUT result jsonb, OUT delay interval) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  at timestamptz := clock_timestamp() + shift;
  w "postrider".job_step;
begin
  w.tenant := "postrider".hold_job(job_id, token);
  perform "postrider".check_span('duration', duration, null);
  perform "postrider".check_text('subject', subject, 1024, null) where type is not null;

  w.job_id := job_id;
  w.lease_token := token;
  w.name := name;
  w.due_at := at + duration;
  w.kind := case when is_condition then 'condition' end;
  w.type := type;
  w.selection := selection;
  w.subject := subject;
  w.since := since;
  w := "postrider".store_wait(w, at);
  perform "postrider".await_types(w, greatest(w.due_at, at));

  if is_condition then
    delay := greatest(w.due_at - at, '0');
  else
    select c.result, c.delay into result, delay from "postrider".continue_wait(w, token, at) c;
  end if;
end
$$;

CREATE FUNCTION postrider.orphan_children() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  end if;

  perform "postrider".cancel_children(old) from "postrider".job j where j.id = old.job_id;
  update "postrider".job_group g set type = 'postrider.orphans'
    where g.tenant = old.tenant and g.name = old.subject;
  return null;
end
$$;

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
      "postrider".filter_verdict(filter, jsonb_build_object(
        'id', e.id, 'type', e.type, 'tenant', e.tenant, 'subject', e.subject,
        'key', e.key, 'occurred_at', e.occurred_at, 'data', e.data,
        'headers', coalesce(e.headers, '{}')))
    end
  from "postrider".event e
  join "postrider".fanout f on f.seq = e.seq and f.seq > after and f.seq <= up_to
    and f.occurred_at >= since and f.occurred_at < until
  where e.seq > after and e.seq <= up_to and e.occurred_at >= since and e.occurred_at < until
    and e.type = any(types) and (of_tenant is null or of_tenant = e.tenant)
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
            coalesce(m.event_seq, o.event_seq),
            coalesce(m.event_occurred_at, o.event_occurred_at)) e)
        = (select array[e.tenant::text, e.key]
          from "postrider".event_at(old.event_seq, old.event_occurred_at) e)))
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
    AS $$
declare
  event_id uuid;
  seq bigint;
  occurred_at timestamptz;
begin
  -- Typical events pass in one expression; each extra one would slow down every event. The limit on
  -- `data` is never below 1024 bytes.
  if (key is null and tenant = '' and headers is null and body is null and content_type is null
      and "postrider".is_name(subject, 1024) and not starts_with(type, 'postrider.')
      and "postrider".is_short(data)) is not true then
    data := "postrider".checked_data(type, subject, data, key, tenant, headers, body, content_type,
      batch_position);
    headers := nullif(headers, '{}');
  end if;

  -- The transaction id first, the sequence second: the relay's watermark relies on this order.
  seq := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();

  if id is null then
    event_id := "postrider".event_id(occurred_at);
  elsif "postrider".claim_record_key(id,
      "postrider".content_hash(type, subject, data, key, tenant, headers, body, content_type),
      seq, occurred_at, batch_position) then
    event_id := id;
  else
    return id;
  end if;

  -- Look up the type within the insert: a separate statement costs more than the lookup itself.
  insert into "postrider".event as e
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select seq, occurred_at, event_id, record.tenant, t.type, record.subject,
      coalesce(record.key, record.subject), record.data, record.body, record.content_type,
      record.headers
    from "postrider".event_type t where t.type = record.type and not t.is_limited
      and (t.rules is null or "postrider".data_fit(record.data, t.broken, t.texts));
  if not found then
    perform "postrider".check_unfit(type, data, batch_position);
    perform "postrider".check_backlog(type, tenant, seq, batch_position);
    insert into "postrider".event as e
        (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
      values (seq, occurred_at, event_id, record.tenant, record.type, record.subject,
        coalesce(record.key, record.subject), record.data, record.body, record.content_type,
        record.headers);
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
$$;

CREATE FUNCTION postrider.record_copies(events jsonb, is_copy boolean[]) RETURNS uuid[]
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  if jsonb_typeof(events) is distinct from 'array' or jsonb_array_length(events) > 10000 then
    perform "postrider".refuse('PR002', 'events', 'events: must be an array of up to 10000 objects');
  elsif "postrider".citus_router() is not null and "postrider".citus_is_coordinator() then
    raise feature_not_supported
      using message = 'record_copies does not route events to the nodes of their tenants';
  end if;

  return array(
    select case when is_copy[e.place] then "postrider".record_copy(e.event, e.place::integer)
      else "postrider".record_element(e.event, e.place::integer) end
    from jsonb_array_elements(events) with ordinality e(event, place));
end
$$;

CREATE FUNCTION postrider.record_copy(event jsonb, batch_position integer) RETURNS uuid
    LANGUAGE plpgsql
    AS $_$
declare
  copied record;
  is_declared boolean;
  is_left_to_relay boolean;
  seq bigint;
  occurred_at timestamptz;
begin
  perform "postrider".check_element(event, batch_position);
  select event ->> 'type' as type, event ->> 'subject' as subject, event ->> 'key' as key,
      coalesce(event ->> 'tenant', '') as tenant, (event ->> 'id')::uuid as id,
      case when event ->> 'body' is null then coalesce(event -> 'data', '{}') end as data,
      decode(event ->> 'body', 'hex') as body, event ->> 'content_type' as content_type,
      nullif(nullif(event -> 'headers', 'null'), '{}') as headers
    into copied;

  perform "postrider".check_large_event(copied.subject, copied.data, copied.key, copied.tenant,
    copied.headers, copied.body, copied.content_type, 64 << 20, batch_position);

  is_declared := exists (select from "postrider".event_type t where t.type = copied.type);
  is_left_to_relay := copied.type ~ '^incoming([.][A-Za-z0-9_-]+){2,}$'
    and length(copied.type) <= 255
    or exists (select from "postrider".subscription s where s.discard_event = copied.type);

  if not is_declared and starts_with(copied.type, 'postrider.endpoint.') then
    perform "postrider".refuse('PR001', 'type',
      format('type: %s is not declared', to_json(copied.type)),
      'Postrider declares its types for endpoints when the first endpoint is created.',
      batch_position);
  elsif is_declared or is_left_to_relay is not true then
    perform "postrider".check_unfit(copied.type, copied.data, batch_position);
  end if;

  -- The transaction id first, the sequence second, as in `record`.
  seq := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();

  if copied.id is null then
    copied.id := "postrider".event_id(occurred_at);
  elsif not "postrider".claim_record_key(copied.id,
      "postrider".content_hash(copied.type, copied.subject, copied.data,
      copied.key, copied.tenant, copied.headers, copied.body, copied.content_type), seq,
        occurred_at, batch_position) then
    return copied.id;
  end if;

  perform "postrider".check_backlog(copied.type, copied.tenant, seq, batch_position);
  insert into "postrider".event as e (seq, occurred_at, id, tenant, type, subject, key, data, body,
    content_type, headers)
    values (seq, occurred_at, copied.id, copied.tenant, copied.type, copied.subject,
      coalesce(copied.key, copied.subject), copied.data, copied.body, copied.content_type,
      copied.headers);

  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
  perform "postrider".wake_relay('owed');
  return copied.id;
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
    idempotency_key uuid,
    headers jsonb
)
PARTITION BY LIST (state);
ALTER TABLE ONLY postrider.job_history ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE FUNCTION postrider.record_discard(j postrider.job_history) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  s record;
  e "postrider".event;
begin
  select u.name, u.discard_event into s from "postrider".subscription u where u.id = j.subscription_id;
  if s.discard_event is null or exists (select from "postrider".job_step p
      where p.job_id = j.id and p.name = '' and p.discard_event_id is not null) then
    return;
  elsif j.event_seq is not null then
    select * into e from "postrider".event_at(j.event_seq, j.event_occurred_at);
    if not found or e.headers ?| '{postrider-discarded-job,postrider-erased}' then
      return;
    end if;
  end if;

  insert into "postrider".job_step
      (job_id, name, tenant, started_at, finished_at, check_at, discard_event_id)
    values (j.id, '', j.tenant, now(), now(), "postrider".next_step_check(now()),
      "postrider".record_own(s.discard_event, coalesce(e.subject, j.key, 'job:' || j.id),
        coalesce(e.key, j.key, 'job:' || j.id), j.tenant, coalesce(e.data, j.arguments), e.body,
        e.content_type, "postrider".discard_headers(j.id, s.name, j.last_error)))
    on conflict on constraint a_step_is_stored_once do update
      set discard_event_id = excluded.discard_event_id;
end
$$;

CREATE FUNCTION postrider.record_element(event jsonb, batch_position integer) RETURNS uuid
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".check_element(event, batch_position);
  return "postrider".record(
    event ->> 'type', event ->> 'subject', coalesce(event -> 'data', '{}'), event ->> 'key',
    coalesce(event ->> 'tenant', ''), nullif(event -> 'headers', 'null'),
    (event ->> 'id')::uuid, decode(event ->> 'body', 'hex'), event ->> 'content_type',
    batch_position);
end
$$;

CREATE FUNCTION postrider.record_incoming(source text, revision uuid, sender_id bytea, type text, subject text, data jsonb, body bytea, content_type text, headers jsonb) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  tenant text;
  body_bytes_max integer;
  hash bytea := sha256(convert_to(source || ' ', 'UTF8') || sender_id);
  prefix text := 'incoming.' || source;
  is_checked boolean;
  seq bigint;
  occurred_at timestamptz;
begin
  select s.tenant,
    coalesce(case when s.settings -> 'body_bytes_max' = '4194303' then s.large_body_bytes_max end,
      (s.settings ->> 'body_bytes_max')::integer)
    into tenant, body_bytes_max
    from "postrider".source s
    where s.name = record_incoming.source and s.revision = record_incoming.revision;
  if not found then
    return null;
  end if;

  perform "postrider".refuse_moved_source(source) where tenant <> '';
  -- The transaction id first, the sequence second, as in `record`.
  seq := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();
  if not "postrider".claim_record_key(overlay(left(encode(hash, 'hex'), 32) placing '8' from 13)::uuid,
      hash, seq, occurred_at, null) then
    return 'duplicate';
  end if;

  type := prefix || '.' || type;
  select t.is_limited or t.rules is not null into is_checked from "postrider".event_type t
  where t.type = record_incoming.type;
  if not found then
    if (select count(*) from "postrider".event_type t
        where t.type > prefix || '.' and t.type < prefix || '/') >= 1000 then
      type := prefix || '.other';
      select true into is_checked from "postrider".event_type t where t.type = record_incoming.type;
    end if;
  end if;

  subject := "postrider".watch_fit(subject, 1024);
  data := case when body is null then coalesce(data, '{}') end;
  perform "postrider".check_large_event(subject, data, null, tenant, null, body, content_type,
    2 * coalesce(body_bytes_max, 0), null);
  if is_checked then
    perform "postrider".check_unfit(type, data, null);
  end if;

  if is_checked is not false then
    perform "postrider".check_backlog(type, tenant, seq, null);
  end if;

  insert into "postrider".event as e (seq, occurred_at, id, tenant, type, subject, key, data, body,
    content_type, headers)
    values (seq, occurred_at, "postrider".event_id(occurred_at), tenant, record_incoming.type,
      record_incoming.subject, record_incoming.subject, record_incoming.data, record_incoming.body,
      record_incoming.content_type, record_incoming.headers);

  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
  perform "postrider".wake_relay('owed');
  return 'recorded';
end
$$;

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
      "postrider".content_hash(b.type, b.subject, b.data, b.key, b.tenant, b.headers, b.body,
        b.content_type),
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
    insert into "postrider".owed (seq, occurred_at) select n.seq, n.occurred_at from new n
      where n.is_new
  )
  select array_agg(n.id), array_agg(n.place) filter (where not n.is_new) into ids, repeats
  from new n;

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

CREATE FUNCTION postrider.record_own(type text, subject text, key text, tenant text, data jsonb, body bytea, content_type text, headers jsonb) RETURNS uuid
    LANGUAGE plpgsql
    AS $$
declare
  -- The transaction id first, the sequence second, as in `record`.
  seq bigint := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  occurred_at timestamptz := clock_timestamp();
  id uuid := "postrider".event_id(occurred_at);
begin
  insert into "postrider".event as e (seq, occurred_at, id, type, subject, key, tenant, data, body,
    content_type, headers)
    values (seq, occurred_at, id, record_own.type,
      record_own.subject, record_own.key, record_own.tenant,
      record_own.data, record_own.body, record_own.content_type,
      record_own.headers);
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
  perform "postrider".wake_relay('owed');
  return id;
end
$$;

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
    when batch_position > 0 then 'event ' || batch_position end || ' of the batch: ', '')
      || problem;
  if hint is null then
    raise exception using errcode = code, message = problem, column = field, constraint = code;
  end if;
  raise exception using errcode = code, message = problem, column = field, constraint = code,
    hint = hint;
end
$$;

CREATE FUNCTION postrider.refuse_change_in_move() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  changed_tenant text;
  endpoint bigint;
begin
  if m.id is null or current_setting('postrider.moving', true) = 'on' then
    return null;
  elsif tg_table_name = 'endpoint_secret' then
    select n.id, n.tenant into endpoint, changed_tenant from "postrider".endpoint n
    where n.id = new.endpoint_id;
  else
    changed_tenant := coalesce(new.tenant, old.tenant);
    if tg_table_name = 'endpoint' then
      endpoint := coalesce(new.id, old.id);
    end if;
  end if;

  if not "postrider".tenant_moves(changed_tenant, m.tenant, m.shard) then
    return null;
  elsif m.switched_at is not null and tg_table_name = 'job_group' then
    raise serialization_failure using message = 'the tenant has moved to the database ' || m.target,
      hint = 'Repeat the transaction there.';
  elsif m.switched_at is not null or m.is_target and exists (
      select from "postrider".applied a where a.endpoint_id = endpoint) then
    perform "postrider".refuse('PR002', 'tenant',
      format('tenant: is moving from %s to %s', m.source, m.target),
      'Make the change in the new database, once the move has finished.');
  end if;

  return null;
end
$$;

CREATE FUNCTION postrider.refuse_erasure_in_move(tenant text) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
begin
  if (m.switched_at is not null or m.is_releasing or m.is_target and m.pass is not null)
      and (tenant is null or "postrider".tenant_moves(tenant, m.tenant, m.shard)) then
    perform "postrider".refuse('PR002', 'tenant',
      format('tenant: %s is moving from %s to %s', to_json(m.tenant), m.source, m.target),
      'Repeat the erasure once `postrider tenants move` has finished.');
  end if;
end
$$;

CREATE FUNCTION postrider.refuse_finished(name text) RETURNS void
    LANGUAGE sql
    AS $$
  select "postrider".refuse('PR002', 'name',
    format('name: the step %s has already finished', to_json(name)),
    'Give each step of a job its own name.')
$$;

CREATE FUNCTION postrider.refuse_kind(kind text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  nearest text;
begin
  perform "postrider".check_text('kind', kind, 128, batch_position);
  if "postrider".is_own(kind) then
    perform "postrider".refuse('PR002', 'kind',
      format('kind: %s is reserved for Postrider''s own use', kind),
      'Postrider creates these jobs itself; declare a job kind with another name.', batch_position);
  end if;

  if exists (select from "postrider".subscription s where s.name = kind and s.deleted_at is null) then
    perform "postrider".refuse('PR007', 'kind', format('kind: %s is a subscription to events', kind),
      'The relay creates the jobs of a subscription; declare a job kind with another name.',
      batch_position);
  end if;

  nearest := "postrider".nearest_kinds(kind);
  perform "postrider".refuse('PR007', 'kind', format('kind: %s is not declared', kind),
    case when nearest is not null then 'Similar declared kinds: ' || nearest || '.'
         else 'Declare the job kind in the program that handles it, '
              'or with `postrider jobs declare`.'
    end, batch_position);
end
$$;

CREATE FUNCTION postrider.refuse_malformed_job() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
  raise check_violation using
    message = format('job %s violates the rule "%s"', new.id, tg_name),
    hint = 'The condition of the trigger with that name lists what is refused.',
    schema = tg_table_schema, table = tg_table_name, constraint = tg_name;
end
$$;

CREATE FUNCTION postrider.refuse_moved_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  if "postrider".is_moved_job(old.state, old.last_error) and exists (
      select from "postrider".job j where j.id = old.id) then
    raise object_not_in_prerequisite_state
      using message = format('job %s has %s', old.id, old.last_error),
      hint = 'It continues there, and cannot be retried here.';
  end if;
  return null;
end
$$;

CREATE FUNCTION postrider.refuse_moved_source(name text) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  last record;
begin
  select not m.is_target and m.finished_at > s.updated_at as has_left, m.target into last
    from "postrider".source s
    join "postrider".tenant_move m on m.tenant_hash = sha256(convert_to(s.tenant, 'UTF8'))
    where s.name = refuse_moved_source.name order by m.started_at desc limit 1;
  if last.has_left then
    perform "postrider".refuse('PR002', 'tenant',
      format('tenant: has moved to %1$s; send to /db/%1$s/incoming/%2$s', last.target, name));
  end if;
end
$_$;

CREATE FUNCTION postrider.refuse_older_engine() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
  raise object_not_in_prerequisite_state using
    message = format('the schema `%s` needs Postrider 0.1.1 or later, but this engine is version %s',
      tg_table_schema, new.version),
    hint = 'Stop this process, and run the newer program.';
end
$$;

CREATE FUNCTION postrider.refuse_stale(job_id bigint, token bigint) RETURNS void
    LANGUAGE sql
    AS $$
  select "postrider".refuse('PR005', 'token',
    format('job %s is no longer held under token %s', job_id, token),
    'Its lease was lost; another worker has the job or has settled it. Roll back.')
$$;

CREATE FUNCTION postrider.relation_named(schema_name text, table_name text) RETURNS regclass
    LANGUAGE sql STABLE
    AS $$
  select c.oid::regclass from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where n.nspname = schema_name and c.relname = table_name and c.relkind in ('r', 'p', 'v', 'f')
$$;

CREATE FUNCTION postrider.relay_checkpoint() RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return coalesce(
    (select s.floor from "postrider".session s where s.ended_at is null and s.floor is not null
     order by s.expires_at desc limit 1),
    -- No relay runs.
    (select s.floor from "postrider".session s where s.floor is not null
      order by s.expires_at desc limit 1));
end
$$;

CREATE FUNCTION postrider.relay_watermark() RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
declare
  numbers bigint[] := "postrider".relay_checkpoint();
begin
  return coalesce(least(numbers[1], (
    select min(numbers[p + 1]) from generate_series(2, cardinality(numbers), 2) p
    where pg_visible_in_snapshot(numbers[p]::text::xid8, pg_current_snapshot()))), 0);
end
$$;

CREATE FUNCTION postrider.repair_move() RETURNS SETOF text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $$
declare
  is_behind boolean := exists (select from "postrider".sequences_behind(2));
begin
  if is_behind then
    return query select format('advanced the sequence %s to %s', s.sequence,
      setval(s.sequence, s.highest))
      from "postrider".sequences_behind(null) s;
    -- Forgets which ids of the queues were handled, because the sequence of an empty queue is not
    -- advanced and will return those ids again.
    delete from "postrider".scan_position;
    -- Raises the inbox's floor, because events older than the retention may have been applied and
    -- their inbox rows deleted.
    perform setval('"postrider".inbox_floor',
        greatest(f.last_value, (now() - s.inbox_retention)::date - date '1970-01-01'))
      from "postrider".inbox_floor f, "postrider".setting s;
  end if;

  -- Discards checkpoints from another server. With one, a relay would wait for a transaction that
  -- this server has not begun, and would skip events.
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
    CONSTRAINT limits_are_sane CHECK ((((rate >= 1) AND (rate <= 1000000)) AND ((backlog_max >= 1) AND (backlog_max <= 100000)))),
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
    and j.id = (select m.job_id from "postrider".replay_job m
      where m.event_seq = j.event_seq and m.replay_id + 0 = r.id)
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
    select * from jsonb_to_recordset(r.days) d(starts timestamptz, ends timestamptz, first bigint,
      last bigint)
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
      select right(c.relname, 8)::timestamptz from pg_inherits i
      join pg_class c on c.oid = i.inhrelid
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
        days := days || jsonb_build_object('starts', starts, 'ends', ends, 'first', first_seq,
          'last', last_seq);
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
    where t.subscription_id = r.subscription_id
      and (r.type_pattern is null or t.type ~ r.type_pattern));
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
    from "postrider".past_events(r.after_seq, batch_end, lower_bound, upper_bound, types, s.tenant,
      s.filter) e
    where (r.key is null or e.key = r.key) and (r.tenant is null or e.tenant = r.tenant)
      and e.routing_version < r.routing_version
      and (not r.missed_only or s.id <> all(e.subscription_ids) and (
        select true from "postrider".replay_job j where j.event_seq = e.seq and not j.is_cancelled
          and s.id = (select o.subscription_id from "postrider".replay o where o.id = j.replay_id)
            limit 1) is null)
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
  job_due_at timestamptz := case when r.is_backfill then r.created_at - interval '1 second'
    else at end;
  created bigint;
  stuck bigint;
begin
  with wanted as materialized (
    select e.*, nextval('"postrider".job_id_seq') as job_id,
      "postrider".lane_of(s.id, s.lane_by, e.tenant, e.key, s.batch_max is not null) as lane_id
    from "postrider".replay_events(r, batch_end, most) e
  ),
  added as (
    insert into "postrider".job (
      id, subscription_id, origin, priority, tenant, created_at, due_at,
      event_seq, event_occurred_at, arguments, headers, idempotency_key, key, tick_at,
      lane_id, place, state, lease_token, started_at,
      attempt, extra_attempts, batch_size, batch)
    select w.job_id, s.id, 'replay', job_priority, w.tenant, at, job_due_at,
      w.seq, w.occurred_at, null, null, null, null, null,
      w.lane_id, case when s.lane_on_failure is not null then w.seq end, 'pending', null, null,
      0, 0, null, null
    from wanted w where w.failure is null
    returning job.id, job.subscription_id, job.lane_id, job.due_at
  ),

  called as (
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, j.due_at
    from added j
    where j.lane_id is not null
  ),
  failed_filters as (
    insert into "postrider".job_history (
      id, subscription_id, origin, priority, tenant, event_seq, event_occurred_at, key,
      created_at, finished_at, state, attempt, extra_attempts, last_error)
    select w.job_id, s.id, 'replay', job_priority, w.tenant, w.seq, w.occurred_at,
      null, at, at, 'discarded', 0, 0, w.failure
    from wanted w where w.failure is not null
  ), recorded as (
    insert into "postrider".replay_job (event_seq, replay_id, job_id)
      select w.seq, r.id, w.job_id from wanted w
  )
  select count(*), case when count(*) = most then max(w.seq) else batch_end end, (
    select coalesce(sum(l.jobs - 1), 0) from (
      select n.lane_id, count(*) as jobs from wanted n where n.failure is null
      group by 1 offset 0) l
    where l.jobs > 1 and l.lane_id is not null and not r.is_backfill
      and "postrider".is_stuck(l.lane_id, at))
  into created, r.after_seq, stuck from wanted w;

  r.stuck := r.stuck + stuck;
  r.jobs := r.jobs + created;
  r.backlog := r.backlog + case when r.is_backfill then 0 else created end;

  -- A late chunk may catch up by a tenth of a second at most.
  r.due_at := coalesce(
    greatest(r.due_at, at - interval '100 milliseconds') + interval '1 second' * created / r.rate,
    at);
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
    -- Nothing limits the number of stuck jobs, so the replay rests after a count, in proportion to
    -- that number.
    rests_until := at + r.stuck * interval '10 microseconds';
  end if;

  if r.after_seq < r.last_seq and r.backlog - r.stuck <= r.backlog_max * 0.9 then
    r := "postrider".replay_send(r, least(most, r.backlog_max - r.backlog + r.stuck), at);
  else
    -- The longer nothing has changed, and the more a count costs, the rarer the checks.
    r.due_at := at + least(interval '1 second',
      interval '20 milliseconds' + (at - r.advanced_at) / 2 + r.backlog
        * interval '10 microseconds');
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
    AS $$
declare
  job_tenant text := "postrider".hold_job(job_id, token);
begin
  if not "postrider".is_short(progress) then
    perform "postrider".refuse('PR002', 'progress', 'progress: is longer than 1024 bytes');
  end if;
  insert into "postrider".job_step (job_id, name, tenant, started_at, finished_at, check_at, output)
    values (report_progress.job_id, '', job_tenant, now(), now(),
      "postrider".next_step_check(now()), progress)
    on conflict on constraint a_step_is_stored_once do update
      set finished_at = now(), output = progress;
end
$$;

CREATE FUNCTION postrider.require_test_database() RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if current_database() !~* '(^|[^a-z])test(s|ing)?([^a-z]|$)|^t_[0-9a-f]{16}$' then
    perform "postrider".refuse('PR002', 'database',
      format('%I is not a test database', current_database()),
      'Use a database with the word "test" in its name, such as shop_test.');
  end if;
end
$_$;

CREATE FUNCTION postrider.restore_completed(b postrider.job_history, chosen bigint[], omitted bigint) RETURNS void
    LANGUAGE sql
    AS $$
  insert into "postrider".job_history (id, event_seq, event_occurred_at, tenant, batch_size, batch,
    created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
    state, finished_at, started_at, session_id, attempt, extra_attempts)
  select p.*,
    created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
    b.state, b.finished_at, b.started_at, b.session_id, b.attempt, b.extra_attempts
  from "postrider".batch_parts(b.batch, chosen, 1) p, (select (b).*) whole
  where p.id is distinct from omitted
$$;

CREATE FUNCTION postrider.restore_job_context() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  update "postrider".job j set idempotency_key = old.idempotency_key, headers = old.headers
    where j.id = old.id;
  return null;
end
$$;

CREATE FUNCTION postrider.retained_types(day date, at timestamp with time zone) RETURNS text[]
    LANGUAGE plpgsql
    AS $$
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
    from "postrider".day_inventory i
    where i.day = retained_types.day and i.last_seq is not distinct from highest);
end
$$;

CREATE FUNCTION postrider.retention_of(type text) RETURNS interval
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
  select coalesce(
    case
      when type = 'postrider.children' then interval '1000 years'
      when type = 'postrider.orphans' then interval '0'
      when type like '%*%' then ("postrider".retention_range()).longest
    end,
    (select r.retention from "postrider".retention_rule r where r.glob = type),
    (select max(r.retention) from "postrider".retention_rule r
      where r.glob like '%*%' and type ~ r.pattern),
    (select s.event_retention from "postrider".setting s))
$$;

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
    AS $$
begin
  return coalesce((
    select h.id from "postrider".job_history h
    where h.state = 'completed' and h.batch_size is not null and h.id < job_id
      and h.id > greatest(job_id, 0) - 1000 and job_id = any((h.batch).ids)
    order by h.id desc limit 1), "postrider".unfinished_row_of(job_id));
end
$$;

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
      coalesce(o.batch,
        (array[o.id], array[o.event_seq], array[o.event_occurred_at])::"postrider".job_batch) as batch
    from "postrider".job o where o.lane_id = lane and o.place is not null order by o.place, o.id
  loop
    room := room - j.jobs;
    exit when room < 0 or j.has_failed;
    -- Reads the first row's keys only once a second row fits, because most claims end before that.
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
    select case when j.last_error like 'attempt % died with its process %' then most
      else coalesce(j.batch_size, 1) end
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
    AS $$
begin
  perform "postrider".store_step(job_id, token, name, output, duration, null);
end
$$;

CREATE FUNCTION postrider.save_step_text(job_id bigint, token bigint, name text, output text, duration interval DEFAULT NULL::interval) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  parsed jsonb := "postrider".lossy_jsonb(output);
  job_tenant text := "postrider".hold_job(job_id, token);
  at timestamptz := clock_timestamp();
begin
  -- A short result among a job's first 16 cannot exceed a limit, and takes one statement. The
  -- checks of `store_step` would cost as much again.
  if "postrider".is_short(parsed) and octet_length(output) <= 1024 and "postrider".is_name(name, 255) then
    insert into "postrider".job_step
      (job_id, name, tenant, started_at, finished_at, check_at, bytes, output, output_text, ordinal,
        bytes_before, lease_token)
    select save_step_text.job_id, save_step_text.name, job_tenant,
      at - least(greatest(duration, '0'), '1 day'), at, (date_trunc('day', at, 'UTC') + interval '25 hours' + t.completed_retention
        + (at - date_trunc('day', at, 'UTC')) / 24),
      octet_length(parsed::text), parsed, nullif(save_step_text.output, parsed::text),
      earlier.steps + 1, earlier.bytes, token
    from "postrider".setting t, lateral (
      select count(*) as steps, coalesce(sum(least(s.bytes, t.data_bytes_max)), 0) as bytes
      from (select x.bytes from "postrider".job_step x
        where x.job_id = save_step_text.job_id and x.name <> '' limit 16) s) earlier
    where earlier.steps < 16
    on conflict on constraint a_step_is_stored_once do nothing;
    if found then
      return;
    end if;

    -- A condition that now holds was admitted when its wait began. `is true` keeps the planner
    -- from reading the index on the ordinal.
    update "postrider".job_step s
      set finished_at = at, bytes = octet_length(parsed::text), output = parsed,
        output_text = nullif(save_step_text.output, parsed::text), lease_token = token,
        subject_hash = null
      where s.job_id = save_step_text.job_id and s.name = save_step_text.name
        and (s.kind = 'condition' and s.finished_at is null and s.ordinal <= 16) is true;
    if found then
      return;
    end if;
  end if;

  perform "postrider".store_step(job_id, token, name, parsed, duration,
    case when not "postrider".is_short(parsed) then output else nullif(output, parsed::text) end);
end
$$;

CREATE FUNCTION postrider.search_failed_fanouts(w postrider.job_step) RETURNS postrider.event
    LANGUAGE plpgsql STABLE
    AS $$
declare
  since timestamptz := "postrider".counts_since(w);
  own_seq bigint := (select j.event_seq from "postrider".job j where j.id = w.job_id);
  candidate record;
  e "postrider".event;
begin
  for candidate in
    select f.seq, f.occurred_at from "postrider".fanout_failure f
    where "postrider".hears_tenant(w, f.tenant) and f.occurred_at >= since
      and (f.type is null or "postrider".hears_type(w, f.type))
    order by f.seq limit 10000
  loop
    e := "postrider".unused_event(w, own_seq, candidate.seq, candidate.occurred_at);
    exit when e.seq is not null;
  end loop;

  return e;
end
$$;

CREATE FUNCTION postrider.search_start(w postrider.job_step, streams bigint[], OUT occurred_at timestamp with time zone, OUT seq bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  earlier "postrider".job_step := w;
begin
  if w.search_seq is null then
    select s.event_occurred_at, s.event_seq, s.listed_up_to, s.since, s.selection
      into earlier.event_occurred_at, earlier.search_seq, earlier.listed_up_to, earlier.since,
        earlier.selection
      from "postrider".job_step s
      where s.job_id = w.job_id and s.subject_hash = w.subject_hash and s.event_seq is not null
      order by s.event_seq desc limit 1;
  end if;

  if earlier.listed_up_to is null or earlier.since > coalesce(w.since, '-infinity')
      or earlier.selection is distinct from w.selection then
    occurred_at := '-infinity';
    seq := 0;
    return;
  end if;

  select c.occurred_at, c.seq into occurred_at, seq from (
    select earlier.event_occurred_at, earlier.search_seq
    union all
    select later.* from unnest((select streams)) s(hash) cross join lateral (
      select x.occurred_at, x.seq from "postrider".listed_event x
      where x.subject_hash = s.hash and x.id > earlier.listed_up_to
      order by x.id) later) c(occurred_at, seq)
    order by 1, 2 limit 1;
end
$$;

CREATE FUNCTION postrider.search_streams(w postrider.job_step, streams bigint[], passed_max integer, OUT event postrider.event, OUT occurred_at timestamp with time zone, OUT seq bigint, OUT passed integer) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  since timestamptz := "postrider".counts_since(w);
  own_seq bigint := (select j.event_seq from "postrider".job j where j.id = w.job_id);
  start record := "postrider".search_start(w, streams);
begin
  passed := 0;
  if start.occurred_at < since then
    start.occurred_at := since;
    start.seq := 0;
  end if;

  -- One probe at a time, so that no plan reads and sorts all events of the subject.
  while passed < passed_max loop
    select head.* into start from unnest((select streams)) s(hash) cross join lateral (
      select x.occurred_at, x.seq from "postrider".listed_event x
      where x.subject_hash = s.hash and (x.occurred_at, x.seq) >= (start.occurred_at, start.seq)
      order by x.occurred_at, x.seq limit 1) head
      order by 1, 2 limit 1;
    exit when not found;

    event := "postrider".unused_event(w, own_seq, start.seq, start.occurred_at);
    exit when event.seq is not null;

    start.seq := start.seq + 1;
    occurred_at := start.occurred_at;
    seq := start.seq;
    passed := passed + 1;
  end loop;
end
$$;

CREATE FUNCTION postrider.selected_jobs(w jsonb, source text, after bigint, OUT last bigint, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_custom_plan'
    AS $$
declare
  needs_no_event boolean := not w ?| '{subject,payload}';
  former_names text[] := "postrider".former_subscriptions(w);
begin
  with unfinished as (
    (select j.id, j.event_seq, j.event_occurred_at, j.tenant, false as is_batched,
       j.subscription_id, j.key, j.arguments, false as has_result
     from "postrider".job j
     where j.id > after and j.id <= 9223372036854775807 and j.batch_size is null
     order by j.id
     limit 2000)
    union all
    select m.id, m.event_seq, m.event_occurred_at,
      case when m.id = j.id then j.tenant when true then m.tenant end, true,
      j.subscription_id, j.key, j.arguments, false as has_result
    from "postrider".job j
    cross join "postrider".members(j.batch) m
    where (true)
      and j.id = any((select "postrider".next_batches('job', after, 2000))::bigint[])
      and m.id > after
      and m.id <= 9223372036854775807
    order by id
    limit 2000
  ), finished as (
    (select j.id, j.event_seq, j.event_occurred_at, j.tenant, false as is_batched,
       j.subscription_id, j.key, j.arguments,
               not "postrider".is_moved_job(j.state, j.last_error)
                 and (j.output is not null or j.last_error <> '[erased]' or j.attempt > 1
                   or (select true from "postrider".job_step s where s.job_id = j.id limit 1))
     from "postrider".job_history j
     where j.id > after and j.id <= 9223372036854775807 and j.batch_size is null
     order by j.id
     limit 2000)
    union all
    select m.id, m.event_seq, m.event_occurred_at,
      case when m.id = j.id then j.tenant when true then m.tenant end, true,
      j.subscription_id, j.key, j.arguments,
              not "postrider".is_moved_job(j.state, j.last_error)
                and (j.output is not null or j.last_error <> '[erased]' or j.attempt > 1
                  or (select true from "postrider".job_step s where s.job_id = j.id limit 1))
    from "postrider".job_history j
    cross join "postrider".members(j.batch) m
    where (true)
      and j.id = any((select "postrider".next_batches('job_history', after, 2000))::bigint[])
      and m.id > after
      and m.id <= 9223372036854775807
    order by id
    limit 2000
  ), scanned as materialized (
    select * from unfinished where source = 'job'
    union all
    select * from finished where source = 'job_history'
  )
  select (select max(id) from scanned having count(*) = 2000), array(
    select j.id
    from scanned j
    where case
      when j.subscription_id in (select id from "postrider".subscription where name = 'webhook.alert')
        then needs_no_event and (w -> 'delete')::boolean
          and (j.arguments ->> 'about' = any(former_names)
            or j.arguments #>> '{details,tenant}' = w ->> 'tenant')
      when j.tenant <> w ->> 'tenant'
        or j.event_seq > (w -> 'last_seq')::bigint and "postrider".is_too_new(w, j.event_seq,
          (select e.headers from "postrider".event_at(j.event_seq, j.event_occurred_at) e))
        then false
      when needs_no_event or j.event_seq is null
        then "postrider".is_selected(w, j.tenant, null, j.key, j.arguments, null)
      else coalesce(
        (select "postrider".is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is true
         from "postrider".event e
         where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at),
        j.has_result)
    end)
  into last, ids;
end
$$;

CREATE FUNCTION postrider.sequences_behind(days_max integer) RETURNS TABLE(sequence regclass, highest bigint)
    LANGUAGE plpgsql
    AS $$
declare
  owner record;
begin
  for owner in
    select s.oid::regclass as sequence, s.relname as name,
      d.refobjid::regclass as relation, a.attname
    from pg_class s
    left join pg_depend d on d.classid = 'pg_class'::regclass and d.objid = s.oid
      and d.deptype in ('a', 'i')
    left join pg_attribute a on a.attrelid = d.refobjid and a.attnum = d.refobjsubid
    where s.relnamespace = '"postrider"'::regnamespace and s.relkind = 'S'
      -- Skips the sequences that are not compared with stored ids.
      and s.relname not in ('batched_count', 'inbox_floor', 'lease_token_seq', 'watch_id_seq')
    order by s.relname
  loop
    sequence := owner.sequence;
    highest := null;
    if owner.name = 'event_seq' then
      highest := "postrider".highest_of('event', 'seq', days_max);
    elsif owner.name = 'job_id_seq' then
      highest := greatest((select max(j.id) from "postrider".job j),
        "postrider".highest_of('job_completed', 'id', days_max),
        "postrider".highest_of('job_discarded', 'id', days_max));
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
    AS $$
begin
  return exists (select from "postrider".subscription s
    where s.id = subscription_id and s.batch_max is not null and s.lane_by = 'key');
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
    failed as (delete from "postrider".fanout_failure f where f.seq = any(seqs)
      returning f.seq, f.occurred_at)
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
  -- Waits longer for locks after 10 seconds without progress, because a row that is always locked
  -- can only be had by staying in its lock queue.
  if s.advanced_at < clock_timestamp() - interval '10 seconds' then
    perform set_config('lock_timeout', '900ms', true);
  end if;

  -- If a value cannot be converted to JSON, tries ever smaller pieces to isolate its row. The size
  -- 0 records that one row without its values.
  foreach rows_max in array '{500,50,5,1,0}'::integer[] loop
    begin
      perform "postrider".check_snapshot_room(w.type, '{}');
      s := "postrider".snapshot_rows(w, relation, names, s,
        greatest(least(rows_max, within_limits), 1), rows_max > 0);
      exit;
    exception
      -- A row that moves to another partition causes a serialization failure.
      when lock_not_available or deadlock_detected or serialization_failure or sqlstate 'PR010' then
        waits_for := case sqlstate when 'PR010' then 'backlog' else 'lock' end;
        exit;
      when data_exception or program_limit_exceeded then
        if rows_max = 0 then
          perform "postrider".refuse('PR002', 'table',
            'table: the next key cannot be read: ' || sqlerrm, 'Start over with --snapshot=again.');
        end if;
    end;
  end loop;

  update "postrider".watch_snapshot n
    set (definition, after_key, last_value, rows, estimated_rows, advanced_at, finished_at)
      = (s.definition, s.after_key, s.last_value, s.rows, s.estimated_rows, s.advanced_at,
        s.finished_at)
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
  execute format('select from (select $1 -> 0) k(position), lateral (select %s) r', locked_row)
    using keys;
end
$_$;

CREATE FUNCTION postrider.snapshot_key(relation regclass) RETURNS TABLE(place bigint, name text, compares text)
    LANGUAGE sql STABLE
    AS $_$
  select k.place, quote_ident(a.attname), format('new.%s::%s operator(%s.%%s) %%s::%2$s',
    replace(quote_ident(a.attname), '%', '%%'), replace(format_type(t.id, -1), '%', '%%'),
    c.opcnamespace::regnamespace)
  from pg_index i
  cross join lateral unnest(i.indkey::smallint[], i.indclass::oid[]) with ordinality k(number,
    class, place)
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

  -- Builds one range for each key column, because a row comparison can name only one operator.
  equal := format(compares[1], '<=', quote_nullable(s.last_value));
  for place in 1..coalesce(cardinality(s.after_key), 0) loop
    ranges := ranges
      || (equal || ' and ' || format(compares[place], '>', quote_literal(s.after_key[place])));
    equal := equal || ' and ' || format(compares[place], '=', quote_literal(s.after_key[place]));
  end loop;

  execute (
    select format(
      'select to_jsonb(array(select array[%s] from (select * from (%s) k order by %s limit $1) k))',
      texts, string_agg(format('(select %s from %s new where %s order by %1$s limit $1)', names,
        relation, r), ' union all '), names)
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
    AS $$
declare
  w "postrider".watch;
  s "postrider".watch_snapshot;
begin
  begin
    -- Locks the table first, in the same order as `rewatch` and `unwatch`. The lock on the
    -- position's row then makes concurrent callers take turns.
    execute format('lock table %s in row share mode', relation);
    w := "postrider".snapshot_watch(relation, type);
    insert into "postrider".watch_snapshot (watch_id) values (w.id) on conflict do nothing;
    select * into s from "postrider".watch_snapshot n
    where n.watch_id = w.id and n.finished_at is null for update;
    if found then
      waits_for := "postrider".snapshot_advance(w, relation, s);
    end if;
  exception when lock_not_available then
    w := "postrider".snapshot_watch(relation, type);
    waits_for := 'lock';
  end;

  select * into s from "postrider".watch_snapshot n where n.watch_id = w.id;
  select coalesce(s.rows, 0), s.estimated_rows, s.finished_at
    into rows, estimated_rows, finished_at;
end
$$;

CREATE FUNCTION postrider.snapshot_position(w postrider.watch, relation regclass, names jsonb, s postrider.watch_snapshot) RETURNS postrider.watch_snapshot
    LANGUAGE plpgsql
    AS $_$
declare
  key text[] := "postrider".watch_key(relation);
  definition bytea :=
    sha256(convert_to(jsonb_build_array(w.subject, w.key, w.tenant, w.columns, w.include,
    array(select k.compares from "postrider".snapshot_key(relation) k order by k.place))::text,
      'UTF8'));
  child regclass;
begin
  if "postrider".watch_misses_changes(w, names) then
    perform "postrider".refuse('PR002', 'table',
      format('table: the watch on %s misses changes', relation),
      'Repair it as `postrider doctor` says. The snapshot then starts over.');
  elsif s.definition = definition then
    return s;
  end if;

  perform "postrider".check_watched(relation);
  with recursive tree(id) as (
    select relation::oid union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select sum(c.reltuples) filter (where c.relkind = 'r' and c.reltuples > 0),
      min(c.oid) filter (where "postrider".watch_key(c.oid) <> key)
    into s.estimated_rows, child from tree join pg_class c on c.oid = tree.id;

  if child is not null then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s lacks the primary key of its parent', child),
      'Add it: a snapshot reads along that key.');
  end if;

  execute format('select format(''%%s'', t.%I) from %s t order by t.%1$I desc limit 1', key[1],
    relation) into s.last_value;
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
    select array(select jsonb_array_elements_text(last)), s.rows + cardinality(subjects),
      clock_timestamp()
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
    AS $$
declare
  watch_id integer := "postrider".watch_find(relation, null, type);
begin
  if watch_id is null then
    perform "postrider".refuse('PR002', 'table',
      format('table: %s is not watched for %s', relation, type),
      'Give a subject to watch it, or see: postrider watch list');
  end if;
  return (select w from "postrider".watch w where w.id = watch_id);
end
$$;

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
    crashes smallint,
    idempotency_key uuid,
    headers jsonb,
    is_awaited boolean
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
    update "postrider".job j
      set (batch_size, batch) = (select p.batch_size, p.batch from part p where p.id = b.id)
    where j.id = b.id
  )
  insert into "postrider".job (id, event_seq, event_occurred_at, tenant, batch_size, batch,
    created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
    due_at, lease_token, started_at, attempt, state, lane_id, place)
  select p.*,
    created_at, subscription_id, origin, priority, arguments, headers, idempotency_key, key, tick_at,
    b.due_at, b.lease_token, b.started_at, b.attempt, b.state, b.lane_id, b.place
  from part p, (select b.*) whole
  where p.id <> b.id;

  -- Calls the lane again, because a claim that has not seen the new rows may think it is empty.
  if b.lane_id is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, now()
    from (select b.subscription_id, b.lane_id) j
    where j.lane_id is not null;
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

  changes_lanes := tg_op = 'UPDATE'
    and (new.lane_id, new.place) is distinct from (old.lane_id, old.place);
  -- Splits a large pending batch into smaller batches, and these into single jobs only when they
  -- change in turn, because one claim can change hundreds of rows.
  perform "postrider".split_batch(old, (old.batch).ids,
    case when old.state = 'pending' and not changes_lanes then 1 + old.batch_size / 32 else 1 end);

  if changes_lanes then
    with moved as (
      update "postrider".job j
        set place = case when new.place is not null then j.event_seq end, lane_id = (
        select "postrider".lane_of(s.id, s.lane_by, j.tenant,
          (select e.key::text from "postrider".event_at(j.event_seq, j.event_occurred_at) e))
        from "postrider".subscription s where s.id = j.subscription_id)
      where j.id = any((old.batch).ids[2:])
      returning j.subscription_id, j.lane_id)
    insert into "postrider".lane_call (subscription_id, lane_id, due_at)
    select distinct j.subscription_id, j.lane_id, old.due_at
    from moved j
    where j.lane_id is not null;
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
            select w.id, coalesce(w.token, 0)
            from (select unnest(ids) as id, unnest(tokens) as token) w)) is true
        ) as chosen
      from "postrider".job j
      where j.batch_size is not null and j.id = any(array(
        select n.id from (select min(w.id), max(w.id) from (select unnest(ids) as id) w
          group by w.id / 1000) r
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

      -- Starts over if the batch has changed, because its jobs may have moved to rows that the
      -- query above could not see.
      has_changed := (b.batch_size, b.lease_token)
        is distinct from (seen.batch_size, seen.lease_token);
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
        and h.id > (select min(i) - 1000 from unnest(ids) i)
        and h.id <= (select max(i) from unnest(ids) i)
        and exists (select from unnest((h.batch).ids) m where (m in (select unnest(ids))) is true)
      order by h.id limit 1;
    exit when not found;
    delete from "postrider".job_history h
      where h.id = b.id and h.state = 'completed' and h.batch_size = b.batch_size;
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
    AS $$
begin
  perform "postrider".split_off((j.batch).ids, array_fill(token, array[j.batch_size]), false, true)
  from "postrider".job j where j.id = "postrider".unfinished_row_of(job_id) and j.batch_size is not null;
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
        where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = 'pending'
          and (since is null or j.created_at > since)
        order by j.id limit 1 for no key update;
    else
      select j.id into standing from "postrider".job j
        where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = 'pending'
          and (since is null or j.created_at > since)
        order by j.id limit 1 for share;
    end if;
  end if;

  if standing is null and 'running' = any(states) then
    -- A job that was running may have become pending since the previous statement.
    select j.id into standing from "postrider".job j
      where j.id = any(jobs) and "postrider".unique_state(j.id, j.state) = any(states)
        and (since is null or j.created_at > since)
      order by j.id limit 1;
  end if;

  return standing;
end
$$;

CREATE FUNCTION postrider.start_children(job_id bigint, token bigint, name text, jobs jsonb, first_place integer, is_detached boolean, shift interval) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  job_tenant text := "postrider".hold_job(job_id, token);
  w "postrider".job_step;
  new_group bigint;
  ids bigint[];
  ordered_lanes bigint[];
begin
  select * into w from "postrider".job_step s
    where s.job_id = start_children.job_id and s.name = start_children.name and s.kind = 'children';
  if found and first_place = 0 then
    return false;
  elsif found then
    new_group := ("postrider".children_of(w)).id;
  else
    w.job_id := job_id;
    w.lease_token := token;
    w.name := name;
    w.tenant := job_tenant;
    w.due_at := now() + shift + interval '365 days';
    w.kind := 'children';
    w.type := 'postrider.children';
    w.subject := 'children:' || gen_random_uuid();
    perform "postrider".store_wait(w, now() + shift);

    insert into "postrider".job_group as g (tenant, name, closed_at, type, is_detached)
      values (w.tenant, w.subject, clock_timestamp(), w.type, start_children.is_detached)
      returning g.id into new_group;
  end if;

  ids := array(
    select e.job_id from "postrider".enqueue_many("postrider".as_children(jobs, job_tenant)) e
    order by e.batch_place);
  with marked as (
    update "postrider".job j set is_awaited = true where j.id = any((select ids)::bigint[])
    returning j.lane_id, j.place
  )
  select array_agg(m.lane_id) into ordered_lanes from marked m where m.place is not null;
  if ordered_lanes is not null then
    perform "postrider".check_child_lanes(job_id, ordered_lanes);
  end if;

  insert into "postrider".group_member (group_id, job_id, was_found, place)
    select new_group, i.id, false, first_place + i.number - 1
    from unnest((select ids)) with ordinality i(id, number);
  return true;
end
$$;

CREATE FUNCTION postrider.start_copy(day date, retained text[]) RETURNS text
    LANGUAGE plpgsql
    AS $_$
declare
  expired bigint := (select coalesce(sum(t.value::bigint), 0)
    from "postrider".day_inventory i, jsonb_each_text(i.types) t
    where i.day = start_copy.day and t.key <> all(retained));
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

  update "postrider".day_inventory i set pinned = held
    where i.day = start_copy.day and i.pinned <> held;
  if expired = 0 then
    return 'kept';
  elsif 2 * held > expired or cardinality(unfanned) > 100000 then
    return 'pinned';
  end if;

  perform "postrider".discard_copy(day);
  perform "postrider".make_day(p, 'occurred_at', format('%s_%s_kept', p, to_char(day, 'YYYYMMDD')),
    day)
    from unnest(array['event', 'fanout']) p where "postrider".partition_of(p, day) is not null;
  update "postrider".day_inventory i set copying = retained, copied_to = -1, owed = unfanned
    where i.day = start_copy.day;
  return 'more';
end
$_$;

CREATE FUNCTION postrider.stop_copies(days date[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if not (
      select bool_and(
        pg_try_advisory_xact_lock_shared(hashtextextended('"postrider"' || l.name, 11)))
      from (select '.event_default' union all
        select format('.event_%s_kept', to_char(d, 'YYYYMMDD')) from unnest(days) d) l(name)) then
    raise lock_not_available;
  end if;
end
$$;

CREATE FUNCTION postrider.store_step(job_id bigint, token bigint, name text, output jsonb, duration interval, output_text text) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  job_tenant text := "postrider".hold_job(job_id, token);
  at timestamptz := clock_timestamp();
  size integer;
  totals record;
begin
  if not "postrider".is_short(output) then
    perform "postrider".check_json('output', output, null);
  end if;

  size := coalesce(octet_length(output::text), 0);
  -- An escape takes six bytes for one. Only blanks can make the text longer than that.
  if octet_length(output_text) > 6 * size + 1024 then
    perform "postrider".check_size('output', octet_length(output_text), null);
  end if;

  totals := "postrider".admit_step(job_id, name, size);
  insert into "postrider".job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, bytes, output, output_text, ordinal,
        bytes_before, lease_token)
    values (store_step.job_id, store_step.name, job_tenant, at - least(greatest(duration, '0'),
      '1 day'), at, "postrider".next_step_check(at), size, store_step.output, store_step.output_text,
      totals.ordinal, totals.bytes_before, token)
    on conflict on constraint a_step_is_stored_once do nothing;
  if found then
    return;
  end if;

  -- The step has failed before, or is a condition that now holds, or was a wait until a deployment.
  update "postrider".job_step s
    set finished_at = at, bytes = size, output = store_step.output,
      output_text = store_step.output_text, lease_token = token, subject_hash = null,
      -- Only a condition keeps these; without a row, they become null.
      (kind, due_at, type, selection, subject) = (
        select s.kind, s.due_at, s.type, s.selection, s.subject where s.kind = 'condition')
    where s.job_id = store_step.job_id and s.name = store_step.name and s.finished_at is null
      and s.kind is distinct from 'children';
  if not found then
    perform "postrider".refuse_finished(name);
  end if;
end
$$;

CREATE FUNCTION postrider.store_wait(w postrider.job_step, at timestamp with time zone) RETURNS postrider.job_step
    LANGUAGE plpgsql
    AS $$
declare
  totals record;
  stored "postrider".job_step;
begin
  select * into stored from "postrider".job_step s
    where s.job_id = w.job_id and s.name = w.name and s.name <> '';
  if not found then
    totals := "postrider".admit_step(w.job_id, w.name, 0);
  elsif stored.finished_at is not null or stored.kind = 'children' then
    perform "postrider".refuse_finished(w.name);
  end if;

  -- An open wait goes on even if its source is gone.
  if (stored.type, stored.selection) is distinct from (w.type, w.selection) then
    perform "postrider".check_selection(w);
  end if;

  w.subject_hash := "postrider".wait_hash(w);
  w.started_at := coalesce(stored.started_at, clock_timestamp());
  if w.kind = 'condition' then
    w.listed_up_to := ("postrider".listed_streams(w)).last_id;
    -- The time of the last check, by which the doctor recognizes a lost wake-up.
    w.since := clock_timestamp();
  elsif stored.name is not null and "postrider".is_same_wait(stored, w) then
    return stored;
  end if;

  if stored.name is null then
    insert into "postrider".job_step as s
        (job_id, name, tenant, started_at, due_at, check_at, kind, type, selection, subject, since,
          subject_hash, listed_up_to, lease_token, ordinal, bytes_before)
      values (w.job_id, w.name, w.tenant, w.started_at, w.due_at, "postrider".next_step_check(at),
        w.kind, w.type, w.selection, w.subject, w.since, w.subject_hash, w.listed_up_to,
        w.lease_token, totals.ordinal, totals.bytes_before)
      on conflict on constraint a_step_is_stored_once do nothing
      returning s.* into stored;
    if found then
      return stored;
    end if;
  end if;

  update "postrider".job_step s
    set kind = w.kind, type = w.type, selection = w.selection, subject = w.subject,
      since = w.since, subject_hash = w.subject_hash, listed_up_to = w.listed_up_to,
      search_seq = null, output = null, failures = null,
      due_at = case when s.kind = 'failure' then w.due_at else s.due_at end
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null
    returning s.* into stored;
  if not found then
    perform "postrider".refuse_finished(w.name);
  end if;
  return stored;
end
$$;

CREATE FUNCTION postrider.subject_hash(tenant text, type text, subject text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  select hashtextextended(subject, hashtextextended(type, hashtextextended(tenant, 0)))
$$;

CREATE FUNCTION postrider.successor_of(relation regclass, schema_name text, table_name text) RETURNS regclass
    LANGUAGE sql STABLE
    AS $$
  select named from "postrider".relation_named(schema_name, table_name) named
  where named <> relation and not exists (
    select from pg_rewrite r join pg_depend d on d.classid = 'pg_rewrite'::regclass
      and d.objid = r.oid
    where r.ev_class = named and r.ev_type = '1' and d.refclassid = 'pg_class'::regclass
      and d.refobjid = relation)
$$;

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
    select e from "postrider".event_default e
    where e.seq > copied_to and e.occurred_at::date <> all(days));
  truncate "postrider".event_default;
  for part in select * from "postrider".days_apart() loop
    perform "postrider".attach_day('event', part.name, part.day);
  end loop;
  insert into "postrider".event_default select * from unnest(rest);
end
$$;

CREATE FUNCTION postrider.take_inventory(day date) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  events text := "postrider".partition_of('event', day);
  highest bigint;
  counts jsonb;
begin
  execute format('select max(seq) from %s', events) into highest;
  if exists (
    select from pg_locks l join pg_database d on d.oid = l.database
      and d.datname = current_database()
    where l.relation = events::regclass and l.mode = 'RowExclusiveLock'
      and l.pid is distinct from pg_backend_pid())
  then
    return false;
  end if;

  execute format('select jsonb_object_agg(type, count) from (
      select type, count(*) from %s group by type) t', events) into counts;
  perform "postrider".discard_copy(day);
  delete from "postrider".day_inventory i where i.day = take_inventory.day;
  insert into "postrider".day_inventory values (take_inventory.day, coalesce(counts, '{}'), highest);
  return true;
end
$$;

CREATE FUNCTION postrider.tenant_advance(plan jsonb, passes text[]) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    SET "TimeZone" TO 'UTC'
    AS $_$
declare
  m "postrider".tenant_move;
  progress record;
  next_pass text;
begin
  loop
    select * into m from "postrider".tenant_move u
      where u.id = (plan ->> 'id')::uuid and u.finished_at is null for no key update;
    if not found then
      return null;
    elsif (m.pass = any(passes)) is not true then
      m.pass := passes[1];
      m.after_key := null;
    end if;

    execute format('select * from %s.%I($1)', '"postrider"', 'tenant_pass_' || m.pass)
      into progress using m;
    if progress.waits_for is not null then
      return to_jsonb(progress.waits_for);
    end if;

    next_pass := case when progress.last is null then passes[array_position(passes, m.pass) + 1]
      else m.pass end;
    update "postrider".tenant_move u set pass = coalesce(next_pass, m.pass), after_key = progress.last
      where u.id = m.id;

    if next_pass is null then
      return null;
    elsif plan ? 'in_steps' then
      return '"more rows"';
    end if;
  end loop;
end
$_$;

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
    finished_at timestamp with time zone,
    pass text,
    after_key text,
    is_releasing boolean DEFAULT false NOT NULL
);

CREATE FUNCTION postrider.tenant_batch_window(m postrider.tenant_move, source text, OUT last text, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    AS $_$
begin
  execute format('with scanned as materialized (
        select * from (
          select t.id, t.batch, t.batch_size,
            sum(t.batch_size) over (order by t.id) - t.batch_size as before
          from %1$s.%2$I t where t.batch_size is not null and t.id > $1 order by t.id limit $2) t
        where t.before < $2)
      select (select max(id) from scanned having sum(batch_size) >= $2),
        array(select b.id from scanned s, %1$s.members(s.batch) b
          where %1$s.tenant_moves(b.tenant, $3, $4))',
      '"postrider"', source)
    into last, ids using coalesce(m.after_key::bigint, 0), "postrider".tenant_rows_max(),
      m.tenant, m.shard;
end
$_$;

CREATE FUNCTION postrider.tenant_begin(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".check_text('tenant', plan ->> 'tenant', 255, null);
  insert into "postrider".tenant_move as m (id, tenant, tenant_hash, shard, source, target, is_target)
    select p.id, p.tenant, sha256(convert_to(p.tenant, 'UTF8')), p.shard, p.source, p.target,
      p.is_target
    from jsonb_populate_record(null::"postrider".tenant_move, plan) p
    on conflict (id) do update set is_releasing = false, pass = null, after_key = null
      where m.is_releasing and m.finished_at is null;
  perform "postrider".tenant_put_triggers() where found;
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_cancel(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  unfinished jsonb;
begin
  delete from "postrider".source s
    where ("postrider".tenant_moving()).id = (plan ->> 'id')::uuid
      and "postrider".tenant_new_id('source', hashtextextended(s.name, 0)) = 1;
  unfinished := "postrider".tenant_release(plan);
  delete from "postrider".tenant_move m where m.id = (plan ->> 'id')::uuid and unfinished is null;
  return unfinished;
end
$$;

CREATE TABLE postrider.unique_key (
    hash bytea NOT NULL,
    job_id bigint NOT NULL,
    enqueued_at timestamp with time zone NOT NULL,
    looked_at timestamp with time zone NOT NULL,
    earlier_job_ids bigint[],
    kept_until timestamp with time zone,
    ended_as postrider.job_state,
    portable_hash bytea,
    tenant_hash bigint,
    CONSTRAINT hash_is_sha256 CHECK ((octet_length(hash) = 32))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='20000');

CREATE FUNCTION postrider.tenant_complete_key(INOUT u postrider.unique_key, INOUT unique_by text[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  holder record;
  choice text[];
  identity jsonb;
begin
  select j.*, s.name into holder from (
      select w.subscription_id, w.tenant, w.arguments from "postrider".job w where w.id = u.job_id
      union all
      select h.subscription_id, h.tenant, h.arguments from "postrider".job_history h
      where h.id = u.job_id limit 1) j
    join "postrider".subscription s on s.id = j.subscription_id;

  for round in 1..2 loop
    for choice in
      select unique_by
      where round = 1 and jsonb_typeof(holder.arguments) = 'object'
        and holder.arguments ?& unique_by
      union all
      select c from "postrider".unique_choices(holder.arguments) c where round = 2
    loop
      identity := "postrider".unique_identity(holder.tenant, holder.arguments, choice, null);
      if "postrider".unique_hash(to_jsonb(holder.subscription_id), identity) = u.hash then
        u.portable_hash := "postrider".unique_hash(to_jsonb(holder.name), identity);
        u.tenant_hash := hashtextextended(holder.tenant, 0);
        unique_by := choice;
        return;
      end if;
    end loop;
  end loop;
end
$$;

CREATE FUNCTION postrider.tenant_copied_jobs(request jsonb) RETURNS jsonb
    LANGUAGE sql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
  select to_jsonb(array(
    select jsonb_build_array(r.old_id, r.new_id) from "postrider".tenant_move_row r
    where r.kind = 'job' and r.old_id > (request ->> 'after')::bigint
    order by r.old_id limit "postrider".tenant_rows_max()))
$$;

CREATE FUNCTION postrider.tenant_delay() RETURNS interval
    LANGUAGE sql IMMUTABLE
    AS $$
  select interval '8760000 hours'
$$;

CREATE FUNCTION postrider.tenant_delete_event(seq bigint, occurred_at timestamp with time zone) RETURNS void
    LANGUAGE sql
    AS $$
  delete from "postrider".fanout_failure f where f.seq = tenant_delete_event.seq;
  delete from "postrider".fanout f
    where f.seq = tenant_delete_event.seq and f.occurred_at = tenant_delete_event.occurred_at;
  delete from "postrider".event e
    where e.seq = tenant_delete_event.seq and e.occurred_at = tenant_delete_event.occurred_at
$$;

CREATE FUNCTION postrider.tenant_delete_job_parts(ids bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
  delete from "postrider".endpoint_fanout x where x.job_id = any(ids);
  delete from "postrider".job_step s where s.job_id = any(ids);
  delete from "postrider".job_attempt a where a.job_id = any(ids)
$$;

CREATE FUNCTION postrider.tenant_delete_stale(export jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  left_at timestamptz := (select max(o.finished_at) from "postrider".tenant_move o
    where o.tenant_hash = m.tenant_hash);
begin
  delete from "postrider".source s
    where export ->> 'kind' = 'source' and "postrider".tenant_moves(s.tenant, m.tenant, m.shard)
      and s.name not in (select p #>> '{1,name}' from jsonb_array_elements(export -> 'rows') p)
      and (s.updated_at < left_at
        or "postrider".tenant_new_id('source', hashtextextended(s.name, 0)) is not null);
  delete from "postrider".endpoint n using "postrider".applied a
    where export #>> '{next,pass}' = 'copied' and a.endpoint_id = n.id and n.created_at < left_at
      and "postrider".tenant_moves(n.tenant, m.tenant, m.shard)
      and n.id not in (select r.new_id from "postrider".tenant_move_row r where r.kind = 'endpoint');
end
$$;

CREATE FUNCTION postrider.tenant_end_jobs(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  ids bigint[];
begin
  if m.id is distinct from (plan ->> 'id')::uuid then
    return null;
  end if;

  perform set_config('postrider.moving', 'on', true);
  with emptied as (
    update "postrider".job j
    set last_error = format('moved to %s:%s', m.target, p ->> 1), headers = null,
      arguments = case when j.arguments is not null then 'null'::jsonb end,
      key = case when j.event_seq is not null then j.key end
    from jsonb_array_elements(plan -> 'jobs') p
    where j.id = (p ->> 0)::bigint and p ->> 1 is not null and j.due_at > "postrider".tenant_horizon()
    returning j.id)
  select array_agg(e.id) into ids from emptied e;

  perform "postrider".cancel_unfinished(id, null, now()) from unnest(ids) id;
  perform "postrider".tenant_delete_job_parts(ids);
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_error(job_id bigint, error text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if tenant_error.error is not null and exists (
      select from "postrider".job_attempt a
      where a.job_id = tenant_error.job_id and a.error = tenant_error.error
        and a.report ? 'neighbours') then
    return '[left behind with its batch]';
  end if;
  return error;
end
$$;

CREATE FUNCTION postrider.tenant_event_row(e postrider.event, consumers text[]) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  fanout jsonb := (
    select to_jsonb(f) || jsonb_build_object('names', array(
      select s.name from "postrider".subscription s
      where s.id = any(f.subscription_ids) and s.deleted_at is null))
    from "postrider".fanout f where f.seq = e.seq and f.occurred_at = e.occurred_at);
  data text := e.data;
begin
  e.data := null;
  return to_jsonb(e) || jsonb_build_object('data', data, 'fanout', fanout,
    'is_owed', fanout is null, 'record_keys', array(
      select k from "postrider".record_key k where k.occurred_at = e.occurred_at and k.seq = e.seq),
    'inbox', array(select i from "postrider".inbox i
      where consumers <> '{}' and i.consumer = any(consumers) and i.id = e.id));
end
$$;

CREATE FUNCTION postrider.tenant_export(request jsonb) RETURNS jsonb
    LANGUAGE sql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
  select jsonb_build_object('kind', request -> 'kind', 'rows', array(
    select case when request ->> 'kind' = 'group' and pair -> 1 <> 'null'
      then jsonb_set(pair, '{1,members}',
        to_jsonb(array(select "postrider".tenant_member_row(b) from "postrider".group_member b
          where b.group_id = (pair ->> 0)::bigint))) else pair end
    from unnest("postrider".tenant_rows(request ->> 'kind',
      array(select jsonb_array_elements_text(request -> 'ids')::bigint))) pair))
$$;

CREATE FUNCTION postrider.tenant_export_next(place jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
declare
  tables constant text[] :=
    '{source,endpoint,event,job,job_history,job_group,group_member,unique_key,lane,backlog_limit,copied}';
  m "postrider".tenant_move := "postrider".tenant_moving();
  page record;
begin
  m.pass := coalesce(place ->> 'pass', tables[1]);
  m.after_key := place ->> 'after_key';
  -- Reads on past empty pages, because most rows may be those of other tenants. An empty page of
  -- sources is still returned, because the target must learn that the tenant has none.
  for try in 1..20 loop
    page := "postrider".tenant_page(m);
    m.after_key := page.last;
    if page.last is null then
      m.pass := tables[array_position(tables, m.pass) + 1];
    end if;
    exit when page.pairs <> '{}' or page.kind = 'source' or m.pass = 'copied';
  end loop;
  return jsonb_build_object('kind', page.kind, 'rows', page.pairs,
    'next', jsonb_build_object('pass', m.pass, 'after_key', m.after_key));
end
$$;

CREATE FUNCTION postrider.tenant_export_sources(plan jsonb) RETURNS jsonb
    LANGUAGE sql
    AS $$
  select jsonb_build_object('kind', 'source', 'rows', array(
    select jsonb_build_array(null, s) from "postrider".source s, "postrider".tenant_moving() m
    where "postrider".tenant_moves(s.tenant, m.tenant, m.shard)))
$$;

CREATE FUNCTION postrider.tenant_freeze(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
begin
  perform set_config('postrider.moving', 'on', true);
  -- Each stage is held before the next, so that no work slips between them.
  return coalesce(
    "postrider".tenant_advance(plan,
      '{hold_events,split_batches,hold_jobs,await_jobs,clear_lanes,await_obstacles}'),
    -- Programs before schema 63 copy no lanes.
    (select to_jsonb(format('the release of the %s key %s', l.held, to_json(l.key)))
      from "postrider".lane l
      where not plan ? 'in_steps' and l.held in ('parked', 'paused')
        and "postrider".tenant_moves(l.tenant, m.tenant, m.shard) limit 1));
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
  select * from "postrider".fanout_failure f
  where f.retry_at = 'infinity' and f.poisoned_at is null and not f.is_behind
$$;

CREATE FUNCTION postrider.tenant_held_jobs() RETURNS SETOF postrider.job
    LANGUAGE sql STABLE
    AS $$
  select j.* from "postrider".subscription s, generate_series(1, 4) p, lateral (
    select * from "postrider".job j
    where j.subscription_id = s.id and j.priority = p
      and j.due_at > "postrider".tenant_horizon() offset 0) j
$$;

CREATE FUNCTION postrider.tenant_history_moves(h postrider.job_history) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select (h.tick_at is null and h.batch_size is null)
    and not "postrider".is_moved_job(h.state, h.last_error)
    and "postrider".tenant_subscription_moves(h.subscription_id)
$$;

CREATE FUNCTION postrider.tenant_hold() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  shard bigint := nullif(tg_argv[1], '');
  recorded record;
begin
  if tg_name = 'tenant_seal' then
    -- After the switch a moving job must not change, because it may have been copied already.
    if tg_argv[2] = '' or not "postrider".tenant_job_moves(old, tg_argv[0], shard) then
      return null;
    end if;
  elsif tg_table_name = 'job' then
    if not "postrider".tenant_job_moves(new, tg_argv[0], shard) then
      return new;
    elsif tg_argv[3]::boolean
        and coalesce(old.due_at < "postrider".tenant_horizon(), new.origin <> 'enqueue') then
      return new;
    elsif new.due_at < "postrider".tenant_horizon() then
      new.due_at := new.due_at + "postrider".tenant_delay();
    end if;
  else
    select e.tenant, e.key into recorded from "postrider".event_at(new.seq, new.occurred_at) e;
    if "postrider".tenant_moves(recorded.tenant, tg_argv[0], shard) is not true then
      return new;
    end if;
    perform "postrider".tenant_hold_event(new.seq, new.occurred_at, recorded.tenant, recorded.key);
  end if;

  if tg_argv[2] <> '' and (tg_op = 'INSERT' or tg_name = 'tenant_seal') then
    raise serialization_failure
      using message = 'the tenant has moved to the database ' || tg_argv[2],
      hint = 'Repeat the transaction there.';
  end if;

  return new;
end
$$;

CREATE FUNCTION postrider.tenant_hold_event(seq bigint, occurred_at timestamp with time zone, tenant text, key text) RETURNS void
    LANGUAGE sql
    AS $$
  delete from "postrider".owed o where o.seq = tenant_hold_event.seq;
  insert into "postrider".fanout_failure (seq, occurred_at, tenant, key, type, retry_at, last_error)
  values (tenant_hold_event.seq, tenant_hold_event.occurred_at, tenant_hold_event.tenant,
    tenant_hold_event.key, '', 'infinity', 'waits for the move of its tenant')
$$;

CREATE FUNCTION postrider.tenant_hold_jobs(ids bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
  update "postrider".job j set due_at = j.due_at + "postrider".tenant_delay()
  where j.id = any(array(select u.id from "postrider".tenant_unheld_jobs(ids) u))
    and j.state = 'pending' and j.due_at < (select "postrider".tenant_horizon())
$$;

CREATE FUNCTION postrider.tenant_horizon() RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
  select now() + "postrider".tenant_delay() / 2
$$;

CREATE FUNCTION postrider.tenant_import(export jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
declare
  kind text := export ->> 'kind';
  pair record;
  id bigint;
  ids jsonb[] := '{}';
begin
  perform set_config('postrider.moving', 'on', true);
  for pair in select (p ->> 0)::bigint as old_id, p -> 1 as copy
      from jsonb_array_elements(export -> 'rows') p loop
    id := "postrider".tenant_new_id(kind, pair.old_id);
    if id is null and pair.copy <> 'null' then
      id := "postrider".tenant_import_row(kind, pair.copy);
      insert into "postrider".tenant_move_row
        select kind, pair.old_id, id, case when pair.copy ->> 'state' = 'pending'
          then coalesce(pair.copy ->> 'event_seq', pair.copy ->> 'place',
            pair.copy ->> 'id')::bigint end
        where id is not null;
    end if;
    ids := array_append(ids, jsonb_build_array(pair.old_id, id));
  end loop;

  perform "postrider".tenant_delete_stale(export);
  update "postrider".tenant_move m
    set pass = export #>> '{next,pass}', after_key = export #>> '{next,after_key}'
    where m.finished_at is null and export ? 'next';
  return to_jsonb(ids);
end
$$;

CREATE FUNCTION postrider.tenant_import_endpoint(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$
declare
  n "postrider".endpoint := jsonb_populate_record(null::"postrider".endpoint, copy);
  s "postrider".endpoint_secret;
begin
  select p.id into n.id from "postrider".applied a join "postrider".endpoint p on p.id = a.endpoint_id
    where jsonb_build_array(a.file, a.name) = copy -> 'planned' and p.tenant = n.tenant;
  if found then
    execute format(
      'update %1$s.endpoint p set (%2$s) = (select %2$s from (select ($1).*) c) where '
      'p.id = ($1).id',
      '"postrider"', (select string_agg(quote_ident(k), ', ')
        from jsonb_object_keys(to_jsonb(n) - 'id') k)) using n;
    delete from "postrider".endpoint_glob g where g.endpoint_id = n.id;
    delete from "postrider".endpoint_secret o where o.endpoint_id = n.id;
  else
    n.id := nextval('"postrider".endpoint_id_seq');
    insert into "postrider".endpoint select n.*;
    insert into "postrider".applied (file, section, name, endpoint_id)
      select copy #>> '{planned,0}', 'endpoints', copy #>> '{planned,1}', n.id
      where copy -> 'planned' <> 'null'
      on conflict do nothing;
  end if;

  insert into "postrider".endpoint_glob select distinct n.tenant, unnest(n.globs), n.id;
  insert into "postrider".tenant_move_row values ('headers', (copy ->> 'id')::bigint, n.id);
  for s in
    select * from jsonb_populate_recordset(null::"postrider".endpoint_secret, copy -> 'secrets')
  loop
    insert into "postrider".tenant_move_row
      values ('secret', s.id, nextval('"postrider".endpoint_secret_id_seq'))
      returning new_id, n.id into s.id, s.endpoint_id;
    insert into "postrider".endpoint_secret select s.*;
  end loop;

  return n.id;
end
$_$;

CREATE FUNCTION postrider.tenant_import_event(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  e "postrider".event := jsonb_populate_record(null::"postrider".event, copy - 'data');
  k "postrider".record_key;
begin
  -- A move before schema 63 left its events behind, and their tenant may now return.
  perform "postrider".tenant_delete_event(o.seq, o.occurred_at) from "postrider".event o
    where o.id = e.id and o.occurred_at = e.occurred_at;

  e.data := (copy ->> 'data')::jsonb;
  e.seq := case when pg_current_xact_id() is not null
    then nextval('"postrider".event_seq') end;
  insert into "postrider".event select e.*;
  perform "postrider".tenant_hold_event(e.seq, e.occurred_at, e.tenant, e.key);

  if copy -> 'is_owed' = 'false' then
    insert into "postrider".fanout (seq, occurred_at, fanned_out_at, routing_version, skipped,
      subscription_ids, job_ids)
    select e.seq, e.occurred_at, coalesce((copy #>> '{fanout,fanned_out_at}')::timestamptz, now()),
      0, copy #> '{fanout,skipped}' is not distinct from 'true', coalesce(array_agg(s.id), '{}'),
      coalesce(array_agg(0), '{}')
    from "postrider".subscription s
    where s.name = any("postrider".texts_of(copy #> '{fanout,names}')) and s.deleted_at is null;
  end if;

  for k in
    select * from jsonb_populate_recordset(null::"postrider".record_key, copy -> 'record_keys')
  loop
    k.seq := e.seq;
    perform "postrider".tenant_import_record_key(k);
  end loop;

  if copy -> 'inbox' <> '[]' then
    insert into "postrider".inbox
      select * from jsonb_populate_recordset(null::"postrider".inbox, copy -> 'inbox')
      on conflict do nothing;
  end if;

  return e.seq;
end
$$;

CREATE FUNCTION postrider.tenant_import_group(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group := jsonb_populate_record(null::"postrider".job_group, copy);
begin
  -- A move before schema 63 left its finished groups behind, and a repeated `close_group` creates
  -- an empty one.
  with left_behind as (
    delete from "postrider".job_group o
      where o.tenant = g.tenant and o.name = g.name and (o.finished_at is not null
      or g.finished_at is not null and not exists (
        select from "postrider".group_member b where b.group_id = o.id))
    returning o.id)
  delete from "postrider".group_member b where b.group_id = (select l.id from left_behind l);

  insert into "postrider".job_group as u (created_at, closed_at, finished_at, tenant, name,
    type, counts, cancelled_at, is_detached)
    values (g.created_at, g.closed_at, g.finished_at, g.tenant, g.name, g.type, g.counts,
      g.cancelled_at, g.is_detached)
    on conflict (tenant, name) do update
      set closed_at = coalesce(u.closed_at, g.closed_at), type = coalesce(u.type, g.type),
      cancelled_at = coalesce(u.cancelled_at, g.cancelled_at),
      finished_at = null, counts = null, awaited_job_id = null
    returning u.id into g.id;

  perform "postrider".tenant_resume_cancelling(g.id);
  perform "postrider".tenant_import_member(b, g.id) from jsonb_array_elements(copy -> 'members') b;
  return g.id;
end
$$;

CREATE FUNCTION postrider.tenant_import_job(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  j "postrider".job := jsonb_populate_record(null::"postrider".job,
    copy - '{lane_id,place,arguments}'::text[]);
  h "postrider".job_history;
  is_webhook boolean := copy ->> 'name' = 'webhook.delivery';
begin
  select s.id into j.subscription_id from "postrider".subscription s
  where s.name = copy ->> 'name' and s.deleted_at is null;
  if not found then
    perform "postrider".refuse('PR007', 'kind', format('%s is not declared', copy ->> 'name'),
      'Declare it, and repeat the move.');
  end if;

  j.id := nextval('"postrider".job_id_seq');
  j.arguments := (copy ->> 'arguments')::jsonb;
  j.event_seq := "postrider".tenant_new_id('event', j.event_seq);
  if is_webhook then
    j.key := "postrider".tenant_new_id('endpoint', j.key::bigint);
  end if;

  if is_webhook and j.key is null then
    return null;
  elsif j.event_seq is null and j.event_occurred_at is not null then
    if j.state = 'pending' then
      return null;
    end if;
    -- The event has expired, so any unused number stands for it.
    j.event_seq := nextval('"postrider".event_seq');
  end if;

  if j.state = 'pending' then
    insert into "postrider".job select j.*;
  else
    h := jsonb_populate_record(null::"postrider".job_history, copy - '{arguments,output}'::text[]);
    select j.id, j.subscription_id, j.event_seq, j.key, j.arguments, (copy ->> 'output')::jsonb
      into h.id, h.subscription_id, h.event_seq, h.key, h.arguments, h.output;
    insert into "postrider".job_history select h.*;
  end if;

  perform "postrider".tenant_import_job_parts(j, copy);

  -- Translates how far the job has fanned out to endpoints. The endpoints of a plan file keep their
  -- ids, so the order may change. In doubt, an endpoint gets a second webhook rather than none.
  if copy -> 'after_endpoint' <> 'null' then
    insert into "postrider".endpoint_fanout
      select j.id, coalesce(min(r.new_id)
        filter (where r.old_id > (copy ->> 'after_endpoint')::bigint) - 1, max(r.new_id))
      from "postrider".tenant_move_row r where r.kind = 'endpoint' having count(*) > 0;
  end if;

  return j.id;
end
$$;

CREATE FUNCTION postrider.tenant_import_job_parts(j postrider.job, copy jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  a "postrider".job_attempt;
  w "postrider".job_step;
begin
  if j.origin = 'fanout' and j.key is null then
    update "postrider".fanout f
      set job_ids[array_position(f.subscription_ids, j.subscription_id)] = j.id
      where f.seq = j.event_seq and f.occurred_at = j.event_occurred_at
        and j.subscription_id = any(f.subscription_ids);
  end if;

  for a in
    select * from jsonb_populate_recordset(null::"postrider".job_attempt, copy -> 'attempts')
  loop
    a.job_id := j.id;
    insert into "postrider".job_attempt select a.*;
  end loop;

  for w in select * from jsonb_populate_recordset(null::"postrider".job_step, copy -> 'steps') loop
    perform "postrider".tenant_import_step(j, w);
  end loop;
end
$$;

CREATE FUNCTION postrider.tenant_import_lane(copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  c "postrider".lane := jsonb_populate_record(null::"postrider".lane, copy);
begin
  if copy ->> 'name' = 'webhook.delivery' then
    c.key := "postrider".tenant_new_id('endpoint', c.key::bigint);
  end if;

  insert into "postrider".lane as l (id, subscription_id, tenant, key, held, held_reason, held_job_id,
      held_at, held_until, running_max, rate_jobs, rate_per_ms, token_at, bucket_full_at)
    select "postrider".lane_of(s.id, s.lane_by, c.tenant, c.key), s.id, c.tenant, c.key, c.held,
      c.held_reason, "postrider".tenant_new_id('job', c.held_job_id), c.held_at, c.held_until,
      c.running_max, c.rate_jobs, c.rate_per_ms, c.token_at, c.bucket_full_at
    from "postrider".subscription s
    where s.name = copy ->> 'name' and s.deleted_at is null and s.lane_by <> 'subscription'
      and c.key is not null and not "postrider".shares_lanes(s.id)
    on conflict (id) do update
      set (tenant, key, held, held_reason, held_job_id, held_at, held_until, running_max, rate_jobs,
          rate_per_ms, token_at, bucket_full_at, version)
        = (c.tenant, c.key, c.held, c.held_reason, excluded.held_job_id, c.held_at, c.held_until,
          c.running_max, c.rate_jobs, c.rate_per_ms, c.token_at, c.bucket_full_at, l.version + 1)
    returning l.id into c.id;

  return c.id;
end
$$;

CREATE FUNCTION postrider.tenant_import_member(copy jsonb, group_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  b "postrider".group_member := jsonb_populate_record(null::"postrider".group_member, copy - 'output');
begin
  b.group_id := group_id;
  b.job_id := "postrider".tenant_job_id(b.job_id);
  b.output := (copy ->> 'output')::jsonb;
  insert into "postrider".group_member select b.* where tenant_import_member.group_id is not null
    on conflict do nothing;
  perform "postrider".tenant_resume_cancelling(group_id);
end
$$;

CREATE TABLE postrider.record_key (
    id uuid NOT NULL,
    content_hash bytea NOT NULL,
    seq bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    CONSTRAINT hash_is_sha256 CHECK ((octet_length(content_hash) = 32))
);

CREATE FUNCTION postrider.tenant_import_record_key(k postrider.record_key) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  known "postrider".record_key;
begin
  insert into "postrider".record_key select k.* on conflict do nothing;
  if found then
    return;
  end if;
  select * into known from "postrider".record_key o where o.id = k.id for update;
  if known.occurred_at = k.occurred_at or known.content_hash = k.content_hash
      and exists (select from "postrider".tenant_held_events() f where f.seq = known.seq) then
    perform "postrider".tenant_delete_event(known.seq, known.occurred_at)
      where known.occurred_at <> k.occurred_at;
    update "postrider".record_key o set seq = k.seq, occurred_at = k.occurred_at where o.id = k.id;
  end if;
end
$$;

CREATE FUNCTION postrider.tenant_import_row(kind text, copy jsonb) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
begin
  case kind
  when 'event' then return "postrider".tenant_import_event(copy);
  when 'job' then return "postrider".tenant_import_job(copy);
  when 'endpoint' then return "postrider".tenant_import_endpoint(copy);
  when 'group' then return "postrider".tenant_import_group(copy);
  when 'lane' then return "postrider".tenant_import_lane(copy);
  when 'source' then perform "postrider".tenant_import_source(copy);
  when 'unique_key' then perform "postrider".tenant_import_unique_key(copy);
  when 'backlog_limit' then
    perform "postrider".limit_backlog('tenant', copy ->> 'name', (copy ->> 'backlog_max')::integer);
  when 'group_member' then
    perform "postrider".tenant_import_member(copy,
      "postrider".tenant_new_id('group', (copy ->> 'group_id')::bigint));
  end case;

  return null;
end
$$;

CREATE FUNCTION postrider.tenant_import_source(copy jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  c "postrider".source := jsonb_populate_record(null::"postrider".source, copy);
  is_first boolean;
begin
  insert into "postrider".tenant_move_row
    values ('source', hashtextextended(c.name, 0),
      (not exists (select from "postrider".source s where s.name = c.name))::integer)
    on conflict do nothing;
  is_first := found;
  insert into "postrider".source as s select c.*
    on conflict (name) do update
      set (settings, large_body_bytes_max, key_id, sealed, old_secret_expires_at, revision,
        updated_at)
        = (c.settings, c.large_body_bytes_max, c.key_id, c.sealed, c.old_secret_expires_at,
          gen_random_uuid(), c.updated_at)
      where s.tenant = c.tenant and (is_first or s.updated_at < c.updated_at);
end
$$;

CREATE FUNCTION postrider.tenant_import_step(j postrider.job, w postrider.job_step) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  heard jsonb := "postrider".copied_event(w);
begin
  w.job_id := j.id;
  w.lease_token := null;
  w.listed_up_to := null;
  w.search_seq := null;

  -- An event without a tenant does not move, but must not count again when the job returns to it.
  w.event_seq := "postrider".tenant_new_id('event', w.event_seq);
  if w.event_seq is null and heard ->> 'tenant' = '' then
    w.event_seq := (select e.seq from "postrider".event e
      where e.id = (heard ->> 'id')::uuid and e.occurred_at = w.event_occurred_at limit 1);
  end if;

  -- The copy has lost the JSON null that stands for a timeout.
  if w.kind = 'condition' and w.finished_at is not null then
    w.output := coalesce(w.output, 'null');
  end if;

  insert into "postrider".job_step select w.*;
  if j.state = 'pending' and w.finished_at is null and w.subject_hash is not null then
    perform "postrider".await_types(w, greatest(w.due_at, now()));
  end if;
end
$$;

CREATE FUNCTION postrider.tenant_import_unique_key(copy jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  c "postrider".unique_key := jsonb_populate_record(null::"postrider".unique_key, copy);
begin
  c.hash := c.portable_hash;
  c.job_id := "postrider".tenant_job_id(c.job_id);
  c.earlier_job_ids := (select array_agg("postrider".tenant_job_id(e))
    from unnest(c.earlier_job_ids) e);
  delete from "postrider".unique_key u where u.hash = c.hash and u.enqueued_at < c.enqueued_at;
  insert into "postrider".unique_key select c.* on conflict do nothing;
end
$$;

CREATE FUNCTION postrider.tenant_inbox_consumers() RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
  with recursive found(name) as (
    select min(i.consumer) from "postrider".inbox i
    union all
    select (select min(i.consumer) from "postrider".inbox i where i.consumer > f.name) from found f
    where f.name is not null)
  select array(select f.name::text from found f where f.name is not null)
$$;

CREATE FUNCTION postrider.tenant_is_moving(tenant text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return exists (select from "postrider".tenant_move m
    where m.finished_at is null
      and "postrider".tenant_moves(tenant_is_moving.tenant, m.tenant, m.shard));
end
$$;

CREATE FUNCTION postrider.tenant_job_id(old_id bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
  id bigint := "postrider".tenant_new_id('job', old_id);
begin
  if id is null then
    id := nextval('"postrider".job_id_seq');
    insert into "postrider".tenant_move_row values ('job', tenant_job_id.old_id, id);
  end if;
  return id;
end
$$;

CREATE FUNCTION postrider.tenant_job_moves(j postrider.job, moving text, shard bigint) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
  select (j.tick_at is null and j.batch_size is null)
    and "postrider".tenant_moves(j.tenant, moving, shard)
    and "postrider".tenant_subscription_moves(j.subscription_id)
$$;

CREATE FUNCTION postrider.tenant_job_row(wanted bigint) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  copy jsonb := coalesce(
    (select to_jsonb(j) || jsonb_build_object('arguments', j.arguments::text,
        'idempotency_key',
        "postrider".job_idempotency_key(j.idempotency_key, j.origin, j.id, j.created_at),
        'after_endpoint', (select x.after_endpoint_id from "postrider".endpoint_fanout x
          where x.job_id = j.id))
      from "postrider".job j
      where j.id = wanted and j.due_at > "postrider".tenant_horizon()
        and "postrider".tenant_subscription_moves(j.subscription_id)),
    (select to_jsonb(h) || jsonb_build_object('arguments', h.arguments::text,
        'output', h.output::text, 'idempotency_key',
        "postrider".job_idempotency_key(h.idempotency_key, h.origin, h.id, h.created_at))
      from "postrider".job_history h
      where h.id = wanted and "postrider".tenant_history_moves(h) limit 1));
begin
  return copy || jsonb_build_object(
    'name', (select s.name from "postrider".subscription s
      where s.id = (copy ->> 'subscription_id')::integer),
    'last_error', "postrider".tenant_error(wanted, copy ->> 'last_error'),
    'attempts', array(
      select to_jsonb(a) || case when a.report ? 'neighbours'
        then jsonb_build_object('error', "postrider".tenant_error(wanted, a.error), 'report', null)
          else '{}' end
      from "postrider".job_attempt a where a.job_id = wanted),
    'steps', array(select t from "postrider".job_step t where t.job_id = wanted));
end
$$;

CREATE FUNCTION postrider.tenant_leave(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  passes text[] := '{delete_endpoints,delete_members,delete_groups,
    clear_neighbours,cancel_deliveries,delete_history,delete_events,reset_lanes,finish}';
begin
  perform set_config('postrider.moving', 'on', true);
  if plan ? 'in_steps' then
    return "postrider".tenant_advance(plan, '{delete_unique_keys,delete_limits}'::text[] || passes);
  end if;

  -- Programs before schema 63 pass the `jobs` to end here. They copy no unique keys, limits or
  -- sources, so those stay in use.
  perform "postrider".tenant_end_jobs(plan);
  perform "postrider".tenant_advance(plan, passes);
  update "postrider".source s set updated_at = clock_timestamp()
    where "postrider".tenant_moves(s.tenant, m.tenant, m.shard);
  return null;
end
$$;

CREATE FUNCTION postrider.tenant_list(request jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  m "postrider".tenant_move := "postrider".tenant_moving();
  source text;
  ids bigint[];
  listed bigint[] := '{}';
begin
  foreach source in array case request ->> 'kind'
    when 'job' then '{job,job_history}' when 'group' then '{job_group}'
    else array[request ->> 'kind'] end
  loop
    m.after_key := null;
    loop
      select * into m.after_key, ids from "postrider".tenant_window(m, source);
      listed := listed || ids;
      exit when m.after_key is null;
    end loop;
  end loop;
  return to_jsonb(listed);
end
$$;

CREATE TABLE postrider.group_member (
    group_id bigint NOT NULL,
    job_id bigint NOT NULL,
    ended_as postrider.job_state,
    was_found boolean NOT NULL,
    place integer,
    output jsonb,
    error text
);

CREATE FUNCTION postrider.tenant_member_row(b postrider.group_member) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
  select to_jsonb(b) || jsonb_build_object(
    'output', b.output::text, 'error', "postrider".tenant_error(b.job_id, b.error))
$$;

CREATE FUNCTION postrider.tenant_member_rows(m postrider.tenant_move, OUT last text, OUT pairs jsonb[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  after bigint[] := coalesce(m.after_key, '{0,0}');
  member "postrider".group_member;
  judged_group bigint;
  is_moving boolean;
  scanned integer := 0;
  bytes bigint := 0;
  copy jsonb;
begin
  pairs := '{}';
  for member in
    select * from "postrider".group_member b where (b.group_id, b.job_id) > (after[1], after[2])
    order by b.group_id, b.job_id limit "postrider".tenant_rows_max()
  loop
    if member.group_id is distinct from judged_group then
      judged_group := member.group_id;
      is_moving := (select "postrider".tenant_moves(g.tenant, m.tenant, m.shard)
        from "postrider".job_group g where g.id = judged_group);
    end if;

    if is_moving then
      copy := "postrider".tenant_member_row(member);
      pairs := array_append(pairs, jsonb_build_array(null, copy));
      bytes := bytes + pg_column_size(copy);
    end if;

    scanned := scanned + 1;
    if scanned = "postrider".tenant_rows_max() or bytes > 4000000 then
      last := array[member.group_id, member.job_id];
      return;
    end if;
  end loop;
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
    and (s.tenant is null
      or "postrider".tenant_moves(s.tenant, plan ->> 'tenant', (plan ->> 'shard')::bigint))
$$;

CREATE FUNCTION postrider.tenant_new_id(kind text, old_id bigint) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
begin
  return (select r.new_id from "postrider".tenant_move_row r
    where r.kind = tenant_new_id.kind and r.old_id = tenant_new_id.old_id);
end
$$;

CREATE FUNCTION postrider.tenant_obstacle(moving text, shard bigint) RETURNS text
    LANGUAGE plpgsql
    AS $$
begin
  return coalesce(
    -- The keys of a batched subscription share their lanes, so the hold would stop other tenants in
    -- the target.
    (select format('the release of the %s key %s of %s', l.held, to_json(l.key), s.name)
      from "postrider".subscription s join "postrider".lane l on l.subscription_id = s.id
      where s.deleted_at is null and "postrider".shares_lanes(s.id) and l.held in ('parked', 'paused')
        and "postrider".tenant_moves(l.tenant, moving, shard) limit 1),
    -- A replay's jobs get their replay's id from this database, and inboxes need it.
    (select format('the end or the cancellation of replay %s', r.id) from "postrider".replay r
      where r.finished_at is null
        and "postrider".tenant_moves(coalesce(r.tenant, moving), moving, shard)
        and (r.phase <> 'finishing' or exists (select from "postrider".job j
          where j.subscription_id = r.subscription_id and j.origin = 'replay'
            and "postrider".tenant_moves(j.tenant, moving, shard))) limit 1),
    (select format('the takeover of the outbox %I.%I', a.schema_name, a.table_name)
      from "postrider".adoption a
      where exists (select from "postrider".adoption_row r
        where r.adoption_id = a.id and r.problem is null
          and "postrider".tenant_moves(r.tenant, moving, shard)) limit 1));
end
$$;

CREATE FUNCTION postrider.tenant_page(m postrider.tenant_move, OUT last text, OUT kind text, OUT pairs jsonb[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  kind := case m.pass when 'job_history' then 'job' when 'job_group' then 'group' else m.pass end;
  case m.pass
  when 'source' then
    pairs := array(select jsonb_array_elements("postrider".tenant_export_sources(null) -> 'rows'));
  when 'backlog_limit' then
    pairs := array(select jsonb_build_array(null, l) from "postrider".backlog_limit l
      where l.scope = 'tenant' and "postrider".tenant_moves(l.name, m.tenant, m.shard));
  when 'group_member' then
    select * into last, pairs from "postrider".tenant_member_rows(m);
  when 'unique_key' then
    select * into last, pairs from "postrider".tenant_unique_rows(m);
  else
    select * into last, ids from "postrider".tenant_window(m, m.pass);
    pairs := "postrider".tenant_rows(kind, ids);
    if cardinality(pairs) < cardinality(ids) then
      last := ids[cardinality(pairs)];
    end if;
  end case;
end
$$;

CREATE FUNCTION postrider.tenant_pass_await_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job');
  perform "postrider".tenant_hold_jobs(ids);
  select format('job %s, which is running', j.id) into waits_for
    from "postrider".tenant_unheld_jobs(ids) j
    order by j.id limit 1;
end
$$;

CREATE FUNCTION postrider.tenant_pass_await_obstacles(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE sql
    AS $$
  select null::text, "postrider".tenant_obstacle(m.tenant, m.shard)
$$;

CREATE FUNCTION postrider.tenant_pass_cancel_deliveries(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job');
  perform "postrider".cancel_unfinished(j.id, 'its tenant has moved, and its recipient is deleted',
    now())
    from "postrider".job j
    where j.id = any(ids) and j.event_seq is not null and (j.tick_at is null and j.batch_size is null);
end
$$;

CREATE FUNCTION postrider.tenant_pass_clear_lanes(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job');
  with blocking as materialized (
    select j.id, j.subscription_id, j.lane_id from "postrider".job j
    where j.id = any(ids) and j.due_at > "postrider".tenant_horizon() and j.lane_id is not null
      and "postrider".shares_lanes(j.subscription_id)
  ), freed as (
    update "postrider".job j set lane_id = null, place = null
      where j.id = any(array(select b.id from blocking b))
  )
  insert into "postrider".lane_call (subscription_id, lane_id, due_at)
  select distinct j.subscription_id, j.lane_id, now()
  from blocking j
  where j.lane_id is not null;
end
$$;

CREATE FUNCTION postrider.tenant_pass_clear_neighbours(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE sql
    AS $$
  select e.last::text, null::text from "postrider".erase_neighbours(
    jsonb_build_object('tenant', m.tenant, 'delete', false, 'dry_run', false,
      'last_seq', 9223372036854775807),
    coalesce(m.after_key::bigint, 0)) e
$$;

CREATE FUNCTION postrider.tenant_pass_delete_endpoints(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'endpoint');
  delete from "postrider".endpoint n
    where n.id = any(ids) and not exists (
      select from "postrider".applied a where a.endpoint_id = n.id);
end
$$;

CREATE FUNCTION postrider.tenant_pass_delete_events(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $_$
declare
  seqs bigint[];
  times timestamptz[];
  target text;
begin
  select * into last, seqs from "postrider".tenant_window(m, 'event');
  if seqs = '{}' then
    return;
  end if;

  times := array(select distinct e.occurred_at from "postrider".event e
    where e.seq between seqs[1] and seqs[cardinality(seqs)]
      and (e.seq in (select unnest(seqs))) is true);
  perform "postrider".stop_copies(array(select distinct t::date from unnest(times) t));

  delete from "postrider".record_key k
    where k.occurred_at = any(times) and (k.seq in (select unnest(seqs))) is true;
  for target in
    select unnest('{fanout_failure,fanout,event}'::text[])
    union all
    select c.relname::text from pg_class c
    where c.relnamespace = '"postrider"'::regnamespace and c.relkind = 'r'
      and not c.relispartition and c.relname ~ '^(event|fanout)_[0-9]{8}'
  loop
    execute format('delete from %s.%I t where t.seq between $1[1] and $1[cardinality($1)]
        and (t.seq in (select unnest($1))) is true', '"postrider"', target) using seqs;
  end loop;
end
$_$;

CREATE FUNCTION postrider.tenant_pass_delete_groups(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job_group');
  delete from "postrider".job_group g where g.id = any(ids);
end
$$;

CREATE FUNCTION postrider.tenant_pass_delete_history(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job_history');
  with gone as (
    delete from "postrider".job_history h where h.id = any(ids) and "postrider".tenant_history_moves(h)
      returning h.id)
  select array_agg(g.id) into ids from gone g;
  perform "postrider".tenant_delete_job_parts(ids);
end
$$;

CREATE FUNCTION postrider.tenant_pass_delete_limits(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  perform "postrider".limit_backlog(l.scope, l.name, null) from "postrider".backlog_limit l
    where l.scope = 'tenant' and "postrider".tenant_moves(l.name, m.tenant, m.shard);
end
$$;

CREATE FUNCTION postrider.tenant_pass_delete_members(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  pairs jsonb[];
begin
  select * into last, pairs from "postrider".tenant_member_rows(m);
  delete from "postrider".group_member b using unnest(pairs) p
    where (b.group_id, b.job_id) = ((p #>> '{1,group_id}')::bigint, (p #>> '{1,job_id}')::bigint);
end
$$;

CREATE FUNCTION postrider.tenant_pass_delete_unique_keys(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  hashes bytea[];
begin
  select * into last, hashes from "postrider".tenant_unique_window(m);
  delete from "postrider".unique_key u where u.hash = any(hashes);
end
$$;

CREATE FUNCTION postrider.tenant_pass_drop_duplicates(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  claim "postrider".tenant_move_claim;
  early "postrider".job;
  standing bigint;
begin
  for claim in
    select * from "postrider".tenant_move_claim c order by c.job_id limit "postrider".tenant_rows_max()
  loop
    last := '';
    delete from "postrider".tenant_move_claim c where c.job_id = claim.job_id;
    continue when not exists (select from "postrider".unique_key u where u.hash = claim.portable_hash);
    select * into early from "postrider".job j where j.id = claim.job_id for no key update;
    continue when not found;

    delete from "postrider".unique_key u where u.job_id = early.id and u.hash <> claim.portable_hash;
    standing := "postrider".claim_unique_key(claim.portable_hash, early.id, claim.states,
      claim.unique_for, early.created_at, claim.replaces, claim.portable_hash,
      hashtextextended(early.tenant, 0));
    continue when standing is null;

    update "postrider".job j
      set (arguments, headers, idempotency_key, due_at) = (early.arguments, early.headers,
        early.idempotency_key, early.due_at)
      where j.id = standing and claim.replaces and "postrider".unique_state(j.id, j.state) = 'pending';

    -- The duplicate's end can no longer call the groups that watch it.
    with joined as (
      delete from "postrider".group_member g where g.job_id = early.id and g.job_id > 0
        returning g.group_id
    ), called as (
      insert into "postrider".group_call (group_id) select j.group_id from joined j
    )
    insert into "postrider".group_member (group_id, job_id, was_found)
      select j.group_id, standing, true from joined j on conflict do nothing;

    perform "postrider".tenant_end_jobs(jsonb_build_object('id', m.id,
      'jobs', array[array[early.id, standing]]));
  end loop;
end
$$;

CREATE FUNCTION postrider.tenant_pass_finish(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  if "postrider".tenant_thaw_rest(m, 2000) then
    last := '';
    return;
  end if;
  update "postrider".tenant_move u set finished_at = now(), tenant = null where u.id = m.id;
  perform "postrider".tenant_put_triggers();
  perform "postrider".tenant_thaw_rest(m, null);
  delete from "postrider".tenant_move_claim;
end
$$;

CREATE FUNCTION postrider.tenant_pass_forget_rows(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  delete from "postrider".tenant_move_row r where r.ctid = any(array(
    select o.ctid from "postrider".tenant_move_row o limit 25 * "postrider".tenant_rows_max()));
  last := case when found then '' end;
end
$$;

CREATE FUNCTION postrider.tenant_pass_hold_events(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  below bigint := coalesce(m.after_key::bigint, 9223372036854775807);
  lowest bigint := (
    select w.seq from (
      (select o.seq from "postrider".owed o where o.seq < below
        order by 1 desc limit "postrider".tenant_rows_max())
      union all
      (select f.seq from "postrider".fanout_failure f where f.seq < below
        order by 1 desc limit "postrider".tenant_rows_max())) w
    order by 1 desc offset "postrider".tenant_rows_max() - 1 limit 1);
begin
  perform "postrider".tenant_hold_event(x.seq, x.occurred_at, x.tenant, x.key) from (
    select o.seq, o.occurred_at, e.tenant, e.key
    from "postrider".owed o, "postrider".event_at(o.seq, o.occurred_at) e
    where o.seq >= coalesce(lowest, 0) and o.seq < below
      and "postrider".tenant_moves(e.tenant, m.tenant, m.shard)
    order by o.seq for update of o) x;
  -- This statement also sees the events that a relay has set aside meanwhile.
  update "postrider".fanout_failure f
    set retry_at = 'infinity', is_behind = false, poisoned_at = null, attempts = 0, type = ''
    where f.seq >= coalesce(lowest, 0) and f.seq < below and f.type is distinct from ''
      and "postrider".tenant_moves(f.tenant, m.tenant, m.shard);
  last := lowest;
end
$$;

CREATE FUNCTION postrider.tenant_pass_hold_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'job');
  perform "postrider".tenant_hold_jobs(ids);
end
$$;

CREATE FUNCTION postrider.tenant_pass_loosen(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  update "postrider".tenant_move u set is_releasing = true where u.id = m.id;
  perform "postrider".tenant_put_triggers();
end
$$;

CREATE FUNCTION postrider.tenant_pass_refuse_work(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  update "postrider".tenant_move u set switched_at = now() where u.id = m.id and u.switched_at is null;
  perform "postrider".tenant_put_triggers() where found;
end
$$;

CREATE FUNCTION postrider.tenant_pass_reset_lanes(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_window(m, 'lane');
  update "postrider".lane l
    set tenant = null, key = null, next_due_at = now(), version = l.version + 1,
      held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
      running_max = null, rate_jobs = null, rate_per_ms = null
    where l.id = any(ids)
      and (select s.lane_by from "postrider".subscription s
        where s.id = l.subscription_id) <> 'subscription';
end
$$;

CREATE FUNCTION postrider.tenant_pass_split_batches(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_batch_window(m, 'job');
  perform "postrider".split_off(ids, null, false, true);
end
$$;

CREATE FUNCTION postrider.tenant_pass_split_history(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  select * into last, ids from "postrider".tenant_batch_window(m, 'job_history');
  perform "postrider".split_off_completed(ids) where ids <> '{}';
end
$$;

CREATE FUNCTION postrider.tenant_pass_thaw_copied_events(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  seqs bigint[];
begin
  select max(r.old_id), array_agg(r.new_id order by r.old_id) into last, seqs from (
    select * from "postrider".tenant_move_row r
    where r.kind = 'event' and r.old_id > coalesce(m.after_key::bigint, 0)
    order by r.old_id limit "postrider".tenant_rows_max()) r;
  perform "postrider".tenant_thaw_events(seqs);
end
$$;

CREATE FUNCTION postrider.tenant_pass_thaw_copied_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  after bigint[] := coalesce(m.after_key, '{0,0}');
  ids bigint[];
begin
  select max(array[r.place, r.new_id]), array_agg(r.new_id order by r.place, r.new_id)
    into last, ids from (
    select * from "postrider".tenant_move_row r
    where r.place is not null and (r.place, r.new_id) > (after[1], after[2])
    order by r.place, r.new_id limit "postrider".tenant_rows_max()) r;
  perform "postrider".tenant_thaw_jobs(m, ids);
end
$$;

CREATE FUNCTION postrider.tenant_pass_thaw_events(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  bounds bigint[] := coalesce(m.after_key::bigint[],
    array[0, (select s.last_value from "postrider".event_seq s)]);
  seqs bigint[];
begin
  select case count(*) when "postrider".tenant_rows_max() then array[max(f.seq), bounds[2]] end,
    array_agg(f.seq order by f.seq)
    into last, seqs from (
      select * from "postrider".fanout_failure f where f.seq > bounds[1] and f.seq <= bounds[2]
      order by f.seq limit "postrider".tenant_rows_max()) f;
  perform "postrider".tenant_thaw_events(seqs);
end
$$;

CREATE FUNCTION postrider.tenant_pass_thaw_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  bounds bigint[] := coalesce(m.after_key::bigint[],
    array[0, (select s.last_value from "postrider".job_id_seq s)]);
  last_id bigint;
  ids bigint[];
begin
  m.after_key := bounds[1];
  select w.last, array(select id from unnest(w.ids) id where id <= bounds[2]) into last_id, ids
    from "postrider".tenant_window(m, 'job') w;
  perform "postrider".tenant_thaw_jobs(m, ids);
  last := case when last_id < bounds[2] then array[last_id, bounds[2]] end;
end
$$;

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
      execute function %s.tenant_hold(%L, %L, %L, %L)',
    '"postrider"', m.tenant, concat(m.shard), case when m.switched_at is null then ''
      else m.target end,
    m.is_releasing);
begin
  -- This lock blocks no writer, and is awaited long enough for autovacuum to give way.
  perform set_config('lock_timeout', '3s', true);
  lock table "postrider".owed, "postrider".job in share update exclusive mode;
  perform set_config('lock_timeout', '100ms', true);

  for try in 1..10 loop
    begin
      if m.id is null and try > 3 then
        -- Disables the triggers instead, because a reader, such as a backup, prevents dropping
        -- them.
        alter table "postrider".owed disable trigger tenant_hold;
        alter table "postrider".job disable trigger tenant_hold, disable trigger tenant_seal;
      elsif m.id is null then
        lock table "postrider".owed, "postrider".job;
        drop trigger if exists tenant_hold on "postrider".owed;
        drop trigger if exists tenant_hold on "postrider".job;
        drop trigger if exists tenant_seal on "postrider".job;
      else
        execute format(
          'create or replace trigger tenant_hold after insert on %1$s.owed for each row when (%2$s;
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
    AS $$
begin
  perform set_config('postrider.moving', 'on', true);
  return "postrider".tenant_advance(plan, case when plan ? 'in_steps' then '{loosen}'::text[] end
    || '{drop_duplicates,thaw_copied_jobs,thaw_jobs,thaw_copied_events,thaw_events,forget_rows,finish}'::text[]);
end
$$;

CREATE FUNCTION postrider.tenant_resume_cancelling(group_id bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  g "postrider".job_group;
begin
  select * into g from "postrider".job_group o
    where o.id = group_id and o.cancelled_at is not null and o.finished_at is null
    for no key update;
  if found and g.cancel_from is distinct from 0 then
    update "postrider".job_group u set cancel_from = 0 where u.id = g.id;
    insert into "postrider".group_call (group_id) values (g.id);
  end if;
end
$$;

CREATE FUNCTION postrider.tenant_row(kind text, wanted bigint) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
begin
  case kind
  when 'job' then return "postrider".tenant_job_row(wanted);
  when 'group' then return (select to_jsonb(g) from "postrider".job_group g where g.id = wanted);
  when 'endpoint' then return (
    select to_jsonb(n) || jsonb_build_object(
      'secrets', array(select s from "postrider".endpoint_secret s where s.endpoint_id = n.id
        order by s.id),
      'planned', (select array[a.file, a.name] from "postrider".applied a where a.endpoint_id = n.id))
    from "postrider".endpoint n where n.id = wanted);
  when 'lane' then return (
    select to_jsonb(l) || jsonb_build_object('name', s.name,
      'held_reason', "postrider".tenant_error(l.held_job_id, l.held_reason))
    from "postrider".lane l join "postrider".subscription s on s.id = l.subscription_id
    where l.id = wanted and s.deleted_at is null and s.lane_by <> 'subscription'
      and not "postrider".shares_lanes(s.id));
  end case;
end
$$;

CREATE FUNCTION postrider.tenant_rows(kind text, ids bigint[]) RETURNS jsonb[]
    LANGUAGE plpgsql
    AS $$
declare
  consumers text[] := case when kind = 'event' then "postrider".tenant_inbox_consumers() end;
  id bigint;
  e "postrider".event;
  events no scroll cursor for
    select * from "postrider".event v
    where v.seq between ids[1] and ids[cardinality(ids)] and (v.seq in (select unnest(ids))) is true
    order by v.seq;
  pairs jsonb[] := '{}';
  bytes bigint := 0;
  copy jsonb;
begin
  -- One scan finds the events, since a lookup by `seq` alone would probe every partition.
  if kind = 'event' then
    open events;
    fetch events into e;
  end if;

  foreach id in array ids loop
    copy := null;
    if kind <> 'event' then
      copy := "postrider".tenant_row(kind, id);
    elsif e.seq = id then
      copy := "postrider".tenant_event_row(e, consumers);
      fetch events into e;
    end if;
    pairs := array_append(pairs, jsonb_build_array(id, copy));
    bytes := bytes + coalesce(pg_column_size(copy), 0);
    exit when bytes > 4000000;
  end loop;

  if kind = 'event' then
    close events;
  end if;

  return pairs;
end
$$;

CREATE FUNCTION postrider.tenant_rows_max() RETURNS integer
    LANGUAGE sql STABLE
    AS $$
  select coalesce(nullif(current_setting('postrider.move_rows', true), '')::integer, 2000)
$$;

CREATE FUNCTION postrider.tenant_standing(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  wanted text := plan ->> 'tenant';
begin
  return jsonb_build_object(
    'unfinished', (select to_jsonb(m) from "postrider".tenant_move m where m.finished_at is null),
    'finished', (select to_jsonb(m) || jsonb_build_object('tenant', wanted)
      from "postrider".tenant_move m
      where m.tenant_hash = sha256(convert_to(wanted, 'UTF8')) and m.finished_at is not null
      order by m.started_at desc limit 1),
    'holds_work', exists (select from "postrider".tenant_held_events())
      or exists (select from "postrider".tenant_held_jobs()),
    'has_trace', exists (select from "postrider".endpoint n
        where n.tenant = wanted and not exists (
          select from "postrider".applied a where a.endpoint_id = n.id))
      or exists (select from (select tenant from "postrider".job limit 100000) j
        where j.tenant = wanted)
      or exists (select from (select tenant from "postrider".event order by seq desc limit 100000) e
        where e.tenant = wanted));
end
$$;

CREATE FUNCTION postrider.tenant_subscription_moves(id integer) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return exists (select from "postrider".subscription s
    where s.id = tenant_subscription_moves.id and s.name <> 'webhook.alert'
      and s.deleted_at is null);
end
$$;

CREATE FUNCTION postrider.tenant_survey(plan jsonb) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  moving text := plan ->> 'tenant';
  shard bigint := plan ->> 'shard';
begin
  return jsonb_build_object(
    'obstacle', "postrider".tenant_obstacle(moving, shard),
    'subscriptions', "postrider".tenant_needs(plan),
    'paused', array(
      select s.name from "postrider".subscription s
      left join "postrider".queue q on q.name = s.queue collate "C"
      where s.deleted_at is null and coalesce(s.paused_at, q.paused_at) is not null
      order by s.name),
    'plain_types', array(
      select t.type from "postrider".event_type t, "postrider".setting s
      where t.exposure = 'internal' and t.schema is null and t.version = 1
        and t.type not like 'postrider.%' and (s.undeclared_types or t.type like 'incoming.%')),
    'job_waiting_without_tenant', (
      select w.job_id from "postrider".job_step w
      where w.subject_hash is not null and w.finished_at is null and w.selection ? 'without_tenant'
        and "postrider".tenant_moves(w.tenant, moving, shard) limit 1),
    'own_sources', array(select s.name from "postrider".source s
      where "postrider".tenant_moves(s.tenant, moving, shard)),
    'other_sources', array(select s.name from "postrider".source s
      where not "postrider".tenant_moves(s.tenant, moving, shard)));
end
$$;

CREATE FUNCTION postrider.tenant_switch(plan jsonb) RETURNS jsonb
    LANGUAGE sql
    AS $$
  select "postrider".tenant_advance(plan, '{refuse_work,split_history}')
$$;

CREATE FUNCTION postrider.tenant_thaw_events(seqs bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
  days date[] := array(select distinct f.occurred_at::date from "postrider".fanout_failure f
    where f.seq = any(seqs));
begin
  -- A copy that retention has begun would bring an event back under its old number.
  perform "postrider".stop_copies(days) where days <> '{}';
  perform "postrider".discard_copy(d) from unnest(days) d
    where to_regclass(format('%s.event_%s_kept', '"postrider"', to_char(d, 'YYYYMMDD')))
      is not null;

  with gone as (
    delete from "postrider".fanout_failure f using unnest(seqs) with ordinality w(seq, nth)
    where f.seq = w.seq and f.retry_at = 'infinity' and not f.is_behind
    returning f.seq, f.occurred_at, w.nth
  ), owing as materialized (
    select g.*, nextval('"postrider".event_seq') as new_seq from (
      select * from gone g
      where (select true from "postrider".fanout o
        where o.seq = g.seq and o.occurred_at = g.occurred_at) is null
      order by g.nth) g
  ), renumbered as (
    update "postrider".event e set seq = o.new_seq from owing o
      where (e.seq, e.occurred_at) = (o.seq, o.occurred_at)
  ), keyed as (
    update "postrider".record_key k set seq = o.new_seq from owing o
      where k.occurred_at = o.occurred_at and k.seq = o.seq
  ), used as (
    update "postrider".job_step s set event_seq = o.new_seq, listed_up_to = null from owing o
      where s.event_seq = o.seq
  ), fed as (
    insert into "postrider".wait_feed (first_at, last_at, seqs)
    select min(o.occurred_at), max(o.occurred_at), array_agg(o.new_seq) from owing o
    having count(*) > 0 and exists (select from "postrider".awaited_type t where t.kept_until > now())
  )
  insert into "postrider".owed select o.new_seq, o.occurred_at from owing o;

  perform "postrider".wake_relay('owed') where found;
end
$$;

CREATE FUNCTION postrider.tenant_thaw_jobs(m postrider.tenant_move, ids bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  with held as materialized (
    select h.id, coalesce(h.lane_id, "postrider".lane_of(h.subscription_id, h.lane_by, h.tenant,
        coalesce(h.key, (
          select e.key from "postrider".event_at(h.event_seq, h.event_occurred_at) e)))) as lane_id,
      case when h.lane_on_failure is not null then coalesce(
        -- A job that an operator has retried stays at the front.
        case when not m.is_target or h.attempts_before is not null then h.place end,
        h.event_seq, nextval('"postrider".job_id_seq')) end as place
    from (
      select j.*, s.lane_by, s.lane_on_failure from unnest(ids) with ordinality w(id, nth)
      join "postrider".job j on j.id = w.id join "postrider".subscription s on s.id = j.subscription_id
      where j.due_at > "postrider".tenant_horizon() order by w.nth) h
  ), freed as (
    update "postrider".job j
      set due_at = greatest(j.due_at - "postrider".tenant_delay(), now()), lane_id = h.lane_id,
        place = h.place
    from held h where j.id = h.id returning j.id, j.subscription_id, j.lane_id
  ), called as (
    insert into "postrider".wait_call (subject_hash, first_job_id, last_job_id)
    select s.subject_hash, f.id, f.id from freed f join "postrider".job_step s on s.job_id = f.id
    where s.finished_at is null and s.subject_hash is not null
  )
  -- Calls each lane at once, because a job that is due later may have stood in front of due ones.
  insert into "postrider".lane_call (subscription_id, lane_id, due_at)
  select distinct j.subscription_id, j.lane_id, now()
  from freed j
  where j.lane_id is not null;
end
$$;

CREATE FUNCTION postrider.tenant_thaw_rest(m postrider.tenant_move, most integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[] := array(select j.id from "postrider".tenant_held_jobs() j order by j.id limit most);
  seqs bigint[];
begin
  perform "postrider".tenant_thaw_jobs(m, ids);
  seqs := array(select f.seq from "postrider".tenant_held_events() f order by f.seq limit most);
  perform "postrider".tenant_thaw_events(seqs);
  return most in (cardinality(ids), cardinality(seqs));
end
$$;

CREATE FUNCTION postrider.tenant_unheld_jobs(ids bigint[]) RETURNS SETOF postrider.job
    LANGUAGE sql STABLE
    AS $$
  select * from "postrider".job j
  where j.id = any(ids) and j.due_at < (select "postrider".tenant_horizon()) and (j.tick_at is null and j.batch_size is null)
    and (j.subscription_id in (select s.id from "postrider".subscription s
      where "postrider".tenant_subscription_moves(s.id))) is true
$$;

CREATE FUNCTION postrider.tenant_unique_rows(m postrider.tenant_move, OUT last text, OUT pairs jsonb[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
declare
  until timestamptz := clock_timestamp() + interval '1 second';
  hashes bytea[];
  u "postrider".unique_key;
  completed record;
  unique_by text[];
begin
  pairs := '{}';
  select * into last, hashes from "postrider".tenant_unique_window(m);
  for u in select * from "postrider".unique_key k where k.hash = any(hashes) order by k.hash loop
    if u.portable_hash is null then
      completed := "postrider".tenant_complete_key(u, unique_by);
      u := completed.u;
      unique_by := completed.unique_by;
    end if;
    if u.portable_hash is not null then
      pairs := array_append(pairs, jsonb_build_array(null, u));
    end if;
    if clock_timestamp() > until then
      last := u.hash;
      exit;
    end if;
  end loop;
end
$$;

CREATE FUNCTION postrider.tenant_unique_window(m postrider.tenant_move, OUT last text, OUT hashes bytea[]) RETURNS record
    LANGUAGE plpgsql
    AS $$
begin
  with scanned as materialized (
    select * from "postrider".unique_key u where u.hash > coalesce(m.after_key, '')::bytea
    order by u.hash limit "postrider".tenant_rows_max())
  select (select s.hash from scanned s order by s.hash offset "postrider".tenant_rows_max() - 1),
    array(
    select s.hash from scanned s
    where s.tenant_hash = hashtextextended(m.tenant, 0)
      or (s.tenant_hash is null or m.shard is not null) and "postrider".tenant_moves(coalesce(
        (select j.tenant from "postrider".job j where j.id = s.job_id),
        (select h.tenant from "postrider".job_history h where h.id = s.job_id limit 1)),
          m.tenant, m.shard))
  into last, hashes;
end
$$;

CREATE FUNCTION postrider.tenant_window(m postrider.tenant_move, source text, OUT last text, OUT ids bigint[]) RETURNS record
    LANGUAGE plpgsql
    AS $_$
begin
  execute format('with scanned as materialized (
        select t.%3$I as id, t.tenant from %1$s.%2$I t where t.%3$I > $1 order by 1 limit $2
      ), moving as materialized (
        select d.tenant from (select distinct tenant from scanned offset 0) d where %1$s.tenant_moves(d.tenant, $3, $4))
      select (select max(id) from scanned having count(*) = $2),
        array(select id from scanned where tenant = any(array(table moving)) order by id)',
      '"postrider"', source, case source when 'event' then 'seq' else 'id' end)
    into last, ids
    using coalesce(m.after_key, '-9223372036854775808')::bigint, "postrider".tenant_rows_max(),
      m.tenant, m.shard;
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
  select case when jsonb_typeof(list) = 'array'
    then array(select jsonb_array_elements_text(list)) end
$$;

CREATE FUNCTION postrider.trigger_fault(relation regclass, function text, events integer, OUT fault text, OUT detail text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
begin
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
      join pg_class c on c.oid = i.inhrelid and c.relpersistence <> 't'
  ), covered as materialized (
    select t.id, coalesce(bit_or(g.tgtype::integer), 0) as events,
      bool_or(g.tgenabled in ('D', 'R')) as is_disabled, bool_and(g.tgenabled = 'A') as fires_always
    from tree t left join "postrider".triggers_of(function) g on g.tgrelid = t.id group by t.id
  )
  select f.fault, f.detail into fault, detail from (
    -- Only the root has a truncate trigger.
    select 1, 'missing', c.id::regclass::text, c.id from covered c
    where trigger_fault.events & ~c.events & case when c.id = relation then -1 else ~32 end <> 0
    union all
    select 2, 'disabled', c.id::regclass::text, c.id from covered c where c.is_disabled
    union all
    select 3, 'bypassed', coalesce(nullif(s.setrole, 0)::regrole::text, ''), s.setrole
    from pg_db_role_setting s
    where s.setdatabase in (0, (
      select d.oid from pg_database d where d.datname = current_database()))
      and exists (select from unnest(s.setconfig) setting
        where lower(setting) = 'session_replication_role=replica')
      and (s.setrole = 0 or has_table_privilege(s.setrole, relation, 'insert, update, delete'))
      and exists (select from covered c where not c.fires_always)
    union all
    select 3, 'bypassed', '', 0 from pg_settings s
    where current_setting('session_replication_role') = 'replica'
      and s.name = 'session_replication_role'
      and s.source in ('configuration file', 'command line') and exists (
        select from covered c where not c.fires_always)
  ) f(place, fault, detail, id) order by f.place, f.id <> relation, f.id limit 1;
end
$$;

CREATE FUNCTION postrider.triggers_of(function text) RETURNS SETOF pg_trigger
    LANGUAGE sql STABLE
    AS $$
  select g.* from pg_depend d join pg_trigger g on g.oid = d.objid
  where d.refclassid = 'pg_proc'::regclass and d.refobjid = to_regprocedure(function)
    and d.classid = 'pg_trigger'::regclass
$$;

CREATE FUNCTION postrider.try_finish_group(g postrider.job_group) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  -- The newest members tend to end last. Going down from the previous one reads the others only
  -- once.
  awaited bigint := coalesce((
    select m.job_id from (
      (select n.job_id from "postrider".group_member n where n.group_id = g.id
        order by n.job_id desc limit 100)
      union all
      (select o.job_id from "postrider".group_member o
        where o.group_id = g.id and o.job_id < coalesce(g.awaited_job_id, 9223372036854775807)
        order by o.job_id desc)) m
    where (select true from "postrider".job j where j.id = m.job_id) limit 1), 0);
  totals jsonb;
begin
  update "postrider".job_group u set awaited_job_id = awaited
    where u.id = (select l.id from "postrider".job_group l
    where l.id = g.id and l.awaited_job_id is distinct from awaited for no key update skip locked);
  perform from "postrider".job_group l
    where l.id = g.id and l.finished_at is null and awaited = 0 for update skip locked;
  -- During its tenant's move, a group may have members in another database.
  if not found or exists (select from "postrider".tenant_move m
      where m.finished_at is null and "postrider".tenant_moves(g.tenant, m.tenant, m.shard)) then
    return;
  end if;

  totals := "postrider".count_group(g.id);
  if not totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    -- A member was added or retried among those already read.
    update "postrider".job_group u set awaited_job_id = null where u.id = g.id;
    return;
  end if;

  update "postrider".job_group u set finished_at = clock_timestamp(), counts = totals
    where u.id = g.id;
  if starts_with(g.type, 'postrider.') then
    insert into "postrider".wait_call (subject_hash)
      values ("postrider".subject_hash(g.tenant, g.type, g.name));
  else
    perform "postrider".record_own(g.type, g.name, g.name, g.tenant, totals, null, null, null);
  end if;
end
$_$;

CREATE FUNCTION postrider.unfinished_row_of(job_id bigint) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $$
begin
  return coalesce((
    select j.id from "postrider".job j
    where j.batch_size is not null and j.id < job_id and j.id > greatest(job_id, 0) - 1000
      and job_id = any((j.batch).ids)
    order by j.id desc limit 1), job_id);
end
$$;

CREATE FUNCTION postrider.unhandled_ranges(queue text, after bigint) RETURNS TABLE(first_id bigint, last_id bigint)
    LANGUAGE sql STABLE
    AS $$
  select lower(r), coalesce(upper(r) - 1, 9223372036854775807)
  from unnest("postrider".unhandled_set(queue) * int8multirange(int8range(after + 1, null))) r
$$;

CREATE FUNCTION postrider.unhandled_set(queue text) RETURNS int8multirange
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  stored int8multirange := (
    select p.unhandled from "postrider".scan_position p where p.queue = unhandled_set.queue
    order by p.id desc limit 1);
  next_id bigint :=
    pg_sequence_last_value(format('%s.%s_id_seq', '"postrider"', queue)::regclass) + 1;
begin
  -- Logical replication copies the set but not the sequence, which then draws handled ids again.
  return case when stored @> int8range(next_id, null) then stored else '{[0,)}' end;
end
$$;

CREATE FUNCTION postrider.unique_choices(arguments jsonb) RETURNS SETOF text[]
    LANGUAGE sql IMMUTABLE
    AS $$
  with recursive choice(names) as (
    select '{}'::text[]
    union all
    select c.names || n from choice c,
      jsonb_object_keys(case jsonb_typeof(arguments) when 'object' then arguments end) n
    where n > all(c.names))
  select '{*}'::text[] union all (select c.names from choice c limit 499)
$$;

CREATE FUNCTION postrider.unique_hash(kind jsonb, identity jsonb) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
  select sha256(convert_to((jsonb_build_array(kind) || identity)::text, 'UTF8'))
$$;

CREATE FUNCTION postrider.unique_identity(tenant text, arguments jsonb, unique_by text[], batch_position integer) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
declare
  chosen jsonb;
  odd text;
begin
  if array_position(unique_by, null) is not null or cardinality(unique_by) > 20 then
    perform "postrider".refuse('PR002', 'unique_by',
      'unique_by: at most 20 argument names are allowed', null, batch_position);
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

  return jsonb_build_array(tenant, unique_by = '{*}', chosen);
end
$$;

CREATE FUNCTION postrider.unique_state(job_id bigint, state postrider.job_state) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
begin
  return case when exists (
    select from "postrider".job_step s where s.job_id = unique_state.job_id and s.name <> '')
    then 'running' else state::text end;
end
$$;

CREATE FUNCTION postrider.unlisted_triggers() RETURNS TABLE(kind text, id integer, relation regclass, source text)
    LANGUAGE sql STABLE
    AS $_$
  select distinct m[1], m[2]::integer, g.tgrelid::regclass, p.prosrc
  from pg_depend d
  join pg_proc p on p.oid = d.objid, regexp_match(p.proname, '^(watch|adoption)_([0-9]{1,9})$') m,
    "postrider".triggers_of(p.oid::regprocedure::text) g
  where d.refclassid = 'pg_namespace'::regclass and d.refobjid = '"postrider"'::regnamespace
    and d.classid = 'pg_proc'::regclass and p.prorettype = 'trigger'::regtype and g.tgparentid = 0
    and case m[1] when 'watch'
      then not exists (select from "postrider".watch w where w.id = m[2]::integer)
      when 'adoption'
        then not exists (select from "postrider".adoption a where a.id = m[2]::integer) end
$_$;

CREATE FUNCTION postrider.unused_event(w postrider.job_step, own_seq bigint, seq bigint, occurred_at timestamp with time zone) RETURNS postrider.event
    LANGUAGE plpgsql STABLE
    AS $$
declare
  e "postrider".event;
begin
  -- The row comparison and the order make the plan use job_step_to_renumber, so that it does not
  -- read all steps of the job.
  if seq = own_seq or (
    select s.event_seq = seq and s.job_id = w.job_id from "postrider".job_step s
    where (s.event_seq, s.job_id) >= (seq, w.job_id) and s.event_seq is not null
    order by s.event_seq, s.job_id limit 1)
  then
    return null;
  end if;

  select * into e from "postrider".event_at(unused_event.seq, unused_event.occurred_at);
  if (e.subject = w.subject and "postrider".hears_tenant(w, e.tenant)
      and "postrider".hears_type(w, e.type) and e.headers -> 'postrider-erased' is null)
      is not true then
    return null;
  elsif w.selection is null then
    return e;
  end if;

  return case when e.occurred_at >= now() - "postrider".retention_of(e.type)
    and case when (w.selection ->> 'filter')::jsonpath is not null then
      "postrider".filter_verdict((w.selection ->> 'filter')::jsonpath, jsonb_build_object(
        'id', e.id, 'type', e.type, 'tenant', e.tenant, 'subject', e.subject,
        'key', e.key, 'occurred_at', e.occurred_at, 'data', e.data,
        'headers', coalesce(e.headers, '{}')))
    end is null
    then e end;
end
$$;

CREATE FUNCTION postrider.unwatch(relation text, type text) RETURNS boolean
    LANGUAGE sql
    AS $$
  select coalesce(
    "postrider".watch_end(coalesce("postrider".watch_find(to_regclass(relation), relation, unwatch.type),
      (
    select w.id from "postrider".watch w
    where w.type = unwatch.type and "postrider".watch_successor(w) = to_regclass(relation)))), false)
$$;

CREATE FUNCTION postrider.unwoken_jobs() RETURNS SETOF bigint
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
  called bigint[] := array(select c.subject_hash from "postrider".next_wait_calls(1000, 'infinity') c);
  w "postrider".job_step;
begin
  if cardinality(called) = 1000 then
    return;
  end if;

  for w in
    select * from "postrider".job_step s where s.subject_hash is not null and s.finished_at is null
    order by s.subject_hash limit 1000
  loop
    continue when w.due_at <= now() or w.subject_hash = any(called) or not exists (
      select from "postrider".job j
      where j.id = w.job_id and j.state = 'pending'
        and j.due_at > greatest(now(), w.due_at - interval '1 second'));

    if "postrider".is_wait_over(w) then
      return next w.job_id;
    end if;
  end loop;
end
$$;

CREATE FUNCTION postrider.wait_hash(w postrider.job_step) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  select "postrider".subject_hash(
    case when w.selection ? 'without_tenant' then '*' else w.tenant end,
    case when w.selection is not null then '*' else w.type end, w.subject)
$$;

CREATE FUNCTION postrider.wait_streams(w postrider.job_step) RETURNS bigint[]
    LANGUAGE plpgsql STABLE
    AS $$
begin
  if w.selection is null then
    return array["postrider".wait_hash(w)];
  end if;

  return array(
    select distinct "postrider".subject_hash(n.tenant, heard.type, w.subject)
    from "postrider".named_types(w) t
    cross join lateral (
      select t.type where t.pattern is null
      union all
      select d.type::text collate "default" from "postrider".event_type d
      where t.pattern is not null and d.type ~ t.pattern) heard(type)
    cross join (values (w.tenant), ('')) n(tenant)
    where "postrider".hears_tenant(w, n.tenant));
end
$$;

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
  answered record;
  has_unread boolean;
  has_more boolean := false;
  last_job bigint;
  handled bigint[];
begin
  woken := 0;
  select bool_or(t.unread_seq is not null) into has_unread from "postrider".awaited_type t;
  if has_unread is null then
    -- No type is awaited, but a wait for children needs none.
    if not exists (select from "postrider".next_wait_calls(1, 'infinity')) then
      return;
    end if;
  end if;

  next := 'activity';
  if not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || '.waits', 11)) then
    return;
  end if;

  if has_unread then
    has_more := "postrider".list_past_events();
  end if;
  has_more := "postrider".list_fanned_events() or has_more;
  for c in select * from "postrider".next_wait_calls(500, now()) loop
    delete from "postrider".wait_call d where d.due_at = c.due_at and d.id = c.id;
    handled := handled || c.id;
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

      answered := "postrider".answer_call(w, c, clock_timestamp() + shift);
      woken := woken + answered.is_woken::integer;
      budget := budget - answered.cost;
      last_job := w.job_id;
    end loop;

    budget := budget - (last_job is null)::integer;
    exit when budget <= 0;
  end loop;

  perform "postrider".note_handled('wait_call', handled);
  if has_more or budget <= 0 then
    next := 'now';
  elsif exists (select from "postrider".next_wait_calls(1, 'infinity')) then
    next := 'soon';
  end if;
end
$$;

CREATE FUNCTION postrider.watch(relation regclass, type text, subject text, columns text[] DEFAULT NULL::text[], include text DEFAULT 'none'::text, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, named_only boolean DEFAULT false) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    SET lock_timeout TO '50ms'
    AS $$
declare
  w "postrider".watch;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      lock table "postrider".watch in share row exclusive mode;
      w := "postrider".watch_row(relation, type, subject, columns, include, key, tenant, named_only);
      perform "postrider".watch_put(w, relation);
      return w.id;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform "postrider".await_table(relation, since, tries);
  end loop;
end
$$;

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
    where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v'
    order by a.attnum)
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
  -- A snapshot from before the triggers were created does not show them, and perhaps no watch
  -- either.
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
    fits := fits || format(
      E'  if tg_op <> ''TRUNCATE'' then\n    tenant := %s.watch_fit(tenant, 255);\n'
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
    AS $$
declare
  found_number smallint;
  is_virtual boolean;
begin
  select a.attnum, a.attgenerated = 'v' into found_number, is_virtual from pg_attribute a
    where a.attrelid = relation and a.attname = name and a.attnum > 0 and not a.attisdropped;
  if not found then
    perform "postrider".refuse('PR002', field,
      format('%s: the table %s has no column %s', field, relation, to_json(name)),
      (select 'Its columns: ' || string_agg(a.attname, ', ' order by a.attnum) || '.'
       from pg_attribute a where a.attrelid = relation and a.attnum > 0 and not a.attisdropped));
  elsif is_virtual then
    perform "postrider".refuse('PR002', field,
      format('%s: the column %s is computed when it is read, so triggers do not see it', field,
        to_json(name)),
      'Use the columns that it is computed from, or make it a stored column.');
  end if;
  return found_number;
end
$$;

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
    select coalesce((select n.key from jsonb_each_text(names) n where n.value = k.name limit 1),
      k.name)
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
    case op when 'INSERT' then 'created' when 'DELETE' then 'deleted'
      when 'SNAPSHOT' then 'snapshot'
      else 'updated' end,
    "postrider".watch_object(relation, key_labels, known, row_name));

  if op = 'UPDATE' then
    select string_agg(format('case when %s then %L::text end',
        "postrider".watch_differs(array[known ->> c.label]), c.label), ', ' order by c.place)
      into changed
      from unnest(w.columns || array(select unnest(key_labels) except
        select unnest(w.columns) order by 1))
        with ordinality c(label, place) where known ? c.label;
    data := format('%s, ''changed'', array_remove(array[%s], null)', data, changed);
  end if;

  if not whole and (wants_old or wants_new) then
    data := data || ', ''values_left_out'', true';
  end if;
  if whole and wants_old then
    data := format('%s, ''old'', %s', data,
      "postrider".watch_object(relation, w.columns, known, 'old'));
  end if;

  if whole and wants_new then
    data := format('%s, ''new'', %s', data,
      "postrider".watch_object(relation, w.columns, known, 'new'));
  end if;

  data := format('jsonb_build_object(%s)', data);
  if op = 'UPDATE' then
    data := format(
      E'%s\n        || case when %s then jsonb_build_object(''old_key'', %s) else ''{}'' end',
      data, "postrider".watch_differs(key_columns),
      "postrider".watch_object(relation, key_labels, known, 'old'));
  end if;
end
$$;

CREATE FUNCTION postrider.watch_fault(w postrider.watch, relation regclass, names jsonb, OUT fault text, OUT detail text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  watched text[] := array(
    select names ->> c from unnest("postrider".watch_columns(w, relation, names)) c);
  present text[] := "postrider".watch_all_columns(relation);
begin
  if relation is null then
    fault := case when "postrider".relation_named(w.schema_name, w.table_name) is null then 'gone'
      else 'lost' end;
    return;
  elsif "postrider".watch_successor(w) is not null then
    select 'replaced', relation::text into fault, detail;
    return;
  end if;

  select * into fault, detail
  from "postrider".trigger_fault(relation, "postrider".watch_function(w.id) || '()', 60);
  if fault is null then
    select f.fault, f.detail into fault, detail from (values
      (1, 'changed_first', case when w.named_only and w.all_columns is not true
        then "postrider".watch_changers(relation) end),
      -- A new column has the name under which events still report a renamed one.
      (2, 'name_reused', (select string_agg(p, ', ') from unnest(present) p
        where w.all_columns and p <> all (watched))),
      (3, 'nullable', (
        select string_agg(distinct a.attname::text, ', ')
        from unnest("postrider".watch_parts(concat(w.subject, w.key, w.tenant))) p(name)
        join pg_attribute a on a.attrelid = relation and a.attname = names ->> p.name
        where not a.attnotnull)),
      (4, 'renamed', (select string_agg(n.key || ' is now ' || n.value, ', ' order by n.key)
        from jsonb_each_text(names) n where n.key <> n.value)),
      -- The watch has the table's first columns in their order, so probably all were meant.
      (5, 'not_followed',
        case when w.all_columns is null and watched = present[1:cardinality(watched)]
        then nullif(array_to_string(present[cardinality(watched) + 1:], ', '), '') end)
    ) f(place, fault, detail) where f.detail is not null order by f.place limit 1;
  end if;
end
$$;

CREATE FUNCTION postrider.watch_find(relation regclass, name text, type text) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
  select w.id from "postrider".watch w left join lateral "postrider".watch_table(w.id) t(id) on true
  where w.type = watch_find.type and case when t.id is not null then t.id = relation
    when relation is null
    then parse_ident(name) in (array[w.schema_name, w.table_name], array[w.table_name])
    else relation = "postrider".relation_named(w.schema_name, w.table_name) end
  order by t.id is null limit 1
$$;

CREATE FUNCTION postrider.watch_fit(text text, bytes_max integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
  select case when text ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length(text) <= bytes_max
    then text
    else left(regexp_replace(text, '[\u0001-\u001f\u007f-\u009f]', ' ', 'g'), bytes_max / 5) || '~'
      || left(encode(sha256(convert_to(text, 'UTF8')), 'hex'), 32) end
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
      select from jsonb_each_text(names) n
      cross join lateral "postrider".watch_type(relation, n.value) t
      where t.id <> all (
        '{bool,int2,int4,int8,numeric,text,varchar,bpchar,name,uuid,json,jsonb}'::regtype[]))
    then ' set timezone = ''UTC'' set datestyle = ''ISO'' set intervalstyle = ''postgres'' '
      'set bytea_output = ''hex'' set extra_float_digits = 1' else '' end,
    "postrider".watch_body(w, relation, names))
$$;

CREATE FUNCTION postrider.watch_members(call_ids bigint[], job_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
declare
  ids bigint[];
begin
  update "postrider".job j set is_awaited = true where j.ctid = any(array(
    select p.ctid from "postrider".job p
    where p.id = any(job_ids) and p.state = 'pending' and p.is_awaited is null
    for no key update skip locked));

  with answered as (
    delete from "postrider".group_call d where d.id = any(array(
      select c.id from unnest(call_ids, job_ids) c(id, job_id)
      where c.job_id is null or (select j.is_awaited from "postrider".job j where j.id = c.job_id)))
    returning d.id
  )
  select array_agg(a.id) into ids from answered a;
  return ids;
end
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
    from unnest(coalesce(w.bound, w.columns || "postrider".watch_key(relation))) with ordinality b(
      label, place)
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
      format('%L::text, %s', n.label, "postrider".watch_value(relation, names ->> n.label, row_name)),
      ', '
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
    AS $$
  select "postrider".watch_statements("postrider".watch_row(relation, type, subject, columns, include,
    key, tenant, named_only), relation)
$$;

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

  -- Find renamed tables by their triggers and update their names, which may have been reused. A
  -- watch whose table was replaced keeps the name, and with it its fault, until that table is
  -- watched too.
  update "postrider".watch k set schema_name = n.nspname, table_name = c.relname
    from "postrider".watch o cross join lateral "postrider".watch_table(o.id) t(id)
    join pg_class c on c.oid = t.id join pg_namespace n on n.oid = c.relnamespace
    where o.id = k.id and (k.schema_name, k.table_name) <> (n.nspname::text, c.relname::text)
      and ("postrider".watch_successor(o) is null
        or (o.type, "postrider".watch_successor(o)) = (w.type, relation));

  -- Update the row in place, because a plan file may own it.
  insert into "postrider".watch as k overriding system value select w.* on conflict (id) do update
    set schema_name = w.schema_name, table_name = w.table_name, type = w.type, subject = w.subject,
      key = w.key, tenant = w.tenant, columns = w.columns, include = w.include,
      named_only = w.named_only, all_columns = w.all_columns, watched_at = w.watched_at,
      bound = w.bound;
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
      join pg_attribute a on a.attrelid = relation
        and a.attnum = (one -> 'numbers' -> c.label)::smallint
        and not a.attisdropped order by c.place);
    if w.columns = '{}' then
      w.columns := "postrider".watch_key(relation);
    end if;

    for renamed in
      select n.key as label, a.attname as name, a.attnum as number
      from jsonb_each(one -> 'numbers') n
      join pg_attribute a on a.attrelid = relation and a.attnum = n.value::smallint
        and a.attname <> n.key
    loop
      w.subject := replace(w.subject, format('{%s}', renamed.label),
        format(E'{\u0001%s}', renamed.name));
      w.key := replace(w.key, format('{%s}', renamed.label), format(E'{\u0001%s}', renamed.name));
      w.tenant := replace(w.tenant, format('{%s}', renamed.label),
        format(E'{\u0001%s}', renamed.name));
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
    AS $$
declare
  w "postrider".watch;
begin
  perform "postrider".check_watched(relation);
  if left(watch_row.type, 10) = 'postrider.'
      or not exists (select from "postrider".event_type t where t.type = watch_row.type) then
    perform "postrider".check_undeclared(type, null);
  end if;

  perform "postrider".check_text('subject', subject, 1024, null);
  if include is null or include not in ('none', 'new', 'old', 'both') then
    perform "postrider".refuse('PR002', 'include',
      format('include: %s is not one of none, new, old, both',
        coalesce(to_json(include)::text, 'null')));
  end if;

  w.all_columns := columns is null;
  if w.all_columns then
    columns := "postrider".watch_all_columns(relation);
  elsif cardinality(columns) = 0 then
    perform "postrider".refuse('PR002', 'columns', 'columns: the list is empty',
      'Omit it to watch all columns.');
  end if;

  if named_only and "postrider".watch_changers(relation) is not null then
    perform "postrider".refuse('PR002', 'named_only',
      format(
        'named_only: the table %s has triggers that may change columns not named in an update: %s',
        relation, "postrider".watch_changers(relation)), 'Omit named_only, or drop the triggers.');
  end if;

  perform "postrider".watch_column(relation, c.name, 'columns') from unnest(columns) c(name);
  perform "postrider".check_watch_template(relation, subject, 'subject');
  perform "postrider".check_watch_template(relation, key, 'key');
  perform "postrider".check_watch_template(relation, tenant, 'tenant');

  select coalesce("postrider".watch_find(relation, null, watch_row.type),
        "postrider".capture_id('watch', relation, format('record(%L,', watch_row.type), (
          select max(k.id) from "postrider".watch k))),
      n.nspname, c.relname into w.id, w.schema_name, w.table_name
    from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.oid = relation;

  w.type := type;
  w.subject := subject;
  w.key := key;
  w.tenant := coalesce(tenant, '');
  w.columns := array(select c.name from unnest(columns) with ordinality c(name, place)
    group by c.name order by min(c.place));
  w.include := include;
  w.named_only := coalesce(named_only, false);
  w.watched_at := clock_timestamp();
  w.bound := "postrider".watch_bound(w, relation);
  return w;
end
$$;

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
          || left(encode(sha256(convert_to(s.nspname::text, 'UTF8')), 'hex'), 8) end,
            w.id) as trigger,
      case when w.all_columns then '{}'
        else w.columns || "postrider".watch_key(relation) end as compared,
      case when w.named_only and w.all_columns is not true
        then (select ' of ' || string_agg(distinct format('%I', n), ', ')
        from unnest(w.columns || "postrider".watch_key(relation)) n) else '' end as named
    from pg_namespace s
    -- Use the owner of Postrider's tables; another role may own the schema.
    join pg_class c on c.relnamespace = s.oid and c.relname = 'watch'
    join pg_roles r on r.oid = c.relowner
    where s.oid = '"postrider"'::regnamespace
  ), wanted as (
    select tree.id, trigger || '_' || t.name as name, t.place,
      format('after %s on %s for each %s execute function %s', t.event, tree.id::regclass, t.scope,
        function) as action
    from names cross join tree cross join lateral (values
      (1, 'rows', 'insert or delete', 'row'),
      (2, 'update', 'update' || named, format('row when (%s%s)',
        -- The function compares whole rows. Here that would compute virtual columns, which can
        -- fail.
        case when w.all_columns then 'true' else "postrider".watch_differs(compared) end,
        -- Never true: it binds the columns that the comparison does not name.
        (select string_agg(format(' or num_nulls(new.%I) < 0', b), '') from unnest(w.bound) b
         where b <> all (compared)))),
      (3, 'truncate', 'truncate', 'statement')
    ) t(place, name, event, scope)
    where tree.id = relation or t.name <> 'truncate'
  ), installed as (
    select g.tgrelid as id, g.tgname::text collate "default" as name
    from names, "postrider".triggers_of(function) g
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
        select format('create %strigger %I %s', case when is_in_place then 'or replace ' end,
          t.name, t.action)
        from wanted t order by t.id <> relation, t.id, t.place) as of_triggers
    from names cross join change
  )
  -- The triggers come first: they wait for the writers, which may be repairing the function.
  select case when is_in_place then of_triggers || of_function
    else array(select format('drop function %s cascade', function)
      where to_regprocedure(function) is not null)
      || of_function || of_triggers end
  from names cross join change cross join statements
$$;

CREATE FUNCTION postrider.watch_states() RETURNS TABLE(id integer, relation regclass, full_name text, columns text[], renamed text[], fault text, detail text)
    LANGUAGE sql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $$
  select w.id, c.oid::regclass,
    format('%I.%I', coalesce(n.nspname, w.schema_name), coalesce(c.relname, w.table_name)),
    "postrider".watch_columns(w, t.id, names),
    array(select k.key || ' ' || k.value from jsonb_each_text(names) k where k.key <> k.value
      order by k.key),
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
  select successor
  from "postrider".successor_of("postrider".watch_table(w.id), w.schema_name, w.table_name) successor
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
  where not exists (select from pg_inherits i join watched p on p.id = i.inhparent
    where i.inhrelid = w.id)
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
    where k.id in (select "postrider".watch_find(relation, null, t.type)
      from (select distinct type from "postrider".watch) t)
      or relation = "postrider".watch_successor(k) order by k.id)
  loop
    taken := taken || jsonb_build_object('id', w.id, 'numbers', (
      select jsonb_object_agg(n.key, a.attnum)
      from jsonb_each_text(
        "postrider".watch_names(w, coalesce("postrider".watch_table(w.id), relation))) n
      join pg_attribute a on a.attrelid = relation and a.attname = n.value));
    execute format('drop function if exists %s() cascade', "postrider".watch_function(w.id));
  end loop;

  return taken;
end
$$;

CREATE FUNCTION postrider.watch_template(template text, names jsonb, row_name text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  select case when template is null then 'null::text'
    when parts = '{}' then format('%L::text', template)
    else format('format(%L%s)',
      regexp_replace(replace(template, '%', '%%'), '\{[^{}]+\}', '%s', 'g'),
      (select string_agg(coalesce(format(', %s.%I', row_name, names ->> p.name), ', null'), ''
        order by p.place)
       from unnest(parts) with ordinality p(name, place))) end
  from "postrider".watch_parts(template) parts
$$;

CREATE FUNCTION postrider.watch_type(relation regclass, name text, OUT id oid, OUT is_own boolean, OUT is_array boolean) RETURNS record
    LANGUAGE sql STABLE
    AS $$
  with recursive base(id, kind, below, element) as (
    select t.oid, t.typtype, t.typbasetype, t.typelem from pg_attribute a
    join pg_type t on t.oid = a.atttypid
      where a.attrelid = relation and a.attname = name and a.attnum > 0
    union all
    select t.oid, t.typtype, t.typbasetype, t.typelem from base b join pg_type t on t.oid = b.below
      where b.kind = 'd'
  )
  -- OIDs below 16384 are built in. Composite types may contain user-defined types.
  select b.id, b.id >= 16384 or b.kind = 'c', t.typcategory = 'A'
  from base b join pg_type t on t.oid = b.id where b.kind <> 'd'
$$;

CREATE FUNCTION postrider.watch_value(relation regclass, name text, row_name text) RETURNS text
    LANGUAGE sql STABLE
    AS $_$
  select format(case
      when not t.is_own
        then 'case when pg_typeof(coalesce(%1$s.%2$I, null))::oid = %3$s then to_jsonb(%1$s.%2$I) '
        'when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end'
      when t.is_array
        then 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', '
             '%1$s.%2$I)::text[]) end'
      else 'case when num_nulls(%1$s.%2$I) = 0 then to_jsonb(format(''%%s'', %1$s.%2$I)) end' end,
    row_name, name, t.id)
  from "postrider".watch_type(relation, name) t
$_$;

CREATE FUNCTION postrider.with_current_counts(e postrider.event) RETURNS postrider.event
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  totals jsonb := (
    select "postrider".current_counts(g) from "postrider".job_group g
    where g.tenant = e.tenant and g.name = e.subject and g.type = e.type and g.counts = e.data);
begin
  if totals @@ '$.total == $.completed + $.discarded + $.cancelled' then
    e.data := totals;
  end if;
  return e;
end
$_$;

CREATE FUNCTION postrider.without_gaps(queue text, unhandled int8multirange) RETURNS int8multirange
    LANGUAGE plpgsql
    AS $_$
declare
  queue_table regclass := format('%s.%I', '"postrider"', queue);
  filled int8multirange;
begin
  if current_setting('transaction_isolation') <> 'read committed' or exists (
    select from pg_locks l join pg_database d on d.oid = l.database
      and d.datname = current_database()
    where l.relation = queue_table and l.mode = 'RowExclusiveLock'
      and l.pid is distinct from pg_backend_pid())
  then
    return unhandled;
  end if;

  execute format('select range_agg(r) from unnest($1) r where upper_inf(r)
      or (select true from %s q where q.id >= lower(r) and q.id < upper(r) order by q.id limit 1)',
        queue_table)
    into filled using unhandled;
  return filled;
end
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
    unread_seq bigint DEFAULT '9223372036854775807'::bigint,
    pattern text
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
    style jsonb,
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

CREATE TABLE postrider.event_20270107 (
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

CREATE TABLE postrider.event_20270108 (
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

CREATE TABLE postrider.fanout_20270107 (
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

CREATE TABLE postrider.fanout_20270108 (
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

ALTER TABLE postrider.group_call ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.group_call_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE postrider.inbox (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
)
PARTITION BY RANGE (day);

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

CREATE TABLE postrider.inbox_20270107 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20270108 (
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

CREATE TABLE postrider.job_attempt_20270107 (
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

ALTER TABLE ONLY postrider.job_attempt_20270107 REPLICA IDENTITY FULL;

CREATE TABLE postrider.job_attempt_20270108 (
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

ALTER TABLE ONLY postrider.job_attempt_20270108 REPLICA IDENTITY FULL;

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
    idempotency_key uuid,
    headers jsonb
)
PARTITION BY RANGE (finished_at);
ALTER TABLE ONLY postrider.job_completed ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
);
ALTER TABLE ONLY postrider.job_completed_20270106 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270107 (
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
);
ALTER TABLE ONLY postrider.job_completed_20270107 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_completed_20270108 (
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL))
);
ALTER TABLE ONLY postrider.job_completed_20270108 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    idempotency_key uuid,
    headers jsonb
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
    idempotency_key uuid,
    headers jsonb
)
PARTITION BY RANGE (finished_at);
ALTER TABLE ONLY postrider.job_discarded ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
);
ALTER TABLE ONLY postrider.job_discarded_20270106 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270107 (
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
);
ALTER TABLE ONLY postrider.job_discarded_20270107 ALTER COLUMN batch SET STORAGE EXTERNAL;

CREATE TABLE postrider.job_discarded_20270108 (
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
    idempotency_key uuid,
    headers jsonb,
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL))
);
ALTER TABLE ONLY postrider.job_discarded_20270108 ALTER COLUMN batch SET STORAGE EXTERNAL;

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
    idempotency_key uuid,
    headers jsonb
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

CREATE SEQUENCE postrider.listing_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE postrider.listed_event (
    subject_hash bigint NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    seq bigint NOT NULL,
    id bigint DEFAULT nextval('postrider.listing_seq'::regclass)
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

CREATE TABLE postrider.scan_position (
    id bigint NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    unhandled int8multirange NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.0', autovacuum_vacuum_threshold='5000');

ALTER TABLE postrider.scan_position ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.scan_position_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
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
    is_single_run boolean,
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
    large_body_bytes_max integer,
    CONSTRAINT a_large_limit_is_over_4_mib CHECK ((large_body_bytes_max > 4194304)),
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
    ELSE (((cardinality(globs) >= 1) AND (cardinality(globs) <= 1000)) AND ((cardinality(declared_globs) >= 1) AND (cardinality(declared_globs) <= 100)))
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

CREATE TABLE postrider.tenant_move_claim (
    job_id bigint NOT NULL,
    portable_hash bytea NOT NULL,
    states text[] NOT NULL,
    unique_for interval,
    replaces boolean NOT NULL
);

CREATE TABLE postrider.tenant_move_row (
    kind text NOT NULL,
    old_id bigint NOT NULL,
    new_id bigint NOT NULL,
    place bigint
);

ALTER TABLE postrider.wait_call ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME postrider.wait_call_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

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

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_default DEFAULT;

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_default DEFAULT;

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270101 FOR VALUES FROM ('2027-01-01') TO ('2027-01-02');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270102 FOR VALUES FROM ('2027-01-02') TO ('2027-01-03');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270103 FOR VALUES FROM ('2027-01-03') TO ('2027-01-04');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270104 FOR VALUES FROM ('2027-01-04') TO ('2027-01-05');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270105 FOR VALUES FROM ('2027-01-05') TO ('2027-01-06');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270106 FOR VALUES FROM ('2027-01-06') TO ('2027-01-07');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270107 FOR VALUES FROM ('2027-01-07') TO ('2027-01-08');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20270108 FOR VALUES FROM ('2027-01-08') TO ('2027-01-09');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_default DEFAULT;

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_completed FOR VALUES IN ('completed');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_discarded FOR VALUES IN ('discarded', 'cancelled');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_default DEFAULT;

ALTER TABLE ONLY postrider.job ALTER COLUMN id SET DEFAULT nextval('postrider.job_id_seq'::regclass);

ALTER TABLE ONLY public.outbox ALTER COLUMN id SET DEFAULT nextval('public.outbox_id_seq'::regclass);

INSERT INTO postrider.access_key VALUES
	(true, '\x64f6a0e8335c4df38c613d3b1518ec988d6f91e63ae64538802794be9d4d0fd4704a8f4ede15406a9455fddc9b2feff1');

INSERT INTO postrider.access_token OVERRIDING SYSTEM VALUE VALUES
	(1, 'gone', 'admin', '\x121a38b2f69856d154b2474ae64b7263a5c91fcbf9f7ea39432bc0c1fe9079f7', '2027-01-01 13:04:51.050222+00', '2027-04-01 13:04:51.050222+00', '2027-01-01 13:04:51.171926+00', NULL, '{}'),
	(2, 'reader', 'viewer', '\xbe6d6700a73072f7e5a243c0058286f23a6c458622407d749ba923a9ffbc9564', '2027-01-01 13:04:51.282466+00', '2036-12-29 13:04:51.282466+00', NULL, NULL, '{}');

INSERT INTO postrider.adoption VALUES
	(1, 'public', 'outbox', '{"id": "{id}", "time": "{created_at}", "type": "{event_type}", "order": "id", "layout": "custom", "unsent": "sent_at is null", "payload": "{payload}"}', 'forwarding', 1, '2027-01-01 13:04:52.83152+00', NULL, '2027-01-01 13:04:52.890212+00', '{public,outbox}', 1);

INSERT INTO postrider.alert OVERRIDING SYSTEM VALUE VALUES
	(1, 'discarded_jobs', 'ledger', '{"jobs": 1, "more": false}', '2027-01-01 13:04:19.936998+00', '2027-01-01 13:05:11.732435+00', NULL, NULL),
	(10, 'discarded_jobs', 'trip.insure', '{"jobs": 1, "more": false}', '2027-01-01 13:05:11.732599+00', '2027-01-01 13:05:11.732599+00', NULL, NULL),
	(11, 'discarded_jobs', 'trip.leg', '{"jobs": 1, "more": false}', '2027-01-01 13:05:11.732636+00', '2027-01-01 13:05:11.732636+00', NULL, NULL),
	(6, 'poisoned_events', '', '{"more": false, "events": 1}', '2027-01-01 13:04:56.575923+00', '2027-01-01 13:05:11.732647+00', NULL, NULL);

INSERT INTO postrider.applied VALUES
	('kept', 'subscriptions', 'applied', 12, NULL, NULL, NULL, '2027-01-01 13:04:50.928964+00');

INSERT INTO postrider.audit OVERRIDING SYSTEM VALUE VALUES
	(1, '2027-01-01 13:04:12.999327+00', 'root', 'cli', 'type.declare', 'type/order.placed'),
	(2, '2027-01-01 13:04:13.090359+00', 'root', 'cli', 'type.declare', 'type/order.note'),
	(3, '2027-01-01 13:04:13.152012+00', 'root', 'cli', 'type.declare', 'type/stock.changed'),
	(4, '2027-01-01 13:04:13.234357+00', 'root', 'cli', 'type.declare', 'type/payment.made'),
	(5, '2027-01-01 13:04:13.340627+00', 'root', 'cli', 'endpoint.create', 'endpoint/1'),
	(6, '2027-01-01 13:04:13.474835+00', 'root', 'cli', 'endpoint.create', 'endpoint/2'),
	(7, '2027-01-01 13:04:13.583643+00', 'root', 'cli', 'endpoint.create', 'endpoint/3'),
	(8, '2027-01-01 13:04:13.684698+00', 'root', 'cli', 'endpoint.rotate', 'endpoint/1'),
	(9, '2027-01-01 13:04:13.773621+00', 'root', 'cli', 'endpoint.disable', 'endpoint/3'),
	(10, '2027-01-01 13:04:13.857884+00', 'root', 'cli', 'subscription.create', 'subscription/mail'),
	(11, '2027-01-01 13:04:13.959421+00', 'root', 'cli', 'subscription.create', 'subscription/slow'),
	(12, '2027-01-01 13:04:14.034763+00', 'root', 'cli', 'subscription.pause', 'subscription/slow'),
	(13, '2027-01-01 13:04:14.129999+00', 'root', 'cli', 'subscription.create', 'subscription/ledger'),
	(14, '2027-01-01 13:04:14.223132+00', 'root', 'cli', 'subscription.create', 'subscription/wall'),
	(15, '2027-01-01 13:04:14.32411+00', 'root', 'cli', 'subscription.create', 'subscription/fair'),
	(16, '2027-01-01 13:04:14.429092+00', 'root', 'cli', 'subscription.create', 'subscription/fetch'),
	(17, '2027-01-01 13:04:14.538933+00', 'root', 'cli', 'subscription.create', 'subscription/odd'),
	(18, '2027-01-01 13:04:14.642606+00', 'root', 'cli', 'subscription.create', 'subscription/out'),
	(19, '2027-01-01 13:04:14.728599+00', 'root', 'cli', 'subscription.pause', 'subscription/out'),
	(20, '2027-01-01 13:04:14.808838+00', 'root', 'cli', 'kind.declare', 'subscription/report.build'),
	(21, '2027-01-01 13:04:14.874233+00', 'root', 'cli', 'queue.limit', 'queue/reports'),
	(22, '2027-01-01 13:04:14.956055+00', 'root', 'cli', 'periodic.declare', 'periodic/nightly'),
	(23, '2027-01-01 13:04:15.032239+00', 'root', 'cli', 'periodic.declare', 'periodic/paused'),
	(24, '2027-01-01 13:04:15.087847+00', 'root', 'cli', 'periodic.pause', 'periodic/paused'),
	(25, '2027-01-01 13:04:15.376959+00', 'root', 'cli', 'job.cancel', 'job/3'),
	(26, '2027-01-01 13:04:15.592134+00', 'root', 'cli', 'watch.create', 'table/stock'),
	(27, '2027-01-01 13:04:50.925924+00', 'root', 'cli', 'change', ''),
	(28, '2027-01-01 13:04:51.054744+00', 'root', 'cli', 'token.create', 'gone'),
	(29, '2027-01-01 13:04:51.172781+00', 'root', 'cli', 'token.revoke', 'gone'),
	(30, '2027-01-01 13:04:51.283261+00', 'root', 'cli', 'token.create', 'reader'),
	(31, '2027-01-01 13:04:51.460065+00', 'root', 'cli', 'retention.set', 'retention/payment.*'),
	(32, '2027-01-01 13:04:51.577769+00', 'root', 'cli', 'backpressure.set', 'tenant/acme'),
	(33, '2027-01-01 13:04:51.742005+00', 'root', 'cli', 'kind.declare', 'subscription/mail.pulled'),
	(34, '2027-01-01 13:04:51.940537+00', 'root', 'cli', 'replay.start', 'subscription/slow'),
	(35, '2027-01-01 13:04:52.076475+00', 'root', 'cli', 'replay.pause', 'replay/1'),
	(36, '2027-01-01 13:04:52.234015+00', 'root', 'cli', 'data.erase_start', 'erasure 1 (T-1)'),
	(37, '2027-01-01 13:04:52.461305+00', 'root', 'cli', 'data.erase', 'erasure 1 (T-1) cleared events: 1 (0 skipped), jobs: 5 (4 cancelled)'),
	(38, '2027-01-01 13:04:52.856097+00', 'root', 'cli', 'outbox.adopt', 'table/outbox'),
	(39, '2027-01-01 13:04:53.200864+00', 'root', 'cli', 'type.declare', 'type/parcel.packed,import.finished,click.made,shelf.changed'),
	(40, '2027-01-01 13:04:53.333184+00', 'root', 'cli', 'subscription.create', 'subscription/bulk'),
	(41, '2027-01-01 13:04:53.499055+00', 'root', 'cli', 'subscription.create', 'subscription/bulk-done'),
	(42, '2027-01-01 13:04:53.637053+00', 'root', 'cli', 'source.create', 'source/crm'),
	(43, '2027-01-01 13:04:53.799885+00', 'root', 'cli', 'endpoint.create', 'endpoint/5'),
	(44, '2027-01-01 13:04:54.172596+00', 'root', 'cli', 'watch.create', 'table/shelf'),
	(45, '2027-01-01 13:04:54.265453+00', 'root', 'cli', 'watch.snapshot', 'table/shelf'),
	(46, '2027-01-01 13:04:59.293614+00', 'root', 'cli', 'group.close', 'group/1'),
	(47, '2027-01-01 13:04:59.444208+00', 'root', 'cli', 'group.close', 'group/2'),
	(48, '2027-01-01 13:05:01.810887+00', 'root', 'cli', 'type.declare', 'type/room.booked'),
	(49, '2027-01-01 13:05:01.921059+00', 'root', 'cli', 'type.declare', 'type/visa.granted,visa.refused,trip.failed'),
	(50, '2027-01-01 13:05:02.072311+00', 'root', 'cli', 'source.create', 'source/hub'),
	(51, '2027-01-01 13:05:02.208037+00', 'root', 'cli', 'endpoint.create', 'endpoint/6'),
	(52, '2027-01-01 13:05:10.393462+00', 'root', 'cli', 'group.cancel', 'group/5');

INSERT INTO postrider.awaited_type VALUES
	('parcel.packed', '2027-11-05 13:04:57.380271+00', NULL, NULL),
	('payment.made', '2027-11-05 13:05:06.704282+00', NULL, NULL),
	('visa.*', '2027-11-05 13:05:07.598625+00', NULL, '^visa\.[^.]+$');

INSERT INTO postrider.backlog_limit VALUES
	('tenant', 'acme', 5000, 1, false, 144, '2027-01-01 13:05:11.798867+00', '2027-01-01 13:05:12.798867+00');

INSERT INTO postrider.endpoint VALUES
	(1, '', 'http://127.0.0.1:18787/', '', '{order.*}', NULL, NULL, NULL, 'standard', '{authorization}', 'f860c484', '\xcae2a5d4fa6b58fb1f5467168adf997ae8a3e7c692722304f585fadaccdd5f33ef427632284947b72d4471c385f2820f8f135b2485f85a16cfef2f135aba6275a800323eea1cae227d56ef676864b5c8daab', '{}', 1, NULL, NULL, '2027-01-01 13:04:13.349691+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(3, 'acme', 'http://127.0.0.1:18787/acme', '', '{stock.*}', NULL, NULL, NULL, 'structured', '{}', NULL, NULL, '{}', 1, 10, 1000, '2027-01-01 13:04:13.568777+00', NULL, '2027-01-01 13:04:13.76128+00', 'by a person', NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(2, '', 'http://127.0.0.1:18788/', '', '{order.*}', NULL, NULL, NULL, 'standard', '{}', NULL, NULL, '{}', 1, NULL, NULL, '2027-01-01 13:04:13.461686+00', NULL, NULL, NULL, '2027-01-01 13:04:16.385929+00', '2027-01-01 13:04:16.811882+00', 'the receiver returned 500', 5, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL),
	(5, 'other', 'http://127.0.0.1:18787/login', '', '{stock.*}', NULL, NULL, NULL, 'standard', '{}', 'f860c484', '\x6c6069dde821e12c94ac17c28e03a70b747a8f1f07790087bc13323e1c800760d016e51db4036a2577414bc445e21fc556f649b89f2da46d4a02a868a680a5032d2b8d02f62ae9fbabbe5eda1f0ab9c4be75abb30aaadf7fb07fe863abe28c099778ec25258e2cdb8209934cea3e5b658acce3917e864ab342a4adb76c5c2b3f5e3bcd3efa1c085b148ee14b301a130c9a3ec09a5a55c7eacd57dccd755fa828f5aa46de', '{}', 1, NULL, NULL, '2027-01-01 13:04:53.771658+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, 'http://127.0.0.1:18787/token', 'shop', NULL, NULL, NULL, '{oauth_client_secret}', NULL, NULL),
	(6, 'styled', 'http://127.0.0.1:18787/styled', '', '{room.*}', NULL, NULL, NULL, 'standard', '{}', 'f860c484', '\x3a41ca3083cc0cc3f02240d4668232cf6a6b93d6d5a633c917e175d5a684693ac2c74bfaf2d38e042b808ec3ca65ea81b43e65357d1ec24216b9b4cb0fa90ed0a568350124f4c434c64695a181648d01da037ccc5c179a11', '{}', 1, NULL, NULL, '2027-01-01 13:05:02.193505+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '{}', NULL, '{"preset": "github", "envelope": "none"}');

INSERT INTO postrider.endpoint_glob VALUES
	('', 'order.*', 1),
	('', 'order.*', 2),
	('acme', 'stock.*', 3),
	('other', 'stock.*', 5),
	('styled', 'room.*', 6);

INSERT INTO postrider.endpoint_secret VALUES
	(2, 2, 'f860c484', '\xfe4042d1e3e09c94b077e59ae8eec32a1faf28179067cb4b99d51e5e90e84d2bb22709e630fd94fa49ff3c0dc14fecb027267c091f905cb13ebb973bfd23da5354a8c3146f0d223b72d5eb5c5235ed28ab4adcfbba4314883189f9db6fef789d1aa9e9152874cc612e245e7965b24fe30840f1454a14ed01640abf5be92f81e160cabe7dee', 'whpk_hdZOY4kuYQn/ghsvSgU6WhWTnhURh3ZkaXK+r88koGU=', '2027-01-01 13:04:13.461686+00', NULL),
	(3, 3, 'f860c484', '\x4aada5b67e0c1193ec5e9a7650f5c92e047035a0f6300a0f1094ca14e66290b9ac14e30127fe0eac86109d80206161ba7b8bab7216da9fdc010cabea60e07379ed4111c39047d14e90ac76128bff088730ccddc29a2df271edb9', NULL, '2027-01-01 13:04:13.568777+00', NULL),
	(1, 1, 'f860c484', '\x8aa530230a3772bb1af2b5e2dba163d54d0b50580a7718dfa1153e43ad2646c0d3c91c987ac973e38efa6520ccfaed02632e0eea513316007f219393098b555d15a2ddc168601df670a70a4b7e272c3f51be6bedd7a6618861b0', NULL, '2027-01-01 13:04:13.349691+00', '2027-01-02 13:04:13.680901+00'),
	(4, 1, 'f860c484', '\x52bd1bc522201ed857e3794f510f38b9227b7b10f3738964d989dcef43cb38c8c0567bd270f268a92403dfaa6dec3dc9def7f0f8d5932a534db6a50097457e42da0818b6c356ff24662864e6bce34446d9dc1d962d05a143a2c8', NULL, '2027-01-01 13:04:13.680901+00', NULL),
	(5, 5, 'f860c484', '\xcca8a1c8846098520cc34256397223212e78569352c2948f009dda00a880562bdd06bc5e0c5b982a1c0aba92694949684bfa263b5e5ec67fb3956e326c15ed50f90e8c3a8b7534eac12248818eb7c5b08a5cad09595b47e92d20', NULL, '2027-01-01 13:04:53.771658+00', NULL),
	(6, 6, 'f860c484', '\x578f53d0438455f63decff3fa70fee90a36797b31f2df789bb1295d17f0d867a89452f95004acdd8af957444329c338fd1031e4022e097df46', NULL, '2027-01-01 13:05:02.193505+00', NULL);

INSERT INTO postrider.endpoint_type VALUES
	('order.note', 'order.*'),
	('order.placed', 'order.*'),
	('stock.changed', 'stock.*'),
	('room.booked', 'room.*');

INSERT INTO postrider.event_20270101 VALUES
	(1, '2027-01-01 13:04:13.764576+00', '01a2d159-cfc4-7c7f-b00e-c3e1db21603b', 'acme', 'postrider.endpoint.disabled', 'endpoint:3', 'endpoint:3', '{"url": "http://127.0.0.1:18787/acme", "reason": "by a person", "endpoint_id": 3, "failing_since": null}', NULL, NULL, NULL),
	(2, '2027-01-01 13:04:15.72698+00', '01a2d159-d76e-724e-b2f5-d983ab96f01b', '', 'order.placed', 'order:1', 'order:1', '{"amount": 1.10}', NULL, NULL, NULL),
	(3, '2027-01-01 13:04:15.867645+00', '01a2d159-d7fb-7596-b892-b67ffadcfdf6', '', 'order.placed', 'order:2', 'order:2', '{"amount": 2.10}', NULL, NULL, NULL),
	(5, '2027-01-01 13:04:16.140132+00', '01a2d159-d90c-72c3-9750-b2692880f698', '', 'order.placed', 'order:big', 'order:big', '{"amount": 123456789012345678901234567890.123}', NULL, NULL, '{"trace": "abc"}'),
	(6, '2027-01-01 13:04:16.375168+00', '7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '', 'order.placed', 'order:own', 'order:own', '{"own": true}', NULL, NULL, NULL),
	(7, '2027-01-01 13:04:16.506129+00', '01a2d159-da7a-7adc-8cfe-03293cb18ab1', '', 'payment.made', 'account:1', 'account:1', '{"amount": 1}', NULL, NULL, NULL),
	(8, '2027-01-01 13:04:16.611357+00', '01a2d159-dae3-729d-a397-4151206faef3', '', 'payment.made', 'account:1', 'account:1', '{"amount": 2}', NULL, NULL, NULL),
	(9, '2027-01-01 13:04:16.760552+00', '01a2d159-db78-731a-9edb-031fad0772f6', 'acme', 'order.note', 'note:ü', 'note:ü', '{"text": "Grüße, 世界 🎉"}', NULL, NULL, NULL),
	(10, '2027-01-01 13:04:16.966844+00', '01a2d159-dc46-7462-b54f-02460876b9d8', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "created", "key": {"id": 1}, "new": {"amount": 5}}', NULL, NULL, NULL),
	(11, '2027-01-01 13:04:16.981391+00', '01a2d159-dc55-7070-b750-246f7d1df105', '', 'stock.changed', 'stock:2', 'stock:2', '{"op": "created", "key": {"id": 2}, "new": {"amount": 6}}', NULL, NULL, NULL),
	(12, '2027-01-01 13:04:16.993314+00', '01a2d159-dc61-733f-813e-d058b5e66740', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "updated", "key": {"id": 1}, "new": {"amount": 7}, "old": {"amount": 5}, "changed": ["amount"]}', NULL, NULL, NULL),
	(13, '2027-01-01 13:04:17.125476+00', '01a2d159-dce5-7bc3-9b50-576a0ec7f274', '', 'order.placed', 'order:bytes', 'order:bytes', NULL, '\x00ff', 'image/png', NULL),
	(15, '2027-01-01 13:04:50.327353+00', '01a2d15a-5e97-79a2-8657-f01083a5c47d', '', 'order.placed', 'owed:1', 'owed:1', '{"amount": 1}', NULL, NULL, NULL),
	(16, '2027-01-01 13:04:50.383716+00', '01a2d15a-5ecf-71f1-bf6d-eb966741504d', '', 'order.placed', 'owed:2', 'owed:2', '{"amount": 2}', NULL, NULL, NULL),
	(4, '2027-01-01 13:04:15.98705+00', '01a2d159-d873-78f2-b34d-c0cee9408493', '', 'order.placed', 'order:3', 'order:3', 'null', NULL, NULL, '{"postrider-erased": "true"}'),
	(17, '2027-01-01 13:04:52.603844+00', '67344a43-3ae1-8cf3-8868-6c6c7b1189bb', '', 'order.placed', 'order.placed', 'order.placed', '{}', NULL, NULL, '{"outbox-id": "1", "outbox-adoption": "1"}'),
	(18, '2027-01-01 13:04:54.253172+00', '01a2d15a-6ded-7b0a-b64f-e81fd762b209', '', 'shelf.changed', 'shelf:1', 'shelf:1', '{"op": "snapshot", "key": {"id": 1}}', NULL, NULL, NULL),
	(19, '2027-01-01 13:04:54.253172+00', '01a2d15a-6ded-7eea-a54b-8f18a4b8397c', '', 'shelf.changed', 'shelf:2', 'shelf:2', '{"op": "snapshot", "key": {"id": 2}}', NULL, NULL, NULL),
	(20, '2027-01-01 13:04:54.253172+00', '01a2d15a-6ded-7894-ae91-6d518c61a4c0', '', 'shelf.changed', 'shelf:3', 'shelf:3', '{"op": "snapshot", "key": {"id": 3}}', NULL, NULL, NULL),
	(21, '2027-01-01 13:04:57.750157+00', '01a2d15a-7b96-77ed-8c59-f0d41db62ee7', '', 'parcel.packed', 'order:3', 'order:3', '{}', NULL, NULL, NULL),
	(22, '2027-01-01 13:04:59.352089+00', '01a2d15a-81d8-7b89-8f8e-f29a3739b11e', '', 'import.finished', 'done', 'done', '{"total": 1, "cancelled": 0, "completed": 1, "discarded": 0}', NULL, NULL, NULL),
	(23, '2027-01-01 13:05:00.002852+00', '01a2d15a-8462-7cda-989e-fd88668e373a', '', 'incoming.crm.contact.made', 'evt_1', 'evt_1', '{"id": "evt_1", "type": "contact.made"}', NULL, NULL, '{"postrider-sender-id": "evt_1"}'),
	(24, '2027-01-01 13:05:00.323006+00', '01a2d15a-85a3-71f7-9d05-d66a59ce0d91', '', 'click.made', 'click:1', 'click:1', '{}', NULL, NULL, NULL),
	(25, '2027-01-01 13:05:00.333023+00', '01a2d15a-85ad-7ffa-910a-899de2336219', '', 'click.made', 'click:2', 'click:2', '{}', NULL, NULL, NULL),
	(26, '2027-01-01 13:05:00.333722+00', '01a2d15a-85ad-79fb-bdb9-eebebd8aad1f', '', 'click.made', 'click:3', 'click:3', '{}', NULL, NULL, NULL),
	(27, '2027-01-01 13:05:00.334176+00', '01a2d15a-85ae-725e-a4ec-2078a0183b7c', '', 'click.made', 'click:4', 'click:4', '{}', NULL, NULL, NULL),
	(28, '2027-01-01 13:05:00.334611+00', '01a2d15a-85ae-7443-9031-e99d6ea988c2', '', 'click.made', 'click:5', 'click:5', '{}', NULL, NULL, NULL),
	(29, '2027-01-01 13:05:00.335025+00', '01a2d15a-85af-7061-b03a-aaa6239ef42f', '', 'click.made', 'click:6', 'click:6', '{}', NULL, NULL, NULL),
	(30, '2027-01-01 13:05:00.335455+00', '01a2d15a-85af-7da6-9d0e-e0418e339d4a', '', 'click.made', 'click:7', 'click:7', '{}', NULL, NULL, NULL),
	(31, '2027-01-01 13:05:00.335676+00', '01a2d15a-85af-7c6b-9c60-bc774a4d8578', '', 'click.made', 'click:8', 'click:8', '{}', NULL, NULL, NULL),
	(32, '2027-01-01 13:05:00.33999+00', '01a2d15a-85b3-7218-90c8-6aa4757cdea8', '', 'click.made', 'click:9', 'click:9', '{}', NULL, NULL, NULL),
	(33, '2027-01-01 13:05:00.340226+00', '01a2d15a-85b4-7acd-be6e-16dca9ef3cd1', '', 'click.made', 'click:10', 'click:10', '{}', NULL, NULL, NULL),
	(34, '2027-01-01 13:05:00.340386+00', '01a2d15a-85b4-7d1b-bceb-c6aae8a67511', '', 'click.made', 'click:11', 'click:11', '{}', NULL, NULL, NULL),
	(35, '2027-01-01 13:05:00.34056+00', '01a2d15a-85b4-7cf9-85af-2a07919ff49b', '', 'click.made', 'click:12', 'click:12', '{}', NULL, NULL, NULL),
	(36, '2027-01-01 13:05:00.340725+00', '01a2d15a-85b4-7d38-842c-0ed9b2ab2c26', '', 'click.made', 'click:13', 'click:13', '{}', NULL, NULL, NULL),
	(37, '2027-01-01 13:05:00.340873+00', '01a2d15a-85b4-7fea-85f5-d60ab989d741', '', 'click.made', 'click:14', 'click:14', '{}', NULL, NULL, NULL),
	(38, '2027-01-01 13:05:00.341018+00', '01a2d15a-85b5-760f-a1bf-86b919597977', '', 'click.made', 'click:15', 'click:15', '{}', NULL, NULL, NULL),
	(39, '2027-01-01 13:05:00.34116+00', '01a2d15a-85b5-7107-bfae-e1f74ad97a60', '', 'click.made', 'click:16', 'click:16', '{}', NULL, NULL, NULL),
	(40, '2027-01-01 13:05:00.341305+00', '01a2d15a-85b5-7cbc-a9c1-34aa6ca71a2b', '', 'click.made', 'click:17', 'click:17', '{}', NULL, NULL, NULL),
	(41, '2027-01-01 13:05:00.341444+00', '01a2d15a-85b5-72de-9587-fd8a622c1b19', '', 'click.made', 'click:18', 'click:18', '{}', NULL, NULL, NULL),
	(42, '2027-01-01 13:05:00.34161+00', '01a2d15a-85b5-71dd-870e-84c05ec45a9d', '', 'click.made', 'click:19', 'click:19', '{}', NULL, NULL, NULL),
	(43, '2027-01-01 13:05:00.34175+00', '01a2d15a-85b5-7a86-90d3-59811399d7bb', '', 'click.made', 'click:20', 'click:20', '{}', NULL, NULL, NULL),
	(44, '2027-01-01 13:05:00.341891+00', '01a2d15a-85b5-74e1-9578-32aee355e40b', '', 'click.made', 'click:21', 'click:21', '{}', NULL, NULL, NULL),
	(45, '2027-01-01 13:05:00.342032+00', '01a2d15a-85b6-77ed-954c-43d4863d0619', '', 'click.made', 'click:22', 'click:22', '{}', NULL, NULL, NULL),
	(46, '2027-01-01 13:05:00.342179+00', '01a2d15a-85b6-796b-a60f-f1a58a6c7d6c', '', 'click.made', 'click:23', 'click:23', '{}', NULL, NULL, NULL),
	(47, '2027-01-01 13:05:00.342319+00', '01a2d15a-85b6-7cfd-b43d-b037224d42c6', '', 'click.made', 'click:24', 'click:24', '{}', NULL, NULL, NULL),
	(48, '2027-01-01 13:05:00.342458+00', '01a2d15a-85b6-7c49-9e00-b24c44f4dcc0', '', 'click.made', 'click:25', 'click:25', '{}', NULL, NULL, NULL),
	(49, '2027-01-01 13:05:00.342619+00', '01a2d15a-85b6-7d81-9c7e-3a329d42d1e0', '', 'click.made', 'click:26', 'click:26', '{}', NULL, NULL, NULL),
	(50, '2027-01-01 13:05:00.342758+00', '01a2d15a-85b6-73f7-9962-f223c838f471', '', 'click.made', 'click:27', 'click:27', '{}', NULL, NULL, NULL),
	(51, '2027-01-01 13:05:00.342897+00', '01a2d15a-85b6-73ca-b656-b5a671c856a9', '', 'click.made', 'click:28', 'click:28', '{}', NULL, NULL, NULL),
	(52, '2027-01-01 13:05:00.343035+00', '01a2d15a-85b7-7239-aa46-f9ee76046853', '', 'click.made', 'click:29', 'click:29', '{}', NULL, NULL, NULL),
	(53, '2027-01-01 13:05:00.343173+00', '01a2d15a-85b7-756c-85db-68a055c831aa', '', 'click.made', 'click:30', 'click:30', '{}', NULL, NULL, NULL),
	(54, '2027-01-01 13:05:00.343323+00', '01a2d15a-85b7-70e1-ae33-814fc5601ee6', '', 'click.made', 'click:31', 'click:31', '{}', NULL, NULL, NULL),
	(55, '2027-01-01 13:05:00.343465+00', '01a2d15a-85b7-74cc-8068-047ef2a15e1d', '', 'click.made', 'click:32', 'click:32', '{}', NULL, NULL, NULL),
	(56, '2027-01-01 13:05:00.34363+00', '01a2d15a-85b7-7027-b2bf-45502462a7ea', '', 'click.made', 'click:33', 'click:33', '{}', NULL, NULL, NULL),
	(57, '2027-01-01 13:05:00.343771+00', '01a2d15a-85b7-76ff-9eac-188943e51eaf', '', 'click.made', 'click:34', 'click:34', '{}', NULL, NULL, NULL),
	(58, '2027-01-01 13:05:00.346787+00', '01a2d15a-85ba-7c18-bb9f-221a08ce7390', '', 'click.made', 'click:35', 'click:35', '{}', NULL, NULL, NULL),
	(59, '2027-01-01 13:05:00.34697+00', '01a2d15a-85ba-7b8a-8481-4c4daaab0c87', '', 'click.made', 'click:36', 'click:36', '{}', NULL, NULL, NULL),
	(60, '2027-01-01 13:05:00.347123+00', '01a2d15a-85bb-7742-b932-2fd7aeafd473', '', 'click.made', 'click:37', 'click:37', '{}', NULL, NULL, NULL),
	(61, '2027-01-01 13:05:00.347278+00', '01a2d15a-85bb-7ec1-8511-3b1ac22f25f2', '', 'click.made', 'click:38', 'click:38', '{}', NULL, NULL, NULL),
	(62, '2027-01-01 13:05:00.347425+00', '01a2d15a-85bb-7dbb-b442-c4112f082b90', '', 'click.made', 'click:39', 'click:39', '{}', NULL, NULL, NULL),
	(63, '2027-01-01 13:05:00.347586+00', '01a2d15a-85bb-74b2-ae06-c5d254b1eda3', '', 'click.made', 'click:40', 'click:40', '{}', NULL, NULL, NULL),
	(64, '2027-01-01 13:05:00.347731+00', '01a2d15a-85bb-74b8-bbdb-bc53ef76bc79', '', 'click.made', 'click:41', 'click:41', '{}', NULL, NULL, NULL),
	(65, '2027-01-01 13:05:00.348761+00', '01a2d15a-85bc-7073-9f6d-e83a247c6d18', '', 'click.made', 'click:42', 'click:42', '{}', NULL, NULL, NULL),
	(66, '2027-01-01 13:05:00.348973+00', '01a2d15a-85bc-70b5-baeb-0eb00b094a04', '', 'click.made', 'click:43', 'click:43', '{}', NULL, NULL, NULL),
	(67, '2027-01-01 13:05:00.349129+00', '01a2d15a-85bd-7409-8398-46fbd1c59e37', '', 'click.made', 'click:44', 'click:44', '{}', NULL, NULL, NULL),
	(68, '2027-01-01 13:05:00.349922+00', '01a2d15a-85bd-7c8e-933d-c87e79c9d5d4', '', 'click.made', 'click:45', 'click:45', '{}', NULL, NULL, NULL),
	(69, '2027-01-01 13:05:00.350117+00', '01a2d15a-85be-7ee6-80ca-4d1e77dc682a', '', 'click.made', 'click:46', 'click:46', '{}', NULL, NULL, NULL),
	(70, '2027-01-01 13:05:00.35027+00', '01a2d15a-85be-7812-b7e1-c4148b4d7622', '', 'click.made', 'click:47', 'click:47', '{}', NULL, NULL, NULL),
	(71, '2027-01-01 13:05:00.350416+00', '01a2d15a-85be-7329-8ee6-c74c9637164e', '', 'click.made', 'click:48', 'click:48', '{}', NULL, NULL, NULL),
	(72, '2027-01-01 13:05:00.350579+00', '01a2d15a-85be-7562-b823-fd7fa9398284', '', 'click.made', 'click:49', 'click:49', '{}', NULL, NULL, NULL),
	(73, '2027-01-01 13:05:00.350723+00', '01a2d15a-85be-79df-874e-f9bced61310e', '', 'click.made', 'click:50', 'click:50', '{}', NULL, NULL, NULL),
	(74, '2027-01-01 13:05:00.350864+00', '01a2d15a-85be-77a6-940a-ec0dadd66131', '', 'click.made', 'click:51', 'click:51', '{}', NULL, NULL, NULL),
	(75, '2027-01-01 13:05:00.351015+00', '01a2d15a-85bf-7a76-a597-614b462f38e3', '', 'click.made', 'click:52', 'click:52', '{}', NULL, NULL, NULL),
	(76, '2027-01-01 13:05:00.351156+00', '01a2d15a-85bf-7e3a-8400-2a9c800b6ae9', '', 'click.made', 'click:53', 'click:53', '{}', NULL, NULL, NULL),
	(77, '2027-01-01 13:05:00.351308+00', '01a2d15a-85bf-7fe7-8f5b-00d8a9bbc1b3', '', 'click.made', 'click:54', 'click:54', '{}', NULL, NULL, NULL),
	(78, '2027-01-01 13:05:00.35145+00', '01a2d15a-85bf-79d3-bb24-6d6da37b21db', '', 'click.made', 'click:55', 'click:55', '{}', NULL, NULL, NULL),
	(79, '2027-01-01 13:05:00.35161+00', '01a2d15a-85bf-751a-a8b1-058952388479', '', 'click.made', 'click:56', 'click:56', '{}', NULL, NULL, NULL),
	(80, '2027-01-01 13:05:00.351752+00', '01a2d15a-85bf-7c9c-88cf-eca99a49b510', '', 'click.made', 'click:57', 'click:57', '{}', NULL, NULL, NULL),
	(81, '2027-01-01 13:05:00.356104+00', '01a2d15a-85c4-7aff-a136-ee3cc88b6f47', '', 'click.made', 'click:58', 'click:58', '{}', NULL, NULL, NULL),
	(82, '2027-01-01 13:05:00.356296+00', '01a2d15a-85c4-77c9-a450-11e5686d1be2', '', 'click.made', 'click:59', 'click:59', '{}', NULL, NULL, NULL),
	(83, '2027-01-01 13:05:00.356451+00', '01a2d15a-85c4-7cb4-93ae-5514b3bb5f0d', '', 'click.made', 'click:60', 'click:60', '{}', NULL, NULL, NULL),
	(84, '2027-01-01 13:05:00.356624+00', '01a2d15a-85c4-753b-8d00-0a5dff37463a', '', 'click.made', 'click:61', 'click:61', '{}', NULL, NULL, NULL),
	(85, '2027-01-01 13:05:00.356783+00', '01a2d15a-85c4-7152-a0c4-3f4b946cf816', '', 'click.made', 'click:62', 'click:62', '{}', NULL, NULL, NULL),
	(86, '2027-01-01 13:05:00.356929+00', '01a2d15a-85c4-78d9-bd2d-23b28be37902', '', 'click.made', 'click:63', 'click:63', '{}', NULL, NULL, NULL),
	(87, '2027-01-01 13:05:00.35707+00', '01a2d15a-85c5-7f67-9718-3fdc835858df', '', 'click.made', 'click:64', 'click:64', '{}', NULL, NULL, NULL),
	(88, '2027-01-01 13:05:00.357213+00', '01a2d15a-85c5-7bf5-b036-1ce80d50c92a', '', 'click.made', 'click:65', 'click:65', '{}', NULL, NULL, NULL),
	(89, '2027-01-01 13:05:00.357442+00', '01a2d15a-85c5-7726-858b-c00da0d1b2c4', '', 'click.made', 'click:66', 'click:66', '{}', NULL, NULL, NULL),
	(90, '2027-01-01 13:05:00.357616+00', '01a2d15a-85c5-724d-b0a5-7c62b0e8621e', '', 'click.made', 'click:67', 'click:67', '{}', NULL, NULL, NULL),
	(91, '2027-01-01 13:05:00.35776+00', '01a2d15a-85c5-7d7a-9837-3fa4b4c85bb9', '', 'click.made', 'click:68', 'click:68', '{}', NULL, NULL, NULL),
	(92, '2027-01-01 13:05:00.3579+00', '01a2d15a-85c5-729d-bd55-f62257baf316', '', 'click.made', 'click:69', 'click:69', '{}', NULL, NULL, NULL),
	(93, '2027-01-01 13:05:00.35804+00', '01a2d15a-85c6-7054-8a1c-5c9fa9354976', '', 'click.made', 'click:70', 'click:70', '{}', NULL, NULL, NULL),
	(94, '2027-01-01 13:05:00.35818+00', '01a2d15a-85c6-7955-8787-13607096eec0', '', 'click.made', 'click:71', 'click:71', '{}', NULL, NULL, NULL),
	(95, '2027-01-01 13:05:00.358327+00', '01a2d15a-85c6-7726-9267-548c249540c9', '', 'click.made', 'click:72', 'click:72', '{}', NULL, NULL, NULL),
	(96, '2027-01-01 13:05:00.358467+00', '01a2d15a-85c6-7198-8ca2-d1b6f5b760ad', '', 'click.made', 'click:73', 'click:73', '{}', NULL, NULL, NULL),
	(97, '2027-01-01 13:05:00.35863+00', '01a2d15a-85c6-7524-a27b-2bcf0e6e7a83', '', 'click.made', 'click:74', 'click:74', '{}', NULL, NULL, NULL),
	(98, '2027-01-01 13:05:00.358771+00', '01a2d15a-85c6-7859-a4c3-b0b25921650c', '', 'click.made', 'click:75', 'click:75', '{}', NULL, NULL, NULL),
	(99, '2027-01-01 13:05:00.358911+00', '01a2d15a-85c6-7fc7-844c-6433077d968e', '', 'click.made', 'click:76', 'click:76', '{}', NULL, NULL, NULL),
	(100, '2027-01-01 13:05:00.359053+00', '01a2d15a-85c7-70cd-84db-5c1406539c38', '', 'click.made', 'click:77', 'click:77', '{}', NULL, NULL, NULL),
	(101, '2027-01-01 13:05:00.359196+00', '01a2d15a-85c7-7b77-94eb-a4581ae49baa', '', 'click.made', 'click:78', 'click:78', '{}', NULL, NULL, NULL),
	(102, '2027-01-01 13:05:00.359363+00', '01a2d15a-85c7-7d2d-a629-359a763147d7', '', 'click.made', 'click:79', 'click:79', '{}', NULL, NULL, NULL),
	(103, '2027-01-01 13:05:00.359524+00', '01a2d15a-85c7-7907-b467-1f656fc26d1a', '', 'click.made', 'click:80', 'click:80', '{}', NULL, NULL, NULL),
	(104, '2027-01-01 13:05:00.359676+00', '01a2d15a-85c7-71f7-a6a3-52c54036bfd2', '', 'click.made', 'click:81', 'click:81', '{}', NULL, NULL, NULL),
	(105, '2027-01-01 13:05:00.359842+00', '01a2d15a-85c7-7dfe-b02d-fc17ba2b8371', '', 'click.made', 'click:82', 'click:82', '{}', NULL, NULL, NULL),
	(106, '2027-01-01 13:05:00.359988+00', '01a2d15a-85c7-746e-88cd-256f0c992564', '', 'click.made', 'click:83', 'click:83', '{}', NULL, NULL, NULL),
	(107, '2027-01-01 13:05:00.360129+00', '01a2d15a-85c8-74e8-ad9c-8cd4ad7f1cb3', '', 'click.made', 'click:84', 'click:84', '{}', NULL, NULL, NULL),
	(108, '2027-01-01 13:05:00.360269+00', '01a2d15a-85c8-74e0-a755-35c57aea41e9', '', 'click.made', 'click:85', 'click:85', '{}', NULL, NULL, NULL),
	(109, '2027-01-01 13:05:00.360409+00', '01a2d15a-85c8-7be3-9481-41639f27317b', '', 'click.made', 'click:86', 'click:86', '{}', NULL, NULL, NULL),
	(110, '2027-01-01 13:05:00.360565+00', '01a2d15a-85c8-72bc-9e14-829be8c77213', '', 'click.made', 'click:87', 'click:87', '{}', NULL, NULL, NULL),
	(111, '2027-01-01 13:05:00.360708+00', '01a2d15a-85c8-7295-95a3-b5a47a0c0d46', '', 'click.made', 'click:88', 'click:88', '{}', NULL, NULL, NULL),
	(112, '2027-01-01 13:05:00.360849+00', '01a2d15a-85c8-7ffc-809b-d0fe9c1c1074', '', 'click.made', 'click:89', 'click:89', '{}', NULL, NULL, NULL),
	(113, '2027-01-01 13:05:00.360989+00', '01a2d15a-85c8-7926-b4f3-8e5f7f6371b8', '', 'click.made', 'click:90', 'click:90', '{}', NULL, NULL, NULL),
	(114, '2027-01-01 13:05:00.361135+00', '01a2d15a-85c9-79eb-84bc-619f8dd6617d', '', 'click.made', 'click:91', 'click:91', '{}', NULL, NULL, NULL),
	(115, '2027-01-01 13:05:00.361275+00', '01a2d15a-85c9-7fcd-9580-a54eca5cdef7', '', 'click.made', 'click:92', 'click:92', '{}', NULL, NULL, NULL),
	(116, '2027-01-01 13:05:00.361413+00', '01a2d15a-85c9-7b05-9762-e1ef14b3a7a2', '', 'click.made', 'click:93', 'click:93', '{}', NULL, NULL, NULL),
	(117, '2027-01-01 13:05:00.361571+00', '01a2d15a-85c9-705e-b805-7e5a2001132c', '', 'click.made', 'click:94', 'click:94', '{}', NULL, NULL, NULL),
	(118, '2027-01-01 13:05:00.361714+00', '01a2d15a-85c9-74c9-8b7b-55fdf9717670', '', 'click.made', 'click:95', 'click:95', '{}', NULL, NULL, NULL),
	(119, '2027-01-01 13:05:00.361855+00', '01a2d15a-85c9-775e-be54-a2a1867ee7cb', '', 'click.made', 'click:96', 'click:96', '{}', NULL, NULL, NULL),
	(120, '2027-01-01 13:05:00.361994+00', '01a2d15a-85c9-76de-b467-cd9cd609dd49', '', 'click.made', 'click:97', 'click:97', '{}', NULL, NULL, NULL),
	(121, '2027-01-01 13:05:00.362134+00', '01a2d15a-85ca-7a07-9c36-5ff512419add', '', 'click.made', 'click:98', 'click:98', '{}', NULL, NULL, NULL),
	(122, '2027-01-01 13:05:00.362274+00', '01a2d15a-85ca-79d9-ae14-e5d5dedec98c', '', 'click.made', 'click:99', 'click:99', '{}', NULL, NULL, NULL),
	(123, '2027-01-01 13:05:00.362413+00', '01a2d15a-85ca-7290-83f7-ada9c51dec5f', '', 'click.made', 'click:100', 'click:100', '{}', NULL, NULL, NULL),
	(124, '2027-01-01 13:05:00.362579+00', '01a2d15a-85ca-7005-ae1a-d895bc13c5ab', '', 'click.made', 'click:101', 'click:101', '{}', NULL, NULL, NULL),
	(125, '2027-01-01 13:05:00.362721+00', '01a2d15a-85ca-7c66-be23-adb9555ff3e6', '', 'click.made', 'click:102', 'click:102', '{}', NULL, NULL, NULL),
	(126, '2027-01-01 13:05:00.362861+00', '01a2d15a-85ca-75d0-ac49-a2be55bef618', '', 'click.made', 'click:103', 'click:103', '{}', NULL, NULL, NULL),
	(127, '2027-01-01 13:05:00.363001+00', '01a2d15a-85cb-7121-ad4f-b4b5945b08a3', '', 'click.made', 'click:104', 'click:104', '{}', NULL, NULL, NULL),
	(128, '2027-01-01 13:05:00.363141+00', '01a2d15a-85cb-778b-939b-aa28aa2b6e3c', '', 'click.made', 'click:105', 'click:105', '{}', NULL, NULL, NULL),
	(129, '2027-01-01 13:05:00.363293+00', '01a2d15a-85cb-7dcd-b9b5-7a0e76903b32', '', 'click.made', 'click:106', 'click:106', '{}', NULL, NULL, NULL),
	(130, '2027-01-01 13:05:00.363435+00', '01a2d15a-85cb-7b25-a39d-a32be22d47a8', '', 'click.made', 'click:107', 'click:107', '{}', NULL, NULL, NULL),
	(131, '2027-01-01 13:05:00.363596+00', '01a2d15a-85cb-7457-83d5-7e15139d3033', '', 'click.made', 'click:108', 'click:108', '{}', NULL, NULL, NULL),
	(132, '2027-01-01 13:05:00.363738+00', '01a2d15a-85cb-7f29-a3be-a6fd4b171dd5', '', 'click.made', 'click:109', 'click:109', '{}', NULL, NULL, NULL),
	(133, '2027-01-01 13:05:00.368163+00', '01a2d15a-85d0-7e13-bd0c-abb071365f37', '', 'click.made', 'click:110', 'click:110', '{}', NULL, NULL, NULL),
	(134, '2027-01-01 13:05:00.368383+00', '01a2d15a-85d0-7ffc-80ea-57486a2c6c93', '', 'click.made', 'click:111', 'click:111', '{}', NULL, NULL, NULL),
	(135, '2027-01-01 13:05:00.368563+00', '01a2d15a-85d0-7b4a-b903-40f78610943c', '', 'click.made', 'click:112', 'click:112', '{}', NULL, NULL, NULL),
	(136, '2027-01-01 13:05:00.368714+00', '01a2d15a-85d0-72e1-8812-c5043e84d00b', '', 'click.made', 'click:113', 'click:113', '{}', NULL, NULL, NULL),
	(137, '2027-01-01 13:05:00.368859+00', '01a2d15a-85d0-707a-a4e5-0c748f82b88f', '', 'click.made', 'click:114', 'click:114', '{}', NULL, NULL, NULL),
	(138, '2027-01-01 13:05:00.369002+00', '01a2d15a-85d1-7ccf-b980-2ec7b12c2697', '', 'click.made', 'click:115', 'click:115', '{}', NULL, NULL, NULL),
	(139, '2027-01-01 13:05:00.369144+00', '01a2d15a-85d1-7d1b-a00d-513f311d8c28', '', 'click.made', 'click:116', 'click:116', '{}', NULL, NULL, NULL),
	(140, '2027-01-01 13:05:00.369356+00', '01a2d15a-85d1-776d-8e3e-a62f962c5955', '', 'click.made', 'click:117', 'click:117', '{}', NULL, NULL, NULL),
	(141, '2027-01-01 13:05:00.369521+00', '01a2d15a-85d1-7f9b-8486-6b3b78770453', '', 'click.made', 'click:118', 'click:118', '{}', NULL, NULL, NULL),
	(142, '2027-01-01 13:05:00.369666+00', '01a2d15a-85d1-786b-81cb-142a191c292e', '', 'click.made', 'click:119', 'click:119', '{}', NULL, NULL, NULL),
	(143, '2027-01-01 13:05:00.369814+00', '01a2d15a-85d1-73c6-8903-e2b714f123a4', '', 'click.made', 'click:120', 'click:120', '{}', NULL, NULL, NULL),
	(144, '2027-01-01 13:05:08.905316+00', '01a2d15a-a729-7a46-abd1-f49685f77c05', '', 'trip.failed', 'job:332', 'job:332', 'false', NULL, NULL, '{"postrider-error": "not insurable", "postrider-discarded-job": "332", "postrider-discarded-from": "trip.insure", "postrider-finished-steps": "[\"offer\"]"}'),
	(145, '2027-01-01 13:05:12.942631+00', '01a2d15a-b6ee-7e61-b521-e0ca8e39226d', '', 'order.placed', 'owed:3', 'owed:3', '{"amount": 3}', NULL, NULL, NULL),
	(146, '2027-01-01 13:05:13.026975+00', '01a2d15a-b742-735d-9173-0ac46c5427f6', '', 'order.placed', 'owed:4', 'owed:4', '{"amount": 4}', NULL, NULL, NULL);

INSERT INTO postrider.event_type VALUES
	('order.placed', 'An order was placed.', 'external', 1, '2027-01-01 13:04:12.990102+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('order.note', '', 'internal', 1, '2027-01-01 13:04:13.07701+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('stock.changed', '', 'external', 1, '2027-01-01 13:04:13.143778+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('payment.made', '', 'external', 1, '2027-01-01 13:04:13.228008+00', '{"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number", "minimum": 0}}}', 'enforce', 'strict ((($."amount" < 0 || !($."amount".type() == "number")) || $.type() == "object" && (exists ($."amount")) is unknown) || !($.type() == "object"))', NULL, '[{"at": "/amount", "must": "be at least 0", "path": "$.\"amount\" < 0"}, {"at": "/amount", "must": "be number", "path": "!($.\"amount\".type() == \"number\")"}, {"at": "", "must": "have amount", "path": "$.type() == \"object\" && ((exists($.\"amount\")) is unknown)"}, {"at": "", "must": "be object", "path": "!($.type() == \"object\")"}]', true),
	('postrider.endpoint.disabled', 'An endpoint gets no webhooks any more.', 'internal', 1, '2027-01-01 13:04:13.332331+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('postrider.endpoint.failing', 'An endpoint fails and will be disabled.', 'internal', 1, '2027-01-01 13:04:13.33253+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('click.made', '', 'internal', 1, '2027-01-01 13:04:53.177123+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('import.finished', '', 'internal', 1, '2027-01-01 13:04:53.177323+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('parcel.packed', '', 'internal', 1, '2027-01-01 13:04:53.177337+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('shelf.changed', '', 'internal', 1, '2027-01-01 13:04:53.177367+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('incoming.crm.contact.made', '', 'internal', 1, '2027-01-01 13:05:00.026481+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('room.booked', '', 'external', 1, '2027-01-01 13:05:01.78235+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('trip.failed', '', 'internal', 1, '2027-01-01 13:05:01.904594+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('visa.granted', '', 'internal', 1, '2027-01-01 13:05:01.904884+00', NULL, 'enforce', NULL, NULL, NULL, true),
	('visa.refused', '', 'internal', 1, '2027-01-01 13:05:01.904926+00', NULL, 'enforce', NULL, NULL, NULL, true);

INSERT INTO postrider.fanout_20270101 VALUES
	(1, '2027-01-01 13:04:13.764576+00', '2027-01-01 13:04:16.199888+00', 15, false, '{}', '{}', NULL),
	(2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.199888+00', 15, false, '{3,1,4,8}', '{8,4,12,16}', NULL),
	(3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.199888+00', 15, false, '{8,4,1,3}', '{17,13,5,9}', NULL),
	(4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:16.199888+00', 15, false, '{3,1,8,4}', '{10,6,18,14}', NULL),
	(5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.199888+00', 15, false, '{1,3,4,8,9}', '{7,11,15,19,20}', NULL),
	(6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.420535+00', 15, false, '{1,3,4,8}', '{29,30,31,32}', NULL),
	(7, '2027-01-01 13:04:16.506129+00', '2027-01-01 13:04:16.484489+00', 15, false, '{1,5,6}', '{35,36,37}', NULL),
	(8, '2027-01-01 13:04:16.611357+00', '2027-01-01 13:04:16.649413+00', 15, false, '{1,5,6}', '{38,39,40}', NULL),
	(9, '2027-01-01 13:04:16.760552+00', '2027-01-01 13:04:16.776858+00', 15, false, '{3}', '{41}', NULL),
	(10, '2027-01-01 13:04:16.966844+00', '2027-01-01 13:04:16.994898+00', 15, false, '{1,7,10}', '{42,45,48}', NULL),
	(11, '2027-01-01 13:04:16.981391+00', '2027-01-01 13:04:16.994898+00', 15, false, '{1,10,7}', '{43,49,46}', NULL),
	(12, '2027-01-01 13:04:16.993314+00', '2027-01-01 13:04:16.994898+00', 15, false, '{7,10,1}', '{47,50,44}', NULL),
	(13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.140114+00', 15, false, '{1,3,4,8}', '{51,52,53,54}', NULL),
	(15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.650536+00', 21, false, '{1,3,4,8,12}', '{58,59,60,61,62}', NULL),
	(16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.740137+00', 21, false, '{1,3,4,8,12}', '{65,66,67,68,69}', NULL),
	(17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.793076+00', 21, false, '{1,3,4,8,12}', '{72,73,74,75,76}', NULL),
	(18, '2027-01-01 13:04:54.253172+00', '2027-01-01 13:04:54.870503+00', 21, false, '{}', '{}', NULL),
	(19, '2027-01-01 13:04:54.253172+00', '2027-01-01 13:04:54.932555+00', 21, false, '{}', '{}', NULL),
	(20, '2027-01-01 13:04:54.253172+00', '2027-01-01 13:04:54.955066+00', 21, false, '{}', '{}', NULL),
	(21, '2027-01-01 13:04:57.750157+00', '2027-01-01 13:04:57.799922+00', 22, false, '{}', '{}', NULL),
	(22, '2027-01-01 13:04:59.352089+00', '2027-01-01 13:04:59.365965+00', 22, false, '{}', '{}', NULL),
	(23, '2027-01-01 13:05:00.002852+00', '2027-01-01 13:05:00.036619+00', 23, false, '{}', '{}', NULL),
	(24, '2027-01-01 13:05:00.323006+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{205,85}', NULL),
	(25, '2027-01-01 13:05:00.333023+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{206,86}', NULL),
	(26, '2027-01-01 13:05:00.333722+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{207,87}', NULL),
	(27, '2027-01-01 13:05:00.334176+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{88,208}', NULL),
	(28, '2027-01-01 13:05:00.334611+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{209,89}', NULL),
	(29, '2027-01-01 13:05:00.335025+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{90,210}', NULL),
	(30, '2027-01-01 13:05:00.335455+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{211,91}', NULL),
	(31, '2027-01-01 13:05:00.335676+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{92,212}', NULL),
	(32, '2027-01-01 13:05:00.33999+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{93,213}', NULL),
	(33, '2027-01-01 13:05:00.340226+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{94,214}', NULL),
	(34, '2027-01-01 13:05:00.340386+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{215,95}', NULL),
	(35, '2027-01-01 13:05:00.34056+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{216,96}', NULL),
	(36, '2027-01-01 13:05:00.340725+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{97,217}', NULL),
	(37, '2027-01-01 13:05:00.340873+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{98,218}', NULL),
	(38, '2027-01-01 13:05:00.341018+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{219,99}', NULL),
	(39, '2027-01-01 13:05:00.34116+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{220,100}', NULL),
	(40, '2027-01-01 13:05:00.341305+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{101,221}', NULL),
	(41, '2027-01-01 13:05:00.341444+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{102,222}', NULL),
	(42, '2027-01-01 13:05:00.34161+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{103,223}', NULL),
	(43, '2027-01-01 13:05:00.34175+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{104,224}', NULL),
	(44, '2027-01-01 13:05:00.341891+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{225,105}', NULL),
	(45, '2027-01-01 13:05:00.342032+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{106,226}', NULL),
	(46, '2027-01-01 13:05:00.342179+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{227,107}', NULL),
	(47, '2027-01-01 13:05:00.342319+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{228,108}', NULL),
	(48, '2027-01-01 13:05:00.342458+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{109,229}', NULL),
	(49, '2027-01-01 13:05:00.342619+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{110,230}', NULL),
	(50, '2027-01-01 13:05:00.342758+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{111,231}', NULL),
	(51, '2027-01-01 13:05:00.342897+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{232,112}', NULL),
	(52, '2027-01-01 13:05:00.343035+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{113,233}', NULL),
	(53, '2027-01-01 13:05:00.343173+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{234,114}', NULL),
	(54, '2027-01-01 13:05:00.343323+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{115,235}', NULL),
	(55, '2027-01-01 13:05:00.343465+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{116,236}', NULL),
	(56, '2027-01-01 13:05:00.34363+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{117,237}', NULL),
	(57, '2027-01-01 13:05:00.343771+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{238,118}', NULL),
	(58, '2027-01-01 13:05:00.346787+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{119,239}', NULL),
	(59, '2027-01-01 13:05:00.34697+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{240,120}', NULL),
	(60, '2027-01-01 13:05:00.347123+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{121,241}', NULL),
	(61, '2027-01-01 13:05:00.347278+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{122,242}', NULL),
	(62, '2027-01-01 13:05:00.347425+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{123,243}', NULL),
	(63, '2027-01-01 13:05:00.347586+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{244,124}', NULL),
	(64, '2027-01-01 13:05:00.347731+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{125,245}', NULL),
	(65, '2027-01-01 13:05:00.348761+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{246,126}', NULL),
	(66, '2027-01-01 13:05:00.348973+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{127,247}', NULL),
	(67, '2027-01-01 13:05:00.349129+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{128,248}', NULL),
	(68, '2027-01-01 13:05:00.349922+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{129,249}', NULL),
	(69, '2027-01-01 13:05:00.350117+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{250,130}', NULL),
	(70, '2027-01-01 13:05:00.35027+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{131,251}', NULL),
	(71, '2027-01-01 13:05:00.350416+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{252,132}', NULL),
	(72, '2027-01-01 13:05:00.350579+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{133,253}', NULL),
	(73, '2027-01-01 13:05:00.350723+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{134,254}', NULL),
	(74, '2027-01-01 13:05:00.350864+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{255,135}', NULL),
	(75, '2027-01-01 13:05:00.351015+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{136,256}', NULL),
	(76, '2027-01-01 13:05:00.351156+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{137,257}', NULL),
	(77, '2027-01-01 13:05:00.351308+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{258,138}', NULL),
	(78, '2027-01-01 13:05:00.35145+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{139,259}', NULL),
	(79, '2027-01-01 13:05:00.35161+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{260,140}', NULL),
	(80, '2027-01-01 13:05:00.351752+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{261,141}', NULL),
	(81, '2027-01-01 13:05:00.356104+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{142,262}', NULL),
	(82, '2027-01-01 13:05:00.356296+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{263,143}', NULL),
	(83, '2027-01-01 13:05:00.356451+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{144,264}', NULL),
	(84, '2027-01-01 13:05:00.356624+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{265,145}', NULL),
	(85, '2027-01-01 13:05:00.356783+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{266,146}', NULL),
	(86, '2027-01-01 13:05:00.356929+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{147,267}', NULL),
	(87, '2027-01-01 13:05:00.35707+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{148,268}', NULL),
	(88, '2027-01-01 13:05:00.357213+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{269,149}', NULL),
	(89, '2027-01-01 13:05:00.357442+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{150,270}', NULL),
	(90, '2027-01-01 13:05:00.357616+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{151,271}', NULL),
	(91, '2027-01-01 13:05:00.35776+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{152,272}', NULL),
	(92, '2027-01-01 13:05:00.3579+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{153,273}', NULL),
	(93, '2027-01-01 13:05:00.35804+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{274,154}', NULL),
	(94, '2027-01-01 13:05:00.35818+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{155,275}', NULL),
	(95, '2027-01-01 13:05:00.358327+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{276,156}', NULL),
	(96, '2027-01-01 13:05:00.358467+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{157,277}', NULL),
	(97, '2027-01-01 13:05:00.35863+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{158,278}', NULL),
	(98, '2027-01-01 13:05:00.358771+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{159,279}', NULL),
	(99, '2027-01-01 13:05:00.358911+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{160,280}', NULL),
	(100, '2027-01-01 13:05:00.359053+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{161,281}', NULL),
	(101, '2027-01-01 13:05:00.359196+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{282,162}', NULL),
	(102, '2027-01-01 13:05:00.359363+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{163,283}', NULL),
	(103, '2027-01-01 13:05:00.359524+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{284,164}', NULL),
	(104, '2027-01-01 13:05:00.359676+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{285,165}', NULL),
	(105, '2027-01-01 13:05:00.359842+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{286,166}', NULL),
	(106, '2027-01-01 13:05:00.359988+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{287,167}', NULL),
	(107, '2027-01-01 13:05:00.360129+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{168,288}', NULL),
	(108, '2027-01-01 13:05:00.360269+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{289,169}', NULL),
	(109, '2027-01-01 13:05:00.360409+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{290,170}', NULL),
	(110, '2027-01-01 13:05:00.360565+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{171,291}', NULL),
	(111, '2027-01-01 13:05:00.360708+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{172,292}', NULL),
	(112, '2027-01-01 13:05:00.360849+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{173,293}', NULL),
	(113, '2027-01-01 13:05:00.360989+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{294,174}', NULL),
	(114, '2027-01-01 13:05:00.361135+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{175,295}', NULL),
	(115, '2027-01-01 13:05:00.361275+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{296,176}', NULL),
	(116, '2027-01-01 13:05:00.361413+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{177,297}', NULL),
	(117, '2027-01-01 13:05:00.361571+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{178,298}', NULL),
	(118, '2027-01-01 13:05:00.361714+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{299,179}', NULL),
	(119, '2027-01-01 13:05:00.361855+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{300,180}', NULL),
	(120, '2027-01-01 13:05:00.361994+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{181,301}', NULL),
	(121, '2027-01-01 13:05:00.362134+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{302,182}', NULL),
	(122, '2027-01-01 13:05:00.362274+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{183,303}', NULL),
	(123, '2027-01-01 13:05:00.362413+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{184,304}', NULL),
	(124, '2027-01-01 13:05:00.362579+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{185,305}', NULL),
	(125, '2027-01-01 13:05:00.362721+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{186,306}', NULL),
	(126, '2027-01-01 13:05:00.362861+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{187,307}', NULL),
	(127, '2027-01-01 13:05:00.363001+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{188,308}', NULL),
	(128, '2027-01-01 13:05:00.363141+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{189,309}', NULL),
	(129, '2027-01-01 13:05:00.363293+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{310,190}', NULL),
	(130, '2027-01-01 13:05:00.363435+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{191,311}', NULL),
	(131, '2027-01-01 13:05:00.363596+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{192,312}', NULL),
	(132, '2027-01-01 13:05:00.363738+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{193,313}', NULL),
	(133, '2027-01-01 13:05:00.368163+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{314,194}', NULL),
	(134, '2027-01-01 13:05:00.368383+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{315,195}', NULL),
	(135, '2027-01-01 13:05:00.368563+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{196,316}', NULL),
	(136, '2027-01-01 13:05:00.368714+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{317,197}', NULL),
	(137, '2027-01-01 13:05:00.368859+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{198,318}', NULL),
	(138, '2027-01-01 13:05:00.369002+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{319,199}', NULL),
	(139, '2027-01-01 13:05:00.369144+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{200,320}', NULL),
	(140, '2027-01-01 13:05:00.369356+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{321,201}', NULL),
	(141, '2027-01-01 13:05:00.369521+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{202,322}', NULL),
	(142, '2027-01-01 13:05:00.369666+00', '2027-01-01 13:05:00.443902+00', 23, false, '{15,14}', '{323,203}', NULL),
	(143, '2027-01-01 13:05:00.369814+00', '2027-01-01 13:05:00.443902+00', 23, false, '{14,15}', '{204,324}', NULL),
	(144, '2027-01-01 13:05:08.905316+00', '2027-01-01 13:05:08.945958+00', 26, false, '{}', '{}', NULL);

INSERT INTO postrider.fanout_failure VALUES
	(14, '2027-01-01 13:04:17.722853+00', '', '', 5, NULL, '2027-01-01 13:04:50.14832+00', 'an owed event has no row in event: its partition was dropped or its row deleted by hand', false, NULL);

INSERT INTO postrider.function_set VALUES
	(true, 46, '"postrider"', 56, 69);

INSERT INTO postrider.group_member VALUES
	(1, 82, NULL, false, NULL, NULL, NULL),
	(2, 83, NULL, false, NULL, NULL, NULL),
	(2, 84, NULL, false, NULL, NULL, NULL),
	(3, 326, NULL, false, 0, '10', NULL),
	(3, 327, 'discarded', false, 1, NULL, 'no such leg'),
	(4, 330, NULL, false, 1, NULL, NULL),
	(4, 329, NULL, false, 0, '20', NULL),
	(5, 333, 'cancelled', false, NULL, NULL, NULL);

INSERT INTO postrider.inbox_20270101 VALUES
	('2027-01-01', '01a2d159-d76e-724e-b2f5-d983ab96f01b', 'shop', '');

INSERT INTO postrider.job VALUES
	(1, NULL, NULL, '2027-01-01 13:04:15.154597+00', NULL, NULL, '2027-01-01 13:04:15.154597+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 1}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '5d69a6bc-67d9-4e7c-8933-b0e202bb3483', NULL, NULL),
	(2, NULL, NULL, '2027-01-31 13:04:15.235112+00', NULL, NULL, '2027-01-01 13:04:15.235112+00', NULL, 11, 0, 0, 'pending', 'enqueue', 3, '', NULL, '{"month": 2}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'f17b094e-f375-430c-bda7-43b721cb0f35', NULL, NULL),
	(9, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(11, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(12, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(13, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(15, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(16, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(17, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(19, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(20, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.199888+00', NULL, NULL, '2027-01-01 13:04:16.199888+00', NULL, 9, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(24, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:21.056816+00', NULL, NULL, '2027-01-01 13:04:16.298695+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(22, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:21.208178+00', NULL, NULL, '2027-01-01 13:04:16.298695+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(28, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:21.899595+00', NULL, NULL, '2027-01-01 13:04:16.298695+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(8, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.199888+00', 7367920486662174, '2027-01-01 13:05:12.551847+00', '2027-01-01 13:04:16.199888+00', NULL, 3, 1, 0, 'running', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(30, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.420535+00', NULL, NULL, '2027-01-01 13:04:16.420535+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(31, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.420535+00', NULL, NULL, '2027-01-01 13:04:16.420535+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(32, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.420535+00', NULL, NULL, '2027-01-01 13:04:16.420535+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(45, 10, '2027-01-01 13:04:16.966844+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(46, 11, '2027-01-01 13:04:16.981391+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(47, 12, '2027-01-01 13:04:16.993314+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(48, 10, '2027-01-01 13:04:16.966844+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(49, 11, '2027-01-01 13:04:16.981391+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(50, 12, '2027-01-01 13:04:16.993314+00', '2027-01-01 13:04:16.994898+00', NULL, NULL, '2027-01-01 13:04:16.994898+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(71, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.799611+00', NULL, NULL, '2027-01-01 13:04:54.799611+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(37, 7, '2027-01-01 13:04:16.506129+00', '2027-01-01 13:04:17.719421+00', NULL, NULL, '2027-01-01 13:04:16.484489+00', NULL, 6, 1, 0, 'pending', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, 4081552632875656381, 7, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(39, 8, '2027-01-01 13:04:16.611357+00', '2027-01-01 13:04:16.649413+00', NULL, NULL, '2027-01-01 13:04:16.649413+00', NULL, 5, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 1961102698550752178, 8, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(40, 8, '2027-01-01 13:04:16.611357+00', '2027-01-01 13:04:16.649413+00', NULL, NULL, '2027-01-01 13:04:16.649413+00', NULL, 6, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 4081552632875656381, 8, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(78, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.842559+00', NULL, NULL, '2027-01-01 13:04:54.842559+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(41, 9, '2027-01-01 13:04:16.760552+00', '2027-01-01 13:04:16.776858+00', NULL, NULL, '2027-01-01 13:04:16.776858+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, 'acme', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(34, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:21.605198+00', NULL, NULL, '2027-01-01 13:04:16.448333+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver returned 500', NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(52, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.140114+00', NULL, NULL, '2027-01-01 13:04:17.140114+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(53, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.140114+00', NULL, NULL, '2027-01-01 13:04:17.140114+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(54, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.140114+00', NULL, NULL, '2027-01-01 13:04:17.140114+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(56, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.166569+00', NULL, NULL, '2027-01-01 13:04:17.166569+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(57, NULL, NULL, '2027-01-01 13:04:51.828669+00', NULL, NULL, '2027-01-01 13:04:51.828669+00', NULL, 13, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"pulled": 1}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '5e6494ff-3ac8-4d7a-b5a4-01e0b162b75e', NULL, NULL),
	(59, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.650536+00', NULL, NULL, '2027-01-01 13:04:54.650536+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(60, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.650536+00', NULL, NULL, '2027-01-01 13:04:54.650536+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(61, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.650536+00', NULL, NULL, '2027-01-01 13:04:54.650536+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(62, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.650536+00', NULL, NULL, '2027-01-01 13:04:54.650536+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(64, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.736349+00', NULL, NULL, '2027-01-01 13:04:54.736349+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(66, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.740137+00', NULL, NULL, '2027-01-01 13:04:54.740137+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(67, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.740137+00', NULL, NULL, '2027-01-01 13:04:54.740137+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(68, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.740137+00', NULL, NULL, '2027-01-01 13:04:54.740137+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(69, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.740137+00', NULL, NULL, '2027-01-01 13:04:54.740137+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(73, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.793076+00', NULL, NULL, '2027-01-01 13:04:54.793076+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(74, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.793076+00', NULL, NULL, '2027-01-01 13:04:54.793076+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(75, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.793076+00', NULL, NULL, '2027-01-01 13:04:54.793076+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(76, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.793076+00', NULL, NULL, '2027-01-01 13:04:54.793076+00', NULL, 12, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(79, NULL, NULL, '2027-10-28 13:04:57.420803+00', NULL, NULL, '2027-01-01 13:04:57.219486+00', NULL, 16, 0, 0, 'pending', 'enqueue', 2, '', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '9c6c8993-554d-4520-b254-03f1ef25ea2e', NULL, NULL),
	(80, NULL, NULL, '2027-10-28 13:04:57.573967+00', NULL, NULL, '2027-01-01 13:04:57.39152+00', NULL, 16, 0, 0, 'pending', 'enqueue', 2, '', NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'c6acda26-357b-4028-970e-828f24f02214', NULL, NULL),
	(84, NULL, NULL, '2027-01-01 13:04:59.204419+00', NULL, NULL, '2027-01-01 13:04:59.204419+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 9}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '61d16462-1034-4dbf-8c9e-6c2e003cf828', NULL, true),
	(85, 24, '2027-01-01 13:05:00.323006+00', '2027-01-01 13:05:00.443902+00', NULL, NULL, '2027-01-01 13:05:00.443902+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 50, '("{85,86,87,88,89,90,91,92,93,94,95,96,97,98,99,100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123,124,125,126,127,128,129,130,131,132,133,134}","{24,25,26,27,28,29,30,31,32,33,34,35,36,37,38,39,40,41,42,43,44,45,46,47,48,49,50,51,52,53,54,55,56,57,58,59,60,61,62,63,64,65,66,67,68,69,70,71,72,73}","{""2027-01-01 13:05:00.323006+00"",""2027-01-01 13:05:00.333023+00"",""2027-01-01 13:05:00.333722+00"",""2027-01-01 13:05:00.334176+00"",""2027-01-01 13:05:00.334611+00"",""2027-01-01 13:05:00.335025+00"",""2027-01-01 13:05:00.335455+00"",""2027-01-01 13:05:00.335676+00"",""2027-01-01 13:05:00.33999+00"",""2027-01-01 13:05:00.340226+00"",""2027-01-01 13:05:00.340386+00"",""2027-01-01 13:05:00.34056+00"",""2027-01-01 13:05:00.340725+00"",""2027-01-01 13:05:00.340873+00"",""2027-01-01 13:05:00.341018+00"",""2027-01-01 13:05:00.34116+00"",""2027-01-01 13:05:00.341305+00"",""2027-01-01 13:05:00.341444+00"",""2027-01-01 13:05:00.34161+00"",""2027-01-01 13:05:00.34175+00"",""2027-01-01 13:05:00.341891+00"",""2027-01-01 13:05:00.342032+00"",""2027-01-01 13:05:00.342179+00"",""2027-01-01 13:05:00.342319+00"",""2027-01-01 13:05:00.342458+00"",""2027-01-01 13:05:00.342619+00"",""2027-01-01 13:05:00.342758+00"",""2027-01-01 13:05:00.342897+00"",""2027-01-01 13:05:00.343035+00"",""2027-01-01 13:05:00.343173+00"",""2027-01-01 13:05:00.343323+00"",""2027-01-01 13:05:00.343465+00"",""2027-01-01 13:05:00.34363+00"",""2027-01-01 13:05:00.343771+00"",""2027-01-01 13:05:00.346787+00"",""2027-01-01 13:05:00.34697+00"",""2027-01-01 13:05:00.347123+00"",""2027-01-01 13:05:00.347278+00"",""2027-01-01 13:05:00.347425+00"",""2027-01-01 13:05:00.347586+00"",""2027-01-01 13:05:00.347731+00"",""2027-01-01 13:05:00.348761+00"",""2027-01-01 13:05:00.348973+00"",""2027-01-01 13:05:00.349129+00"",""2027-01-01 13:05:00.349922+00"",""2027-01-01 13:05:00.350117+00"",""2027-01-01 13:05:00.35027+00"",""2027-01-01 13:05:00.350416+00"",""2027-01-01 13:05:00.350579+00"",""2027-01-01 13:05:00.350723+00""}")', NULL, NULL, NULL, NULL),
	(135, 74, '2027-01-01 13:05:00.350864+00', '2027-01-01 13:05:00.443902+00', NULL, NULL, '2027-01-01 13:05:00.443902+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 50, '("{135,136,137,138,139,140,141,142,143,144,145,146,147,148,149,150,151,152,153,154,155,156,157,158,159,160,161,162,163,164,165,166,167,168,169,170,171,172,173,174,175,176,177,178,179,180,181,182,183,184}","{74,75,76,77,78,79,80,81,82,83,84,85,86,87,88,89,90,91,92,93,94,95,96,97,98,99,100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123}","{""2027-01-01 13:05:00.350864+00"",""2027-01-01 13:05:00.351015+00"",""2027-01-01 13:05:00.351156+00"",""2027-01-01 13:05:00.351308+00"",""2027-01-01 13:05:00.35145+00"",""2027-01-01 13:05:00.35161+00"",""2027-01-01 13:05:00.351752+00"",""2027-01-01 13:05:00.356104+00"",""2027-01-01 13:05:00.356296+00"",""2027-01-01 13:05:00.356451+00"",""2027-01-01 13:05:00.356624+00"",""2027-01-01 13:05:00.356783+00"",""2027-01-01 13:05:00.356929+00"",""2027-01-01 13:05:00.35707+00"",""2027-01-01 13:05:00.357213+00"",""2027-01-01 13:05:00.357442+00"",""2027-01-01 13:05:00.357616+00"",""2027-01-01 13:05:00.35776+00"",""2027-01-01 13:05:00.3579+00"",""2027-01-01 13:05:00.35804+00"",""2027-01-01 13:05:00.35818+00"",""2027-01-01 13:05:00.358327+00"",""2027-01-01 13:05:00.358467+00"",""2027-01-01 13:05:00.35863+00"",""2027-01-01 13:05:00.358771+00"",""2027-01-01 13:05:00.358911+00"",""2027-01-01 13:05:00.359053+00"",""2027-01-01 13:05:00.359196+00"",""2027-01-01 13:05:00.359363+00"",""2027-01-01 13:05:00.359524+00"",""2027-01-01 13:05:00.359676+00"",""2027-01-01 13:05:00.359842+00"",""2027-01-01 13:05:00.359988+00"",""2027-01-01 13:05:00.360129+00"",""2027-01-01 13:05:00.360269+00"",""2027-01-01 13:05:00.360409+00"",""2027-01-01 13:05:00.360565+00"",""2027-01-01 13:05:00.360708+00"",""2027-01-01 13:05:00.360849+00"",""2027-01-01 13:05:00.360989+00"",""2027-01-01 13:05:00.361135+00"",""2027-01-01 13:05:00.361275+00"",""2027-01-01 13:05:00.361413+00"",""2027-01-01 13:05:00.361571+00"",""2027-01-01 13:05:00.361714+00"",""2027-01-01 13:05:00.361855+00"",""2027-01-01 13:05:00.361994+00"",""2027-01-01 13:05:00.362134+00"",""2027-01-01 13:05:00.362274+00"",""2027-01-01 13:05:00.362413+00""}")', NULL, NULL, NULL, NULL),
	(185, 124, '2027-01-01 13:05:00.362579+00', '2027-01-01 13:05:00.443902+00', NULL, NULL, '2027-01-01 13:05:00.443902+00', NULL, 14, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 20, '("{185,186,187,188,189,190,191,192,193,194,195,196,197,198,199,200,201,202,203,204}","{124,125,126,127,128,129,130,131,132,133,134,135,136,137,138,139,140,141,142,143}","{""2027-01-01 13:05:00.362579+00"",""2027-01-01 13:05:00.362721+00"",""2027-01-01 13:05:00.362861+00"",""2027-01-01 13:05:00.363001+00"",""2027-01-01 13:05:00.363141+00"",""2027-01-01 13:05:00.363293+00"",""2027-01-01 13:05:00.363435+00"",""2027-01-01 13:05:00.363596+00"",""2027-01-01 13:05:00.363738+00"",""2027-01-01 13:05:00.368163+00"",""2027-01-01 13:05:00.368383+00"",""2027-01-01 13:05:00.368563+00"",""2027-01-01 13:05:00.368714+00"",""2027-01-01 13:05:00.368859+00"",""2027-01-01 13:05:00.369002+00"",""2027-01-01 13:05:00.369144+00"",""2027-01-01 13:05:00.369356+00"",""2027-01-01 13:05:00.369521+00"",""2027-01-01 13:05:00.369666+00"",""2027-01-01 13:05:00.369814+00""}")', NULL, NULL, NULL, NULL),
	(325, NULL, NULL, '2027-10-28 13:05:06.740721+00', NULL, NULL, '2027-01-01 13:05:06.287686+00', NULL, 19, 0, 0, 'pending', 'enqueue', 2, '', NULL, '[1, 0]', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'b4ae0efe-33f3-47f7-a20d-69f3b4634b7f', '{"locale": "de"}', NULL),
	(328, NULL, NULL, '2028-01-01 13:05:07.562351+00', NULL, NULL, '2027-01-01 13:05:07.396572+00', NULL, 19, 0, 0, 'pending', 'enqueue', 2, '', NULL, '[2, 3]', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'd555cffa-8d63-4843-87c1-01acf4d083f9', NULL, NULL),
	(330, NULL, NULL, '2027-10-28 13:05:07.63017+00', NULL, NULL, '2027-01-01 13:05:07.533172+00', NULL, 18, 0, 0, 'pending', 'enqueue', 2, '', NULL, '3', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'e8c60c07-6931-4e49-aba7-feb8ea48da40', NULL, true),
	(331, NULL, NULL, '2027-01-08 10:20:44.044093+00', NULL, NULL, '2027-01-01 13:05:08.196988+00', NULL, 20, 1, 1, 'pending', 'enqueue', 2, '', 'step `sign`, attempt 1 of 2: RuntimeError: no room
  File "<stdin>", line 8, in fail', 'true', NULL, NULL, NULL, NULL, NULL, 1, NULL, NULL, NULL, 'be0bc372-7767-4ebe-9ee8-1d9a89c255f3', NULL, NULL);

INSERT INTO postrider.job_attempt_20270101 VALUES
	(22, 1, '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.399848+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2d159-d76e-724e-b2f5-d983ab96f01b", "webhook-signature": "v1a,QCzKK7Sd6YDbM8uEcxbZmTVEr9GfuPrtWwlPyN1khuxcyIles1wrLc+NVIRs2iAQAnX6Am+RiOK65ft8DDmPCg==", "webhook-timestamp": "1798808656"}, "took_ms": 18, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}'),
	(24, 1, '2027-01-01 13:04:16.407543+00', '2027-01-01 13:04:16.522245+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2d159-d7fb-7596-b892-b67ffadcfdf6", "webhook-signature": "v1a,rmmzpI6RNZAWEjZYk6JSo4r/btPxru0OdUfG6y4ag9/hRbVmyZiaRVVJKzzYYg/0vpZg8081BVXIHnfsfXs+Cg==", "webhook-timestamp": "1798808656"}, "took_ms": 8, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}'),
	(36, 1, '2027-01-01 13:04:16.564123+00', '2027-01-01 13:04:16.644244+00', '314e2e1f-e06b-42c6-9ea6-a02be6990033', 'discarded', 'exit code 1', NULL),
	(37, 1, '2027-01-01 13:04:16.568346+00', '2027-01-01 13:04:16.651877+00', 'f113054b-581e-4fcb-930c-9875001a50c7', 'retry', 'exit code 1', NULL),
	(28, 1, '2027-01-01 13:04:16.676519+00', '2027-01-01 13:04:16.739837+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a2d159-d90c-72c3-9750-b2692880f698", "webhook-signature": "v1a,QH+Vd8tFKPdbFKO3WxnIvhK45M+v/j2dvcT4B6hkO7TpY/31DDjAd0lGDxaDDZAXte/OH0HXAJ7AW3SEt+P6DQ==", "webhook-timestamp": "1798808656"}, "took_ms": 6, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}'),
	(34, 1, '2027-01-01 13:04:16.756067+00', '2027-01-01 13:04:16.839247+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 'retry', 'the receiver returned 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1a,pEToqt/Y8tkiWKT41llGVwzM102lxoH+r55Ryq/SsVhgRs/4OrIAb0PAHH2O/G964bJRugPiooR0qDeQy8beDA==", "webhook-timestamp": "1798808656"}, "took_ms": 7, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}'),
	(26, 1, '2027-01-01 13:04:16.531877+00', '2027-01-01 13:04:16.617173+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 'retry', '[erased]', NULL),
	(79, 1, '2027-01-01 13:04:57.253464+00', '2027-01-01 13:04:57.431557+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 'snoozed', NULL, NULL),
	(80, 1, '2027-01-01 13:04:57.423196+00', '2027-01-01 13:04:57.576335+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 'snoozed', NULL, NULL),
	(81, 1, '2027-01-01 13:04:57.643829+00', '2027-01-01 13:04:57.720402+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 'snoozed', NULL, NULL),
	(325, 1, '2027-01-01 13:05:06.31694+00', '2027-01-01 13:05:06.467296+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'snoozed', NULL, NULL),
	(327, 1, '2027-01-01 13:05:06.459844+00', '2027-01-01 13:05:06.540999+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'discarded', 'no such leg', NULL),
	(325, 1, '2027-01-01 13:05:06.641701+00', '2027-01-01 13:05:06.752531+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'snoozed', NULL, NULL),
	(328, 1, '2027-01-01 13:05:07.409211+00', '2027-01-01 13:05:07.566429+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'snoozed', NULL, NULL),
	(330, 1, '2027-01-01 13:05:07.563863+00', '2027-01-01 13:05:07.635353+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'snoozed', NULL, NULL),
	(331, 1, '2027-01-01 13:05:08.23188+00', '2027-01-01 13:05:08.284514+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'retry', 'step `sign`, attempt 1 of 2: RuntimeError: no room
  File "<stdin>", line 8, in fail', '{"steps": ["sign"]}'),
	(332, 1, '2027-01-01 13:05:08.853892+00', '2027-01-01 13:05:08.892764+00', '523451ef-5729-4cfb-96da-818ec02c362f', 'discarded', 'not insurable', NULL);

INSERT INTO postrider.job_completed_20270101 VALUES
	(4, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.199888+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(5, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.199888+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(6, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.199888+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(7, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.199888+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(21, 2, '2027-01-01 13:04:15.72698+00', '2027-01-01 13:04:16.393296+00', '2027-01-01 13:04:16.298695+00', '2027-01-01 13:04:16.298695+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d159-d76e-724e-b2f5-d983ab96f01b", "webhook-signature": "v1,9+BulOXhDsCU6pNocMzwLL5KhrzWz4okqRN6UVU3/SE= v1,tXeYS4YWGtugBO9pb5ApxtctHLh8tIR/+++g33gjubM=", "webhook-timestamp": "1798808656"}, "took_ms": 16, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(29, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.448333+00', '2027-01-01 13:04:16.448333+00', '2027-01-01 13:04:16.420535+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(23, 3, '2027-01-01 13:04:15.867645+00', '2027-01-01 13:04:16.497727+00', '2027-01-01 13:04:16.407543+00', '2027-01-01 13:04:16.298695+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d159-d7fb-7596-b892-b67ffadcfdf6", "webhook-signature": "v1,xA43U0BTPPR95oh+aX+m6m84+g+JRNDXR41LBt9yZfM= v1,uV/YanrkGb0Rjz2MgFNA7aaDd5BLEMXX1hnxe9qnp4U=", "webhook-timestamp": "1798808656"}, "took_ms": 10, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(35, 7, '2027-01-01 13:04:16.506129+00', '2027-01-01 13:04:16.551845+00', '2027-01-01 13:04:16.551845+00', '2027-01-01 13:04:16.484489+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(27, 5, '2027-01-01 13:04:16.140132+00', '2027-01-01 13:04:16.680244+00', '2027-01-01 13:04:16.621611+00', '2027-01-01 13:04:16.298695+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d159-d90c-72c3-9750-b2692880f698", "webhook-signature": "v1,3sdZrUXvny726WzvGXzgR70WWt1qbszNeY6DBR6CItE= v1,9W9EIP/37HRyqTyx9+PTeCqqQIz2ffDRzVmaSeBCY1I=", "webhook-timestamp": "1798808656"}, "took_ms": 1, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(38, 8, '2027-01-01 13:04:16.611357+00', '2027-01-01 13:04:16.691854+00', '2027-01-01 13:04:16.691854+00', '2027-01-01 13:04:16.649413+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(33, 6, '2027-01-01 13:04:16.375168+00', '2027-01-01 13:04:16.799212+00', '2027-01-01 13:04:16.691854+00', '2027-01-01 13:04:16.448333+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1,j8/fH2bK9jrMa6hChk2mpic2FLnYggiENXU8iqG6ozk= v1,M6ot+EGZoRyo3E7V2W4j+a6BGbSjhTKs3y6KZJZ3x6s=", "webhook-timestamp": "1798808656"}, "took_ms": 2, "response": {"date": "Fri, 01 Jan 2027 13:04:16 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(42, 10, '2027-01-01 13:04:16.966844+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:16.994898+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(43, 11, '2027-01-01 13:04:16.981391+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:16.994898+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(44, 12, '2027-01-01 13:04:16.993314+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:17.036182+00', '2027-01-01 13:04:16.994898+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(51, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.166569+00', '2027-01-01 13:04:17.166569+00', '2027-01-01 13:04:17.140114+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(55, 13, '2027-01-01 13:04:17.125476+00', '2027-01-01 13:04:17.2231+00', '2027-01-01 13:04:17.166569+00', '2027-01-01 13:04:17.166569+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d159-dce5-7bc3-9b50-576a0ec7f274", "webhook-signature": "v1,DcaM/E5QPhAyDuqq0y84Cg5h5d+www0YIYt8kDBdU5A= v1,/RJxDDYfP+eOrg16kITfL48DrRVCST93xardmvGTuhE=", "webhook-timestamp": "1798808657"}, "took_ms": 1, "response": {"date": "Fri, 01 Jan 2027 13:04:17 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(25, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:16.605312+00', '2027-01-01 13:04:16.531877+00', '2027-01-01 13:04:16.298695+00', 'ff11784b-b897-44f4-9556-d16c2fb2d286', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(58, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.736349+00', '2027-01-01 13:04:54.736349+00', '2027-01-01 13:04:54.650536+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(65, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.799611+00', '2027-01-01 13:04:54.799611+00', '2027-01-01 13:04:54.740137+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(72, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:54.842559+00', '2027-01-01 13:04:54.842559+00', '2027-01-01 13:04:54.793076+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(63, 15, '2027-01-01 13:04:50.327353+00', '2027-01-01 13:04:54.897015+00', '2027-01-01 13:04:54.736349+00', '2027-01-01 13:04:54.736349+00', '81b3827d-cbfe-42b8-a603-cd8cd7f0d662', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d15a-5e97-79a2-8657-f01083a5c47d", "webhook-signature": "v1,XHYAlnKmfGj134e/4YlBJsaPzhXwcoB9/19gPSx5HuU= v1,FUk3BOEL+8OhvO/qLajJl693XVESTcYR/qzbKyEag5c=", "webhook-timestamp": "1798808694"}, "took_ms": 16, "response": {"date": "Fri, 01 Jan 2027 13:04:54 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(70, 16, '2027-01-01 13:04:50.383716+00', '2027-01-01 13:04:54.979832+00', '2027-01-01 13:04:54.911432+00', '2027-01-01 13:04:54.799611+00', '81b3827d-cbfe-42b8-a603-cd8cd7f0d662', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a2d15a-5ecf-71f1-bf6d-eb966741504d", "webhook-signature": "v1,ny0cAsQ+q+IoV4SYDPdEiRWxU8/SeTWyIag7wUJ4kDo= v1,PnzfDga063DVOOT4H356FL70sZaTDq+xpHKm4IyEMro=", "webhook-timestamp": "1798808694"}, "took_ms": 5, "response": {"date": "Fri, 01 Jan 2027 13:04:54 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(77, 17, '2027-01-01 13:04:52.603844+00', '2027-01-01 13:04:55.061112+00', '2027-01-01 13:04:55.007837+00', '2027-01-01 13:04:54.842559+00', '81b3827d-cbfe-42b8-a603-cd8cd7f0d662', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "67344a43-3ae1-8cf3-8868-6c6c7b1189bb", "webhook-signature": "v1,nPEjVb9APCJh4oE0odcEX2Li3q4DiQ/nM6U35cR/Sjg= v1,aBKKKhwDYCmrzEU95XtCLf/4f/SRQaZB3YBxUs6kXwQ=", "webhook-timestamp": "1798808695"}, "took_ms": 1, "response": {"date": "Fri, 01 Jan 2027 13:04:55 GMT", "content-length": "0"}}', NULL, '1', NULL, NULL, NULL, NULL, NULL, NULL),
	(81, NULL, NULL, '2027-01-01 13:04:58.267669+00', '2027-01-01 13:04:58.235213+00', '2027-01-01 13:04:57.62322+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 16, 1, 0, 'completed', 'enqueue', 2, '', NULL, '{"shipped": true}', '3', NULL, NULL, NULL, NULL, NULL, '9b7d5a79-2f85-41ab-b2fc-d2c5d84c482d', NULL),
	(82, NULL, NULL, '2027-01-01 13:04:59.008182+00', '2027-01-01 13:04:58.989575+00', '2027-01-01 13:04:58.975823+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 17, 1, 0, 'completed', 'enqueue', 2, '', NULL, '1', '1', NULL, NULL, NULL, NULL, NULL, 'f96734f8-1ecd-49c0-ac6b-d0954d103007', NULL),
	(83, NULL, NULL, '2027-01-01 13:04:59.116459+00', '2027-01-01 13:04:59.104753+00', '2027-01-01 13:04:59.087623+00', '73f04711-b5dc-4649-8d80-a94ec17070a2', 17, 1, 0, 'completed', 'enqueue', 2, '', NULL, '2', '2', NULL, NULL, NULL, NULL, NULL, '47fb001c-d656-4a08-8cff-c66cec1686d3', NULL),
	(205, 24, '2027-01-01 13:05:00.323006+00', '2027-01-01 13:05:01.194962+00', '2027-01-01 13:05:01.118925+00', '2027-01-01 13:05:00.443902+00', '0299fff7-4ee2-4569-ac51-0b530f099a32', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, 50, '("{205,206,207,208,209,210,211,212,213,214,215,216,217,218,219,220,221,222,223,224,225,226,227,228,229,230,231,232,233,234,235,236,237,238,239,240,241,242,243,244,245,246,247,248,249,250,251,252,253,254}","{24,25,26,27,28,29,30,31,32,33,34,35,36,37,38,39,40,41,42,43,44,45,46,47,48,49,50,51,52,53,54,55,56,57,58,59,60,61,62,63,64,65,66,67,68,69,70,71,72,73}","{""2027-01-01 13:05:00.323006+00"",""2027-01-01 13:05:00.333023+00"",""2027-01-01 13:05:00.333722+00"",""2027-01-01 13:05:00.334176+00"",""2027-01-01 13:05:00.334611+00"",""2027-01-01 13:05:00.335025+00"",""2027-01-01 13:05:00.335455+00"",""2027-01-01 13:05:00.335676+00"",""2027-01-01 13:05:00.33999+00"",""2027-01-01 13:05:00.340226+00"",""2027-01-01 13:05:00.340386+00"",""2027-01-01 13:05:00.34056+00"",""2027-01-01 13:05:00.340725+00"",""2027-01-01 13:05:00.340873+00"",""2027-01-01 13:05:00.341018+00"",""2027-01-01 13:05:00.34116+00"",""2027-01-01 13:05:00.341305+00"",""2027-01-01 13:05:00.341444+00"",""2027-01-01 13:05:00.34161+00"",""2027-01-01 13:05:00.34175+00"",""2027-01-01 13:05:00.341891+00"",""2027-01-01 13:05:00.342032+00"",""2027-01-01 13:05:00.342179+00"",""2027-01-01 13:05:00.342319+00"",""2027-01-01 13:05:00.342458+00"",""2027-01-01 13:05:00.342619+00"",""2027-01-01 13:05:00.342758+00"",""2027-01-01 13:05:00.342897+00"",""2027-01-01 13:05:00.343035+00"",""2027-01-01 13:05:00.343173+00"",""2027-01-01 13:05:00.343323+00"",""2027-01-01 13:05:00.343465+00"",""2027-01-01 13:05:00.34363+00"",""2027-01-01 13:05:00.343771+00"",""2027-01-01 13:05:00.346787+00"",""2027-01-01 13:05:00.34697+00"",""2027-01-01 13:05:00.347123+00"",""2027-01-01 13:05:00.347278+00"",""2027-01-01 13:05:00.347425+00"",""2027-01-01 13:05:00.347586+00"",""2027-01-01 13:05:00.347731+00"",""2027-01-01 13:05:00.348761+00"",""2027-01-01 13:05:00.348973+00"",""2027-01-01 13:05:00.349129+00"",""2027-01-01 13:05:00.349922+00"",""2027-01-01 13:05:00.350117+00"",""2027-01-01 13:05:00.35027+00"",""2027-01-01 13:05:00.350416+00"",""2027-01-01 13:05:00.350579+00"",""2027-01-01 13:05:00.350723+00""}")', NULL, NULL),
	(255, 74, '2027-01-01 13:05:00.350864+00', '2027-01-01 13:05:01.316267+00', '2027-01-01 13:05:01.25184+00', '2027-01-01 13:05:00.443902+00', '0299fff7-4ee2-4569-ac51-0b530f099a32', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, 50, '("{255,256,257,258,259,260,261,262,263,264,265,266,267,268,269,270,271,272,273,274,275,276,277,278,279,280,281,282,283,284,285,286,287,288,289,290,291,292,293,294,295,296,297,298,299,300,301,302,303,304}","{74,75,76,77,78,79,80,81,82,83,84,85,86,87,88,89,90,91,92,93,94,95,96,97,98,99,100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123}","{""2027-01-01 13:05:00.350864+00"",""2027-01-01 13:05:00.351015+00"",""2027-01-01 13:05:00.351156+00"",""2027-01-01 13:05:00.351308+00"",""2027-01-01 13:05:00.35145+00"",""2027-01-01 13:05:00.35161+00"",""2027-01-01 13:05:00.351752+00"",""2027-01-01 13:05:00.356104+00"",""2027-01-01 13:05:00.356296+00"",""2027-01-01 13:05:00.356451+00"",""2027-01-01 13:05:00.356624+00"",""2027-01-01 13:05:00.356783+00"",""2027-01-01 13:05:00.356929+00"",""2027-01-01 13:05:00.35707+00"",""2027-01-01 13:05:00.357213+00"",""2027-01-01 13:05:00.357442+00"",""2027-01-01 13:05:00.357616+00"",""2027-01-01 13:05:00.35776+00"",""2027-01-01 13:05:00.3579+00"",""2027-01-01 13:05:00.35804+00"",""2027-01-01 13:05:00.35818+00"",""2027-01-01 13:05:00.358327+00"",""2027-01-01 13:05:00.358467+00"",""2027-01-01 13:05:00.35863+00"",""2027-01-01 13:05:00.358771+00"",""2027-01-01 13:05:00.358911+00"",""2027-01-01 13:05:00.359053+00"",""2027-01-01 13:05:00.359196+00"",""2027-01-01 13:05:00.359363+00"",""2027-01-01 13:05:00.359524+00"",""2027-01-01 13:05:00.359676+00"",""2027-01-01 13:05:00.359842+00"",""2027-01-01 13:05:00.359988+00"",""2027-01-01 13:05:00.360129+00"",""2027-01-01 13:05:00.360269+00"",""2027-01-01 13:05:00.360409+00"",""2027-01-01 13:05:00.360565+00"",""2027-01-01 13:05:00.360708+00"",""2027-01-01 13:05:00.360849+00"",""2027-01-01 13:05:00.360989+00"",""2027-01-01 13:05:00.361135+00"",""2027-01-01 13:05:00.361275+00"",""2027-01-01 13:05:00.361413+00"",""2027-01-01 13:05:00.361571+00"",""2027-01-01 13:05:00.361714+00"",""2027-01-01 13:05:00.361855+00"",""2027-01-01 13:05:00.361994+00"",""2027-01-01 13:05:00.362134+00"",""2027-01-01 13:05:00.362274+00"",""2027-01-01 13:05:00.362413+00""}")', NULL, NULL),
	(305, 124, '2027-01-01 13:05:00.362579+00', '2027-01-01 13:05:01.356653+00', '2027-01-01 13:05:01.336075+00', '2027-01-01 13:05:00.443902+00', '0299fff7-4ee2-4569-ac51-0b530f099a32', 15, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL, 20, '("{305,306,307,308,309,310,311,312,313,314,315,316,317,318,319,320,321,322,323,324}","{124,125,126,127,128,129,130,131,132,133,134,135,136,137,138,139,140,141,142,143}","{""2027-01-01 13:05:00.362579+00"",""2027-01-01 13:05:00.362721+00"",""2027-01-01 13:05:00.362861+00"",""2027-01-01 13:05:00.363001+00"",""2027-01-01 13:05:00.363141+00"",""2027-01-01 13:05:00.363293+00"",""2027-01-01 13:05:00.363435+00"",""2027-01-01 13:05:00.363596+00"",""2027-01-01 13:05:00.363738+00"",""2027-01-01 13:05:00.368163+00"",""2027-01-01 13:05:00.368383+00"",""2027-01-01 13:05:00.368563+00"",""2027-01-01 13:05:00.368714+00"",""2027-01-01 13:05:00.368859+00"",""2027-01-01 13:05:00.369002+00"",""2027-01-01 13:05:00.369144+00"",""2027-01-01 13:05:00.369356+00"",""2027-01-01 13:05:00.369521+00"",""2027-01-01 13:05:00.369666+00"",""2027-01-01 13:05:00.369814+00""}")', NULL, NULL),
	(326, NULL, NULL, '2027-01-01 13:05:06.516712+00', '2027-01-01 13:05:06.459844+00', '2027-01-01 13:05:06.426086+00', '523451ef-5729-4cfb-96da-818ec02c362f', 18, 1, 0, 'completed', 'enqueue', 2, '', NULL, '10', '1', NULL, NULL, NULL, NULL, NULL, 'dec6ef1f-88ea-4856-9188-b56ec051b529', NULL),
	(329, NULL, NULL, '2027-01-01 13:05:07.602141+00', '2027-01-01 13:05:07.563863+00', '2027-01-01 13:05:07.533172+00', '523451ef-5729-4cfb-96da-818ec02c362f', 18, 1, 0, 'completed', 'enqueue', 2, '', NULL, '20', '2', NULL, NULL, NULL, NULL, NULL, '08c7be70-da25-4415-82ad-ca0d8b74f7a3', NULL);

INSERT INTO postrider.job_discarded_20270101 VALUES
	(3, NULL, NULL, '2027-01-01 13:04:15.359849+00', NULL, '2027-01-01 13:04:15.290479+00', NULL, 11, 0, 0, 'cancelled', 'enqueue', 2, '', 'cancelled by a person', NULL, '{"month": 3}', NULL, NULL, NULL, NULL, NULL, '444e9e4f-d4e9-4d02-80c4-0152ed12380c', NULL),
	(36, 7, '2027-01-01 13:04:16.506129+00', '2027-01-01 13:04:16.644244+00', '2027-01-01 13:04:16.564123+00', '2027-01-01 13:04:16.484489+00', '314e2e1f-e06b-42c6-9ea6-a02be6990033', 5, 1, 0, 'discarded', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(10, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:52.272421+00', NULL, '2027-01-01 13:04:16.199888+00', NULL, 3, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(14, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:52.272421+00', NULL, '2027-01-01 13:04:16.199888+00', NULL, 4, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(18, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:52.272421+00', NULL, '2027-01-01 13:04:16.199888+00', NULL, 8, 0, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(26, 4, '2027-01-01 13:04:15.98705+00', '2027-01-01 13:04:52.272421+00', NULL, '2027-01-01 13:04:16.298695+00', NULL, 2, 1, 0, 'cancelled', 'fanout', 2, '', '[erased]', NULL, NULL, '2', NULL, NULL, NULL, NULL, NULL, NULL),
	(327, NULL, NULL, '2027-01-01 13:05:06.540999+00', '2027-01-01 13:05:06.459844+00', '2027-01-01 13:05:06.426086+00', '523451ef-5729-4cfb-96da-818ec02c362f', 18, 1, 0, 'discarded', 'enqueue', 2, '', 'no such leg', NULL, '0', NULL, NULL, NULL, NULL, NULL, 'b990dedf-3093-4733-b034-9ba7277b6540', NULL),
	(332, NULL, NULL, '2027-01-01 13:05:08.892764+00', '2027-01-01 13:05:08.853892+00', '2027-01-01 13:05:08.836713+00', '523451ef-5729-4cfb-96da-818ec02c362f', 20, 1, 0, 'discarded', 'enqueue', 2, '', 'not insurable', NULL, 'false', NULL, NULL, NULL, NULL, NULL, 'd141a634-0782-4452-8a45-a80f35b864b0', '{"locale": "fr"}'),
	(333, NULL, NULL, '2027-01-01 13:05:10.378598+00', NULL, '2027-01-01 13:05:10.124241+00', NULL, 11, 0, 0, 'cancelled', 'enqueue', 2, '', 'cancelled with its group', NULL, '{"month": 10}', NULL, NULL, NULL, NULL, NULL, 'de9c5cdc-98a4-4d1b-97c5-ab468e8bd759', NULL);

INSERT INTO postrider.job_group OVERRIDING SYSTEM VALUE VALUES
	(1, '2027-01-01 13:04:58.971+00', '2027-01-01 13:04:59.288175+00', '2027-01-01 13:04:59.34721+00', 0, '', 'done', 'import.finished', '{"total": 1, "cancelled": 0, "completed": 1, "discarded": 0}', NULL, NULL, NULL),
	(2, '2027-01-01 13:04:59.084334+00', '2027-01-01 13:04:59.440052+00', NULL, 84, '', 'open', 'import.finished', NULL, NULL, NULL, NULL),
	(3, '2027-01-01 13:05:06.42378+00', '2027-01-01 13:05:06.42378+00', '2027-01-01 13:05:06.614166+00', 0, '', 'children:1dc18ec7-9693-4e48-9ec3-fd37ec36478a', 'postrider.children', '{"total": 2, "cancelled": 0, "completed": 1, "discarded": 1}', NULL, NULL, false),
	(4, '2027-01-01 13:05:07.526646+00', '2027-01-01 13:05:07.526646+00', NULL, 330, '', 'children:c21fece0-b127-4b2d-b09d-5755bda59be2', 'postrider.children', NULL, NULL, NULL, false),
	(5, '2027-01-01 13:05:10.114691+00', NULL, NULL, NULL, '', 'dropped', NULL, NULL, '2027-01-01 13:05:10.369202+00', NULL, NULL);

INSERT INTO postrider.job_step VALUES
	(79, '2027-01-01 13:04:57.318948+00', '2027-01-01 13:04:57.328131+00', '2027-01-03 01:32:42.388672+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 1}', NULL, 1, 0, NULL, NULL, NULL, 7367920423956494, NULL, NULL, NULL, NULL, NULL),
	(79, '2027-01-01 13:04:57.360164+00', '2027-01-01 13:04:57.360164+00', '2027-01-03 01:32:42.390007+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(79, '2027-01-01 13:04:57.383608+00', NULL, '2027-01-03 01:32:42.390845+00', '2027-10-28 13:04:57.380271+00', NULL, 576397900350293145, NULL, 0, 'packed', '', 'parcel.packed', 'order:1', NULL, NULL, 2, 13, NULL, NULL, NULL, 7367920423956494, NULL, NULL, NULL, NULL, NULL),
	(80, '2027-01-01 13:04:57.493008+00', '2027-01-01 13:04:57.51749+00', '2027-01-03 01:32:42.396562+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 2}', NULL, 1, 0, NULL, NULL, NULL, 7367920424677391, NULL, NULL, NULL, NULL, NULL),
	(80, '2027-01-01 13:04:57.543124+00', '2027-01-01 13:04:57.543124+00', '2027-01-03 01:32:42.39763+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(80, '2027-01-01 13:04:57.551688+00', NULL, '2027-01-03 01:32:42.397887+00', '2027-10-28 13:04:57.549277+00', NULL, NULL, NULL, 0, 'pause', '', NULL, NULL, NULL, NULL, 2, 13, NULL, NULL, NULL, 7367920424677391, NULL, NULL, NULL, NULL, NULL),
	(81, '2027-01-01 13:04:57.683389+00', '2027-01-01 13:04:57.683906+00', '2027-01-03 01:32:42.403496+00', NULL, NULL, NULL, NULL, 13, 'charge', '', NULL, NULL, '{"charge": 3}', NULL, 1, 0, NULL, NULL, NULL, 7367920425553936, NULL, NULL, NULL, NULL, NULL),
	(81, '2027-01-01 13:04:57.714015+00', '2027-01-01 13:04:58.226542+00', '2027-01-03 01:32:42.404688+00', '2027-10-28 13:04:57.712504+00', NULL, -7817246048190241313, 21, 214, 'packed', '', 'parcel.packed', 'order:3', '{"id": "01a2d15a-7b96-77ed-8c59-f0d41db62ee7", "key": "order:3", "seq": 21, "data": {}, "type": "parcel.packed", "tenant": "", "headers": {}, "subject": "order:3", "occurred_at": "2027-01-01T13:04:57.750157+00:00"}', NULL, 2, 13, '2027-01-01 13:04:57.750157+00', 1, NULL, 7367920425553936, NULL, NULL, NULL, NULL, NULL),
	(81, '2027-01-01 13:04:57.705582+00', '2027-01-01 13:04:58.264397+00', '2027-01-03 01:32:42.404399+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, '{"charged": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
	(325, '2027-01-01 13:05:06.348234+00', '2027-01-01 13:05:06.349125+00', '2027-01-03 01:32:42.764547+00', NULL, NULL, NULL, NULL, 45, 'quote', '', NULL, NULL, '{"eur": 10000000000000000.0, "zone": "a�b"}', '{"zone": "a\u0000b", "eur": 10000000000000000.0}', 1, 0, NULL, NULL, NULL, 7367920461082647, NULL, NULL, NULL, NULL, NULL),
	(325, '2027-01-01 13:05:06.365893+00', '2027-01-01 13:05:06.372421+00', '2027-01-03 01:32:42.765518+00', '2027-01-01 13:05:06.365893+00', NULL, NULL, NULL, 71, 'hotel', '', NULL, NULL, '{"error": "RuntimeError: no room\n  File \"<stdin>\", line 8, in fail"}', NULL, 2, 45, NULL, NULL, 'failure', 7367920461082647, 1, true, NULL, NULL, NULL),
	(325, '2027-01-01 13:05:06.392499+00', '2027-01-01 13:05:06.395743+00', '2027-01-03 01:32:42.766489+00', NULL, NULL, NULL, NULL, 38, 'hostel', '', NULL, NULL, '"b4ae0efe-33f3-47f7-a20d-69f3b4634b7f"', NULL, 3, 116, NULL, NULL, NULL, 7367920461082647, NULL, NULL, NULL, NULL, NULL),
	(325, '2027-01-01 13:05:06.422688+00', '2027-01-01 13:05:06.640117+00', '2027-01-03 01:32:42.767455+00', '2028-01-01 13:05:06.418912+00', NULL, -8863503142511691838, NULL, 25, 'legs', '', 'postrider.children', 'children:1dc18ec7-9693-4e48-9ec3-fd37ec36478a', '{"total": 2, "failed": 1}', NULL, 4, 154, NULL, NULL, 'children', 7367920461082647, 1, true, NULL, NULL, NULL),
	(325, '2027-01-01 13:05:06.717909+00', NULL, '2027-01-03 01:32:42.779345+00', '2027-10-28 13:05:06.704282+00', '2027-01-01 13:05:06.719145+00', 4858476300651992924, NULL, 0, 'paid', '', 'payment.made', 'trip', NULL, NULL, 5, 179, NULL, 0, 'condition', 7367920462417945, NULL, NULL, NULL, NULL, NULL),
	(328, '2027-01-01 13:05:07.436287+00', '2027-01-01 13:05:07.437055+00', '2027-01-03 01:32:42.809877+00', NULL, NULL, NULL, NULL, 45, 'quote', '', NULL, NULL, '{"eur": 10000000000000000.0, "zone": "a�b"}', '{"zone": "a\u0000b", "eur": 10000000000000000.0}', 1, 0, NULL, NULL, NULL, 7367920465559578, NULL, NULL, NULL, NULL, NULL),
	(328, '2027-01-01 13:05:07.451952+00', '2027-01-01 13:05:07.486779+00', '2027-01-03 01:32:42.811949+00', '2027-01-01 13:05:07.451952+00', NULL, NULL, NULL, 71, 'hotel', '', NULL, NULL, '{"error": "RuntimeError: no room\n  File \"<stdin>\", line 8, in fail"}', NULL, 2, 45, NULL, NULL, 'failure', 7367920465559578, 1, true, NULL, NULL, NULL),
	(328, '2027-01-01 13:05:07.50963+00', '2027-01-01 13:05:07.511068+00', '2027-01-03 01:32:42.812961+00', NULL, NULL, NULL, NULL, 38, 'hostel', '', NULL, NULL, '"d555cffa-8d63-4843-87c1-01acf4d083f9"', NULL, 3, 116, NULL, NULL, NULL, 7367920465559578, NULL, NULL, NULL, NULL, NULL),
	(328, '2027-01-01 13:05:07.525677+00', NULL, '2027-01-03 01:32:42.813378+00', '2028-01-01 13:05:07.521074+00', NULL, -2390519435198387596, NULL, 0, 'legs', '', 'postrider.children', 'children:c21fece0-b127-4b2d-b09d-5755bda59be2', NULL, NULL, 4, 154, NULL, NULL, 'children', 7367920465559578, NULL, NULL, NULL, NULL, NULL),
	(330, '2027-01-01 13:05:07.610661+00', NULL, '2027-01-03 01:32:42.816609+00', '2027-10-28 13:05:07.598625+00', NULL, 8189949227931390360, NULL, 0, 'visa', '', 'visa.*, parcel.packed', 'leg:3', NULL, NULL, 1, 0, NULL, NULL, NULL, 7367920466182171, NULL, NULL, '{"types": {"visa.*": "^visa\\.[^.]+$", "parcel.packed": null}, "filter": "$.data.days > 7"}', NULL, NULL),
	(331, '2027-01-01 13:05:08.241515+00', '2027-01-01 13:05:08.24207+00', '2027-01-03 01:32:42.84342+00', NULL, NULL, NULL, NULL, 1, 'offer', '', NULL, NULL, '5', NULL, 1, 0, NULL, NULL, NULL, 7367920468918300, NULL, NULL, NULL, NULL, NULL),
	(331, '2027-01-01 13:05:08.25305+00', NULL, '2027-01-03 01:32:42.844197+00', '2027-01-01 13:05:08.25305+00', NULL, NULL, NULL, 71, 'sign', '', NULL, NULL, '{"error": "RuntimeError: no room\n  File \"<stdin>\", line 8, in fail"}', NULL, 2, 1, NULL, NULL, 'failure', 7367920468918300, 1, NULL, NULL, NULL, NULL),
	(332, '2027-01-01 13:05:08.883634+00', '2027-01-01 13:05:08.884341+00', '2027-01-03 01:32:42.870181+00', NULL, NULL, NULL, NULL, 1, 'offer', '', NULL, NULL, '5', NULL, 1, 0, NULL, NULL, NULL, 7367920471470109, NULL, NULL, NULL, NULL, NULL),
	(332, '2027-01-01 13:05:08.892764+00', '2027-01-01 13:05:08.892764+00', '2027-01-03 01:32:42.870532+00', NULL, NULL, NULL, NULL, 0, '', '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '01a2d15a-a729-7a46-abd1-f49685f77c05');

INSERT INTO postrider.lane VALUES
	(-6943534087222558946, 2, 1, false, false, NULL, NULL, NULL, NULL, NULL, DEFAULT, '{}', NULL, 10, 1000, NULL, NULL, NULL, NULL, 'acme', '3'),
	(4081552632875656381, 6, 6, false, true, '2027-01-01 13:04:17.719421+00', '2027-01-01 13:04:16.651877+00', NULL, NULL, NULL, DEFAULT, '{}', NULL, NULL, NULL, 'blocked', 'exit code 1', 37, '2027-01-01 13:04:16.651877+00', '', 'account:1'),
	(1961102698550752178, 5, 5, false, true, '2027-01-01 13:04:16.649413+00', '2027-01-01 13:04:16.644244+00', NULL, NULL, 'infinity', DEFAULT, '{}', NULL, NULL, NULL, 'parked', 'exit code 1', 36, '2027-01-01 13:04:16.644244+00', '', 'account:1'),
	(-893114180038061095, 2, 13, false, false, '2027-01-01 13:04:17.166569+00', '2027-01-01 13:04:16.839247+00', NULL, NULL, '2027-01-01 13:09:16.811882+00', DEFAULT, '{}', NULL, NULL, NULL, 'failing', 'the receiver returned 500', NULL, '2027-01-01 13:04:16.822867+00', '', '2');

INSERT INTO postrider.lane_call VALUES
	(7, 2755504096093790112, '2027-01-01 13:04:16.994898+00');

INSERT INTO postrider.lease OVERRIDING SYSTEM VALUE VALUES
	(7367920486662174, '5eb93bad-1eda-47a4-b25a-848e46ecfc0a', '{8}', '2027-01-01 13:05:12.551847+00', NULL);

INSERT INTO postrider.listed_event VALUES
	(-7817246048190241313, '2027-01-01 13:04:57.750157+00', 21, 1),
	(-7610927169877693431, '2027-01-01 13:04:16.611357+00', 8, 3),
	(-7610927169877693431, '2027-01-01 13:04:16.506129+00', 7, 4);

INSERT INTO postrider.migration VALUES
	(1, 'core', '2027-01-01 13:04:09.160176+00'),
	(2, 'application_jobs', '2027-01-01 13:04:09.216576+00'),
	(3, 'watch', '2027-01-01 13:04:09.249391+00'),
	(4, 'alerts', '2027-01-01 13:04:09.300049+00'),
	(5, 'lanes', '2027-01-01 13:04:09.360148+00'),
	(6, 'access', '2027-01-01 13:04:09.44412+00'),
	(7, 'inbox', '2027-01-01 13:04:09.476855+00'),
	(8, 'sink_settings', '2027-01-01 13:04:09.486391+00'),
	(9, 'order', '2027-01-01 13:04:09.508133+00'),
	(10, 'queues', '2027-01-01 13:04:09.53415+00'),
	(11, 'endpoints', '2027-01-01 13:04:10.114892+00'),
	(12, 'watch_renames', '2027-01-01 13:04:10.227116+00'),
	(13, 'type_schemas', '2027-01-01 13:04:10.382663+00'),
	(14, 'consumer_role', '2027-01-01 13:04:10.39166+00'),
	(15, 'hot_tables', '2027-01-01 13:04:10.399105+00'),
	(16, 'event_payload', '2027-01-01 13:04:10.407393+00'),
	(17, 'applied', '2027-01-01 13:04:10.432323+00'),
	(18, 'jobs_in_order', '2027-01-01 13:04:10.441328+00'),
	(19, 'alert_webhook', '2027-01-01 13:04:10.461108+00'),
	(20, 'request_keys', '2027-01-01 13:04:10.488096+00'),
	(21, 'watch_named_only', '2027-01-01 13:04:10.495756+00'),
	(22, 'endpoint_consent', '2027-01-01 13:04:10.507965+00'),
	(23, 'failure_types', '2027-01-01 13:04:10.521591+00'),
	(24, 'runs_in_order', '2027-01-01 13:04:10.533178+00'),
	(25, 'request_results', '2027-01-01 13:04:10.539702+00'),
	(26, 'deliveries_by_event', '2027-01-01 13:04:10.556221+00'),
	(56, 'oldest_program', '2027-01-01 13:04:11.327434+00');

INSERT INTO postrider.owed VALUES
	(145, '2027-01-01 13:05:12.942631+00'),
	(146, '2027-01-01 13:05:13.026975+00');

INSERT INTO postrider.periodic OVERRIDING SYSTEM VALUE VALUES
	(1, 'nightly', 'report.build', '30 2 * * *', 'Europe/Berlin', '{}', NULL, 'once', 100, 1, '2027-01-01 13:04:14.953624+00', NULL, '2027-01-02 01:30:00+00', NULL, NULL, NULL, NULL, NULL),
	(2, 'paused', 'report.build', '@hourly', 'UTC', '{}', NULL, 'once', 100, 1, '2027-01-01 13:04:15.031202+00', '2027-01-01 13:04:15.086541+00', '2027-01-01 14:00:00+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.queue VALUES
	('reports', 3, NULL, NULL);

INSERT INTO postrider.record_key VALUES
	('7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '\xf3ceca5ced5d3ae86273f5f8da20702b1a0e133b85886240ffb88f06c1760ff1', 6, '2027-01-01 13:04:16.375168+00'),
	('67344a43-3ae1-8cf3-8868-6c6c7b1189bb', '\xae83beb6009324bc1076554ac7c7dab913b975eba6bd226353c23f03dbf8a88c', 17, '2027-01-01 13:04:52.908388+00'),
	('a3e88cfc-6bba-81fd-6782-883243909297', '\xa3e88cfc6bba61fd67828832439092974d6372b699c2491bc79298a0d7430587', 23, '2027-01-01 13:05:00.002852+00');

INSERT INTO postrider.registration VALUES
	('ff11784b-b897-44f4-9556-d16c2fb2d286', 2, '{}'),
	('314e2e1f-e06b-42c6-9ea6-a02be6990033', 5, '{payment.*}'),
	('f113054b-581e-4fcb-930c-9875001a50c7', 6, '{payment.*}'),
	('c68746c0-4cdc-49d1-b493-5286fedf95f6', 2, '{}'),
	('81b3827d-cbfe-42b8-a603-cd8cd7f0d662', 2, '{}'),
	('73f04711-b5dc-4649-8d80-a94ec17070a2', 16, '{}'),
	('73f04711-b5dc-4649-8d80-a94ec17070a2', 17, '{}'),
	('0299fff7-4ee2-4569-ac51-0b530f099a32', 15, '{click.made}'),
	('78e467ce-29e6-4c20-8622-5b7e7cb5bb75', 2, '{}'),
	('523451ef-5729-4cfb-96da-818ec02c362f', 18, '{}'),
	('523451ef-5729-4cfb-96da-818ec02c362f', 19, '{}'),
	('523451ef-5729-4cfb-96da-818ec02c362f', 20, '{}'),
	('5ffeef18-f123-4596-9257-2339c75bf013', 2, '{}'),
	('5eb93bad-1eda-47a4-b25a-848e46ecfc0a', 3, '{order.*}');

INSERT INTO postrider.replay OVERRIDING SYSTEM VALUE VALUES
	(1, 4, false, false, NULL, NULL, NULL, '{}', NULL, NULL, NULL, false, 18, NULL, 1000, 'counting', 0, 16, NULL, 0, NULL, NULL, NULL, NULL, 0, 0, '2027-01-01 13:04:52.069139+00', 0, '2027-01-01 13:04:51.927572+00', '2027-01-01 13:04:52.069139+00', '2027-01-01 13:04:52.069139+00', '2027-01-01 13:04:52.069139+00', NULL, NULL, 0, 0, -1);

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
	('click.made', 15),
	('room.booked', 1);

INSERT INTO postrider.routing VALUES
	(true, 26, 1666, '2027-01-01 13:04:10.668109+00');

INSERT INTO postrider.routing_history OVERRIDING SYSTEM VALUE VALUES
	(1, 'endpoint', '3', '{"globs": ["stock.*"], "filter": null, "tenant": "acme", "created_at": "2027-01-01T13:04:13.568777+00:00", "disabled_reason": null, "subject_patterns": null}', 6, '2027-01-01 13:04:13.771842+00', false);

INSERT INTO postrider.sample VALUES
	('2027-01-01 13:04:10+00', 14, 56, 17, 7, 0, NULL, 37, 0),
	('2027-01-01 13:04:20+00', 14, 56, 17, 7, 0, NULL, 37, 0),
	('2027-01-01 13:04:30+00', 14, 56, 17, 7, 0, NULL, 37, 0),
	('2027-01-01 13:04:40+00', 14, 56, 17, 7, 0, NULL, 37, 0),
	('2027-01-01 13:04:50+00', 20, 78, 18, 7, 0, NULL, 49, 0),
	('2027-01-01 13:05:00+00', 143, 324, 29, 10, 0, NULL, 172, 117),
	('2027-01-01 13:05:10+00', 144, 333, 31, 17, 0, NULL, 176, 117);

INSERT INTO postrider.scan_position OVERRIDING SYSTEM VALUE VALUES
	(12, 'wait_call', '{[0,1),[6,)}'),
	(14, 'wait_feed', '{[0,1),[6,)}'),
	(15, 'group_call', '{[0,1),[11,)}');

INSERT INTO postrider.session VALUES
	('ff11784b-b897-44f4-9556-d16c2fb2d286', 'vm:29025', '0.2.0', true, '2027-01-01 13:04:15.960354+00', '2027-01-01 13:04:30.960354+00', '2027-01-01 13:04:17.652649+00', 'stopped', NULL, '{f860c484}', NULL, NULL, true, 'vm', '{kafka,mqtt,nats,pubsub,rabbitmq,redis,sns,sqs,sql}', false, NULL),
	('314e2e1f-e06b-42c6-9ea6-a02be6990033', 'vm:29026', '0.2.0', true, '2027-01-01 13:04:16.015488+00', '2027-01-01 13:04:31.015488+00', '2027-01-01 13:04:34.148518+00', 'lost', NULL, '{}', NULL, NULL, true, 'vm', '{}', false, NULL),
	('f113054b-581e-4fcb-930c-9875001a50c7', 'vm:29027', '0.2.0', true, '2027-01-01 13:04:16.034302+00', '2027-01-01 13:04:31.034302+00', '2027-01-01 13:04:34.148656+00', 'lost', NULL, '{}', NULL, NULL, true, 'vm', '{}', false, NULL),
	('c68746c0-4cdc-49d1-b493-5286fedf95f6', 'vm:29260', '0.2.0', true, '2027-01-01 13:04:18.037283+00', '2027-01-01 13:05:03.052821+00', '2027-01-01 13:04:50.252787+00', 'stopped', '{14}', '{f860c484}', NULL, NULL, true, 'vm', '{kafka,mqtt,nats,pubsub,rabbitmq,redis,sns,sqs,sql}', false, NULL),
	('73f04711-b5dc-4649-8d80-a94ec17070a2', 'vm:30187 python', '0.2.0', false, '2027-01-01 13:04:57.048948+00', '2027-01-01 13:05:12.048948+00', '2027-01-01 13:04:59.816296+00', 'stopped', NULL, '{}', NULL, NULL, true, 'vm', '{}', true, NULL),
	('0299fff7-4ee2-4569-ac51-0b530f099a32', 'vm:30608', '0.2.0', true, '2027-01-01 13:05:00.988872+00', '2027-01-01 13:05:15.988872+00', '2027-01-01 13:05:01.588596+00', 'stopped', NULL, '{}', NULL, NULL, true, 'vm', '{}', false, NULL),
	('81b3827d-cbfe-42b8-a603-cd8cd7f0d662', 'vm:30188', '0.2.0', true, '2027-01-01 13:04:54.534478+00', '2027-01-01 13:05:14.575183+00', '2027-01-01 13:05:01.639363+00', 'stopped', '{21}', '{f860c484}', NULL, NULL, true, 'vm', '{kafka,mqtt,nats,pubsub,rabbitmq,redis,sns,sqs,sql}', false, NULL),
	('523451ef-5729-4cfb-96da-818ec02c362f', 'vm:30700 python', '0.2.0', false, '2027-01-01 13:05:05.773204+00', '2027-01-01 13:05:20.773204+00', '2027-01-01 13:05:09.664293+00', 'stopped', NULL, '{}', NULL, NULL, true, 'vm', '{}', true, NULL),
	('78e467ce-29e6-4c20-8622-5b7e7cb5bb75', 'vm:30701', '0.2.0', true, '2027-01-01 13:05:02.533778+00', '2027-01-01 13:05:22.609506+00', '2027-01-01 13:05:09.93201+00', 'stopped', '{143}', '{f860c484}', NULL, NULL, true, 'vm', '{kafka,mqtt,nats,pubsub,rabbitmq,redis,sns,sqs,sql}', false, NULL),
	('5ffeef18-f123-4596-9257-2339c75bf013', 'vm:30886', '0.2.0', true, '2027-01-01 13:05:10.744673+00', '2027-01-01 13:05:25.744673+00', '2027-01-01 13:05:11.788716+00', 'stopped', NULL, '{f860c484}', NULL, NULL, true, 'vm', '{kafka,mqtt,nats,pubsub,rabbitmq,redis,sns,sqs,sql}', false, true),
	('5eb93bad-1eda-47a4-b25a-848e46ecfc0a', 'vm:30903', '0.2.0', true, '2027-01-01 13:05:12.49285+00', '2027-01-01 13:05:27.49285+00', NULL, NULL, NULL, '{}', NULL, NULL, true, 'vm', '{}', false, NULL);

INSERT INTO postrider.setting VALUES
	(true, 262144, false, '7 days', '7 days', '24:00:00', '7 days', 1000, 300, 0, 300, 25, 1000, '30 days');

INSERT INTO postrider.source VALUES
	('crm', '', '{"name": "crm", "rate": {"jobs": 1000, "per_ms": 1000}, "preset": "hmac", "tenant": "", "id_from": "$.id", "payload": "json", "overlap_ms": 86400000, "tolerance_ms": 300000, "body_bytes_max": 1048576, "signature_header": "x-signature"}', 'f860c484', '\xba5004fd73df08f852c4b4800f6377b2169adb493e71d958982779ea1539a2c50455bd652478e66c25b77a87929e64cff59215fecde2cacfeb', NULL, '276c243c-b49b-4ed3-80b5-4c28aefb779f', NULL, '2027-01-01 13:04:53.632104+00', '2027-01-01 13:04:53.632104+00', NULL),
	('hub', '', '{"name": "hub", "rate": {"jobs": 1000, "per_ms": 1000}, "preset": "github", "tenant": "", "payload": "json", "overlap_ms": 86400000, "tolerance_ms": 300000, "body_bytes_max": 4194303}', 'f860c484', '\x4e02febbc3ea230c07f1d364c3c92d14aa26cb2a2e032a6fae150c02af01d61d323fa3771f3d76a9ee860498cbfdcba44bd0774e3f1a', NULL, '9fbd94be-1ced-4b79-bbe3-978c3862f15e', NULL, '2027-01-01 13:05:02.060314+00', '2027-01-01 13:05:02.060314+00', 26214400);

INSERT INTO postrider.source_outcome VALUES
	('crm', 'recorded', 1, '2027-01-01 13:05:00.016166+00', '2027-01-01 13:05:00.016166+00', NULL);

INSERT INTO postrider.subscription OVERRIDING SYSTEM VALUE VALUES
	(1, 'webhook.fanout', '{**}', '{**}', NULL, NULL, 'webhook', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:13.334363+00', 6, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(2, 'webhook.delivery', '{}', '{}', NULL, NULL, 'handler', false, 'webhook', 18, '{"list": {"delays_ms": [5000, 300000, 1800000, 7200000, 18000000, 36000000]}}', 60000, 2, 1, '2027-01-01 13:04:13.335911+00', 6, NULL, NULL, NULL, NULL, 'enqueue', 'key', 1, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(3, 'mail', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:13.850017+00', 7, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(4, 'slow', '{order.placed}', '{order.placed}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:13.949612+00', 8, '2027-01-01 13:04:14.032573+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(5, 'ledger', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:14.121971+00', 9, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'park', NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(6, 'wall', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2027-01-01 13:04:14.217047+00', 10, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'block', NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(7, 'fair', '{stock.*}', '{stock.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:14.313258+00', 11, NULL, NULL, NULL, NULL, 'events', 'tenant', 2, NULL, 100, 1000, '{}', NULL, NULL, NULL, NULL),
	(8, 'fetch', '{order.*}', '{order.*}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:14.421026+00', 12, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(9, 'odd', '{order.*}', '{order.*}', NULL, '($."data"."amount" > 100)', 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:14.529707+00', 13, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(10, 'out', '{stock.*}', '{stock.*}', NULL, NULL, 'nats', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:14.636926+00', 14, '2027-01-01 13:04:14.722294+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{"url": "sealed:f860c484:DlDlWH9LqBH9HKuzB6GmpfPj+SEV9uLDRFMF5dByBEKeuyK0eZ3YZR8UhgtedRKTlDQUQLID2+068UxF7Y+FLPt4riSw7AM0ew==", "subject": "release.{type}"}', NULL, NULL, NULL, NULL),
	(11, 'report.build', '{}', '{}', NULL, NULL, 'handler', false, 'default', 2, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2027-01-01 13:04:14.79759+00', 15, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(12, 'applied', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:50.911228+00', 16, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(13, 'mail.pulled', '{}', '{}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:51.722654+00', 17, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(14, 'bulk', '{click.made}', '{click.made}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:53.311574+00', 20, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, 50, NULL),
	(15, 'bulk-done', '{click.made}', '{click.made}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:53.480453+00', 21, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, 50, NULL),
	(16, 'order.fulfil', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:57.033764+00', 22, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(17, 'import.file', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:04:57.035037+00', 22, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(18, 'trip.leg', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:05:05.759613+00', 26, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(19, 'trip.book', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2027-01-01 13:05:05.761552+00', 26, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, NULL),
	(20, 'trip.insure', '{}', '{}', NULL, NULL, 'handler', false, 'default', 20, '{"list": {"delays_ms": [604800000]}}', 60000, 2, 1, '2027-01-01 13:05:05.762556+00', 26, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL, NULL, NULL, 'trip.failed');

INSERT INTO postrider.subscription_sample VALUES
	('2027-01-01 13:04:00+00', 0, 1, false, 0, 0, 0, 0, 0, 0, 0),
	('2027-01-01 13:04:00+00', 3, 1, false, 0, 0, 0, 0, 0, 0, 3749),
	('2027-01-01 13:04:00+00', 4, 1, false, 0, 0, 0, 0, 0, 0, 3749),
	('2027-01-01 13:04:00+00', 5, 1, false, 0, 0, 0, 0, 0, 0, 3299),
	('2027-01-01 13:04:00+00', 6, 1, false, 0, 0, 0, 0, 0, 0, 3299),
	('2027-01-01 13:04:00+00', 7, 1, false, 0, 0, 0, 0, 0, 0, 2954),
	('2027-01-01 13:04:00+00', 8, 1, false, 0, 0, 0, 0, 0, 0, 3749),
	('2027-01-01 13:04:00+00', 9, 1, false, 0, 0, 0, 0, 0, 0, 3749),
	('2027-01-01 13:04:00+00', 10, 1, false, 0, 0, 0, 0, 0, 0, 2954),
	('2027-01-01 13:04:00+00', 11, 1, false, 0, 0, 0, 0, 0, 0, 4794),
	('2027-01-01 13:04:00+00', 1, 1, false, 14, 0, 0, 0, 0, 0, 0),
	('2027-01-01 13:04:00+00', 2, 1, false, 9, 5, 0, 14, 438299, 67391, 2782),
	('2027-01-01 13:04:00+00', 16, 1, false, 1, 0, 0, 1, 19270, 19270, 0),
	('2027-01-01 13:04:00+00', 17, 1, false, 2, 0, 0, 2, 5822, 5104, 0),
	('2027-01-01 13:05:00+00', 15, 1, false, 120, 0, 0, 120, 601612, 9029, 0),
	('2027-01-01 13:05:00+00', 18, 1, false, 2, 1, 1, 3, 88332, 31010, 0),
	('2027-01-01 13:05:00+00', 19, 1, false, 0, 0, 0, 0, 0, 0, 0),
	('2027-01-01 13:05:00+00', 20, 1, false, 0, 2, 1, 2, 82923, 48409, 0),
	('2027-01-01 13:05:00+00', 0, 1, false, 0, 0, 0, 0, 0, 0, 0),
	('2027-01-01 13:05:00+00', 2, 1, false, 0, 0, 0, 0, 0, 0, 54589),
	('2027-01-01 13:05:00+00', 3, 1, false, 0, 0, 0, 0, 0, 0, 55556),
	('2027-01-01 13:05:00+00', 4, 1, false, 0, 0, 0, 0, 0, 0, 55556),
	('2027-01-01 13:05:00+00', 5, 1, false, 0, 0, 0, 0, 0, 0, 55107),
	('2027-01-01 13:05:00+00', 6, 1, false, 0, 0, 0, 0, 0, 0, 55107),
	('2027-01-01 13:05:00+00', 7, 1, false, 0, 0, 0, 0, 0, 0, 54761),
	('2027-01-01 13:05:00+00', 8, 1, false, 0, 0, 0, 0, 0, 0, 55556),
	('2027-01-01 13:05:00+00', 9, 1, false, 0, 0, 0, 0, 0, 0, 55556),
	('2027-01-01 13:05:00+00', 10, 1, false, 0, 0, 0, 0, 0, 0, 54761),
	('2027-01-01 13:05:00+00', 11, 1, false, 0, 0, 0, 0, 0, 0, 56601),
	('2027-01-01 13:05:00+00', 12, 1, false, 0, 0, 0, 0, 0, 0, 17106),
	('2027-01-01 13:05:00+00', 13, 1, false, 0, 0, 0, 0, 0, 0, 19927),
	('2027-01-01 13:05:00+00', 14, 1, false, 0, 0, 0, 0, 0, 0, 11312);

INSERT INTO postrider.unique_key VALUES
	('\x6a7466227bbffb2215b63681fa33d76274ffc8cf46558dad2f502954e40d7370', 1, '2027-01-01 13:04:15.154597+00', '2027-01-01 13:04:15.154597+00', NULL, NULL, NULL, '\x99b34ba4180ca4181cce732566f235400aa7db7920bce758a023cd88b8a45b0f', -6939563903564495251);

INSERT INTO postrider.watch OVERRIDING SYSTEM VALUE VALUES
	(1, 'public', 'stock', 'stock.changed', 'stock:{id}', NULL, '', '{amount}', 'both', '2027-01-01 13:04:15.562746+00', '{id,amount}', false, false),
	(2, 'public', 'shelf', 'shelf.changed', 'shelf:{id}', NULL, '', '{id}', 'none', '2027-01-01 13:04:54.130258+00', '{id}', false, true);

INSERT INTO postrider.watch_snapshot VALUES
	(2, '\xebde987fd1419ab99f0043865609455aaf2314fdb9dfdba6e2ebf5a14548d8f2', NULL, NULL, 3, NULL, '2027-01-01 13:04:54.255645+00', '2027-01-01 13:04:54.253009+00');

INSERT INTO public.outbox VALUES
	(1, 'order.placed', 'adopted:1', '{}', '2027-01-01 13:04:52.603844+00', NULL);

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

SELECT pg_catalog.setval('postrider.alert_id_seq', 12, true);

SELECT pg_catalog.setval('postrider.audit_id_seq', 52, true);

SELECT pg_catalog.setval('postrider.batched_count', 117, true);

SELECT pg_catalog.setval('postrider.endpoint_id_seq', 6, true);

SELECT pg_catalog.setval('postrider.endpoint_secret_id_seq', 6, true);

SELECT pg_catalog.setval('postrider.erasure_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.event_seq', 146, true);

SELECT pg_catalog.setval('postrider.group_call_id_seq', 10, true);

SELECT pg_catalog.setval('postrider.inbox_floor', 20789, true);

SELECT pg_catalog.setval('postrider.job_group_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.job_id_seq', 333, true);

SELECT pg_catalog.setval('postrider.lease_token_seq', 30, true);

SELECT pg_catalog.setval('postrider.listing_seq', 4, true);

SELECT pg_catalog.setval('postrider.periodic_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.replay_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.routing_history_id_seq', 1, true);

SELECT pg_catalog.setval('postrider.scan_position_id_seq', 15, true);

SELECT pg_catalog.setval('postrider.subscription_id_seq', 20, true);

SELECT pg_catalog.setval('postrider.wait_call_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.wait_feed_id_seq', 5, true);

SELECT pg_catalog.setval('postrider.watch_id_seq', 1, false);

SELECT pg_catalog.setval('public.outbox_id_seq', 1, true);

ALTER TABLE postrider.job_completed
    ADD CONSTRAINT a_completed_job_was_started CHECK ((started_at IS NOT NULL)) NOT VALID;

ALTER TABLE postrider.job_discarded
    ADD CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))) NOT VALID;

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT a_file_has_a_name_once PRIMARY KEY (file, section, name);

ALTER TABLE ONLY postrider.job_history
    ADD CONSTRAINT a_finished_job_is_one PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.endpoint_type
    ADD CONSTRAINT a_glob_matches_a_type_once PRIMARY KEY (type, glob);

ALTER TABLE ONLY postrider.job_group
    ADD CONSTRAINT a_group_name_is_unique UNIQUE (tenant, name);

ALTER TABLE postrider.job
    ADD CONSTRAINT a_job_fits_its_state CHECK (
CASE
    WHEN (lease_token IS NULL) THEN ((state = 'pending'::postrider.job_state) AND (attempt >= 0) AND (started_at IS NULL) AND (cancel_requested_at IS NULL))
    ELSE ((state = 'running'::postrider.job_state) AND (attempt >= 1) AND (started_at IS NOT NULL))
END) NOT VALID;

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

ALTER TABLE ONLY postrider.event_20270107
    ADD CONSTRAINT event_20270107_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20270108
    ADD CONSTRAINT event_20270108_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_default
    ADD CONSTRAINT event_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_type
    ADD CONSTRAINT event_type_pkey PRIMARY KEY (type);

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

ALTER TABLE ONLY postrider.fanout_20270107
    ADD CONSTRAINT fanout_20270107_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20270108
    ADD CONSTRAINT fanout_20270108_pkey PRIMARY KEY (seq, occurred_at);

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

ALTER TABLE ONLY postrider.group_call
    ADD CONSTRAINT group_call_pkey PRIMARY KEY (id);

ALTER TABLE postrider.endpoint
    ADD CONSTRAINT headers_are_sealed CHECK (((((cardinality((header_names || login_secrets)) > 0) OR (style IS NOT NULL)) = (headers_sealed IS NOT NULL)) AND ((headers_sealed IS NULL) = (headers_key_id IS NULL)) AND (cardinality(header_names) <= 20))) NOT VALID;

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

ALTER TABLE ONLY postrider.inbox_20270107
    ADD CONSTRAINT inbox_20270107_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20270108
    ADD CONSTRAINT inbox_20270108_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_default
    ADD CONSTRAINT inbox_default_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.job_completed
    ADD CONSTRAINT job_completed_pkey PRIMARY KEY (id, state, finished_at);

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

ALTER TABLE ONLY postrider.job_completed_20270107
    ADD CONSTRAINT job_completed_20270107_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20270108
    ADD CONSTRAINT job_completed_20270108_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_default
    ADD CONSTRAINT job_completed_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded
    ADD CONSTRAINT job_discarded_pkey PRIMARY KEY (id, state, finished_at);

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

ALTER TABLE ONLY postrider.job_discarded_20270107
    ADD CONSTRAINT job_discarded_20270107_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20270108
    ADD CONSTRAINT job_discarded_20270108_pkey PRIMARY KEY (id, state, finished_at);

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

ALTER TABLE postrider.job_discarded
    ADD CONSTRAINT only_completed_jobs_have_output CHECK ((output IS NULL)) NOT VALID;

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

ALTER TABLE ONLY postrider.scan_position
    ADD CONSTRAINT scan_position_pkey PRIMARY KEY (queue, id);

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

ALTER TABLE ONLY postrider.tenant_move_claim
    ADD CONSTRAINT tenant_move_claim_pkey PRIMARY KEY (job_id);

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

CREATE INDEX event_20270101_id_idx ON postrider.event_20270101 USING btree (id);

CREATE INDEX event_20270102_id_idx ON postrider.event_20270102 USING btree (id);

CREATE INDEX event_20270103_id_idx ON postrider.event_20270103 USING btree (id);

CREATE INDEX event_20270104_id_idx ON postrider.event_20270104 USING btree (id);

CREATE INDEX event_20270105_id_idx ON postrider.event_20270105 USING btree (id);

CREATE INDEX event_20270106_id_idx ON postrider.event_20270106 USING btree (id);

CREATE INDEX event_20270107_id_idx ON postrider.event_20270107 USING btree (id);

CREATE INDEX event_20270108_id_idx ON postrider.event_20270108 USING btree (id);

CREATE INDEX event_default_id_idx ON postrider.event_default USING btree (id);

CREATE INDEX fanout_failure_behind ON postrider.fanout_failure USING btree (tenant, key, seq) WHERE is_behind;

CREATE INDEX fanout_failure_due ON postrider.fanout_failure USING btree (retry_at) WHERE (poisoned_at IS NULL);

CREATE INDEX fanout_failure_of_key ON postrider.fanout_failure USING btree (tenant, key, seq);

CREATE INDEX group_member_in_order ON postrider.group_member USING btree (group_id, place) WHERE (place IS NOT NULL);

CREATE INDEX group_member_of_job ON postrider.group_member USING btree (job_id) WHERE (job_id > 0);

CREATE INDEX job_attempt_of_job ON ONLY postrider.job_attempt USING btree (job_id);

CREATE INDEX job_attempt_20270101_job_id_idx ON postrider.job_attempt_20270101 USING btree (job_id);

CREATE INDEX job_attempt_20270102_job_id_idx ON postrider.job_attempt_20270102 USING btree (job_id);

CREATE INDEX job_attempt_20270103_job_id_idx ON postrider.job_attempt_20270103 USING btree (job_id);

CREATE INDEX job_attempt_20270104_job_id_idx ON postrider.job_attempt_20270104 USING btree (job_id);

CREATE INDEX job_attempt_20270105_job_id_idx ON postrider.job_attempt_20270105 USING btree (job_id);

CREATE INDEX job_attempt_20270106_job_id_idx ON postrider.job_attempt_20270106 USING btree (job_id);

CREATE INDEX job_attempt_20270107_job_id_idx ON postrider.job_attempt_20270107 USING btree (job_id);

CREATE INDEX job_attempt_20270108_job_id_idx ON postrider.job_attempt_20270108 USING btree (job_id);

CREATE INDEX job_attempt_default_job_id_idx ON postrider.job_attempt_default USING btree (job_id);

CREATE INDEX job_batches ON postrider.job USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_history_batches ON ONLY postrider.job_history USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_job_history_batches ON ONLY postrider.job_completed USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270101_id_idx ON postrider.job_completed_20270101 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_history_of_endpoint ON ONLY postrider.job_history USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_key_event_seq_idx ON ONLY postrider.job_completed USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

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

CREATE INDEX job_completed_20270107_id_idx ON postrider.job_completed_20270107 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270107_key_event_seq_idx ON postrider.job_completed_20270107 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20270108_id_idx ON postrider.job_completed_20270108 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_20270108_key_event_seq_idx ON postrider.job_completed_20270108 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_default_job_history_batches ON postrider.job_completed_default USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_completed_default_key_event_seq_idx ON postrider.job_completed_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_job_history_batches ON ONLY postrider.job_discarded USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270101_id_idx ON postrider.job_discarded_20270101 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_key_event_seq_idx ON ONLY postrider.job_discarded USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270101_key_event_seq_idx ON postrider.job_discarded_20270101 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_of_subscription ON ONLY postrider.job_discarded USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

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

CREATE INDEX job_discarded_20270107_id_idx ON postrider.job_discarded_20270107 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270107_key_event_seq_idx ON postrider.job_discarded_20270107 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270107_subscription_id_id_idx ON postrider.job_discarded_20270107 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20270108_id_idx ON postrider.job_discarded_20270108 USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_20270108_key_event_seq_idx ON postrider.job_discarded_20270108 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20270108_subscription_id_id_idx ON postrider.job_discarded_20270108 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_default_job_history_batches ON postrider.job_discarded_default USING btree (id) WHERE (batch_size IS NOT NULL);

CREATE INDEX job_discarded_default_key_event_seq_idx ON postrider.job_discarded_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_default_subscription_id_id_idx ON postrider.job_discarded_default USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_due_in_lane ON postrider.job USING btree (lane_id, priority, due_at, id) WHERE ((lane_id IS NOT NULL) AND (place IS NULL));

CREATE INDEX job_group_closed ON postrider.job_group USING btree (id) WHERE ((finished_at IS NULL) AND (closed_at IS NOT NULL));

CREATE INDEX job_group_finished ON postrider.job_group USING btree (finished_at) WHERE (finished_at IS NOT NULL);

CREATE INDEX job_group_finished_by_type ON postrider.job_group USING btree (COALESCE(type, ''::text), finished_at) WHERE (finished_at IS NOT NULL);

CREATE INDEX job_group_of_application ON postrider.job_group USING btree (id) WHERE (COALESCE(type, ''::text) <> ALL (ARRAY['postrider.children'::text, 'postrider.orphans'::text]));

CREATE INDEX job_group_of_name ON postrider.job_group USING btree (name, lower((btrim(tenant) COLLATE "C"))) WHERE ((finished_at IS NULL) AND (name <> ''::text));

CREATE INDEX job_group_unfinished ON postrider.job_group USING btree (id) WHERE (finished_at IS NULL);

CREATE INDEX job_next ON postrider.job USING btree (subscription_id, priority, due_at, id) WHERE (subscription_id IS NOT NULL);

CREATE INDEX job_of_endpoint ON postrider.job USING btree (lane_id, event_seq, id) WHERE ((lane_id IS NOT NULL) AND (event_seq IS NOT NULL) AND (key IS NOT NULL));

CREATE INDEX job_place_in_lane ON postrider.job USING btree (lane_id, place, id) WHERE (place IS NOT NULL);

CREATE INDEX job_step_in_order ON postrider.job_step USING btree (job_id, ordinal) WHERE (ordinal IS NOT NULL);

CREATE INDEX job_step_of_children ON postrider.job_step USING btree (subject) WHERE (kind = 'children'::text);

CREATE INDEX job_step_of_event ON postrider.job_step USING btree (job_id, subject_hash, event_seq) WHERE (event_seq IS NOT NULL);

CREATE INDEX job_step_to_check ON postrider.job_step USING btree (check_at) WHERE (check_at IS NOT NULL);

CREATE INDEX job_step_to_renumber ON postrider.job_step USING btree (event_seq, job_id) WHERE (event_seq IS NOT NULL);

CREATE INDEX job_step_waiting ON postrider.job_step USING btree (subject_hash, job_id) WHERE ((subject_hash IS NOT NULL) AND (finished_at IS NULL));

CREATE INDEX job_to_stop ON postrider.job USING btree (id) WHERE (cancel_requested_at IS NOT NULL);

CREATE INDEX lane_call_due ON postrider.lane_call USING btree (subscription_id, due_at);

CREATE INDEX lane_held ON postrider.lane USING btree (subscription_id, held_at) WHERE (held IS NOT NULL);

CREATE INDEX lane_turn ON postrider.lane USING btree (subscription_id, turn_at) WHERE (turn_at IS NOT NULL);

CREATE INDEX lease_of_session ON postrider.lease USING btree (session_id);

CREATE INDEX listed_event_age ON postrider.listed_event USING btree (occurred_at) WHERE (seq > 0);

CREATE INDEX listed_event_in_order ON postrider.listed_event USING btree (subject_hash, id) WHERE (id IS NOT NULL);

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

CREATE INDEX tenant_move_row_in_order ON postrider.tenant_move_row USING btree (place, new_id) WHERE (place IS NOT NULL);

CREATE UNIQUE INDEX token_name_is_unique ON postrider.access_token USING btree (name) WHERE (revoked_at IS NULL);

CREATE INDEX unique_key_looked ON postrider.unique_key USING btree (looked_at);

CREATE INDEX unique_key_of_job ON postrider.unique_key USING btree (job_id);

CREATE INDEX wait_call_by_id ON postrider.wait_call USING btree (id);

CREATE INDEX web_session_expiry ON postrider.web_session USING btree (expires_at);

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

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270107_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270107_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20270108_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20270108_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_default_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_default_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270101_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270102_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270103_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270104_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270105_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270106_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270107_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20270108_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_default_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270101_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270102_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270103_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270104_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270105_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270106_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270107_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20270108_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_default_pkey;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270101_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270102_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270103_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270104_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270105_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270106_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270107_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20270108_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_default_job_id_idx;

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

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270107_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270107_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270107_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_20270108_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20270108_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20270108_pkey;

ALTER INDEX postrider.job_completed_job_history_batches ATTACH PARTITION postrider.job_completed_default_job_history_batches;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_default_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_default_pkey;

ALTER INDEX postrider.job_history_batches ATTACH PARTITION postrider.job_completed_job_history_batches;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_completed_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_completed_pkey;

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

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270107_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270107_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270107_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270107_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_20270108_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20270108_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20270108_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20270108_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_job_history_batches ATTACH PARTITION postrider.job_discarded_default_job_history_batches;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_default_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_default_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_default_subscription_id_id_idx;

ALTER INDEX postrider.job_history_batches ATTACH PARTITION postrider.job_discarded_job_history_batches;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_discarded_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_discarded_pkey;

CREATE TRIGGER a_job_is_well_formed AFTER INSERT OR UPDATE OF origin, event_seq, event_occurred_at, arguments, priority, extra_attempts, key, lane_id, place ON postrider.job FOR EACH ROW WHEN ((
        CASE
            WHEN (new.event_seq IS NULL) THEN ((new.event_occurred_at IS NOT NULL) OR (new.origin <> 'enqueue'::postrider.job_origin))
            ELSE ((new.event_occurred_at IS NULL) OR (new.arguments IS NOT NULL))
        END OR ((new.priority < 1) OR (new.priority > 4)) OR (new.extra_attempts < '-1000'::integer) OR ((octet_length(new.key) < 1) OR (octet_length(new.key) > 1024)) OR ((new.place IS NOT NULL) AND (new.lane_id IS NULL)))) EXECUTE FUNCTION postrider.refuse_malformed_job();

ALTER TABLE postrider.job ENABLE ALWAYS TRIGGER a_job_is_well_formed;

CREATE TRIGGER call_closed AFTER INSERT OR UPDATE OF closed_at, finished_at ON postrider.job_group FOR EACH ROW WHEN (((new.closed_at IS NOT NULL) AND (new.finished_at IS NULL))) EXECUTE FUNCTION postrider.call_group();

CREATE TRIGGER call_groups AFTER DELETE ON postrider.job FOR EACH ROW WHEN (old.is_awaited) EXECUTE FUNCTION postrider.call_group();

CREATE TRIGGER carry_context BEFORE INSERT ON postrider.job_discarded FOR EACH ROW WHEN (((new.origin <> 'fanout'::postrider.job_origin) AND (new.idempotency_key IS NULL))) EXECUTE FUNCTION postrider.carry_job_context();

CREATE TRIGGER excuse_older BEFORE UPDATE OF last_error ON postrider.endpoint FOR EACH ROW WHEN (((new.style IS NOT NULL) AND (new.last_error ~ '^not sent: (secret: |the decrypted headers are not JSON)'::text))) EXECUTE FUNCTION postrider.excuse_older_engine();

CREATE TRIGGER feed_waits AFTER INSERT ON postrider.fanout REFERENCING NEW TABLE AS fanned FOR EACH STATEMENT EXECUTE FUNCTION postrider.feed_waits();

CREATE TRIGGER follow_batching BEFORE UPDATE ON postrider.subscription FOR EACH ROW WHEN ((num_nonnulls(old.batch_max, new.batch_max, old.lanes_change_up_to) > 0)) EXECUTE FUNCTION postrider.follow_batching();

CREATE TRIGGER follow_discard AFTER INSERT OR DELETE ON postrider.job_discarded FOR EACH ROW EXECUTE FUNCTION postrider.follow_discard();

CREATE TRIGGER keep_history AFTER UPDATE OF globs, subject_patterns, filter, disabled_reason ON postrider.endpoint FOR EACH ROW WHEN (((((old.globs IS DISTINCT FROM new.globs) OR (old.subject_patterns IS DISTINCT FROM new.subject_patterns)) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text)) OR (old.disabled_reason IS DISTINCT FROM new.disabled_reason))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER keep_history AFTER UPDATE OF exposure ON postrider.event_type FOR EACH ROW WHEN ((old.exposure <> new.exposure)) EXECUTE FUNCTION postrider.keep_routing_history('type', 'exposure');

CREATE TRIGGER keep_history AFTER UPDATE OF globs, tenant, filter, sink ON postrider.subscription FOR EACH ROW WHEN (((((old.globs IS DISTINCT FROM new.globs) OR (old.tenant IS DISTINCT FROM new.tenant)) OR ((old.filter)::text IS DISTINCT FROM (new.filter)::text)) OR (old.sink IS DISTINCT FROM new.sink))) EXECUTE FUNCTION postrider.keep_routing_history('id', 'globs', 'tenant', 'filter', 'sink');

CREATE TRIGGER keep_history_of_deleted AFTER DELETE ON postrider.endpoint FOR EACH ROW EXECUTE FUNCTION postrider.keep_routing_history('id', 'tenant', 'created_at', 'globs', 'subject_patterns', 'filter', 'disabled_reason');

CREATE TRIGGER keep_reserved BEFORE UPDATE ON postrider.subscription FOR EACH ROW WHEN (((old.name = ANY (ARRAY['webhook.alert'::text, 'webhook.delivery'::text, 'webhook.fanout'::text])) AND (old.deleted_at IS NULL) AND ((new.deleted_at IS NOT NULL) OR (new.name <> old.name) OR ((old.name = 'webhook.fanout'::text) AND ((new.sink <> old.sink) OR (new.declared_globs <> old.declared_globs) OR (num_nonnulls(new.tenant, new.filter) > 0)))))) EXECUTE FUNCTION postrider.keep_reserved_subscription();

CREATE TRIGGER orphan_children AFTER DELETE ON postrider.job_step FOR EACH ROW WHEN ((old.kind = 'children'::text)) EXECUTE FUNCTION postrider.orphan_children();

CREATE TRIGGER place_retried AFTER DELETE ON postrider.job_history FOR EACH ROW WHEN (((old.state <> 'completed'::postrider.job_state) AND (old.origin = 'fanout'::postrider.job_origin) AND (old.key IS NULL))) EXECUTE FUNCTION postrider.place_retried_job();

CREATE TRIGGER protect_retained AFTER DELETE ON postrider.event_default REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION postrider.protect_retained();

CREATE TRIGGER refuse_moved AFTER DELETE ON postrider.job_discarded FOR EACH ROW WHEN ((old.last_error ~~ 'moved to %'::text)) EXECUTE FUNCTION postrider.refuse_moved_job();

CREATE TRIGGER refuse_moving AFTER INSERT OR DELETE OR UPDATE OF url, globs, subjects, filter, format, headers_sealed, running_max, rate_jobs, disabled_at ON postrider.endpoint FOR EACH ROW EXECUTE FUNCTION postrider.refuse_change_in_move();

CREATE TRIGGER refuse_moving AFTER INSERT ON postrider.endpoint_secret FOR EACH ROW EXECUTE FUNCTION postrider.refuse_change_in_move();

CREATE TRIGGER refuse_moving AFTER INSERT OR UPDATE OF closed_at, cancelled_at ON postrider.job_group FOR EACH ROW EXECUTE FUNCTION postrider.refuse_change_in_move();

CREATE TRIGGER refuse_moving AFTER INSERT OR DELETE OR UPDATE OF settings, sealed ON postrider.source FOR EACH ROW EXECUTE FUNCTION postrider.refuse_change_in_move();

CREATE TRIGGER refuse_older BEFORE INSERT OR UPDATE OF expires_at ON postrider.session FOR EACH ROW WHEN (((new.version = '0.1.0'::text) AND (new.ended_at IS NULL))) EXECUTE FUNCTION postrider.refuse_older_engine();

CREATE TRIGGER restore_context AFTER DELETE ON postrider.job_discarded FOR EACH ROW WHEN ((old.idempotency_key IS NOT NULL)) EXECUTE FUNCTION postrider.restore_job_context();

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

REVOKE ALL ON FUNCTION postrider.admit_step(job_id bigint, name text, bytes integer, OUT ordinal integer, OUT bytes_before bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_base64(payload text) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.adopt_unique_key(hash bytea, portable_hash bytea) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_waiting(adoption_id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adopt_wolverine(fields jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.adoption_1() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.advance_replay(shift_us bigint, yields boolean, OUT wait_us bigint, OUT has_jobs boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.advance_time(span interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.answer_call(w postrider.job_step, c postrider.wait_call, at timestamp with time zone, OUT is_woken boolean, OUT cost integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.are_plain_jobs(jobs jsonb, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.as_children(jobs jsonb, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.attach_day(parent text, name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.await_table(relation regclass, since timestamp with time zone, tries integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.await_types(w postrider.job_step, deadline timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.batch_parts(postrider.job_batch, chosen bigint[], size integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.begin_cancelling(group_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.begin_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, OUT result jsonb, OUT delay interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.call_group() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.call_groups_of_jobs(after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.call_waits(hashes bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.can_resume_children(step postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_children(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_enqueued(job_id bigint, reason text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_group(name text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_job(job_id bigint, tenant text, kind text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_members(g postrider.job_group) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.cancel_unfinished(job_id bigint, reason text, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.capture_id(kind text, relation regclass, mark text, last bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.carry_job_context() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_adopt_finish(a postrider.adoption, relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_awaited_type(wanted text, pattern text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_backlog(type text, tenant text, seq bigint, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_child_lanes(parent bigint, lanes bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_events(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_group(group_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_group_tenant(closing postrider.job_group) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_headers(headers jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_id_time(id uuid, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_job(job jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_json(field text, data jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_large_event(subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, bytes_max integer, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_selection(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_size(field text, bytes bigint, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_snapshot_room(type text, tenants text[]) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.checked_selection(tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.children_of(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.children_results(job_id bigint, name text, first_place integer) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.claim_unique_job(kind_id integer, kind text, identity jsonb, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean, portable_hash bytea, tenant_hash bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claimed_jobs(row_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.clear_child_results(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.clear_work() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.close_erasure(id bigint, deletes boolean, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.close_group(name text, type text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.collect_children(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete_many(job_ids bigint[], token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete_rows(ids bigint[], token bigint, output jsonb, batches boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.content_hash(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.continue_children(job_id bigint, token bigint, name text, has_retried boolean, shift interval, OUT result jsonb, OUT delay interval, OUT group_to_retry bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.continue_wait(w postrider.job_step, token bigint, at timestamp with time zone, OUT result jsonb, OUT delay interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copied_event(s postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copied_without_fanout(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_fanouts(day date, seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_net(after bigint, up_to bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_pinned(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.copy_retained(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_batch(size smallint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_group(group_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.count_new_events(scope text, name text, seq bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.counts_since(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.current_counts(g postrider.job_group) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.data_fit(data jsonb, broken jsonpath, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.data_for_filters(data jsonb, filters jsonpath[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.days_apart() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.discard_copy(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.discard_headers(job_id bigint, handled_by text, error text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.drop_history_day(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.empty_net() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.end_run(job_id bigint, token bigint, begun text[], forgives text, starts_over boolean, OUT unfinished text[], OUT forgiven integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue(kind text, arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, headers jsonb, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_element(job jsonb, batch_position integer, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_many(jobs jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_without_headers(kind text, arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueued() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase(tenant text, subject text, payload jsonb, deletes boolean, dry_run boolean, reference text, actor text, via text, INOUT place bigint[], INOUT counts jsonb, all_tenants boolean, OUT is_done boolean, OUT waits_for text, OUT receipt bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_adopted(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_batch(w jsonb, step text, after bigint, OUT last bigint, OUT counts jsonb, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_children(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_copies(w jsonb, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_events(w jsonb, after bigint, deletes boolean, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_finished(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_groups(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_names(w jsonb, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.erase_neighbours(w jsonb, after bigint, OUT last bigint, OUT counts jsonb) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.excuse_older_engine() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.expire_event_day(day date, pinned_max integer, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.fail_step(job_id bigint, token bigint, name text, error text, max_attempts integer, duration interval, OUT attempts integer, OUT is_final boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.feed_waits() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_looks_around(filter jsonpath) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_takes_long(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_work(filter jsonpath, OUT lists integer, OUT levels integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.finish_groups(after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.finish_wait(w postrider.job_step, e postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.finished_steps(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id uuid, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.follow_batching() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.follow_discard() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.follow_retry(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.forget_failures(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.forget_inbox(at timestamp with time zone, rows_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.former_subscriptions(w jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.group_status(name text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.handle_failures(job_id bigint, token bigint, names text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.has_unlisted_events(deadline timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.have_children_ended(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hears_tenant(w postrider.job_step, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hears_type(w postrider.job_step, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.highest_of(parent text, name text, days_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.highest_referred(sequence name) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hold_group(tenant text, name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.hold_job(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.id_time(id text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_field(event_id uuid) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.installed_version() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_engine_running() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_job_selected(w jsonb, job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_moved_job(state postrider.job_state, last_error text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name(value text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name_or_absent(field jsonb, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_own(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_same_wait(w postrider.job_step, earlier postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_selected(w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_short(data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_stuck(lane_id bigint, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_too_new(w jsonb, seq bigint, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_trace_only(headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_unmeasured(due_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_uuid(value text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_wait_over(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.job_idempotency_key(stored uuid, origin postrider.job_origin, id bigint, created_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.job_status(job_id bigint, tenant text, kind text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.jobs_of_rows(row_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.join_groups(jobs jsonb, ids bigint[], found_ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.json_size(data jsonb, OUT bytes bigint, OUT is_expanded boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.judge_wait(INOUT w postrider.job_step, at timestamp with time zone, passed_max integer, OUT verdict text, OUT event postrider.event, OUT passed integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_batches_whole(whole boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_child_output(child bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_reserved_subscription() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_routing_history() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.keep_search_position(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.key_hashes(postrider.job_batch) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text, is_batched boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lanes_to_claim(first_lane bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.limit_backlog(scope text, name text, backlog_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.list_fanned_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.list_past_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.listed_streams(w postrider.job_step, OUT streams bigint[], OUT last_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.load_steps(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lock_key(key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lossy_jsonb(json_text text) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.named_types(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_kinds(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_types(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.net_days() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_batches(source text, after bigint, most bigint, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_group_calls(rows_max integer, after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_step_check(at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_wait_calls(rows_max integer, due_by timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.next_wait_feeds(rows_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.note_handled(queue text, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.open_erasure(w jsonb, reference text, actor text, via text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.open_wait(job_id bigint, token bigint, name text, duration interval, type text, subject text, since timestamp with time zone, shift interval, selection jsonb, is_condition boolean, OUT result jsonb, OUT delay interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.orphan_children() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partition_of(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partitions_of(parent text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.past_events(after bigint, up_to bigint, since timestamp with time zone, until timestamp with time zone, types text[], of_tenant text, filter jsonpath) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.pinned_events(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.place_retried_job() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.planning_day(days integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.protect_retained() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.recent_event(bigint, timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record(type text, subject text, data jsonb, key text, tenant text, headers jsonb, id uuid, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_copies(events jsonb, is_copy boolean[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_copy(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_discard(j postrider.job_history) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_incoming(source text, revision uuid, sender_id bytea, type text, subject text, data jsonb, body bytea, content_type text, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_many(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_own(type text, subject text, key text, tenant text, data jsonb, body bytea, content_type text, headers jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.recorded() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse(code text, field text, problem text, hint text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_change_in_move() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_erasure_in_move(tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_finished(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_kind(kind text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_malformed_job() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_moved_job() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_moved_source(name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_older_engine() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_stale(job_id bigint, token bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.relation_named(schema_name text, table_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.relay_checkpoint() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.relay_watermark() FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.restore_job_context() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retained_types(day date, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_of(type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.retention_range(OUT shortest interval, OUT longest interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rewatch(relation text, change text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.row_of(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rows_at_once(lane bigint, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rows_to_claim(subscription integer, of_priority integer, since timestamp with time zone, until timestamp with time zone, most bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.save_step(job_id bigint, token bigint, name text, output jsonb, duration interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.save_step_text(job_id bigint, token bigint, name text, output text, duration interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.search_failed_fanouts(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.search_start(w postrider.job_step, streams bigint[], OUT occurred_at timestamp with time zone, OUT seq bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.search_streams(w postrider.job_step, streams bigint[], passed_max integer, OUT event postrider.event, OUT occurred_at timestamp with time zone, OUT seq bigint, OUT passed integer) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.start_children(job_id bigint, token bigint, name text, jobs jsonb, first_place integer, is_detached boolean, shift interval) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.start_copy(day date, retained text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.stop_copies(days date[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.store_step(job_id bigint, token bigint, name text, output jsonb, duration interval, output_text text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.store_wait(w postrider.job_step, at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.subject_hash(tenant text, type text, subject text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.successor_of(relation regclass, schema_name text, table_name text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.swap_net(days date[], copied_to bigint, staying bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.take_inventory(day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_advance(plan jsonb, passes text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_batch_window(m postrider.tenant_move, source text, OUT last text, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_begin(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_cancel(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_complete_key(INOUT u postrider.unique_key, INOUT unique_by text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_copied_jobs(request jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_delay() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_delete_event(seq bigint, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_delete_job_parts(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_delete_stale(export jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_end_jobs(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_error(job_id bigint, error text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_event_row(e postrider.event, consumers text[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_export(request jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_export_next(place jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_export_sources(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_freeze(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_held_events() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_held_jobs() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_history_moves(h postrider.job_history) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_hold() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_hold_event(seq bigint, occurred_at timestamp with time zone, tenant text, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_hold_jobs(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_horizon() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import(export jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_endpoint(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_event(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_group(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_job(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_job_parts(j postrider.job, copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_lane(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_member(copy jsonb, group_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_record_key(k postrider.record_key) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_row(kind text, copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_source(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_step(j postrider.job, w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_import_unique_key(copy jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_inbox_consumers() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_is_moving(tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_job_id(old_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_job_moves(j postrider.job, moving text, shard bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_job_row(wanted bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_leave(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_list(request jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_member_row(b postrider.group_member) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_member_rows(m postrider.tenant_move, OUT last text, OUT pairs jsonb[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_moves(tenant text, moving text, shard bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_moving() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_needs(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_new_id(kind text, old_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_obstacle(moving text, shard bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_page(m postrider.tenant_move, OUT last text, OUT kind text, OUT pairs jsonb[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_await_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_await_obstacles(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_cancel_deliveries(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_clear_lanes(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_clear_neighbours(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_endpoints(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_events(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_groups(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_history(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_limits(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_members(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_delete_unique_keys(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_drop_duplicates(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_finish(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_forget_rows(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_hold_events(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_hold_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_loosen(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_refuse_work(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_reset_lanes(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_split_batches(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_split_history(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_thaw_copied_events(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_thaw_copied_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_thaw_events(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_pass_thaw_jobs(m postrider.tenant_move, OUT last text, OUT waits_for text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_placement(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_put_triggers() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_release(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_resume_cancelling(group_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_row(kind text, wanted bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_rows(kind text, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_rows_max() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_standing(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_subscription_moves(id integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_survey(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_switch(plan jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_thaw_events(seqs bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_thaw_jobs(m postrider.tenant_move, ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_thaw_rest(m postrider.tenant_move, most integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_unheld_jobs(ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_unique_rows(m postrider.tenant_move, OUT last text, OUT pairs jsonb[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_unique_window(m postrider.tenant_move, OUT last text, OUT hashes bytea[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.tenant_window(m postrider.tenant_move, source text, OUT last text, OUT ids bigint[]) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_fit(data jsonb, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_of(list jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.trigger_fault(relation regclass, function text, events integer, OUT fault text, OUT detail text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.triggers_of(function text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.try_finish_group(g postrider.job_group) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unfinished_row_of(job_id bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unhandled_ranges(queue text, after bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unhandled_set(queue text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_choices(arguments jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_hash(kind jsonb, identity jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_identity(tenant text, arguments jsonb, unique_by text[], batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_state(job_id bigint, state postrider.job_state) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unlisted_triggers() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unused_event(w postrider.job_step, own_seq bigint, seq bigint, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unwatch(relation text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unwoken_jobs() FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wait_hash(w postrider.job_step) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wait_streams(w postrider.job_step) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.watch_members(call_ids bigint[], job_ids bigint[]) FROM PUBLIC;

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

REVOKE ALL ON FUNCTION postrider.with_current_counts(e postrider.event) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.without_gaps(queue text, unhandled int8multirange) FROM PUBLIC;

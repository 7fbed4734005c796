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

CREATE FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
begin
  if $2 is null then
    perform "postrider".refuse('PR002', 'body', 'body: is missing beside content_type', null, $4);
  elsif $1 is distinct from '{}' then
    perform "postrider".refuse('PR002', 'data', 'data: an event has data or a body, not both', null, $4);
  end if;
  perform "postrider".check_text('content_type', $3, 255, $4);
  if $3 !~ '^[^/]+/[^/]+$' then
    perform "postrider".refuse('PR002', 'content_type',
      format('content_type: %s is no media type such as image/png', to_json($3)), null, $4);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_element(event jsonb, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  odd text;
begin
  if jsonb_typeof(event) <> 'object' then
    perform "postrider".refuse('PR002', 'events',
      format('is a JSON %s, an object is needed', jsonb_typeof(event)), null, batch_position);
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
      format('%s: is a JSON %s, a text is needed', odd, jsonb_typeof(event -> odd)), null, batch_position);
  end if;
  if event ->> 'id' !~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
    perform "postrider".refuse('PR002', 'id', format('id: %s is no UUID', event -> 'id'), null, batch_position);
  end if;
  if event ->> 'body' ~* '[^0-9a-f]' or length(event ->> 'body') % 2 = 1 then
    perform "postrider".refuse('PR002', 'body', 'body: is not in base 16', null, batch_position);
  end if;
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
      format('headers: is a JSON %s, an object of texts is needed', jsonb_typeof(headers)),
      null, batch_position);
  end if;
  if octet_length(headers::text) > 8192 then
    perform "postrider".refuse('PR002', 'headers',
      format('headers: take %s bytes together, at most 8192 fit', octet_length(headers::text)),
      null, batch_position);
  end if;
  for header in select h.key as name, h.value from jsonb_each(headers) h loop
    if header.name !~ '^[A-Za-z0-9!#$%&''*+.^_`|~-]{1,128}$' then
      perform "postrider".refuse('PR002', 'headers',
        format('headers: %s is no header name', to_json(header.name)), null, batch_position);
    end if;
    if lower(header.name) = 'content-type' or lower(header.name) ~ '^(postrider-|webhook-|ce-)' then
      perform "postrider".refuse('PR002', 'headers', format('headers: %s is reserved', header.name),
        'Names that begin with postrider-, webhook- or ce-, and content-type, are set by Postrider.',
        batch_position);
    end if;
    if jsonb_typeof(header.value) <> 'string'
       or (header.value #>> '{}') ~ '[\u0001-\u001f\u007f-\u009f]' then
      perform "postrider".refuse('PR002', 'headers',
        format('headers: the value of %s is no text without control characters', header.name),
        null, batch_position);
    end if;
  end loop;
end
$_$;

CREATE FUNCTION postrider.check_id_time(id uuid, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  made_at timestamptz;
begin
  if $1::text !~ '^.{14}7.{4}[89ab]' then
    return;
  end if;
  made_at := to_timestamp(('x' || left(replace($1::text, '-', ''), 12))::bit(48)::bigint / 1000.0);
  if made_at < clock_timestamp() - (select s.idempotency_window from "postrider".setting s)
     or made_at > clock_timestamp() + interval '1 day' then
    perform "postrider".refuse('PR002', 'id',
      format('id: %s is a UUIDv7 of %s', $1, to_char(made_at at time zone 'UTC', 'YYYY-MM-DD')),
      'Consumers tell by it how old an event is. Use a new one, or a UUID of another version.', $2);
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
      format('is a JSON %s, an object is needed', jsonb_typeof(job)), null, batch_position);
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
      format('%s: is a JSON %s', odd, jsonb_typeof(job -> odd)), null, batch_position);
  end if;
end
$$;

CREATE FUNCTION postrider.check_size(bytes integer, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $_$
declare
  bytes_max integer;
begin
  select s.data_bytes_max into bytes_max from "postrider".setting s;
  if $1 > bytes_max then
    perform "postrider".refuse('PR003', 'data',
      format('data: is %s bytes long, at most %s fit', $1, bytes_max),
      'Put large content elsewhere and record where it is, or raise the setting data_bytes_max.', $2);
  end if;
end
$_$;

CREATE FUNCTION postrider.check_span(field text, span interval, batch_position integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if span < interval '0' or span > interval '366 days' then
    perform "postrider".refuse('PR002', field, format('%s: %s is out of range, 0 to a year', field, span),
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
      format('%s: is %s bytes long, at most %s fit', field, octet_length(value), bytes_max),
      null, batch_position);
  elsif value ~ '[\u0001-\u001f\u007f-\u009f]' then
    perform "postrider".refuse('PR002', field,
      field || ': holds a control character (line break, tab or such)', null, batch_position);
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
      format('type: %s is no dotted name of letters, digits, _ and -', to_json(check_undeclared.type)),
      null, batch_position);
  end if;
  if check_undeclared.type ~ '^postrider(\.|$)' then
    perform "postrider".refuse('PR002', 'type',
      format('type: %s is reserved: postrider. names are Postrider''s own', check_undeclared.type),
      null, batch_position);
  end if;
  if not (select s.undeclared_types from "postrider".setting s) then
    nearest := "postrider".nearest_types(check_undeclared.type);
    perform "postrider".refuse('PR001', 'type',
      format('type: %s is not declared', check_undeclared.type),
      case when nearest is not null then 'Declared and alike: ' || nearest || '.'
           when exists (select from "postrider".event_type)
             then 'No declared type is alike: see `postrider types list`.'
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
  end if;
  select format('data: %s must %s', case r ->> 'at' when '' then 'it' else r ->> 'at' end, r ->> 'must')
    into problem
    from jsonb_array_elements(declared.rules || coalesce(declared.texts, '[]')) r
    where case when r ? 'length' then not "postrider".texts_fit($2, jsonb_build_array(r))
      else jsonb_path_match($2, ('strict ' || (r ->> 'path'))::jsonpath, '{}', true) end
    limit 1;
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
      format('%s: the column %s is of type %s, which names nothing', field, to_json(name), part.type),
      'Use numbers, texts, dates, times, UUIDs, enums, addresses or booleans.');
  end if;
end
$$;

CREATE FUNCTION postrider.check_watch_template(relation regclass, template text, field text) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  if regexp_replace(template, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform "postrider".refuse('PR002', field,
      format('%s: %s has a brace without its pair', field, to_json(template)),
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
      'Only tables that this database keeps are watched.');
  elsif class.relnamespace in ('"postrider"'::regnamespace, 'pg_catalog'::regnamespace) then
    perform "postrider".refuse('PR002', 'table', format('table: %s is not yours to watch', relation),
      'Watch the tables of an application.');
  elsif "postrider".watch_key(relation) = '{}' then
    perform "postrider".refuse('PR002', 'table', format('table: %s has no primary key', relation),
      format('An event says which row it is about; run: alter table %s add primary key (...)', relation));
  end if;
end
$$;

CREATE FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) RETURNS jsonb
    LANGUAGE plpgsql
    AS $_$
declare
  bytes integer := coalesce(octet_length($7), octet_length($3::text));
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
  end if;
  if bytes is null then
    perform "postrider".refuse('PR002', 'data', 'data: is missing',
      'JSON null is written ''null''::jsonb.', $9);
  elsif bytes > 1024 then
    perform "postrider".check_size(bytes, $9);
  end if;
  -- A trace alone, as most headers are.
  if $6::text ~ '^{"traceparent": "[0-9a-f-]{55}"}$' is false then
    perform "postrider".check_headers($6, $9);
  end if;
  return case when $7 is null then $3 end;
end
$_$;

CREATE FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) RETURNS boolean
    LANGUAGE plpgsql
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
    -- It was forgotten between the two statements, so the id is free again.
  end loop;
  if known = $2 then
    return false;
  end if;
  perform "postrider".refuse('PR004', 'id', format('id: %s was recorded before with other content', $1),
    'An id stands for one event; use a new id for a new event.', batch_position);
end
$_$;

CREATE FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$
declare
  holder "postrider".unique_key%rowtype;
  found_state text;
  was_locked boolean;
begin
  loop
    was_locked := 'running' = any(states);
    insert into "postrider".unique_key as u (hash, job_id, enqueued_at, looked_at)
      values ($1, $2, $5, $5) on conflict do nothing;
    if found then
      return null;
    end if;
    select u.* into holder from "postrider".unique_key u where u.hash = $1;
    -- It may have been forgotten between the two statements: then the key is free again.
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
          (select h.state::text from "postrider".job_history h where h.id = holder.job_id limit 1))
        into found_state;
      -- It was put back after we looked for it: look again, and lock it.
      continue when found_state = 'pending' and not was_locked;
      if found_state = any(states) then
        return holder.job_id;
      end if;
    end if;
    update "postrider".unique_key u
      set job_id = $2, enqueued_at = $5, looked_at = $5
      where u.hash = $1 and u.job_id = holder.job_id;
    if found then
      return null;
    end if;
  end loop;
end
$_$;

CREATE FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb DEFAULT NULL::jsonb) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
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

CREATE FUNCTION postrider.drop_event_day(day date, pinned_max integer) RETURNS TABLE(result text, pinned bigint)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '50ms'
    AS $$
declare
  events regclass;
  fanouts regclass;
  lower_bound timestamptz := day::timestamptz;
  upper_bound timestamptz := (day + 1)::timestamptz;
  first_seq bigint;
  last_seq bigint;
  held bigint;
begin
  -- A look before any lock is taken: a day that cannot go costs nobody anything.
  select count(*) into held from "postrider".pinned_events(lower_bound, upper_bound);
  if held > pinned_max then
    return query select 'pinned', held;
    return;
  end if;
  begin
    perform pg_advisory_xact_lock(-4414737433923350903);
    create temporary table postrider_pinned on commit drop as
      select * from "postrider".pinned_events(lower_bound, upper_bound);
    -- The parents alone: every writer holds them, and a partition that somebody vacuums or
    -- analyses is none of this day's business.
    lock table only "postrider".event, only "postrider".fanout in access exclusive mode;
  exception when lock_not_available then
    return query select 'busy', held;
    return;
  end;
  events := to_regclass(format('%s.%I', '"postrider"', 'event_' || to_char(day, 'YYYYMMDD')));
  fanouts := to_regclass(format('%s.%I', '"postrider"', 'fanout_' || to_char(day, 'YYYYMMDD')));
  if events is not null then
    -- What was still being recorded at the look is committed now, or was rolled back.
    execute format('select min(seq), max(seq) from %s', events) into first_seq, last_seq;
    insert into pg_temp.postrider_pinned
      (select o.seq, o.occurred_at from "postrider".owed o where o.seq between first_seq and last_seq
         and o.occurred_at >= lower_bound and o.occurred_at < upper_bound
       union
       select f.seq, f.occurred_at from "postrider".fanout_failure f
         where f.seq between first_seq and last_seq
         and f.occurred_at >= lower_bound and f.occurred_at < upper_bound)
      except select p.seq, p.occurred_at from pg_temp.postrider_pinned p;
    select count(*) into held from pg_temp.postrider_pinned;
    if held > pinned_max then
      drop table pg_temp.postrider_pinned;
      return query select 'pinned', held;
      return;
    end if;
    execute format('create temporary table postrider_kept on commit drop as
      select e.* from %s e join pg_temp.postrider_pinned p using (seq, occurred_at)', events);
    execute format('drop table %s', events);
    insert into "postrider".event select * from pg_temp.postrider_kept;
    drop table pg_temp.postrider_kept;
  end if;
  if fanouts is not null then
    execute format('create temporary table postrider_kept on commit drop as
      select f.* from %s f join pg_temp.postrider_pinned p using (seq, occurred_at)', fanouts);
    execute format('drop table %s', fanouts);
    insert into "postrider".fanout select * from pg_temp.postrider_kept;
    drop table pg_temp.postrider_kept;
  elsif events is not null then
    -- The day's fan-outs fell into the net.
    delete from "postrider".fanout_default f
    where f.occurred_at >= lower_bound and f.occurred_at < upper_bound
      and not exists (select from pg_temp.postrider_pinned p where p.seq = f.seq);
  end if;
  drop table pg_temp.postrider_pinned;
  return query select case when coalesce(events, fanouts) is null then 'gone' else 'dropped' end, held;
end
$$;

CREATE FUNCTION postrider.drop_history_day(parent text, day date) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET lock_timeout TO '50ms'
    AS $$
begin
  if parent not in ('job_completed', 'job_discarded', 'job_attempt') then
    perform "postrider".refuse('PR002', 'parent', format('parent: %s has no history', parent));
  end if;
  -- One at a time: a table that goes while somebody else drops it is an error of the catalog.
  if not pg_try_advisory_xact_lock(hashtextextended('"postrider"' || parent || day, 11)) then
    return 'busy';
  end if;
  execute format('drop table if exists %s.%I', '"postrider"', parent || '_' || to_char(day, 'YYYYMMDD'));
  return 'dropped';
exception when lock_not_available then
  return 'busy';
end
$$;

CREATE FUNCTION postrider.enqueue(kind text, arguments jsonb DEFAULT '{}'::jsonb, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, delay interval DEFAULT NULL::interval, priority text DEFAULT NULL::text, max_attempts integer DEFAULT NULL::integer, tenant text DEFAULT ''::text, key text DEFAULT NULL::text, unique_by text[] DEFAULT NULL::text[], unique_states text[] DEFAULT '{pending}'::text[], unique_for interval DEFAULT NULL::interval, debounce interval DEFAULT NULL::interval, debounce_max interval DEFAULT NULL::interval, batch_position integer DEFAULT NULL::integer, OUT job_id bigint, OUT result text) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  found_kind record;
  standing bigint;
  at timestamptz := clock_timestamp();
  due timestamptz;
  lane bigint;
begin
  select s.id, s.priority, s.max_attempts, s.lane_by, s.lane_on_failure into found_kind from "postrider".subscription s
    where s.name = $1 and s.source = 'enqueue' and s.deleted_at is null;
  if not found then
    perform "postrider".refuse_kind($1, $14);
  end if;
  if $2 is null then
    perform "postrider".refuse('PR002', 'arguments', 'arguments: are missing',
      'A job without arguments has {}.', $14);
  elsif octet_length($2::text) > 1024
    and octet_length($2::text) > (select s.data_bytes_max from "postrider".setting s) then
    perform "postrider".refuse('PR003', 'arguments', format('arguments: are %s bytes long, at most %s fit',
      octet_length($2::text), (select s.data_bytes_max from "postrider".setting s)),
      'Put large content elsewhere and enqueue where it is.', $14);
  end if;
  if $7 is null or $7 <> '' then
    perform "postrider".check_text('tenant', $7, 255, $14);
  end if;
  if $8 is not null then
    perform "postrider".check_text('key', $8, 1024, $14);
  end if;
  if num_nonnulls($3, $4, $12) > 1 then
    perform "postrider".refuse('PR002', 'run_at', 'run_at: only one of run_at, delay and debounce is possible',
      null, $14);
  end if;
  perform "postrider".check_span('delay', $4, $14);
  perform "postrider".check_span('unique_for', $11, $14);
  perform "postrider".check_span('debounce', $12, $14);
  perform "postrider".check_span('debounce_max', $13, $14);
  due := coalesce($3, at + coalesce($4, $12, interval '0'));
  if not due between at - interval '100 years' and at + interval '100 years' then
    perform "postrider".refuse('PR002', 'run_at', 'run_at: is more than a hundred years away', null, $14);
  end if;
  if $5 is not null and $5 not in ('high', 'normal', 'low', 'bulk') then
    perform "postrider".refuse('PR002', 'priority',
      format('priority: %s is none of high, normal, low, bulk', to_json($5)), null, $14);
  end if;
  if $6 not between 1 and 1000 then
    perform "postrider".refuse('PR002', 'max_attempts', 'max_attempts: is out of range, 1 to 1000', null, $14);
  end if;
  if $9 is null and num_nonnulls($11, $12, $13) > 0 or $12 is null and $13 is not null then
    perform "postrider".refuse('PR002', 'unique_by',
      'unique_by: is missing beside unique_for or debounce, or debounce beside debounce_max', null, $14);
  end if;
  if $9 is not null and ($10 is null or array_position($10, null) is not null or not $10 <@
      '{pending,running,completed,discarded,cancelled}'::text[] or cardinality($10) = 0) then
    perform "postrider".refuse('PR002', 'unique_states',
      'unique_states: are some of pending, running, completed, discarded, cancelled', null, $14);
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
    -- Debounced: the latest arguments, and a new wait, though not beyond the longest one, if there is one.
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
  lane := "postrider".lane_of(found_kind.id, found_kind.lane_by, $7, $8);
  insert into "postrider".job (id, due_at, created_at, subscription_id, origin, priority, tenant,
      extra_attempts, arguments, key, lane_id, place)
    values (enqueue.job_id, due, at, found_kind.id, 'enqueue',
      coalesce(array_position('{high,normal,low,bulk}'::text[], $5)::smallint, found_kind.priority),
      $7, coalesce($6 - found_kind.max_attempts, 0), $2, $8, lane,
      -- In order is as they were enqueued.
      case when found_kind.lane_on_failure is not null then enqueue.job_id end);
  if lane is not null then
    insert into "postrider".lane_call (subscription_id, lane_id, due_at) values (found_kind.id, lane, due);
  end if;
  -- The doorbell, as in `record`: silent unless a relay sleeps. What is due later is found by looking.
  if due <= at and current_setting('postrider.wake', true) is distinct from 'off'
     and not pg_try_advisory_xact_lock_shared(-4398839489680313256)
     and pg_notification_queue_usage() < 0.5 then
    perform pg_notify('postrider_c99f30b6553dbaf5', 'enqueued');
  end if;
end
$_$;

CREATE FUNCTION postrider.enqueue_many(jobs jsonb) RETURNS TABLE(batch_place integer, job_id bigint, result text)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  job jsonb;
begin
  if jsonb_typeof(jobs) is distinct from 'array' then
    perform "postrider".refuse('PR002', 'jobs', 'jobs: an array of objects is needed');
  end if;
  if jsonb_array_length(jobs) > 10000 then
    perform "postrider".refuse('PR002', 'jobs',
      format('jobs: %s in one batch, at most 10000 fit', jsonb_array_length(jobs)));
  end if;
  batch_place := 0;
  for job in select value from jsonb_array_elements(jobs) loop
    batch_place := batch_place + 1;
    perform "postrider".check_job(job, -batch_place);
    select e.job_id, e.result into enqueue_many.job_id, enqueue_many.result
    from "postrider".enqueue(job ->> 'kind', coalesce(job -> 'arguments', '{}'),
      (job ->> 'run_at')::timestamptz, (job ->> 'delay')::interval, job ->> 'priority',
      (job ->> 'max_attempts')::integer, coalesce(job ->> 'tenant', ''), job ->> 'key',
      "postrider".texts_of(job -> 'unique_by'),
      coalesce("postrider".texts_of(job -> 'unique_states'), '{pending}'),
      (job ->> 'unique_for')::interval, (job ->> 'debounce')::interval,
      (job ->> 'debounce_max')::interval, -batch_place) e;
    return next;
  end loop;
end
$$;

CREATE FUNCTION postrider.event_id(occurred_at timestamp with time zone) RETURNS uuid
    LANGUAGE sql
    AS $$
  select ('0' || to_hex(floor(date_part('epoch', occurred_at) * 1000)::bigint) || '7'
    || substr(gen_random_uuid()::text, 16))::uuid
$$;

CREATE FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) RETURNS text
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    AS $$
declare
  first jsonb;
begin
  first := jsonb_path_query_first_tz(event, filter);
  return case when first is null or first in ('false', 'null') then 'no' end;
exception when data_exception or program_limit_exceeded or feature_not_supported then
  return 'filter: ' || sqlerrm;
end
$$;

CREATE FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone DEFAULT NULL::timestamp with time zone, replay text DEFAULT NULL::text) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  if $2 is null or $2 !~ '\S' then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'Without its id nobody knows whether an event was applied before.');
  elsif $2 !~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
    perform "postrider".refuse('PR002', 'event_id', format('event_id: %s is no UUID',
      to_json(case when length($2) > 60 then left($2, 60) || '…' else $2 end)));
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
      'consumer: a name of 1 to 128 letters, digits, ., _ and - is needed');
  elsif $2 is null then
    perform "postrider".refuse('PR002', 'event_id', 'event_id: is empty',
      'Without its id nobody knows whether an event was applied before.');
  elsif octet_length($4) > 128 or $4 = '' then
    perform "postrider".refuse('PR002', 'replay', 'replay: a name of 1 to 128 bytes is needed');
  end if;
  day := "postrider".inbox_day($2, $3);
  insert into "postrider".inbox as i (day, id, consumer, replay) values (day, $2, $1, coalesce($4, ''))
    on conflict do nothing;
  is_first := found;
  -- Only now: the insert holds off whoever forgets days, and who was faster has raised the floor before.
  if day - date '1970-01-01' < (select f.last_value from "postrider".inbox_floor f) then
    perform "postrider".refuse('PR009', 'event_id',
      format('event_id: the event %s is of %s, and the inbox has forgotten that day', $1, day),
      'Nobody knows whether it was applied before: a person must decide. See inbox_retention.');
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
  -- Alone, so that the floor never goes back.
  begin
    execute format('lock table %s.inbox_default in share update exclusive mode', '"postrider"');
  exception when lock_not_available then
    return 'busy';
  end;
  select greatest((at - s.inbox_retention)::date, date '1970-01-01' + f.last_value::integer)
    into first_day from "postrider".setting s, "postrider".inbox_floor f;
  -- It holds at once and for everybody, also if what follows is rolled back.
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
      when undefined_table then null; -- somebody else was faster
    end;
  end loop;
  delete from "postrider".inbox_default i where i.ctid = any(array(
    select o.ctid from "postrider".inbox_default o where o.day < first_day limit rows_max));
  get diagnostics gone = row_count;
  return case when gone = rows_max then 'more' else result end;
end
$$;

CREATE FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) RETURNS date
    LANGUAGE plpgsql STABLE
    AS $_$
declare
  digits text := replace($1::text, '-', '');
  day date;
begin
  if digits ~ '^(0{32}|f{32})$' then
    perform "postrider".refuse('PR002', 'event_id', format('event_id: %s stands for no event', $1));
  elsif digits ~ '^.{12}7.{3}[89ab]' then
    day := date '1970-01-01' + (('x' || left(digits, 12))::bit(48)::bigint / 86400000)::integer;
  elsif $2 is null or not isfinite($2) then
    perform "postrider".refuse('PR002', 'occurred_at',
      format('occurred_at: is missing, and the id %s is no UUIDv7, which would tell', $1),
      'Pass the time of the event (`time` in a CloudEvent), not that of its arrival.');
  else
    day := ($2 at time zone 'UTC')::date;
  end if;
  if day > (clock_timestamp() at time zone 'UTC')::date + 1 then
    perform "postrider".refuse('PR002', 'event_id',
      format('event_id: the event %s is of %s, which is still to come', $1, day),
      'Is the clock right, of this database and of the one that recorded it?');
  end if;
  return day;
end
$_$;

CREATE FUNCTION postrider.is_name(value text, bytes_max integer) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
  select $1 ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length($1) <= $2
$_$;

CREATE FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  select case lane_by
    when 'key' then hashtextextended(coalesce(key, ''), hashtextextended(tenant, subscription_id))
    when 'tenant' then hashtextextended(tenant, subscription_id)
    when 'subscription' then subscription_id end
$$;

CREATE FUNCTION postrider.lock_key(key text, tenant text DEFAULT ''::text) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
begin
  perform pg_advisory_xact_lock(hashtextextended($1, hashtextextended($2, 7)));
  return $1;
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
  lower_bound timestamptz := day::timestamptz;
  upper_bound timestamptz := (day + 1)::timestamptz;
  in_range text := format('%I >= %L and %I < %L', column_name, lower_bound, column_name, upper_bound);
  look text := format('select exists (select from %s.%I where %s)',
    '"postrider"', parent || '_default', in_range);
  rows_move boolean;
  rows_came boolean;
begin
  if to_regclass(format('%s.%I', '"postrider"', child)) is not null then
    return false;
  end if;
  execute format('create table %1$s.%2$I (like %1$s.%3$I including defaults including constraints)',
    '"postrider"', child, parent);
  -- Of two processes one waits here, before either holds what the other needs.
  execute format('lock table %s.%I in share update exclusive mode',
    '"postrider"', parent || '_default');
  execute look into rows_move;
  if rows_move then
    execute format('lock table only %s.%I in access exclusive mode', '"postrider"', parent);
  end if;
  execute format('lock table %s.%I in access exclusive mode', '"postrider"', parent || '_default');
  execute look into rows_came;
  if rows_came and not rows_move then
    raise lock_not_available using message = 'rows fell into the net meanwhile: come again';
  end if;
  execute format('with moved as (delete from %1$s.%2$I where %3$s returning *)
                  insert into %1$s.%4$I select * from moved',
    '"postrider"', parent || '_default', in_range, child);
  execute format('alter table %1$s.%2$I attach partition %1$s.%3$I for values from (%4$L) to (%5$L)',
    '"postrider"', parent, child, lower_bound, upper_bound);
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
  part record;
begin
  for part in
    select p.parent, p.column_name, (at::date + n) as day
    from (values ('event', 'occurred_at'), ('fanout', 'occurred_at'), ('job_completed', 'finished_at'),
                 ('job_discarded', 'finished_at'), ('job_attempt', 'finished_at'),
                 ('inbox', 'day')) p(parent, column_name),
         generate_series(0, days_ahead) n
    order by 3
  loop
    begin
      made := made + "postrider".make_partition(part.parent, part.column_name, part.day)::integer;
    exception
      when lock_not_available or deadlock_detected or duplicate_table or duplicate_object
        or unique_violation then null;
    end;
  end loop;
  return made;
end
$$;

CREATE FUNCTION postrider.nearest_kinds(wanted text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  -- Only errors call this: shares of pairs of letters, as for types.
  select string_agg(near.name, ', ' order by near.shared desc, near.name)
  from (
    select s.name, count(*)::float / greatest(length(s.name), length(wanted)) as shared
    from "postrider".subscription s
    join lateral (
      select distinct lower(substr(s.name, i, 2)) as piece
      from generate_series(1, greatest(length(s.name) - 1, 1)) i
    ) theirs on true
    where s.source = 'enqueue' and s.deleted_at is null and theirs.piece in (
      select lower(substr(wanted, i, 2)) from generate_series(1, greatest(length(wanted) - 1, 1)) i)
    group by s.name
    having count(*)::float / greatest(length(s.name), length(wanted)) > 0.3
    order by shared desc, s.name
    limit 3
  ) near
$$;

CREATE FUNCTION postrider.nearest_types(wanted text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
  -- Only errors call this: shares of pairs of letters, so that two that changed places cost little.
  select string_agg(near.type, ', ' order by near.shared desc, near.type)
  from (
    select t.type, count(*)::float / greatest(length(t.type), length(wanted)) as shared
    from "postrider".event_type t
    join lateral (
      select distinct lower(substr(t.type, i, 2)) as piece from generate_series(1, greatest(length(t.type) - 1, 1)) i
    ) theirs on true
    where theirs.piece in (
      select lower(substr(wanted, i, 2)) from generate_series(1, greatest(length(wanted) - 1, 1)) i)
    group by t.type
    having count(*)::float / greatest(length(t.type), length(wanted)) > 0.3
    order by shared desc, t.type
    limit 3
  ) near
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
    -- An id that tells its time, as `record` makes them.
    values (seq, occurred_at, encode(set_bit(set_bit(
        overlay(uuid_send(gen_random_uuid()) placing
          substring(int8send(floor(extract(epoch from occurred_at) * 1000)::bigint) from 3)
          from 1 for 6),
        52, 1), 53, 1), 'hex')::uuid, $3, $1, $2, $2, $4);
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);
end
$_$;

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
$$;

CREATE FUNCTION postrider.record(type text, subject text, data jsonb DEFAULT '{}'::jsonb, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, headers jsonb DEFAULT NULL::jsonb, id uuid DEFAULT NULL::uuid, body bytea DEFAULT NULL::bytea, content_type text DEFAULT NULL::text, batch_position integer DEFAULT NULL::integer) RETURNS uuid
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
declare
  event_id uuid;
  seq bigint;
  occurred_at timestamptz;
begin
  -- What most events are passes in one expression: each further one costs every event. The limit of
  -- `data` is never set below 1024 bytes.
  if ("postrider".is_name($2, 1024) and octet_length($3::text) <= 1024 and not starts_with($1, 'postrider.')
      and $4 is null and $5 = '' and $6 is null and $8 is null and $9 is null) is not true then
    data := "postrider".checked_data($1, $2, $3, $4, $5, $6, $8, $9, $10);
    headers := nullif($6, '{}');
  end if;

  -- The transaction id first, the sequence second: the relay's floor relies on this order.
  seq := case when pg_current_xact_id() is not null then nextval('"postrider".event_seq') end;
  occurred_at := clock_timestamp();
  if $7 is null then
    event_id := "postrider".event_id(occurred_at);
  -- The trace is no part of the content: whoever repeats a request does it in a span of its own.
  elsif "postrider".claim_record_key($7,
      sha256(convert_to(jsonb_build_array($1, $2, $3, encode($8, 'base64'), $9, coalesce($4, $2), $5,
        nullif($6 - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8')),
      seq, occurred_at, $10) then
    event_id := $7;
  else
    return $7;
  end if;

  -- The type is looked up in the statement that needs it: one of its own costs more than the index.
  insert into "postrider".event as e
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    select seq, occurred_at, event_id, $5, t.type, $2, coalesce($4, $2), $3, $8, $9, $6
    from "postrider".event_type t where t.type = $1
      and (t.rules is null or "postrider".data_fit($3, t.broken, t.texts));
  if not found then
    perform "postrider".check_unfit($1, $3, $10);
    insert into "postrider".event as e
        (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
      values (seq, occurred_at, event_id, $5, $1, $2, coalesce($4, $2), $3, $8, $9, $6);
  end if;
  insert into "postrider".owed as o (seq, occurred_at) values (seq, occurred_at);

  -- The doorbell. Every writer takes the bell's lock in share mode; that fails only while a relay
  -- sleeps or is about to, and only then a notification is sent. A notification queue that is half
  -- full is left alone: the relay's sweep finds the event.
  if not pg_try_advisory_xact_lock_shared(-4398839489680313256) then
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5 then
      perform pg_notify('postrider_c99f30b6553dbaf5', 'owed');
    end if;
  end if;
  return event_id;
end
$_$;

CREATE FUNCTION postrider.record_many(events jsonb) RETURNS uuid[]
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
declare
  ids uuid[] := '{}';
  event jsonb;
  place integer := 0;
begin
  if jsonb_typeof(events) is distinct from 'array' then
    perform "postrider".refuse('PR002', 'events', 'events: an array of objects is needed');
  end if;
  if jsonb_array_length(events) > 10000 then
    perform "postrider".refuse('PR002', 'events',
      format('events: %s in one batch, at most 10000 fit', jsonb_array_length(events)));
  end if;
  for event in select value from jsonb_array_elements(events) loop
    place := place + 1;
    perform "postrider".check_element(event, place);
    ids := ids || "postrider".record(
      event ->> 'type', event ->> 'subject', coalesce(event -> 'data', '{}'), event ->> 'key',
      coalesce(event ->> 'tenant', ''), nullif(event -> 'headers', 'null'),
      (event ->> 'id')::uuid, decode(event ->> 'body', 'hex'), event ->> 'content_type', place);
  end loop;
  return ids;
end
$$;

CREATE FUNCTION postrider.refuse(code text, field text, problem text, hint text DEFAULT NULL::text, batch_position integer DEFAULT NULL::integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
  -- The places of jobs are counted below zero.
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
  if exists (select from "postrider".subscription s where s.name = $1 and s.deleted_at is null) then
    perform "postrider".refuse('PR007', 'kind', format('kind: %s is a subscription to events', $1),
      'Jobs of a subscription are made by the relay; declare a kind of another name.',
      batch_position);
  end if;
  nearest := "postrider".nearest_kinds(kind);
  perform "postrider".refuse('PR007', 'kind', format('kind: %s is not declared', kind),
    case when nearest is not null then 'Declared and alike: ' || nearest || '.'
         else 'Kinds are declared by the programs that handle them, and by `postrider jobs declare`.'
    end, batch_position);
end
$_$;

CREATE FUNCTION postrider.rewatch(relation text, change text DEFAULT NULL::text) RETURNS integer
    LANGUAGE plpgsql
    AS $$
declare
  watched regclass := relation;
  taken jsonb := "postrider".watch_take_off(watched);
begin
  if change is not null then
    execute change;
  end if;
  return "postrider".watch_put_on(watched, taken);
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
  -- A statement of its own sees what was committed by now.
  return seen = (select r.version from "postrider".routing r);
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

CREATE FUNCTION postrider.unique_hash(kind_id integer, tenant text, arguments jsonb, unique_by text[], batch_position integer) RETURNS bytea
    LANGUAGE plpgsql
    AS $$
declare
  chosen jsonb;
  odd text;
begin
  if array_position(unique_by, null) is not null or cardinality(unique_by) > 20 then
    perform "postrider".refuse('PR002', 'unique_by', 'unique_by: at most 20 names of arguments are possible',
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
        'Name arguments of the top level; {*} stands for all, {} for none: one of the kind.',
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

CREATE FUNCTION postrider.watch(relation regclass, type text, subject text, columns text[] DEFAULT NULL::text[], include text DEFAULT 'none'::text, key text DEFAULT NULL::text, tenant text DEFAULT ''::text, named_only boolean DEFAULT false) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET client_min_messages TO 'warning'
    AS $_$
declare
  w "postrider".watch;
begin
  lock table "postrider".watch in share row exclusive mode;
  w := "postrider".watch_row($1, $2, $3, $4, $5, $6, $7, $8);
  perform "postrider".watch_put(w, relation);
  return w.id;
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
      if octet_length(data::text) > 1024 and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'UPDATE' then
      subject := format('stock:%s', new.id);
      data := jsonb_build_object('op', 'updated', 'key', jsonb_build_object('id'::text, to_jsonb(new.id)), 'changed', array_remove(array[case when pg_catalog.record_image_ne(row(old.amount), row(new.amount)) then 'amount'::text end, case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then 'id'::text end], null), 'old', jsonb_build_object('amount'::text, to_jsonb(old.amount)), 'new', jsonb_build_object('amount'::text, to_jsonb(new.amount)))
        || case when pg_catalog.record_image_ne(row(old.id), row(new.id)) then jsonb_build_object('old_key', jsonb_build_object('id'::text, to_jsonb(old.id))) else '{}' end;
      if octet_length(data::text) > 1024 and "postrider".watch_is_large(data) then
        data := null;
      end if;
    elsif tg_op = 'DELETE' then
      subject := format('stock:%s', old.id);
      data := jsonb_build_object('op', 'deleted', 'key', jsonb_build_object('id'::text, to_jsonb(old.id)), 'old', jsonb_build_object('amount'::text, to_jsonb(old.amount)));
      if octet_length(data::text) > 1024 and "postrider".watch_is_large(data) then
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
  names := "postrider".watch_names(w, relation);
  perform "postrider".watch_mend(w, relation, names);
  for e in
    select v.* from (values (1, true), (2, false)) a(place, whole)
    cross join lateral "postrider".watch_event(w, relation, names, op, a.whole) v order by a.place
  loop
    begin
      execute format('select %s, %s, %s, %s from (select ($1).*) old, lateral (select ($2).*) new',
        e.subject, e.key, e.tenant, e.data) into subject, key, tenant, data using old, new;
      exit when not "postrider".watch_is_large(data);
    exception when others then
      raise log 'the watch % of % leaves values out: %', watch_id, relation, sqlerrm;
    end;
  end loop;
  subject := coalesce(subject, relation::text);
  data := coalesce(data, jsonb_build_object('op', op, 'values_left_out', true));
end
$_$;

SET default_tablespace = '';

SET default_table_access_method = heap;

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
    -- No tenant is meant by a truncation, rather than one without a name.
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
    AS $$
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
    branch := branch || format(E'      if octet_length(data::text) > 1024 and %s.watch_is_large(data) then\n'
      '        data := null;\n      end if;\n', '"postrider"');
  end if;
  return branch;
end
$$;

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
  -- For each row, before, update. Partitions have copies of the triggers above them, which count where a
  -- partition is watched alone.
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
      'Name the columns that it is computed from, or make it a stored one.');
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
    AS $$
begin
  execute format('drop function if exists %s() cascade', "postrider".watch_function(watch_id));
  delete from "postrider".watch w where w.id = watch_id;
  return found;
end
$$;

CREATE FUNCTION postrider.watch_event(w postrider.watch, relation regclass, names jsonb, op text, whole boolean, OUT subject text, OUT key text, OUT tenant text, OUT data text) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
  -- What identifies the row is told under the names that the key's columns had when it was watched.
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
  select octet_length(data::text) > s.data_bytes_max from "postrider".setting s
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
  if (select p.prosrc from pg_proc p where p.oid = to_regprocedure("postrider".watch_function(w.id) || '()'))
      is distinct from "postrider".watch_body(w, relation, names)
    and pg_try_advisory_xact_lock(hashtextextended("postrider".watch_function(w.id), 0)) then
    execute "postrider".watch_make(w, relation, names);
  end if;
exception when others then
  raise log 'the watch % of % cannot be mended: %', w.id, relation, sqlerrm;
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
  -- Tables that were renamed are told by their triggers; their names may be taken by now.
  update "postrider".watch k set schema_name = n.nspname, table_name = c.relname
    from "postrider".watch o cross join lateral "postrider".watch_table(o.id) t(id)
    join pg_class c on c.oid = t.id join pg_namespace n on n.oid = c.relnamespace
    where o.id = k.id and (k.schema_name, k.table_name) <> (n.nspname::text, c.relname::text);
  -- The row stays, since a file may have made it.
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
      -- What came since may change rows without a word.
      w.named_only and "postrider".watch_changers(relation) is null), relation);
  end loop;
  return jsonb_array_length(taken);
end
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
      format('include: %s is none of none, new, old, both', coalesce(to_json($5)::text, 'null')));
  end if;
  if $4 is null then
    select array_agg(a.attname::text order by a.attnum) into columns from pg_attribute a
      -- A column that is computed when it is read is not in the rows that triggers see.
      where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attgenerated <> 'v';
  elsif cardinality($4) = 0 then
    perform "postrider".refuse('PR002', 'columns', 'columns: name no column',
      'Leave them out to watch all columns.');
  end if;
  if $8 and "postrider".watch_changers(relation) is not null then
    perform "postrider".refuse('PR002', 'named_only',
      format('named_only: the table %s has triggers that may change columns which no statement names: %s',
        relation, "postrider".watch_changers(relation)), 'Leave it out, or drop them.');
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
      -- Two schemas of Postrider may watch one table. A trigger's name has room for 63 bytes: of a long
      -- schema's name it has the beginning and a hash.
      format('%s_watch_%s', case when octet_length(s.nspname::text) <= 30 then s.nspname::text
        else left(s.nspname::text, 5) || '_'
          || left(encode(sha256(convert_to(s.nspname::text, 'UTF8')), 'hex'), 8) end, w.id) as trigger,
      w.columns || "postrider".watch_key(relation) as watched,
      case when w.named_only then (select ' of ' || string_agg(distinct format('%I', n), ', ')
        from unnest(w.columns || "postrider".watch_key(relation)) n) else '' end as named
    from pg_namespace s join pg_roles r on r.oid = s.nspowner
    where s.oid = '"postrider"'::regnamespace
  )
  select array(select format('drop function %s cascade', function) where to_regprocedure(function) is not null)
    || array[
      "postrider".watch_make(w, relation, (select jsonb_object_agg(b, b) from unnest(w.bound) b)),
      format('revoke all on function %s from public', function),
      format('alter function %s owner to %I', function, owner)]
    || array(
      select format('create trigger %I after %s on %s for each %s execute function %s',
        trigger || '_' || t.name, t.event, tree.id::regclass, t.scope, function)
      from tree cross join (values
        (1, 'rows', 'insert or delete', 'row'),
        (2, 'update', 'update' || named, format('row when (%s%s)', "postrider".watch_differs(watched),
          -- Never true: it binds the columns that only a template reads.
          (select string_agg(format(' or num_nulls(new.%I) < 0', b), '') from unnest(w.bound) b
           where b <> all (watched)))),
        (3, 'truncate', 'truncate', 'statement')
      ) t(place, name, event, scope)
      where tree.id = relation or t.name <> 'truncate'
      order by tree.id <> relation, tree.id, t.place)
  from names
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
  -- Numbers below this one belong to PostgreSQL itself. Composite types may hold somebody's own.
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

CREATE TABLE postrider.event_20261221 (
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

CREATE TABLE postrider.event_20261222 (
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

CREATE TABLE postrider.event_20261223 (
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

CREATE TABLE postrider.event_20261224 (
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

CREATE TABLE postrider.event_20261225 (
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

CREATE TABLE postrider.fanout_20261221 (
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

CREATE TABLE postrider.fanout_20261222 (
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

CREATE TABLE postrider.fanout_20261223 (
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

CREATE TABLE postrider.fanout_20261224 (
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

CREATE TABLE postrider.fanout_20261225 (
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
    CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE postrider.inbox (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
)
PARTITION BY RANGE (day);

CREATE TABLE postrider.inbox_20261221 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261222 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261223 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261224 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

CREATE TABLE postrider.inbox_20261225 (
    day date NOT NULL,
    id uuid NOT NULL,
    consumer postrider.inbox_consumer NOT NULL,
    replay postrider.inbox_replay NOT NULL
);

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

CREATE TABLE postrider.job_attempt_20261221 (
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

CREATE TABLE postrider.job_attempt_20261222 (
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

CREATE TABLE postrider.job_attempt_20261223 (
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

CREATE TABLE postrider.job_attempt_20261224 (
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

CREATE TABLE postrider.job_attempt_20261225 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);

CREATE TABLE postrider.job_completed_20261221 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261222 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261223 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261224 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_completed_20261225 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
)
PARTITION BY RANGE (finished_at);

CREATE TABLE postrider.job_discarded_20261221 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261222 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261223 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261224 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

CREATE TABLE postrider.job_discarded_20261225 (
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
    CONSTRAINT a_completed_job_was_started CHECK (((state <> 'completed'::postrider.job_state) OR (started_at IS NOT NULL))),
    CONSTRAINT a_discarded_job_has_a_reason CHECK (((state <> 'discarded'::postrider.job_state) OR (last_error IS NOT NULL))),
    CONSTRAINT history_holds_final_states CHECK ((state = ANY (ARRAY['completed'::postrider.job_state, 'discarded'::postrider.job_state, 'cancelled'::postrider.job_state]))),
    CONSTRAINT only_completed_jobs_have_output CHECK (((output IS NULL) OR (state = 'completed'::postrider.job_state)))
);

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

CREATE TABLE postrider.request_key (
    hash bytea NOT NULL,
    request bytea NOT NULL,
    made bigint,
    at timestamp with time zone NOT NULL,
    result text,
    CONSTRAINT request_hashes_are_sha256 CHECK (((octet_length(hash) = 32) AND (octet_length(request) = 32))),
    CONSTRAINT result_is_known CHECK ((result = ANY (ARRAY['inserted'::text, 'exists'::text, 'replaced'::text])))
);

CREATE TABLE postrider.route (
    type text NOT NULL COLLATE pg_catalog."C",
    subscription_id integer NOT NULL
);

CREATE TABLE postrider.routing (
    only_row boolean DEFAULT true NOT NULL,
    version bigint DEFAULT 1 NOT NULL,
    batch_max integer DEFAULT 10000 NOT NULL,
    CONSTRAINT batch_is_positive CHECK (((batch_max >= 1) AND (batch_max <= 10000))),
    CONSTRAINT there_is_one_row CHECK (only_row)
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
    CONSTRAINT a_kind_filters_nothing CHECK (((source <> 'enqueue'::text) OR ((filter IS NULL) AND (tenant IS NULL) AND (NOT coalesces)))),
    CONSTRAINT a_rate_is_whole CHECK ((((lane_rate_jobs IS NULL) = (lane_rate_per_ms IS NULL)) AND ((lane_rate_jobs IS NULL) OR (lane_by IS NOT NULL)) AND ((lane_rate_jobs >= 1) AND (lane_rate_jobs <= 1000000)) AND ((lane_rate_per_ms >= 1) AND (lane_rate_per_ms <= 86400000)))),
    CONSTRAINT attempts_are_bounded CHECK (((max_attempts >= 1) AND (max_attempts <= 1000))),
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

CREATE TABLE public.stock (
    id integer NOT NULL,
    place text,
    amount integer
);

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261221 FOR VALUES FROM ('2026-12-21 00:00:00+00') TO ('2026-12-22 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261222 FOR VALUES FROM ('2026-12-22 00:00:00+00') TO ('2026-12-23 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261223 FOR VALUES FROM ('2026-12-23 00:00:00+00') TO ('2026-12-24 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261224 FOR VALUES FROM ('2026-12-24 00:00:00+00') TO ('2026-12-25 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.event ATTACH PARTITION postrider.event_default DEFAULT;

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261221 FOR VALUES FROM ('2026-12-21 00:00:00+00') TO ('2026-12-22 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261222 FOR VALUES FROM ('2026-12-22 00:00:00+00') TO ('2026-12-23 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261223 FOR VALUES FROM ('2026-12-23 00:00:00+00') TO ('2026-12-24 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261224 FOR VALUES FROM ('2026-12-24 00:00:00+00') TO ('2026-12-25 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.fanout ATTACH PARTITION postrider.fanout_default DEFAULT;

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261221 FOR VALUES FROM ('2026-12-21') TO ('2026-12-22');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261222 FOR VALUES FROM ('2026-12-22') TO ('2026-12-23');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261223 FOR VALUES FROM ('2026-12-23') TO ('2026-12-24');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261224 FOR VALUES FROM ('2026-12-24') TO ('2026-12-25');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261225 FOR VALUES FROM ('2026-12-25') TO ('2026-12-26');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261226 FOR VALUES FROM ('2026-12-26') TO ('2026-12-27');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261227 FOR VALUES FROM ('2026-12-27') TO ('2026-12-28');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_20261228 FOR VALUES FROM ('2026-12-28') TO ('2026-12-29');

ALTER TABLE ONLY postrider.inbox ATTACH PARTITION postrider.inbox_default DEFAULT;

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261221 FOR VALUES FROM ('2026-12-21 00:00:00+00') TO ('2026-12-22 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261222 FOR VALUES FROM ('2026-12-22 00:00:00+00') TO ('2026-12-23 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261223 FOR VALUES FROM ('2026-12-23 00:00:00+00') TO ('2026-12-24 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261224 FOR VALUES FROM ('2026-12-24 00:00:00+00') TO ('2026-12-25 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_attempt ATTACH PARTITION postrider.job_attempt_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_completed FOR VALUES IN ('completed');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261221 FOR VALUES FROM ('2026-12-21 00:00:00+00') TO ('2026-12-22 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261222 FOR VALUES FROM ('2026-12-22 00:00:00+00') TO ('2026-12-23 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261223 FOR VALUES FROM ('2026-12-23 00:00:00+00') TO ('2026-12-24 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261224 FOR VALUES FROM ('2026-12-24 00:00:00+00') TO ('2026-12-25 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_completed ATTACH PARTITION postrider.job_completed_default DEFAULT;

ALTER TABLE ONLY postrider.job_history ATTACH PARTITION postrider.job_discarded FOR VALUES IN ('discarded', 'cancelled');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261221 FOR VALUES FROM ('2026-12-21 00:00:00+00') TO ('2026-12-22 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261222 FOR VALUES FROM ('2026-12-22 00:00:00+00') TO ('2026-12-23 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261223 FOR VALUES FROM ('2026-12-23 00:00:00+00') TO ('2026-12-24 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261224 FOR VALUES FROM ('2026-12-24 00:00:00+00') TO ('2026-12-25 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');

ALTER TABLE ONLY postrider.job_discarded ATTACH PARTITION postrider.job_discarded_default DEFAULT;

ALTER TABLE ONLY postrider.job ALTER COLUMN id SET DEFAULT nextval('postrider.job_id_seq'::regclass);

INSERT INTO postrider.access_key VALUES
	(true, '\x2eeb271d51d34a5b9a94993e39eb1047434d2a2127634c61ada475a48962569bbfe8b417ec4e40ea912874aace3c0818');

INSERT INTO postrider.access_token OVERRIDING SYSTEM VALUE VALUES
	(1, 'reader', 'viewer', '\x83f90aa111efc217a4c077198dcb5ca8804063c54606d00064651cd4909afb94', '2026-12-21 13:40:30.431671+00', '2036-12-18 13:40:30.431671+00', NULL, NULL),
	(2, 'gone', 'admin', '\xa24122bc72e40996c2d547be6dfdef0b07c030ba8617008c5466ae88d43282e9', '2026-12-21 13:40:30.535583+00', '2027-03-21 13:40:30.535583+00', '2026-12-21 13:40:30.659062+00', NULL);

INSERT INTO postrider.alert OVERRIDING SYSTEM VALUE VALUES
	(1, 'discarded_jobs', 'ledger', '{"jobs": 1, "more": false}', '2026-12-21 13:39:48.125639+00', '2026-12-21 13:40:19.585752+00', NULL, NULL);

INSERT INTO postrider.applied VALUES
	('kept', 'subscriptions', 'applied', 12, NULL, NULL, NULL, '2026-12-21 13:40:30.323899+00');

INSERT INTO postrider.audit OVERRIDING SYSTEM VALUE VALUES
	(1, '2026-12-21 13:39:41.779066+00', 'root', 'cli', 'type.declare', 'type/order.placed'),
	(2, '2026-12-21 13:39:41.899517+00', 'root', 'cli', 'type.declare', 'type/order.note'),
	(3, '2026-12-21 13:39:42.00719+00', 'root', 'cli', 'type.declare', 'type/stock.changed'),
	(4, '2026-12-21 13:39:42.108791+00', 'root', 'cli', 'type.declare', 'type/payment.made'),
	(5, '2026-12-21 13:39:42.198682+00', 'root', 'cli', 'change', ''),
	(6, '2026-12-21 13:39:42.223374+00', 'root', 'cli', 'endpoint.create', 'endpoint/1'),
	(7, '2026-12-21 13:39:42.330147+00', 'root', 'cli', 'endpoint.create', 'endpoint/2'),
	(8, '2026-12-21 13:39:42.480915+00', 'root', 'cli', 'endpoint.create', 'endpoint/3'),
	(9, '2026-12-21 13:39:42.586743+00', 'root', 'cli', 'endpoint.rotate', 'endpoint/1'),
	(10, '2026-12-21 13:39:42.720457+00', 'root', 'cli', 'endpoint.disable', 'endpoint/3'),
	(11, '2026-12-21 13:39:42.854841+00', 'root', 'cli', 'subscription.create', 'subscription/mail'),
	(12, '2026-12-21 13:39:43.014059+00', 'root', 'cli', 'subscription.create', 'subscription/slow'),
	(13, '2026-12-21 13:39:43.16548+00', 'root', 'cli', 'subscription.pause', 'subscription/slow'),
	(14, '2026-12-21 13:39:43.318741+00', 'root', 'cli', 'subscription.create', 'subscription/ledger'),
	(15, '2026-12-21 13:39:43.441609+00', 'root', 'cli', 'subscription.create', 'subscription/wall'),
	(16, '2026-12-21 13:39:43.594927+00', 'root', 'cli', 'subscription.create', 'subscription/fair'),
	(17, '2026-12-21 13:39:43.726079+00', 'root', 'cli', 'subscription.create', 'subscription/fetch'),
	(18, '2026-12-21 13:39:43.842616+00', 'root', 'cli', 'subscription.create', 'subscription/odd'),
	(19, '2026-12-21 13:39:43.991152+00', 'root', 'cli', 'subscription.create', 'subscription/out'),
	(20, '2026-12-21 13:39:44.112228+00', 'root', 'cli', 'subscription.pause', 'subscription/out'),
	(21, '2026-12-21 13:39:44.256396+00', 'root', 'cli', 'kind.declare', 'subscription/report.build'),
	(22, '2026-12-21 13:39:44.362757+00', 'root', 'cli', 'change', ''),
	(23, '2026-12-21 13:39:44.464683+00', 'root', 'cli', 'periodic.declare', 'periodic/nightly'),
	(24, '2026-12-21 13:39:44.572352+00', 'root', 'cli', 'periodic.declare', 'periodic/paused'),
	(25, '2026-12-21 13:39:44.66372+00', 'root', 'cli', 'periodic.pause', 'periodic/paused'),
	(26, '2026-12-21 13:39:45.141918+00', 'root', 'cli', 'job.cancel', 'job/3'),
	(27, '2026-12-21 13:39:45.621022+00', 'root', 'cli', 'change', ''),
	(28, '2026-12-21 13:40:30.30447+00', 'root', 'cli', 'change', ''),
	(29, '2026-12-21 13:40:30.433257+00', 'root', 'cli', 'token.create', 'reader'),
	(30, '2026-12-21 13:40:30.536946+00', 'root', 'cli', 'token.create', 'gone'),
	(31, '2026-12-21 13:40:30.660755+00', 'root', 'cli', 'token.revoke', 'gone');

INSERT INTO postrider.endpoint VALUES
	(1, '', 'http://127.0.0.1:18787/', 'good', '{order.*}', NULL, NULL, NULL, 'standard', '{authorization}', 'f860c484', '\x029a7a4d4f2e4854939be1e5f0a8eedc58a59a7d2a0eac9879139b370d871f7ff9356ba1bbe7c590ab85820ac0ae61b14471f37fea2c1b264120a6c1658097747841fb266a86e2bd2a30c85a787a8ff6d6f3', '{}', 1, NULL, NULL, '2026-12-21 13:39:42.226261+00', NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, false, NULL),
	(3, 'acme', 'http://127.0.0.1:18787/acme', '', '{stock.*}', NULL, NULL, NULL, 'structured', '{}', NULL, NULL, '{}', 1, 10, 1000, '2026-12-21 13:39:42.459108+00', NULL, '2026-12-21 13:39:42.706581+00', 'by a person', NULL, NULL, NULL, 0, 0, false, NULL),
	(2, '', 'http://127.0.0.1:18788/', 'failing', '{order.*}', NULL, NULL, NULL, 'standard', '{}', NULL, NULL, '{}', 1, NULL, NULL, '2026-12-21 13:39:42.320446+00', NULL, NULL, NULL, '2026-12-21 13:39:46.477249+00', '2026-12-21 13:39:47.236177+00', 'the receiver answered 500', 5, 0, false, NULL);

INSERT INTO postrider.endpoint_glob VALUES
	('', 'order.*', 1),
	('', 'order.*', 2),
	('acme', 'stock.*', 3);

INSERT INTO postrider.endpoint_secret VALUES
	(2, 2, 'f860c484', '\xf871b662784795bc27b0e88774614317647f61c5d1096ee74b1ad2a17e63f22b3134920dc3b0c74c7148066f8e3de75850b64f92940ff3e9d6173ca19a347afbab9472e1d66f17aed3ed9a00575c83cb7beac9ddc4b917535c551da08e6c97a6330ef7839d0b33285e42b328e41aeb951c7993fa43707b628e6a20baf4fe7777b78d8f1ca8', 'whpk_c4VgSnLyZh4ZZ25a0xgx0h8IJXZhSSBxSMn39dYk8GQ=', '2026-12-21 13:39:42.320446+00', NULL),
	(3, 3, 'f860c484', '\x5e408fa693a898624f761590bca2d6e3bd8d6080bda81fcea0ee0d37591c3a2478fa9f4055791b981ab8d2254b0cc3880cc6658828d22547bba3ca35404f8b508118fe321a6cf68b91367c5405764cc148887729090fdcfe4344', NULL, '2026-12-21 13:39:42.459108+00', NULL),
	(1, 1, 'f860c484', '\x56f7cb567d16daa3aecb8782aee36a027b9a809d9259f82b2e2be1ab171856c5f35a3988664fa84d94014e73708d4e57f7af2b142bc9e73664576d53351820ae3f9e2f0589d439ba3c84451954704f930ee78c29c9ebd7130a29', NULL, '2026-12-21 13:39:42.226261+00', '2026-12-22 13:39:42.583283+00'),
	(4, 1, 'f860c484', '\xeb0d9778e7bae6d18e636a2d556881f5c060d54182a6c8867ad938978e471fb771ed78c5ed6a078d41467a471b9a48e20acb4a70aedef4b8550e0868effdc06971dd65b10da894b3e2939ea248c9f19259715e67682812a7b2fa', NULL, '2026-12-21 13:39:42.583283+00', NULL);

INSERT INTO postrider.endpoint_type VALUES
	('order.note', 'order.*'),
	('order.placed', 'order.*'),
	('stock.changed', 'stock.*');

INSERT INTO postrider.event_20261221 VALUES
	(1, '2026-12-21 13:39:42.715621+00', '01a298d4-57fb-7d26-abb4-5848feafa848', 'acme', 'postrider.endpoint.disabled', 'endpoint:3', 'endpoint:3', '{"url": "http://127.0.0.1:18787/acme", "reason": "by a person", "endpoint_id": 3, "failing_since": null}', NULL, NULL, NULL),
	(2, '2026-12-21 13:39:45.748798+00', '01a298d4-63d4-7464-b06a-565d81a686fc', '', 'order.placed', 'order:1', 'order:1', '{"amount": 1.10}', NULL, NULL, NULL),
	(3, '2026-12-21 13:39:45.916102+00', '01a298d4-647c-7ebf-ba13-cedf9aaeed28', '', 'order.placed', 'order:2', 'order:2', '{"amount": 2.10}', NULL, NULL, NULL),
	(4, '2026-12-21 13:39:46.183259+00', '01a298d4-6587-75c9-a79e-019c798aa42f', '', 'order.placed', 'order:3', 'order:3', '{"amount": 3.10}', NULL, NULL, NULL),
	(5, '2026-12-21 13:39:46.416832+00', '01a298d4-6670-7c22-8b82-bb8228d23dc7', '', 'order.placed', 'order:big', 'order:big', '{"amount": 123456789012345678901234567890.123}', NULL, NULL, '{"trace": "abc"}'),
	(6, '2026-12-21 13:39:46.704614+00', '7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '', 'order.placed', 'order:own', 'order:own', '{"own": true}', NULL, NULL, NULL),
	(7, '2026-12-21 13:39:47.015313+00', '01a298d4-68c7-7c9e-8240-29cca6cf2579', '', 'payment.made', 'account:1', 'account:1', '{"amount": 1}', NULL, NULL, NULL),
	(8, '2026-12-21 13:39:47.202869+00', '01a298d4-6982-7be2-8cbc-0cb42050f855', '', 'payment.made', 'account:1', 'account:1', '{"amount": 2}', NULL, NULL, NULL),
	(9, '2026-12-21 13:39:47.380434+00', '01a298d4-6a34-79b9-8485-d5e44a825ffd', 'acme', 'order.note', 'note:ü', 'note:ü', '{"text": "Grüße, 世界 🎉"}', NULL, NULL, NULL),
	(10, '2026-12-21 13:39:47.675654+00', '01a298d4-6b5b-7f4d-b15d-9674da40121c', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "created", "key": {"id": 1}, "new": {"amount": 5}}', NULL, NULL, NULL),
	(11, '2026-12-21 13:39:47.68492+00', '01a298d4-6b64-7cdb-870f-0a5dc896a0e8', '', 'stock.changed', 'stock:2', 'stock:2', '{"op": "created", "key": {"id": 2}, "new": {"amount": 6}}', NULL, NULL, NULL),
	(12, '2026-12-21 13:39:47.687727+00', '01a298d4-6b67-7643-afb8-da9ba5d879c2', '', 'stock.changed', 'stock:1', 'stock:1', '{"op": "updated", "key": {"id": 1}, "new": {"amount": 7}, "old": {"amount": 5}, "changed": ["amount"]}', NULL, NULL, NULL),
	(13, '2026-12-21 13:39:47.994475+00', '01a298d4-6c9a-7ef9-8d09-0430ba656bf1', '', 'order.placed', 'order:bytes', 'order:bytes', NULL, '\x00ff', 'image/png', NULL),
	(15, '2026-12-21 13:40:29.673138+00', '01a298d5-0f69-765e-a092-43ada0560c59', '', 'order.placed', 'owed:1', 'owed:1', '{"amount": 1}', NULL, NULL, NULL),
	(16, '2026-12-21 13:40:29.72987+00', '01a298d5-0fa1-7940-a758-c048ce15db05', '', 'order.placed', 'owed:2', 'owed:2', '{"amount": 2}', NULL, NULL, NULL);

INSERT INTO postrider.event_type VALUES
	('order.placed', 'An order was placed.', 'external', 1, '2026-12-21 13:39:41.770124+00', NULL, 'enforce', NULL, NULL, NULL),
	('order.note', '', 'internal', 1, '2026-12-21 13:39:41.881109+00', NULL, 'enforce', NULL, NULL, NULL),
	('stock.changed', '', 'external', 1, '2026-12-21 13:39:41.990806+00', NULL, 'enforce', NULL, NULL, NULL),
	('payment.made', '', 'external', 1, '2026-12-21 13:39:42.099049+00', '{"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number", "minimum": 0}}}', 'enforce', 'strict ((($."amount" < 0 || !($."amount".type() == "number")) || $.type() == "object" && (exists ($."amount")) is unknown) || !($.type() == "object"))', NULL, '[{"at": "/amount", "must": "be at least 0", "path": "$.\"amount\" < 0"}, {"at": "/amount", "must": "be number", "path": "!($.\"amount\".type() == \"number\")"}, {"at": "", "must": "have amount", "path": "$.type() == \"object\" && ((exists($.\"amount\")) is unknown)"}, {"at": "", "must": "be object", "path": "!($.type() == \"object\")"}]'),
	('postrider.endpoint.disabled', 'An endpoint gets no webhooks any more.', 'internal', 1, '2026-12-21 13:39:42.209649+00', NULL, 'enforce', NULL, NULL, NULL),
	('postrider.endpoint.failing', 'An endpoint fails and will be disabled.', 'internal', 1, '2026-12-21 13:39:42.210014+00', NULL, 'enforce', NULL, NULL, NULL);

INSERT INTO postrider.fanout_20261221 VALUES
	(1, '2026-12-21 13:39:42.715621+00', '2026-12-21 13:39:46.178598+00', 15, false, '{}', '{}', NULL),
	(4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:46.178598+00', 15, false, '{8,3,4,1}', '{18,17,15,14}', NULL),
	(3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.178598+00', 15, false, '{8,3,4,1}', '{13,12,10,9}', NULL),
	(2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.178598+00', 15, false, '{8,3,4,1}', '{8,7,5,4}', NULL),
	(5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.459923+00', 15, false, '{8,3,9,4,1}', '{29,28,27,26,25}', NULL),
	(6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:46.735065+00', 15, false, '{8,3,4,1}', '{36,35,33,32}', NULL),
	(7, '2026-12-21 13:39:47.015313+00', '2026-12-21 13:39:47.033933+00', 15, false, '{5,6,1}', '{41,40,39}', NULL),
	(8, '2026-12-21 13:39:47.202869+00', '2026-12-21 13:39:47.264064+00', 15, false, '{5,6,1}', '{44,43,42}', NULL),
	(9, '2026-12-21 13:39:47.380434+00', '2026-12-21 13:39:47.421475+00', 15, false, '{3}', '{46}', NULL),
	(11, '2026-12-21 13:39:47.68492+00', '2026-12-21 13:39:47.689528+00', 15, false, '{7,10,1}', '{52,51,50}', NULL),
	(12, '2026-12-21 13:39:47.687727+00', '2026-12-21 13:39:47.689528+00', 15, false, '{7,10,1}', '{55,54,53}', NULL),
	(10, '2026-12-21 13:39:47.675654+00', '2026-12-21 13:39:47.689528+00', 15, false, '{7,10,1}', '{49,48,47}', NULL),
	(13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.000774+00', 15, false, '{8,3,4,1}', '{60,59,57,56}', NULL);

INSERT INTO postrider.fanout_failure VALUES
	(14, '2026-12-21 13:39:56.596553+00', '', '', 5, NULL, '2026-12-21 13:40:28.129743+00', 'an owed event has no row in event: its partition was dropped or its row deleted by hand', false, NULL);

INSERT INTO postrider.function_set VALUES
	(true, 14, '"postrider"');

INSERT INTO postrider.inbox_20261221 VALUES
	('2026-12-21', '01a298d4-63d4-7464-b06a-565d81a686fc', 'shop', '');

INSERT INTO postrider.job VALUES
	(1, NULL, NULL, '2026-12-21 13:39:44.767455+00', NULL, NULL, '2026-12-21 13:39:44.767455+00', NULL, 11, 0, 0, 'pending', 'enqueue', 2, '', NULL, '{"month": 1}', NULL, NULL, NULL, NULL),
	(2, NULL, NULL, '2027-01-20 13:39:44.880429+00', NULL, NULL, '2026-12-21 13:39:44.880429+00', NULL, 11, 0, 0, 'pending', 'enqueue', 3, '', NULL, '{"month": 2}', NULL, NULL, NULL, NULL),
	(5, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(8, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(10, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(12, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(13, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(15, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(17, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(18, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:46.178598+00', NULL, NULL, '2026-12-21 13:39:46.178598+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(31, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:51.670149+00', NULL, NULL, '2026-12-21 13:39:46.556592+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver answered 500', NULL, '2', NULL, -893114180038061095, NULL),
	(20, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:51.896767+00', NULL, NULL, '2026-12-21 13:39:46.262409+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver answered 500', NULL, '2', NULL, -893114180038061095, NULL),
	(26, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.459923+00', NULL, NULL, '2026-12-21 13:39:46.459923+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(27, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.459923+00', NULL, NULL, '2026-12-21 13:39:46.459923+00', NULL, 9, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(28, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.459923+00', NULL, NULL, '2026-12-21 13:39:46.459923+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(29, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.459923+00', NULL, NULL, '2026-12-21 13:39:46.459923+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(22, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:51.541138+00', NULL, NULL, '2026-12-21 13:39:46.262409+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver answered 500', NULL, '2', NULL, -893114180038061095, NULL),
	(24, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:52.341296+00', NULL, NULL, '2026-12-21 13:39:46.262409+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver answered 500', NULL, '2', NULL, -893114180038061095, NULL),
	(38, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:51.871787+00', NULL, NULL, '2026-12-21 13:39:46.818026+00', NULL, 2, 1, 0, 'pending', 'fanout', 2, '', 'the receiver answered 500', NULL, '2', NULL, -893114180038061095, NULL),
	(46, 9, '2026-12-21 13:39:47.380434+00', '2026-12-21 13:39:47.421475+00', NULL, NULL, '2026-12-21 13:39:47.421475+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, 'acme', NULL, NULL, NULL, NULL, NULL, NULL),
	(62, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.006063+00', NULL, NULL, '2026-12-21 13:39:48.006063+00', NULL, 2, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, '2', NULL, -893114180038061095, NULL),
	(7, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.178598+00', 21, '2026-12-21 13:40:28.961934+00', '2026-12-21 13:39:46.178598+00', NULL, 3, 1, 0, 'running', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(33, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:46.735065+00', NULL, NULL, '2026-12-21 13:39:46.735065+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(35, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:46.735065+00', NULL, NULL, '2026-12-21 13:39:46.735065+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(36, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:46.735065+00', NULL, NULL, '2026-12-21 13:39:46.735065+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(43, 8, '2026-12-21 13:39:47.202869+00', '2026-12-21 13:39:47.264064+00', NULL, NULL, '2026-12-21 13:39:47.264064+00', NULL, 6, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 4081552632875656381, 8),
	(44, 8, '2026-12-21 13:39:47.202869+00', '2026-12-21 13:39:47.264064+00', NULL, NULL, '2026-12-21 13:39:47.264064+00', NULL, 5, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 1961102698550752178, 8),
	(48, 10, '2026-12-21 13:39:47.675654+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(51, 11, '2026-12-21 13:39:47.68492+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(54, 12, '2026-12-21 13:39:47.687727+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 10, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(49, 10, '2026-12-21 13:39:47.675654+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL),
	(52, 11, '2026-12-21 13:39:47.68492+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL),
	(55, 12, '2026-12-21 13:39:47.687727+00', '2026-12-21 13:39:47.689528+00', NULL, NULL, '2026-12-21 13:39:47.689528+00', NULL, 7, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, 2755504096093790112, NULL),
	(57, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.000774+00', NULL, NULL, '2026-12-21 13:39:48.000774+00', NULL, 4, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(59, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.000774+00', NULL, NULL, '2026-12-21 13:39:48.000774+00', NULL, 3, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(60, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.000774+00', NULL, NULL, '2026-12-21 13:39:48.000774+00', NULL, 8, 0, 0, 'pending', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL, NULL),
	(40, 7, '2026-12-21 13:39:47.015313+00', '2026-12-21 13:39:56.527285+00', NULL, NULL, '2026-12-21 13:39:47.033933+00', NULL, 6, 9, 0, 'pending', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, 4081552632875656381, 7);

INSERT INTO postrider.job_attempt_20261221 VALUES
	(20, 1, '2026-12-21 13:39:46.361923+00', '2026-12-21 13:39:46.501612+00', '761eddae-3a3d-4493-8275-8b1312690500', 'retry', 'the receiver answered 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a298d4-63d4-7464-b06a-565d81a686fc", "webhook-signature": "v1a,gojd35Pmxd0hyGJloz3H0FM/kWMe0KVOqVwrxpKYpwuxYgTVNGWIPkfnFacY7UdltfN/btimsoaZTjtYGBeAAg==", "webhook-timestamp": "1797860386"}, "took_ms": 10, "response": {"date": "Mon, 21 Dec 2026 13:39:46 GMT", "content-length": "0"}}'),
	(22, 1, '2026-12-21 13:39:46.639881+00', '2026-12-21 13:39:46.766019+00', '761eddae-3a3d-4493-8275-8b1312690500', 'retry', 'the receiver answered 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a298d4-647c-7ebf-ba13-cedf9aaeed28", "webhook-signature": "v1a,dWJFgBNGEk/DOUeXknzDkTpbTLMuQcqpA3nwczo7RqAIq2ojHicTgJRTM0wsisZnanAx6Uqttdnb1DFhYSzKCw==", "webhook-timestamp": "1797860386"}, "took_ms": 19, "response": {"date": "Mon, 21 Dec 2026 13:39:46 GMT", "content-length": "0"}}'),
	(24, 1, '2026-12-21 13:39:46.820005+00', '2026-12-21 13:39:46.940121+00', '761eddae-3a3d-4493-8275-8b1312690500', 'retry', 'the receiver answered 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a298d4-6587-75c9-a79e-019c798aa42f", "webhook-signature": "v1a,PETZOJuMPQO3HPL8RUYa7xtc2YjFPGSicNKmBVA6fDOsF01iwdcF/iqqvoxgDDuKpSIG6Gh486AAu2r/PvtfAA==", "webhook-timestamp": "1797860386"}, "took_ms": 26, "response": {"date": "Mon, 21 Dec 2026 13:39:46 GMT", "content-length": "0"}}'),
	(31, 1, '2026-12-21 13:39:47.027746+00', '2026-12-21 13:39:47.124246+00', '761eddae-3a3d-4493-8275-8b1312690500', 'retry', 'the receiver answered 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "01a298d4-6670-7c22-8b82-bb8228d23dc7", "webhook-signature": "v1a,ijEUbTwDrcGCKH792zeZPl0hEAztPsxzIDLYzD0iDOY0JaD5kA4n30sEqDvE7WPRQlCs6A9TDZDQ95zWu7dPBQ==", "webhook-timestamp": "1797860387"}, "took_ms": 5, "response": {"date": "Mon, 21 Dec 2026 13:39:47 GMT", "content-length": "0"}}'),
	(40, 1, '2026-12-21 13:39:47.052769+00', '2026-12-21 13:39:47.146557+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(41, 1, '2026-12-21 13:39:47.102235+00', '2026-12-21 13:39:47.183561+00', '93f108a6-7ef3-47d1-9a3b-a61ef4941697', 'discarded', 'exit code 1', NULL),
	(38, 1, '2026-12-21 13:39:47.163433+00', '2026-12-21 13:39:47.286389+00', '761eddae-3a3d-4493-8275-8b1312690500', 'retry', 'the receiver answered 500', '{"url": "http://127.0.0.1:18788/", "status": 500, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1a,uWG0wkqfH01nmIBYovC+8w/2NelgahixhK2G7u/y/fOXB+KjwnjVtb8GLru6a2VZhsJSMoxPOF+J9J+2LMSeAA==", "webhook-timestamp": "1797860387"}, "took_ms": 12, "response": {"date": "Mon, 21 Dec 2026 13:39:47 GMT", "content-length": "0"}}'),
	(40, 2, '2026-12-21 13:39:48.232608+00', '2026-12-21 13:39:48.253902+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 3, '2026-12-21 13:39:49.357144+00', '2026-12-21 13:39:49.374401+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 4, '2026-12-21 13:39:50.392895+00', '2026-12-21 13:39:50.402229+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 5, '2026-12-21 13:39:51.407077+00', '2026-12-21 13:39:51.420045+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 6, '2026-12-21 13:39:52.446781+00', '2026-12-21 13:39:52.467824+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 7, '2026-12-21 13:39:53.417676+00', '2026-12-21 13:39:53.429128+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 8, '2026-12-21 13:39:54.517349+00', '2026-12-21 13:39:54.532114+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL),
	(40, 9, '2026-12-21 13:39:55.592535+00', '2026-12-21 13:39:55.603789+00', '3fb316c8-3699-46d5-b5f5-c439da464edd', 'retry', 'exit code 1', NULL);

INSERT INTO postrider.job_completed_20261221 VALUES
	(4, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.178598+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(9, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.178598+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(14, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.262409+00', '2026-12-21 13:39:46.178598+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(25, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:46.556592+00', '2026-12-21 13:39:46.556592+00', '2026-12-21 13:39:46.459923+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(19, 2, '2026-12-21 13:39:45.748798+00', '2026-12-21 13:39:46.651735+00', '2026-12-21 13:39:46.361923+00', '2026-12-21 13:39:46.262409+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a298d4-63d4-7464-b06a-565d81a686fc", "webhook-signature": "v1,ALD9Bh1RsBpU9WZpJXaT1pZOOKP5l3lMxRL/yCFda+E= v1,slkbqRr0BXDWKVOPm8AV6bmR+y+TCHGy9TYCDuPwy2U=", "webhook-timestamp": "1797860386"}, "took_ms": 94, "response": {"date": "Mon, 21 Dec 2026 13:39:46 GMT", "content-length": "0"}}', NULL, '1', NULL),
	(32, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:46.818026+00', '2026-12-21 13:39:46.818026+00', '2026-12-21 13:39:46.735065+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(21, 3, '2026-12-21 13:39:45.916102+00', '2026-12-21 13:39:46.893495+00', '2026-12-21 13:39:46.762444+00', '2026-12-21 13:39:46.262409+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a298d4-647c-7ebf-ba13-cedf9aaeed28", "webhook-signature": "v1,4R2zrNVSLYZaozjy6gZNDTnbGKEsi+wdBoaJ3hjyxRo= v1,Kq992uyJTW1yUZHIi6uwxrrLJ0pUyKlupT49S9yl8UY=", "webhook-timestamp": "1797860386"}, "took_ms": 9, "response": {"date": "Mon, 21 Dec 2026 13:39:46 GMT", "content-length": "0"}}', NULL, '1', NULL),
	(23, 4, '2026-12-21 13:39:46.183259+00', '2026-12-21 13:39:47.042108+00', '2026-12-21 13:39:46.939988+00', '2026-12-21 13:39:46.262409+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a298d4-6587-75c9-a79e-019c798aa42f", "webhook-signature": "v1,8DjZTX4kJAwreNU/eVDd40HiSu0O5GyjjjHQoYjGZqo= v1,vOJ0prtIkqiza/n1WOb+wcQcJsZ5VHkqhc4tZuvsBoQ=", "webhook-timestamp": "1797860387"}, "took_ms": 5, "response": {"date": "Mon, 21 Dec 2026 13:39:47 GMT", "content-length": "0"}}', NULL, '1', NULL),
	(39, 7, '2026-12-21 13:39:47.015313+00', '2026-12-21 13:39:47.045941+00', '2026-12-21 13:39:47.045941+00', '2026-12-21 13:39:47.033933+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(30, 5, '2026-12-21 13:39:46.416832+00', '2026-12-21 13:39:47.222792+00', '2026-12-21 13:39:47.088388+00', '2026-12-21 13:39:46.556592+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a298d4-6670-7c22-8b82-bb8228d23dc7", "webhook-signature": "v1,FF6TUTH5FELp3JpVENKrPQqLGRNLG/b2IqibftNVSlc= v1,vmWGi4jAERZx2esjeUiA6NE6w4ZADHn1fPqk2pncAOU=", "webhook-timestamp": "1797860387"}, "took_ms": 8, "response": {"date": "Mon, 21 Dec 2026 13:39:47 GMT", "content-length": "0"}}', NULL, '1', NULL),
	(37, 6, '2026-12-21 13:39:46.704614+00', '2026-12-21 13:39:47.331227+00', '2026-12-21 13:39:47.225934+00', '2026-12-21 13:39:46.818026+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f", "webhook-signature": "v1,2wHcCxtm3I15mNpDNzUGtkea91miPYyxK4QwP2TlX1w= v1,0Iby7WSh3KEYUmBae05uGlXV2NFgq0OPjkccmFaJi8Q=", "webhook-timestamp": "1797860387"}, "took_ms": 10, "response": {"date": "Mon, 21 Dec 2026 13:39:47 GMT", "content-length": "0"}}', NULL, '1', NULL),
	(42, 8, '2026-12-21 13:39:47.202869+00', '2026-12-21 13:39:47.333866+00', '2026-12-21 13:39:47.333866+00', '2026-12-21 13:39:47.264064+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(47, 10, '2026-12-21 13:39:47.675654+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.689528+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(50, 11, '2026-12-21 13:39:47.68492+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.689528+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(53, 12, '2026-12-21 13:39:47.687727+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.707393+00', '2026-12-21 13:39:47.689528+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(56, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.006063+00', '2026-12-21 13:39:48.006063+00', '2026-12-21 13:39:48.000774+00', NULL, 1, 1, 0, 'completed', 'fanout', 2, '', NULL, NULL, NULL, NULL, NULL),
	(61, 13, '2026-12-21 13:39:47.994475+00', '2026-12-21 13:39:48.073926+00', '2026-12-21 13:39:48.038408+00', '2026-12-21 13:39:48.006063+00', '761eddae-3a3d-4493-8275-8b1312690500', 2, 1, 0, 'completed', 'fanout', 2, '', NULL, '{"url": "http://127.0.0.1:18787/", "status": 200, "request": {"webhook-id": "01a298d4-6c9a-7ef9-8d09-0430ba656bf1", "webhook-signature": "v1,osvKof1fiRRY2qQVdL7IJxsR7/gQN3wKiW7+GDHmjXA= v1,0mh4gqYI+GFLgpwMso/O/wpohF8EamWSPuPNDnwdS4w=", "webhook-timestamp": "1797860388"}, "took_ms": 10, "response": {"date": "Mon, 21 Dec 2026 13:39:48 GMT", "content-length": "0"}}', NULL, '1', NULL);

INSERT INTO postrider.job_discarded_20261221 VALUES
	(3, NULL, NULL, '2026-12-21 13:39:45.127071+00', NULL, '2026-12-21 13:39:45.008715+00', NULL, 11, 0, 0, 'cancelled', 'enqueue', 2, '', 'cancelled by a person', NULL, '{"month": 3}', NULL, NULL),
	(41, 7, '2026-12-21 13:39:47.015313+00', '2026-12-21 13:39:47.183561+00', '2026-12-21 13:39:47.102235+00', '2026-12-21 13:39:47.033933+00', '93f108a6-7ef3-47d1-9a3b-a61ef4941697', 5, 1, 0, 'discarded', 'fanout', 2, '', 'exit code 1', NULL, NULL, NULL, NULL);

INSERT INTO postrider.lane VALUES
	(-6943534087222558946, 2, 1, false, false, NULL, NULL, NULL, NULL, NULL, DEFAULT, '{}', NULL, 10, 1000, NULL, NULL, NULL, NULL, 'acme', '3'),
	(1961102698550752178, 5, 5, false, true, '2026-12-21 13:39:47.264064+00', '2026-12-21 13:39:47.183561+00', NULL, NULL, 'infinity', DEFAULT, '{}', NULL, NULL, NULL, 'parked', 'exit code 1', 41, '2026-12-21 13:39:47.183561+00', '', 'account:1'),
	(-893114180038061095, 2, 13, false, false, '2026-12-21 13:39:48.006063+00', '2026-12-21 13:39:47.286389+00', NULL, NULL, '2026-12-21 13:44:47.236177+00', DEFAULT, '{}', NULL, NULL, NULL, 'failing', 'the receiver answered 500', NULL, '2026-12-21 13:39:47.24794+00', '', '2'),
	(4081552632875656381, 6, 38, false, true, '2026-12-21 13:39:56.527285+00', '2026-12-21 13:39:55.603789+00', NULL, NULL, NULL, DEFAULT, '{}', NULL, NULL, NULL, 'blocked', 'exit code 1', 40, '2026-12-21 13:39:47.146557+00', '', 'account:1');

INSERT INTO postrider.lane_call VALUES
	(7, 2755504096093790112, '2026-12-21 13:39:47.689528+00');

INSERT INTO postrider.lease OVERRIDING SYSTEM VALUE VALUES
	(21, '3f2f064a-1db0-49d8-afa7-0464bf3095ee', '{7}', '2026-12-21 13:40:28.961934+00', NULL);

INSERT INTO postrider.migration VALUES
	(1, 'core', '2026-12-21 13:39:39.638868+00'),
	(2, 'application_jobs', '2026-12-21 13:39:39.696538+00'),
	(3, 'watch', '2026-12-21 13:39:39.734895+00'),
	(4, 'alerts', '2026-12-21 13:39:39.794458+00'),
	(5, 'lanes', '2026-12-21 13:39:39.847461+00'),
	(6, 'access', '2026-12-21 13:39:39.957291+00'),
	(7, 'inbox', '2026-12-21 13:39:39.980792+00'),
	(8, 'sink_settings', '2026-12-21 13:39:39.992298+00'),
	(9, 'order', '2026-12-21 13:39:40.014207+00'),
	(10, 'queues', '2026-12-21 13:39:40.064677+00'),
	(11, 'endpoints', '2026-12-21 13:39:40.198816+00'),
	(12, 'watch_renames', '2026-12-21 13:39:40.222065+00'),
	(13, 'type_schemas', '2026-12-21 13:39:40.234206+00'),
	(14, 'consumer_role', '2026-12-21 13:39:40.251154+00'),
	(15, 'hot_tables', '2026-12-21 13:39:40.256556+00'),
	(16, 'event_payload', '2026-12-21 13:39:40.265975+00'),
	(17, 'applied', '2026-12-21 13:39:40.298092+00'),
	(18, 'jobs_in_order', '2026-12-21 13:39:40.30278+00'),
	(19, 'alert_webhook', '2026-12-21 13:39:40.314017+00'),
	(20, 'request_keys', '2026-12-21 13:39:40.336848+00'),
	(21, 'watch_named_only', '2026-12-21 13:39:40.340749+00'),
	(22, 'endpoint_consent', '2026-12-21 13:39:40.347792+00'),
	(23, 'failure_types', '2026-12-21 13:39:40.357328+00'),
	(24, 'runs_in_order', '2026-12-21 13:39:40.365315+00'),
	(25, 'request_results', '2026-12-21 13:39:40.368793+00'),
	(26, 'deliveries_by_event', '2026-12-21 13:39:40.390809+00');

INSERT INTO postrider.owed VALUES
	(15, '2026-12-21 13:40:29.673138+00'),
	(16, '2026-12-21 13:40:29.72987+00');

INSERT INTO postrider.periodic OVERRIDING SYSTEM VALUE VALUES
	(1, 'nightly', 'report.build', '30 2 * * *', 'Europe/Berlin', '{}', NULL, 'once', 100, 1, '2026-12-21 13:39:44.462299+00', NULL, '2026-12-22 01:30:00+00', NULL, NULL, NULL, NULL, NULL),
	(2, 'paused', 'report.build', '@hourly', 'UTC', '{}', NULL, 'once', 100, 1, '2026-12-21 13:39:44.570367+00', '2026-12-21 13:39:44.660492+00', '2026-12-21 14:00:00+00', NULL, NULL, NULL, NULL, NULL);

INSERT INTO postrider.queue VALUES
	('reports', 3, NULL);

INSERT INTO postrider.record_key VALUES
	('7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f', '\xf3ceca5ced5d3ae86273f5f8da20702b1a0e133b85886240ffb88f06c1760ff1', 6, '2026-12-21 13:39:46.704614+00');

INSERT INTO postrider.registration VALUES
	('3fb316c8-3699-46d5-b5f5-c439da464edd', 6, '{payment.*}'),
	('93f108a6-7ef3-47d1-9a3b-a61ef4941697', 5, '{payment.*}'),
	('3f2f064a-1db0-49d8-afa7-0464bf3095ee', 3, '{order.*}');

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
	(true, 16, 1666);

INSERT INTO postrider.sample VALUES
	('2026-12-21 13:39:40+00', 13, 62, 12, 7, 0, NULL, 40),
	('2026-12-21 13:39:50+00', 14, 62, 17, 15, 0, NULL, 37),
	('2026-12-21 13:40:00+00', 14, 62, 17, 15, 0, NULL, 37),
	('2026-12-21 13:40:10+00', 14, 62, 17, 15, 0, NULL, 37);

INSERT INTO postrider.session VALUES
	('761eddae-3a3d-4493-8275-8b1312690500', 'vm:31762', '0.1.0', true, '2026-12-21 13:39:45.901301+00', '2026-12-21 13:40:10.924623+00', '2026-12-21 13:39:56.498782+00', 'stopped'),
	('93f108a6-7ef3-47d1-9a3b-a61ef4941697', 'vm:31763', '0.1.0', true, '2026-12-21 13:39:46.396198+00', '2026-12-21 13:40:06.553482+00', '2026-12-21 13:40:06.949925+00', 'lost'),
	('3fb316c8-3699-46d5-b5f5-c439da464edd', 'vm:31764', '0.1.0', true, '2026-12-21 13:39:46.191511+00', '2026-12-21 13:40:11.302487+00', '2026-12-21 13:40:13.005447+00', 'lost'),
	('88f18923-d577-4108-a05a-003cd07460e7', 'vm:32052', '0.1.0', true, '2026-12-21 13:39:56.962131+00', '2026-12-21 13:40:41.985039+00', '2026-12-21 13:40:28.563527+00', 'stopped'),
	('3f2f064a-1db0-49d8-afa7-0464bf3095ee', 'vm:451', '0.1.0', true, '2026-12-21 13:40:28.836389+00', '2026-12-21 13:40:43.836389+00', NULL, NULL);

INSERT INTO postrider.setting VALUES
	(true, 262144, false, '7 days', '7 days', '24:00:00', '7 days', 1000, 300, 0, 300, 25, 1000, '30 days');

INSERT INTO postrider.subscription OVERRIDING SYSTEM VALUE VALUES
	(1, 'webhook.fanout', '{**}', '{**}', NULL, NULL, 'webhook', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:42.212867+00', 6, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(2, 'webhook.delivery', '{}', '{}', NULL, NULL, 'handler', false, 'webhook', 18, '{"list": {"delays_ms": [5000, 300000, 1800000, 7200000, 18000000, 36000000]}}', 60000, 2, 1, '2026-12-21 13:39:42.215387+00', 6, NULL, NULL, NULL, NULL, 'enqueue', 'key', 1, NULL, NULL, NULL, '{}', NULL),
	(3, 'mail', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:42.838441+00', 7, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(4, 'slow', '{order.placed}', '{order.placed}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:42.996788+00', 8, '2026-12-21 13:39:43.157327+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(5, 'ledger', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:43.287391+00', 9, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'park', NULL, NULL, '{}', NULL),
	(6, 'wall', '{payment.*}', '{payment.*}', NULL, NULL, 'handler', false, 'default', 1, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-21 13:39:43.431022+00', 10, NULL, NULL, NULL, NULL, 'events', 'key', 1, 'block', NULL, NULL, '{}', NULL),
	(7, 'fair', '{stock.*}', '{stock.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:43.573004+00', 11, NULL, NULL, NULL, NULL, 'events', 'tenant', 2, NULL, 100, 1000, '{}', NULL),
	(8, 'fetch', '{order.*}', '{order.*}', NULL, NULL, 'pull', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:43.717141+00', 12, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(9, 'odd', '{order.*}', '{order.*}', NULL, '($."data"."amount" > 100)', 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:43.828182+00', 13, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(10, 'out', '{stock.*}', '{stock.*}', NULL, NULL, 'nats', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:39:43.971397+00', 14, '2026-12-21 13:39:44.104928+00', NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{"url": "sealed:f860c484:DlDlWH9LqBH9HKuzB6GmpfPj+SEV9uLDRFMF5dByBEKeuyK0eZ3YZR8UhgtedRKTlDQUQLID2+068UxF7Y+FLPt4riSw7AM0ew==", "subject": "release.{type}"}', NULL),
	(11, 'report.build', '{}', '{}', NULL, NULL, 'handler', false, 'default', 2, '{"list": {"delays_ms": [1000]}}', 60000, 2, 1, '2026-12-21 13:39:44.246932+00', 15, NULL, NULL, NULL, NULL, 'enqueue', NULL, NULL, NULL, NULL, NULL, '{}', NULL),
	(12, 'applied', '{order.*}', '{order.*}', NULL, NULL, 'handler', false, 'default', 20, '{"exponential": {"max_ms": 21600000, "base_ms": 2000}}', 60000, 2, 1, '2026-12-21 13:40:30.285719+00', 16, NULL, NULL, NULL, NULL, 'events', NULL, NULL, NULL, NULL, NULL, '{}', NULL);

INSERT INTO postrider.unique_key VALUES
	('\x6a7466227bbffb2215b63681fa33d76274ffc8cf46558dad2f502954e40d7370', 1, '2026-12-21 13:39:44.767455+00', '2026-12-21 13:39:44.767455+00');

INSERT INTO postrider.watch OVERRIDING SYSTEM VALUE VALUES
	(1, 'public', 'stock', 'stock.changed', 'stock:{id}', NULL, '', '{amount}', 'both', '2026-12-21 13:39:45.548462+00', '{id,amount}', false);

INSERT INTO public.stock VALUES
	(2, 'b', 6),
	(1, 'a', 7);

SELECT pg_catalog.setval('postrider.access_token_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.alert_id_seq', 4, true);

SELECT pg_catalog.setval('postrider.audit_id_seq', 31, true);

SELECT pg_catalog.setval('postrider.endpoint_id_seq', 4, true);

SELECT pg_catalog.setval('postrider.endpoint_secret_id_seq', 4, true);

SELECT pg_catalog.setval('postrider.event_seq', 16, true);

SELECT pg_catalog.setval('postrider.inbox_floor', 20778, true);

SELECT pg_catalog.setval('postrider.job_id_seq', 62, true);

SELECT pg_catalog.setval('postrider.lease_token_seq', 21, true);

SELECT pg_catalog.setval('postrider.periodic_id_seq', 2, true);

SELECT pg_catalog.setval('postrider.subscription_id_seq', 12, true);

SELECT pg_catalog.setval('postrider.watch_id_seq', 1, false);

ALTER TABLE ONLY postrider.applied
    ADD CONSTRAINT a_file_has_a_name_once PRIMARY KEY (file, section, name);

ALTER TABLE ONLY postrider.job_history
    ADD CONSTRAINT a_finished_job_is_one PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.endpoint_type
    ADD CONSTRAINT a_glob_matches_a_type_once PRIMARY KEY (type, glob);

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

ALTER TABLE ONLY postrider.endpoint_fanout
    ADD CONSTRAINT endpoint_fanout_pkey PRIMARY KEY (job_id);

ALTER TABLE ONLY postrider.endpoint
    ADD CONSTRAINT endpoint_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.endpoint_secret
    ADD CONSTRAINT endpoint_secret_pkey PRIMARY KEY (id);

ALTER TABLE ONLY postrider.event
    ADD CONSTRAINT event_is_one PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261221
    ADD CONSTRAINT event_20261221_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261222
    ADD CONSTRAINT event_20261222_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261223
    ADD CONSTRAINT event_20261223_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261224
    ADD CONSTRAINT event_20261224_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261225
    ADD CONSTRAINT event_20261225_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261226
    ADD CONSTRAINT event_20261226_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261227
    ADD CONSTRAINT event_20261227_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_20261228
    ADD CONSTRAINT event_20261228_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_default
    ADD CONSTRAINT event_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.event_type
    ADD CONSTRAINT event_type_pkey PRIMARY KEY (type);

ALTER TABLE ONLY postrider.fanout_20261221
    ADD CONSTRAINT fanout_20261221_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261222
    ADD CONSTRAINT fanout_20261222_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261223
    ADD CONSTRAINT fanout_20261223_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261224
    ADD CONSTRAINT fanout_20261224_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261225
    ADD CONSTRAINT fanout_20261225_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261226
    ADD CONSTRAINT fanout_20261226_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261227
    ADD CONSTRAINT fanout_20261227_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_20261228
    ADD CONSTRAINT fanout_20261228_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_default
    ADD CONSTRAINT fanout_default_pkey PRIMARY KEY (seq, occurred_at);

ALTER TABLE ONLY postrider.fanout_failure
    ADD CONSTRAINT fanout_failure_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY postrider.function_set
    ADD CONSTRAINT function_set_pkey PRIMARY KEY (only_row);

ALTER TABLE ONLY postrider.inbox_20261221
    ADD CONSTRAINT inbox_20261221_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261222
    ADD CONSTRAINT inbox_20261222_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261223
    ADD CONSTRAINT inbox_20261223_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261224
    ADD CONSTRAINT inbox_20261224_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261225
    ADD CONSTRAINT inbox_20261225_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261226
    ADD CONSTRAINT inbox_20261226_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261227
    ADD CONSTRAINT inbox_20261227_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_20261228
    ADD CONSTRAINT inbox_20261228_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.inbox_default
    ADD CONSTRAINT inbox_default_pkey PRIMARY KEY (consumer, id, replay, day);

ALTER TABLE ONLY postrider.job_completed
    ADD CONSTRAINT job_completed_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261221
    ADD CONSTRAINT job_completed_20261221_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261222
    ADD CONSTRAINT job_completed_20261222_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261223
    ADD CONSTRAINT job_completed_20261223_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261224
    ADD CONSTRAINT job_completed_20261224_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261225
    ADD CONSTRAINT job_completed_20261225_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261226
    ADD CONSTRAINT job_completed_20261226_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261227
    ADD CONSTRAINT job_completed_20261227_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_20261228
    ADD CONSTRAINT job_completed_20261228_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_completed_default
    ADD CONSTRAINT job_completed_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded
    ADD CONSTRAINT job_discarded_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261221
    ADD CONSTRAINT job_discarded_20261221_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261222
    ADD CONSTRAINT job_discarded_20261222_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261223
    ADD CONSTRAINT job_discarded_20261223_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261224
    ADD CONSTRAINT job_discarded_20261224_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261225
    ADD CONSTRAINT job_discarded_20261225_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261226
    ADD CONSTRAINT job_discarded_20261226_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261227
    ADD CONSTRAINT job_discarded_20261227_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_20261228
    ADD CONSTRAINT job_discarded_20261228_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job_discarded_default
    ADD CONSTRAINT job_discarded_default_pkey PRIMARY KEY (id, state, finished_at);

ALTER TABLE ONLY postrider.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);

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

ALTER TABLE ONLY postrider.request_key
    ADD CONSTRAINT request_key_pkey PRIMARY KEY (hash);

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

ALTER TABLE ONLY public.stock
    ADD CONSTRAINT stock_pkey PRIMARY KEY (id);

CREATE INDEX alert_cleared ON postrider.alert USING btree (cleared_at) WHERE (cleared_at IS NOT NULL);

CREATE UNIQUE INDEX alert_is_raised_once ON postrider.alert USING btree (cause, about) WHERE (cleared_at IS NULL);

CREATE INDEX audit_target ON postrider.audit USING btree (target, id);

CREATE INDEX endpoint_failing ON postrider.endpoint USING btree (failing_since) WHERE ((failing_since IS NOT NULL) AND (disabled_at IS NULL));

CREATE INDEX endpoint_given_up ON postrider.endpoint USING btree (disabled_at) WHERE is_given_up;

CREATE INDEX endpoint_glob_of_endpoint ON postrider.endpoint_glob USING btree (endpoint_id);

CREATE INDEX endpoint_of_tenant ON postrider.endpoint USING btree (tenant, id);

CREATE INDEX endpoint_secret_of_endpoint ON postrider.endpoint_secret USING btree (endpoint_id, id);

CREATE INDEX event_by_id ON ONLY postrider.event USING btree (id);

CREATE INDEX event_20261221_id_idx ON postrider.event_20261221 USING btree (id);

CREATE INDEX event_20261222_id_idx ON postrider.event_20261222 USING btree (id);

CREATE INDEX event_20261223_id_idx ON postrider.event_20261223 USING btree (id);

CREATE INDEX event_20261224_id_idx ON postrider.event_20261224 USING btree (id);

CREATE INDEX event_20261225_id_idx ON postrider.event_20261225 USING btree (id);

CREATE INDEX event_20261226_id_idx ON postrider.event_20261226 USING btree (id);

CREATE INDEX event_20261227_id_idx ON postrider.event_20261227 USING btree (id);

CREATE INDEX event_20261228_id_idx ON postrider.event_20261228 USING btree (id);

CREATE INDEX event_default_id_idx ON postrider.event_default USING btree (id);

CREATE INDEX fanout_failure_behind ON postrider.fanout_failure USING btree (tenant, key, seq) WHERE is_behind;

CREATE INDEX fanout_failure_due ON postrider.fanout_failure USING btree (retry_at) WHERE (poisoned_at IS NULL);

CREATE INDEX fanout_failure_of_key ON postrider.fanout_failure USING btree (tenant, key, seq);

CREATE INDEX job_attempt_of_job ON ONLY postrider.job_attempt USING btree (job_id);

CREATE INDEX job_attempt_20261221_job_id_idx ON postrider.job_attempt_20261221 USING btree (job_id);

CREATE INDEX job_attempt_20261222_job_id_idx ON postrider.job_attempt_20261222 USING btree (job_id);

CREATE INDEX job_attempt_20261223_job_id_idx ON postrider.job_attempt_20261223 USING btree (job_id);

CREATE INDEX job_attempt_20261224_job_id_idx ON postrider.job_attempt_20261224 USING btree (job_id);

CREATE INDEX job_attempt_20261225_job_id_idx ON postrider.job_attempt_20261225 USING btree (job_id);

CREATE INDEX job_attempt_20261226_job_id_idx ON postrider.job_attempt_20261226 USING btree (job_id);

CREATE INDEX job_attempt_20261227_job_id_idx ON postrider.job_attempt_20261227 USING btree (job_id);

CREATE INDEX job_attempt_20261228_job_id_idx ON postrider.job_attempt_20261228 USING btree (job_id);

CREATE INDEX job_attempt_default_job_id_idx ON postrider.job_attempt_default USING btree (job_id);

CREATE INDEX job_history_of_endpoint ON ONLY postrider.job_history USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_key_event_seq_idx ON ONLY postrider.job_completed USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261221_key_event_seq_idx ON postrider.job_completed_20261221 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261222_key_event_seq_idx ON postrider.job_completed_20261222 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261223_key_event_seq_idx ON postrider.job_completed_20261223 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261224_key_event_seq_idx ON postrider.job_completed_20261224 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261225_key_event_seq_idx ON postrider.job_completed_20261225 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261226_key_event_seq_idx ON postrider.job_completed_20261226 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261227_key_event_seq_idx ON postrider.job_completed_20261227 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_20261228_key_event_seq_idx ON postrider.job_completed_20261228 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_completed_default_key_event_seq_idx ON postrider.job_completed_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_key_event_seq_idx ON ONLY postrider.job_discarded USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261221_key_event_seq_idx ON postrider.job_discarded_20261221 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_of_subscription ON ONLY postrider.job_discarded USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261221_subscription_id_id_idx ON postrider.job_discarded_20261221 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261222_key_event_seq_idx ON postrider.job_discarded_20261222 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261222_subscription_id_id_idx ON postrider.job_discarded_20261222 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261223_key_event_seq_idx ON postrider.job_discarded_20261223 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261223_subscription_id_id_idx ON postrider.job_discarded_20261223 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261224_key_event_seq_idx ON postrider.job_discarded_20261224 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261224_subscription_id_id_idx ON postrider.job_discarded_20261224 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261225_key_event_seq_idx ON postrider.job_discarded_20261225 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261225_subscription_id_id_idx ON postrider.job_discarded_20261225 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261226_key_event_seq_idx ON postrider.job_discarded_20261226 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261226_subscription_id_id_idx ON postrider.job_discarded_20261226 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261227_key_event_seq_idx ON postrider.job_discarded_20261227 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261227_subscription_id_id_idx ON postrider.job_discarded_20261227 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_20261228_key_event_seq_idx ON postrider.job_discarded_20261228 USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_20261228_subscription_id_id_idx ON postrider.job_discarded_20261228 USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_discarded_default_key_event_seq_idx ON postrider.job_discarded_default USING btree (key, event_seq) WHERE ((key IS NOT NULL) AND (event_seq IS NOT NULL));

CREATE INDEX job_discarded_default_subscription_id_id_idx ON postrider.job_discarded_default USING btree (subscription_id, id) WHERE (state = 'discarded'::postrider.job_state);

CREATE INDEX job_due ON postrider.job USING btree (subscription_id, priority, due_at, id);

CREATE INDEX job_due_in_lane ON postrider.job USING btree (lane_id, priority, due_at, id) WHERE ((lane_id IS NOT NULL) AND (place IS NULL));

CREATE INDEX job_of_endpoint ON postrider.job USING btree (lane_id, event_seq, id) WHERE ((lane_id IS NOT NULL) AND (event_seq IS NOT NULL) AND (key IS NOT NULL));

CREATE INDEX job_place_in_lane ON postrider.job USING btree (lane_id, place, id) WHERE (place IS NOT NULL);

CREATE INDEX lane_call_due ON postrider.lane_call USING btree (subscription_id, due_at);

CREATE INDEX lane_held ON postrider.lane USING btree (subscription_id, held_at) WHERE (held IS NOT NULL);

CREATE INDEX lane_turn ON postrider.lane USING btree (subscription_id, turn_at) WHERE (turn_at IS NOT NULL);

CREATE INDEX lease_of_session ON postrider.lease USING btree (session_id);

CREATE UNIQUE INDEX one_secret_is_current ON postrider.endpoint_secret USING btree (endpoint_id) WHERE (expires_at IS NULL);

CREATE INDEX periodic_due ON postrider.periodic USING btree (next_due_at) WHERE (paused_at IS NULL);

CREATE INDEX record_key_age ON postrider.record_key USING btree (occurred_at);

CREATE INDEX request_key_age ON postrider.request_key USING btree (at);

CREATE INDEX route_of_subscription ON postrider.route USING btree (subscription_id);

CREATE INDEX session_live ON postrider.session USING btree (expires_at) WHERE (ended_at IS NULL);

CREATE UNIQUE INDEX subscription_name_is_unique ON postrider.subscription USING btree (name) WHERE (deleted_at IS NULL);

CREATE UNIQUE INDEX token_name_is_unique ON postrider.access_token USING btree (name) WHERE (revoked_at IS NULL);

CREATE INDEX unique_key_looked ON postrider.unique_key USING btree (looked_at);

CREATE INDEX web_session_expiry ON postrider.web_session USING btree (expires_at);

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261221_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261221_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261222_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261222_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261223_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261223_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261224_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261224_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261225_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261225_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261226_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261226_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261227_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261227_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_20261228_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_20261228_pkey;

ALTER INDEX postrider.event_by_id ATTACH PARTITION postrider.event_default_id_idx;

ALTER INDEX postrider.event_is_one ATTACH PARTITION postrider.event_default_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261221_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261222_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261223_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261224_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261225_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261226_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261227_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_20261228_pkey;

ALTER INDEX postrider.an_event_is_fanned_out_once ATTACH PARTITION postrider.fanout_default_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261221_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261222_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261223_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261224_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261225_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261226_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261227_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_20261228_pkey;

ALTER INDEX postrider.an_event_is_first_once ATTACH PARTITION postrider.inbox_default_pkey;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261221_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261222_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261223_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261224_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261225_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261226_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261227_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_20261228_job_id_idx;

ALTER INDEX postrider.job_attempt_of_job ATTACH PARTITION postrider.job_attempt_default_job_id_idx;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261221_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261221_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261222_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261222_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261223_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261223_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261224_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261224_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261225_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261225_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261226_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261226_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261227_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261227_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_20261228_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_20261228_pkey;

ALTER INDEX postrider.job_completed_key_event_seq_idx ATTACH PARTITION postrider.job_completed_default_key_event_seq_idx;

ALTER INDEX postrider.job_completed_pkey ATTACH PARTITION postrider.job_completed_default_pkey;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_completed_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_completed_pkey;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261221_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261221_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261221_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261222_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261222_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261222_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261223_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261223_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261223_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261224_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261224_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261224_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261225_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261225_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261225_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261226_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261226_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261226_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261227_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261227_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261227_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_20261228_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_20261228_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_20261228_subscription_id_id_idx;

ALTER INDEX postrider.job_discarded_key_event_seq_idx ATTACH PARTITION postrider.job_discarded_default_key_event_seq_idx;

ALTER INDEX postrider.job_discarded_pkey ATTACH PARTITION postrider.job_discarded_default_pkey;

ALTER INDEX postrider.job_discarded_of_subscription ATTACH PARTITION postrider.job_discarded_default_subscription_id_id_idx;

ALTER INDEX postrider.job_history_of_endpoint ATTACH PARTITION postrider.job_discarded_key_event_seq_idx;

ALTER INDEX postrider.a_finished_job_is_one ATTACH PARTITION postrider.job_discarded_pkey;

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

REVOKE ALL ON FUNCTION postrider.check_bytes(data jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_element(event jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_headers(headers jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_id_time(id uuid, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_job(job jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_size(bytes integer, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_span(field text, span interval, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_text(field text, value text, bytes_max integer, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_undeclared(type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_unfit(type text, data jsonb, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_part(relation regclass, name text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watch_template(relation regclass, template text, field text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.check_watched(relation regclass) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.checked_data(type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_record_key(id uuid, hash bytea, seq bigint, occurred_at timestamp with time zone, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.claim_unique_key(hash bytea, new_job bigint, states text[], unique_for interval, at timestamp with time zone, will_change boolean) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.complete(job_id bigint, token bigint, output jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.data_fit(data jsonb, broken jsonpath, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.drop_event_day(day date, pinned_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.drop_history_day(parent text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue(kind text, arguments jsonb, run_at timestamp with time zone, delay interval, priority text, max_attempts integer, tenant text, key text, unique_by text[], unique_states text[], unique_for interval, debounce interval, debounce_max interval, batch_position integer, OUT job_id bigint, OUT result text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.enqueue_many(jobs jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.event_id(occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.filter_verdict(filter jsonpath, event jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id text, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.first_time(consumer text, event_id uuid, occurred_at timestamp with time zone, replay text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.forget_inbox(at timestamp with time zone, rows_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.inbox_day(event_id uuid, occurred_at timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.is_name(value text, bytes_max integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lane_of(subscription_id integer, lane_by text, tenant text, key text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.lock_key(key text, tenant text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partition(parent text, column_name text, day date) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.make_partitions(at timestamp with time zone, days_ahead integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_kinds(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.nearest_types(wanted text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.notice(type text, subject text, tenant text, data jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.partitions_of(parent text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.pinned_events(lower_bound timestamp with time zone, upper_bound timestamp with time zone) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record(type text, subject text, data jsonb, key text, tenant text, headers jsonb, id uuid, body bytea, content_type text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.record_many(events jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse(code text, field text, problem text, hint text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.refuse_kind(kind text, batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.rewatch(relation text, change text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.share_routing(seen bigint) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_fit(data jsonb, texts jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.texts_of(list jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unique_hash(kind_id integer, tenant text, arguments jsonb, unique_by text[], batch_position integer) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.unwatch(relation text, type text) FROM PUBLIC;

REVOKE ALL ON FUNCTION postrider.wake_keys(OUT channel text, OUT bell bigint, OUT duty bigint, OUT routing bigint) FROM PUBLIC;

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

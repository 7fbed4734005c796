-- The ids of events. Postrider generates a UUIDv7, unless the caller chooses an id. A chosen id is
-- stored in `record_key` with a hash of the content, so that a repeated call records nothing.

-- Generates a UUIDv7 for `occurred_at`: twelve hex digits of milliseconds (the first is 0 until the
-- year 2527), then the version digit 7, then what a random UUID has after its own version digit.
-- The planner inlines this function.
create or replace function {schema}.event_id(occurred_at timestamptz) returns uuid
  language sql volatile as $$
  select ('0' || to_hex(floor(date_part('epoch', occurred_at) * 1000)::bigint) || '7'
    || substr(gen_random_uuid()::text, 16))::uuid
$$;

-- Returns the time in a UUIDv7, which its first 48 bits have in milliseconds, or null for another
-- UUID. The pattern tests the digits of the version and the variant. The planner inlines this
-- function.
create or replace function {schema}.id_time(id text) returns timestamptz
  language sql immutable as $$
  select case when id ~* '^.{14}7.{4}[89ab]'
    then to_timestamp(('x' || left(replace(id, '-', ''), 12))::bit(48)::bigint / 1000.0) end
$$;

-- Rejects a caller-chosen UUIDv7 whose time is too old or over a day ahead. A consumer's inbox
-- reads an event's age from its id, and would refuse the event. An id as old as the setting
-- `idempotency_window` is accepted, so that a call can be retried.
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

-- Hashes an event's content, to recognize a repeated call. Trace headers are left out, because a
-- retried request has a new span. The planner inlines this function.
create or replace function {schema}.content_hash(
  type text, subject text, data jsonb, key text, tenant text, headers jsonb, body bytea,
  content_type text) returns bytea language sql stable as $$
  select sha256(convert_to(jsonb_build_array(type, subject, data, encode(body, 'base64'),
    content_type, coalesce(key, subject), tenant,
    nullif(headers - '{traceparent,tracestate}'::text[], '{}'))::text, 'UTF8'))
$$;

-- Stores a caller-chosen id with the `hash` of its event's content. Returns true if the id is new,
-- and false if it is known with the same hash. Rejects an id that is known with another hash.
create or replace function {schema}.claim_record_key(
  id uuid, hash bytea, seq bigint, occurred_at timestamptz, batch_position integer) returns boolean
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  known_hash bytea;
begin
  perform {schema}.check_id_time(id, batch_position);

  loop
    insert into {schema}.record_key as k (id, content_hash, seq, occurred_at)
      values (claim_record_key.id, hash, claim_record_key.seq, claim_record_key.occurred_at)
      on conflict do nothing;
    if found then
      return true;
    end if;

    -- If the row was deleted between the two statements, the id is free again.
    select k.content_hash into known_hash
    from {schema}.record_key k where k.id = claim_record_key.id;
    exit when found;
  end loop;

  if known_hash = hash then
    return false;
  end if;

  perform {schema}.refuse('PR004', 'id',
    format('id: %s was already recorded with different content', id),
    'An id identifies one event; use a new id for a new event.', batch_position);
end
$$;

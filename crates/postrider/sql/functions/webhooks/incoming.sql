-- Records an incoming webhook as an event of the type `incoming.SOURCE.TYPE`. A *source* is a
-- sender of webhooks, and the HTTP server calls this function once it has verified a request with
-- the source's settings. `sender_id` is the id that the sender gave its event. The payload is
-- either JSON in `data`, or bytes in `body`.
--
-- Returns 'recorded' or 'duplicate'. Returns null, and records nothing, if the source has changed
-- or was deleted since the server read it at this `revision`.
--
-- The event's id is not the sender's but a new UUIDv7, because an inbox reads the event's time from
-- its id. The type need not be declared: the relay declares a new one as internal, so that its
-- events reach no endpoint.
--
-- The HTTP server has measured the body against the source's limit, which applies instead of the
-- setting `data_bytes_max`. JSON may grow when PostgreSQL prints it, so it may take twice that
-- limit here. If it takes more, it is refused, and the server records the request as bytes instead.
create or replace function {schema}.record_incoming(
  source text, revision uuid, sender_id bytea, type text, subject text, data jsonb, body bytea,
  content_type text, headers jsonb)
  returns text language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  tenant text;
  body_bytes_max integer;
  sender_hash bytea := sha256(convert_to(source || ' ', 'UTF8') || sender_id);
  prefix text := 'incoming.' || source;
  -- Whether the type has a backlog limit or a schema. Null if it is not declared.
  is_checked boolean;
  seq bigint;
  occurred_at timestamptz;
begin
  -- Release 0.1 refuses a limit above 4 MiB in `settings`. Such a limit is therefore in
  -- `large_body_bytes_max`, and `settings` has the value 4194303 as a sign of that.
  select s.tenant,
    coalesce(
      case when s.settings -> 'body_bytes_max' = '4194303' then s.large_body_bytes_max end,
      (s.settings ->> 'body_bytes_max')::integer)
  into tenant, body_bytes_max
  from {schema}.source s
  where s.name = record_incoming.source and s.revision = record_incoming.revision;
  if not found then
    return null;
  end if;

  perform {schema}.refuse_moved_source(source) where tenant <> '';

  {draw_event_seq(variable => seq)};
  occurred_at := clock_timestamp();

  -- Detects a repeat by claiming a row of `record_key`, so a concurrent repeat waits for the first
  -- commit. The row's id is the start of `sender_hash`, with the version digit of a UUIDv8.
  --
  -- `claim_record_key` also takes a hash of the content, and rejects a known id with other content.
  -- But senders add retry counts, so a repeat may differ. It therefore gets `sender_hash` again,
  -- which is the same for every repeat. The null is the position in a batch.
  if not {schema}.claim_record_key(
    overlay(left(encode(sender_hash, 'hex'), 32) placing '8' from 13)::uuid,
    sender_hash, seq, occurred_at, null)
  then
    return 'duplicate';
  end if;

  type := prefix || '.' || type;
  select t.is_limited or t.rules is not null into is_checked from {schema}.event_type t
  where t.type = record_incoming.type;
  if not found then
    -- A source may have 1,000 types, and any further one becomes `other`. The range finds the types
    -- that start with the prefix and a dot, because `/` is the character after `.`.
    if (select count(*) from {schema}.event_type t
        where t.type > prefix || '.' and t.type < prefix || '/') >= 1000 then
      type := prefix || '.other';
      select true into is_checked from {schema}.event_type t where t.type = record_incoming.type;
    end if;
  end if;

  -- `watch_fit` turns any text into a valid subject, so that an odd one does not fail the request.
  subject := {schema}.watch_fit(subject, 1024);
  data := case when body is null then coalesce(data, '{}') end;
  -- The nulls leave out the key, the headers and the position in a batch.
  perform {schema}.check_large_event(subject, data, null, tenant, null, body, content_type,
    2 * coalesce(body_bytes_max, 0), null);

  if is_checked then
    perform {schema}.check_unfit(type, data, null);
  end if;

  -- `is_checked` is null for an undeclared type. It has no schema, but a backlog limit may apply to
  -- it.
  if is_checked is not false then
    perform {schema}.check_backlog(type, tenant, seq, null);
  end if;

  insert into {schema}.event as e
    (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
  values (
    seq, occurred_at, {schema}.event_id(occurred_at), tenant, record_incoming.type,
    record_incoming.subject, record_incoming.subject, record_incoming.data, record_incoming.body,
    record_incoming.content_type, record_incoming.headers);

  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);
  perform {schema}.wake_relay('owed');
  return 'recorded';
end
$$;

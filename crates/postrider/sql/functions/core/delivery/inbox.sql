-- The inbox: detects duplicate events in the transaction in which a consumer applies them.
--
-- `first_time` inserts a row into `inbox`, and a conflict shows a duplicate. That table is
-- partitioned by the *event's day*, which is the same for every delivery of an event.
-- `forget_inbox` drops the days before the inbox's *first day*, and events from those days are
-- refused.

-- Returns which parameter of `first_time` determines an event's day, to name it in an error: the id
-- for a UUIDv7, otherwise the time. The pattern tests a UUID's digits of the version and the
-- variant.
create or replace function {schema}.inbox_field(event_id uuid) returns text
  language sql immutable as $$
  select case when replace(event_id::text, '-', '') ~ '^.{12}7.{3}[89ab]' then 'event_id'
    else 'occurred_at' end
$$;

-- Returns an event's day, from the id for a UUIDv7 and otherwise from `occurred_at`.
create or replace function {schema}.inbox_day(event_id uuid, occurred_at timestamptz) returns date
  language plpgsql stable as $$
declare
  digits text := replace(event_id::text, '-', '');
  day date;
begin
  if digits ~ '^(0{32}|f{32})$' then
    perform {schema}.refuse('PR002', 'event_id',
      format('event_id: %s is a placeholder UUID', event_id));
  elsif digits ~ '^.{12}7.{3}[89ab]' then
    -- The first 48 bits of a UUIDv7 are its time in milliseconds.
    day := date '1970-01-01' + (('x' || left(digits, 12))::bit(48)::bigint / 86400000)::integer;
  elsif occurred_at is null or not isfinite(occurred_at) then
    perform {schema}.refuse('PR002', 'occurred_at',
      format('occurred_at: is required because the id %s is not a UUIDv7', event_id),
      'Pass the time of the event (`time` in a CloudEvent), not the time it arrived.');
  else
    day := (occurred_at at time zone 'UTC')::date;
  end if;

  if day > (clock_timestamp() at time zone 'UTC')::date + 1 then
    perform {schema}.refuse('PR002', {schema}.inbox_field(event_id),
      format('%s: the event %s is dated %s, which is in the future', {schema}.inbox_field(event_id),
        event_id, day),
      'Check the clocks of this database and of the one that recorded the event.');
  end if;

  return day;
end
$$;

-- Public API: returns true if `consumer` has not applied the event yet. The inbox row is written in
-- the caller's transaction, so it commits if and only if the work does. Waits for any open
-- transaction that has asked about the same event.
-- - `consumer`: A name that you choose. Consumers are independent of each other.
-- - `event_id`: The event's `id`, or the header `webhook-id` or `ce-id`.
-- - `occurred_at`: The event's time. It is required only if the id is not a UUIDv7.
-- - `replay`: The id of a replay, so that each event is applied once more. Null for a live event.
create or replace function {schema}.first_time(
  consumer text, event_id uuid, occurred_at timestamptz default null, replay text default null)
  returns boolean language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  day date;
  is_first boolean;
begin
  if consumer is null or consumer !~ '^[A-Za-z0-9._-]{1,128}$' then
    perform {schema}.refuse('PR002', 'consumer',
      'consumer: must be 1 to 128 characters from letters, digits, ., _ and -');
  elsif event_id is null then
    perform {schema}.refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif octet_length(replay) > 128 or replay = '' then
    perform {schema}.refuse('PR002', 'replay', 'replay: must be 1 to 128 bytes long');
  end if;

  day := {schema}.inbox_day(event_id, occurred_at);
  insert into {schema}.inbox as i (day, id, consumer, replay)
    values (day, event_id, first_time.consumer, coalesce(first_time.replay, ''))
    on conflict do nothing;
  is_first := found;

  -- Refuses an event from before the first day, because the row that would show a duplicate may be
  -- gone. The sequence `inbox_floor` has that day, counted from 1970. It is read after the insert,
  -- so that no race is missed: a later retention must wait for the insert's lock, and an earlier
  -- one has raised the first day already.
  if day - date '1970-01-01' < (select f.last_value from {schema}.inbox_floor f) then
    perform {schema}.refuse('PR009', {schema}.inbox_field(event_id),
      format('%s: the event %s is dated %s, which is older than the inbox retention',
        {schema}.inbox_field(event_id), event_id, day),
      'The event may already have been applied; check manually. See inbox_retention.');
  end if;

  return is_first;
end
$$;

-- Public API: the UUID can also be passed as text, as found in a header, in upper or lower case.
-- Text that is not a UUID is refused.
create or replace function {schema}.first_time(
  consumer text, event_id text, occurred_at timestamptz default null, replay text default null)
  returns boolean language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if event_id is null or event_id !~ '[^[:space:]]' then
    perform {schema}.refuse('PR002', 'event_id', 'event_id: is empty',
      'The id is required to detect whether the event was already applied.');
  elsif event_id !~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
    perform {schema}.refuse('PR002', 'event_id', format('event_id: %s is not a UUID',
      to_json(case when length(event_id) > 60 then left(event_id, 60) || '...' else event_id end)));
  end if;
  return {schema}.first_time(consumer, event_id::uuid, occurred_at, replay);
end
$$;

-- Public API: deletes inbox rows older than `inbox_retention` at the time `at`. Engines do this, so
-- call it only in a database without one. Returns `done`, `more` (call again now) or `busy` (retry
-- later).
--
-- Daily partitions are first truncated, which locks nothing that consumers use, and then dropped,
-- which waits up to 50 ms for consumers. Rows in the default partition are deleted in batches of
-- `rows_max`.
create or replace function {schema}.forget_inbox(at timestamptz, rows_max integer) returns text
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  first_day date;
  expired record;
  result text := 'done';
  deleted bigint;
begin
  -- One caller at a time, so that the first day never moves back.
  begin
    execute format('lock table %s.inbox_default in share update exclusive mode', {schema_literal});
  exception when lock_not_available then
    return 'busy';
  end;

  select greatest((at - s.inbox_retention)::date, date '1970-01-01' + f.last_value::integer)
    into first_day from {schema}.setting s, {schema}.inbox_floor f;

  -- Takes effect immediately in all sessions, even if this transaction rolls back.
  perform setval('{schema_in_literal}.inbox_floor', first_day - date '1970-01-01');

  for expired in
    select p.name from {schema}.partitions_of('inbox') p where p.day < first_day
  loop
    begin
      execute format('truncate %s.%I', {schema_literal}, expired.name);
      begin
        execute format('drop table %s.%I', {schema_literal}, expired.name);
      exception when lock_not_available then
        result := 'busy';
      end;
    exception
      when lock_not_available then result := 'busy';
      when undefined_table then null; -- already dropped by another process
    end;
  end loop;

  delete from {schema}.inbox_default i where i.ctid = any(array(
    select o.ctid from {schema}.inbox_default o where o.day < first_day limit rows_max));
  get diagnostics deleted = row_count;

  return case when deleted = rows_max then 'more' else result end;
end
$$;

-- Records the rows of an adopted outbox table as events. The table's trigger calls `adopt_forward`
-- for each new row. During the takeover (see `adopt.sql`), `adopt_copy` collects the rows that were
-- there before, and `adopt_drain` records the collected rows in chunks.
--
-- A row that is not recorded at once is stored in `adoption_row`. There it either *waits* for its
-- turn, or is *set aside* with a `problem` that keeps it from becoming an event. The stored rows
-- are in the order of `(is_new, id)`: first the copied ones, and then those from the trigger.
--
-- A row's `source` has the text of each column, and its `fields` are the parts of an event that the
-- mapping makes of them; see `adopt_mapping.sql`. A parameter `e` is a *decoded* row: the event
-- that `adopt_decode` has made of the fields.

-- Records a decoded row as `record` would, but with the row's time, and with its id however old.
-- Returns 'recorded', 'duplicate', or 'taken' if the id belongs to a different event. `row_id` is
-- the id that the row has in its table.
create or replace function {schema}.adopt_record(
  adoption_id integer, e {schema}.adoption_row, row_id text) returns text
  language plpgsql as $$
declare
  new_seq bigint;
  -- The same hash as in `record`. An application may insert the row and also call `record` with the
  -- same id and content, and the second of the two then counts as a duplicate.
  hash bytea := sha256(convert_to(
    jsonb_build_array(e.type, e.subject, e.data, encode(e.body, 'base64'), e.content_type, e.key,
      e.tenant, nullif(e.headers - '{traceparent,tracestate}'::text[], '{}'))::text,
    'UTF8'));
begin
  {draw_event_seq(variable => new_seq)};

  -- The idempotency window starts now, whatever the age of the row.
  insert into {schema}.record_key (id, content_hash, seq, occurred_at)
    values (e.event_id, hash, new_seq, clock_timestamp()) on conflict do nothing;
  if not found then
    perform from {schema}.record_key k where k.id = e.event_id and k.content_hash = hash;
    return case when found then 'duplicate' else 'taken' end;
  end if;

  -- An id that was derived from the row must differ between databases; see `adopt_ids.sql`.
  if not {schema}.adopt_is_uuid(row_id) then
    e.event_id := {schema}.adopt_scoped_id(adoption_id, e.event_id);
  end if;

  -- The header `outbox-adoption` lets the doctor find and count an adoption's events. A counter in
  -- the adoption's row would make writers wait for each other.
  insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data, body,
    content_type, headers)
    values (new_seq, e.occurred_at, e.event_id, e.tenant, e.type, e.subject, e.key, e.data, e.body,
      e.content_type, e.headers || jsonb_build_object('outbox-adoption', adoption_id::text));

  insert into {schema}.owed (seq, occurred_at) values (new_seq, e.occurred_at);

  -- A relay holds this lock while it sleeps. So a notification is needed only if the try fails; see
  -- `wake_relay`.
  if not pg_try_advisory_xact_lock_shared({bell_key}) then
    -- A transaction that has notified cannot be prepared, and this writer knows nothing of
    -- Postrider. So if the server allows prepared transactions, this notifies only for a writer
    -- that has set `postrider.wake` to `on`.
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5
       and (current_setting('max_prepared_transactions') = '0'
         or current_setting('postrider.wake', true) = 'on') then
      perform pg_notify({channel}, 'owed');
    end if;
  end if;

  return 'recorded';
end
$$;

-- Returns whether a row must wait for an earlier row of `adoption_row` with its key. `is_new` and
-- `id` are the row's position there. It must wait only if its type has an ordered subscription,
-- which is one with `lane_on_failure`.
--
-- It forces a generic plan, because the table's statistics date from the takeover and would have
-- each call planned anew.
create or replace function {schema}.adopt_is_behind(
  adoption_id integer, is_new boolean, id bigint, e {schema}.adoption_row) returns boolean
  language plpgsql
  set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
begin
  perform from {schema}.adoption_row r
    where r.adoption_id = adopt_is_behind.adoption_id and r.key = e.key
      and (r.is_new, r.id) < (adopt_is_behind.is_new, adopt_is_behind.id) and r.tenant = e.tenant
    order by r.is_new, r.id limit 1;

  if found then
    perform from {schema}.route r
      join {schema}.subscription s on s.id = r.subscription_id
      where r.type = e.type and s.lane_on_failure is not null limit 1;
  end if;
  return found;
end
$$;

-- Stores a decoded row that is not recorded now, and returns its id in `adoption_row`. A row
-- `is_new` if it comes from the trigger and not from the copy of the unsent rows.
create or replace function {schema}.adopt_keep(
  adoption_id integer, is_new boolean, source jsonb, e {schema}.adoption_row) returns bigint
  language plpgsql as $$
begin
  e.id := nextval('{schema_in_literal}.adoption_row_id_seq');
  e.adoption_id := adoption_id;
  e.is_new := is_new;
  e.source := source;
  insert into {schema}.adoption_row select (e).*;
  return e.id;
end
$$;

-- Returns the `source` of a row, for a trigger function whose table has other columns by now.
create or replace function {schema}.adopt_source(relation regclass, new record, out source jsonb)
  language plpgsql as $$
begin
  execute format('select %s from (select ($1).*) new', {schema}.adopt_source_sql(relation))
    into source using new;
end
$$;

-- Handles an insert into an adopted table; the generated trigger function calls it. `origin` names
-- the table, and `mode` is the trigger's argument, 'wait' or 'forward'. Returns 'recorded',
-- 'duplicate', 'waiting' or 'set_aside'.
create or replace function {schema}.adopt_forward(
  adoption_id integer, origin text, mode text, source jsonb, fields jsonb) returns text
  language plpgsql as $$
declare
  e {schema}.adoption_row := {schema}.adopt_decode(origin, fields, clock_timestamp());
  outcome text;
begin
  -- In the mode 'forward', a valid row is recorded at once, unless it must wait behind a stored row
  -- with its key. It comes after all stored rows, so its position is given as the last possible:
  -- `is_new`, with the largest bigint as its id.
  if mode = 'forward' and e.problem is null
      and not {schema}.adopt_is_behind(adoption_id, true, 9223372036854775807, e) then
    outcome := {schema}.adopt_record(adoption_id, e, fields ->> 'id');
    if outcome <> 'taken' then
      return outcome;
    end if;
    e.problem := format('id: %s was already recorded with different content', fields ->> 'id');
  end if;

  e.id := {schema}.adopt_keep(adoption_id, true, source, e);
  if e.problem is null then
    return 'waiting';
  end if;

  raise warning 'Postrider set aside row % of %', e.id, origin
    using hint = format('See: postrider adopt rows %L', origin);
  return 'set_aside';
end
$$;

-- Copies the unsent rows to `adoption_row`, except those that are there already with the same
-- fields. The trigger has stored the rows that were inserted since it exists. Such a row has
-- committed together with its copy, so this query sees both or neither, and never copies it again.
--
-- Nested loops are disabled, because the statistics say that no row waits, however many do.
create or replace function {schema}.adopt_copy(a {schema}.adoption, relation regclass) returns void
  language plpgsql set enable_nestloop = off set jit = off as $$
declare
  unsent record;
begin
  -- %1 is Postrider's schema, %2 the query for the unsent rows, and %3 the expression for the
  -- fields of the stored row `r`. $1 is the adoption's id, and $2 the table's name.
  for unsent in execute format(
      'select u.source, e from (%2$s) u
      cross join lateral %1$s.adopt_decode($2, u.fields, now()) e
      where not exists (
        select from %1$s.adoption_row r where r.adoption_id = $1 and %3$s = u.fields)
      order by u.place, e.occurred_at, u.address',
      {schema_literal},
      {schema}.adopt_rows_sql(relation, a.mapping, a.mapping ->> 'unsent'),
      {schema}.adopt_fields_sql(a.mapping))
    using a.id, format('%I.%I', a.schema_name, a.table_name)
  loop
    perform {schema}.adopt_keep(a.id, false, unsent.source, unsent.e);
  end loop;
end
$$;

-- Records or sets aside the first 1,000 waiting rows. They are decoded again, because the mapping,
-- the types or the limits may have changed.
create or replace function {schema}.adopt_drain(a {schema}.adoption) returns void
  language plpgsql as $$
declare
  waiting record;
  e {schema}.adoption_row;
  outcome text;
  -- How many of the copied rows this call has recorded.
  recorded integer := 0;

  -- While no row is set aside, none can be behind another.
  has_problem boolean := exists (
    select from {schema}.adoption_row r where r.adoption_id = a.id and r.problem is not null);
begin
  -- The first %s is the expression that makes `fields` of `source`. $1 is the adoption's id. $2 is
  -- `drained_to`, the last copied row that is done, so this reads the later ones and then the new.
  for waiting in execute format(
      'select id, is_new, source, occurred_at, %s as fields from %s.adoption_row
      where adoption_id = $1 and problem is null and (is_new, id) > (false, $2)
      order by is_new, id limit 1000',
      {schema}.adopt_fields_sql(a.mapping), {schema_literal})
    using a.id, coalesce(a.drained_to, 0)
  loop
    -- Notes the last copied row that is done. The next chunk starts after it, and so skips the
    -- index entries of deleted rows, which vacuum cannot remove while an old snapshot exists. No
    -- such position is kept for new rows, because one with a lower id may still commit.
    a.drained_to := case when waiting.is_new then a.drained_to else waiting.id end;

    perform from {schema}.adoption_row r where r.id = waiting.id for update;
    -- Skips a row that was discarded or erased meanwhile.
    continue when not found;

    e := {schema}.adopt_decode(format('%I.%I', a.schema_name, a.table_name), waiting.fields,
      waiting.occurred_at);
    if e.problem is null and has_problem
        and {schema}.adopt_is_behind(a.id, waiting.is_new, waiting.id, e) then
      e.problem := 'an earlier row with its key is set aside';
    elsif e.problem is null then
      outcome := {schema}.adopt_record(a.id, e, waiting.fields ->> 'id');
      recorded := recorded + (outcome = 'recorded' and not waiting.is_new)::integer;

      -- The row is done, unless its id belongs to a different event.
      delete from {schema}.adoption_row r where r.id = waiting.id and outcome <> 'taken';
      continue when found;
      e.problem := format('id: %s was already recorded with different content',
        waiting.fields ->> 'id');
    end if;

    -- Sets the row aside.
    update {schema}.adoption_row r
      set problem = e.problem, event_id = e.event_id, type = e.type, tenant = e.tenant,
        subject = e.subject, key = e.key, data = e.data, body = e.body,
        content_type = e.content_type, headers = e.headers
      where r.id = waiting.id;
    has_problem := true;
  end loop;

  update {schema}.adoption k set taken_over = k.taken_over + recorded, drained_to = a.drained_to
    where k.id = a.id;
end
$$;

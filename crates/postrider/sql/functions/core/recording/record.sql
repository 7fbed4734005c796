-- `record`: writes an event and its owed row, which stays until the fan-out, in the caller's
-- transaction. `event_checks.sql` has the checks of its input, and `event_ids.sql` its ids.
--
-- The entry points `record` and `record_many` are SECURITY DEFINER and set the search_path. Their
-- helpers are granted to no role. They inherit that search_path, which saves setting it again.

-- Public API: records an event in the caller's transaction, and returns its id.
-- - `type`: A declared event type, such as `order.placed`.
-- - `subject`: What the event is about, such as `order:42`.
-- - `data`: A JSON payload. Numbers keep their precision.
-- - `key`: The ordering key. By default it is the subject.
-- - `tenant`: The owner of the event. Leave it empty if you have no tenants.
-- - `headers`: An object of strings, up to 8 KiB. `content-type` and the prefixes `postrider-`,
--   `webhook-` and `ce-` are reserved.
-- - `id`: The event's id, by default a new UUIDv7. Repeating a call with the same id within
--   `idempotency_window` records nothing.
-- - `body`, `content_type`: A payload that is not JSON, and its media type.
-- - `batch_position`: Omit it. It is only for `record_many` and watched tables.
create or replace function {schema}.record(
  type text, subject text, data jsonb default '{}', key text default null, tenant text default '',
  headers jsonb default null, id uuid default null, body bytea default null,
  content_type text default null, batch_position integer default null) returns uuid
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  event_id uuid;
  seq bigint;
  occurred_at timestamptz;
  -- Null if the transaction has written nothing before this call.
  earlier_xid xid8 := pg_current_xact_id_if_assigned();
  -- The value that `postrider.is_first_write` had before this call changed it.
  outer_setting text;
begin
  -- Validates the fields. A *typical* event has short JSON data, a valid subject and a type that is
  -- not reserved. It passes one quick test, whose helper functions the planner inlines.
  --
  -- - If the event is not typical, `checked_data` checks all its fields.
  -- - If it is typical, only a key, a tenant and headers are left to check, if it has any. They are
  --   tested apart, because each transaction pays for preparing every expression that it reaches.
  --
  -- `(test) is not true` means that the test has failed or is null, as it is for a null subject.
  if (body is null and content_type is null and {schema}.is_name(subject, 1024)
      and not starts_with(type, 'postrider.') and {schema}.is_short(data)) is not true then
    data := {schema}.checked_data(type, subject, data, key, tenant, headers, body, content_type,
      batch_position);
    headers := nullif(headers, '{}');
  elsif key is not null or tenant is distinct from '' or headers is not null then
    -- If the key or the tenant is invalid, `check_text` finds out which, and raises the error.
    if ((key is null or {schema}.is_name(key, 1024))
        and (tenant = '' or {schema}.is_name(tenant, 255))) is not true then
      perform {schema}.check_text('key', coalesce(key, subject), 1024, batch_position);
      perform {schema}.check_text('tenant', tenant, 255, batch_position);
    end if;

    if headers is not null then
      if not {schema}.is_trace_only(headers) then
        perform {schema}.check_headers(headers, batch_position);
        headers := nullif(headers, '{}');
      end if;
    end if;
  end if;

  {draw_event_seq(variable => seq)};
  occurred_at := clock_timestamp();

  -- Generates an id, or stores the one that the caller has chosen. `claim_record_key` returns false
  -- if that id was recorded before with the same content, and then nothing is recorded again.
  if id is null then
    event_id := {schema}.event_id(occurred_at);
  elsif {schema}.claim_record_key(id,
      {schema}.content_hash(type, subject, data, key, tenant, headers, body, content_type),
      seq, occurred_at, batch_position) then
    event_id := id;
  else
    return id;
  end if;

  -- Inserts the event if its type is declared, has no backlog limit, and has either no schema
  -- (`rules`) or one that accepts the data. The insert looks the type up, because a separate
  -- statement costs more than the lookup itself.
  insert into {schema}.event as e
    (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
  select seq, occurred_at, event_id, record.tenant, t.type, record.subject,
    coalesce(record.key, record.subject), record.data, record.body, record.content_type,
    record.headers
  from {schema}.event_type t
  where t.type = record.type
    and not t.is_limited
    and (t.rules is null or {schema}.data_fit(record.data, t.broken, t.texts));

  -- Any other event is checked in full, and inserted unless a check refuses it.
  if not found then
    -- A refusal aborts the caller's transaction, so its error says whether any writes are lost. If
    -- none are, client libraries let an application catch the error and commit. `refuse` assumes
    -- that a transaction with an id has written, but drawing the seq has just assigned an id. So if
    -- there was none before, `is_first_write` tells `refuse` that nothing is lost.
    --
    -- `record_many` may have turned the setting on too, so its value is restored after the checks.
    if earlier_xid is null then
      outer_setting := coalesce(current_setting('postrider.is_first_write', true), '');
      perform set_config('postrider.is_first_write', 'on', true);
    end if;

    perform {schema}.check_unfit(type, data, batch_position);
    perform {schema}.check_backlog(type, tenant, seq, batch_position);

    if earlier_xid is null then
      perform set_config('postrider.is_first_write', outer_setting, true);
    end if;

    insert into {schema}.event as e
      (seq, occurred_at, id, tenant, type, subject, key, data, body, content_type, headers)
    values (
      seq, occurred_at, event_id, record.tenant, record.type, record.subject,
      coalesce(record.key, record.subject), record.data, record.body, record.content_type,
      record.headers);
  end if;

  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);

  -- Wakes the relay as `wake_relay` in `base/wake.sql` does, but inline. Sharing the wake lock
  -- fails only while a relay is asleep or about to sleep, and only then is a notification sent.
  if not pg_try_advisory_xact_lock_shared({bell_key}) then
    if current_setting('postrider.wake', true) is distinct from 'off'
       and pg_notification_queue_usage() < 0.5 then
      perform pg_notify({channel}, 'owed');
    end if;
  end if;

  return event_id;
end
$$;

-- `set_timer` and `delete_timer`: jobs that track a time in a column of a table.
--
-- A timer is a row of `watch`, so it shares the triggers, the health check, `rewatch` and the
-- snapshot of other watches. In that row:
--
--   type     is `timer:KIND`
--   columns  are the timer's column, and then those of its templates
--   subject  is the template of its jobs' key
--   key      is that template too if the caller gave one, and null for the default
--   timer    has `shift_ms`, `time_zone`, `include_past` and perhaps `expires_after_ms`
--
-- `timer_triggers.sql` generates the trigger function, which changes jobs through `timer_jobs.sql`.
-- `timer_rows.sql` is for the rows that exist already, or that changed without a trigger. There the
-- timer's *snapshot* reads all rows and gives them their jobs, and its *sweep* then cancels the
-- jobs whose rows are gone. The timer's *bounds*, in its row of `watch_snapshot`, say which past
-- times the snapshot must leave without a job.

-- Rejects a column that is not of a date or timestamp type.
create or replace function {schema}.check_timer_column(relation regclass, name text) returns void
  language plpgsql as $$
declare
  type regtype;
begin
  perform {schema}.watch_column(relation, name, 'column');
  type := ({schema}.watch_type(relation, name)).id;
  if type <> all ('{timestamptz,timestamp,date}'::regtype[]) then
    perform {schema}.refuse('PR002', 'column',
      format('column: %s is of type %s, not timestamptz, timestamp or date', to_json(name), type),
      'Add a stored generated column that has the time, and follow that.');
  end if;
end
$$;

-- Validates `before`, `after` or `expires_after`, and returns it in milliseconds, or 0 for null.
create or replace function {schema}.timer_span_ms(field text, span interval) returns bigint
  language plpgsql as $$
begin
  if date_trunc('month', span) <> interval '0' then
    perform {schema}.refuse('PR002', field,
      format('%s: months and years have no fixed length', field), 'Give a number of days.');
  elsif span < interval '0' or span > interval '3660 days' then
    perform {schema}.refuse('PR002', field,
      format('%s: %s is out of range (0 to 10 years)', field, span));
  end if;
  return coalesce(extract(epoch from span) * 1000, 0);
end
$$;

-- Validates the arguments of `set_timer` and builds its row.
create or replace function {schema}.timer_row(
  kind text, relation regclass, time_column text, before interval, after interval, key text,
  tenant text, time_zone text, include_past boolean, expires_after interval)
  returns {schema}.watch language plpgsql as $$
declare
  shift_ms bigint :=
    {schema}.timer_span_ms('after', after) - {schema}.timer_span_ms('before', before);
  expires_after_ms bigint := {schema}.timer_span_ms('expires_after', expires_after);
  found_kind {schema}.subscription := {schema}.timer_kind(kind);
  template text;
  w {schema}.watch;
begin
  perform {schema}.check_watched(relation);
  perform {schema}.check_snapshot_key(relation);
  perform {schema}.check_timer_column(relation, time_column);

  if before is not null and after is not null then
    perform {schema}.refuse('PR002', 'before', 'before: only one of before and after is allowed');
  elsif expires_after > interval '0' and expires_after_ms < 1000 then
    perform {schema}.refuse('PR002', 'expires_after', 'expires_after: is less than a second');
  -- `pg_timezone_names` also has names such as posix/Europe/Berlin, which stored timers may use.
  elsif {schema}.is_time_zone(time_zone) is not true
      and not exists (select from pg_timezone_names z where z.name = time_zone) then
    perform {schema}.refuse('PR002', 'time_zone',
      format('time_zone: %s is not known', coalesce(to_json(time_zone)::text, 'null')),
      'Use a name such as Europe/Berlin.');
  end if;

  -- The default key is the table's name and its primary key, such as `appointments:{id}`.
  select coalesce(key,
      translate(c.relname, '{}', '()')
        || (select string_agg(format(':{%s}', k), '') from unnest({schema}.watch_key(relation)) k))
    into template
    from pg_class c
    where c.oid = relation;

  perform {schema}.check_text('key', template, 1024, null);
  perform {schema}.check_watch_template(relation, template, 'key');
  perform {schema}.check_watch_template(relation, tenant, 'tenant');

  w := {schema}.watch_of_table(relation, 'timer:' || {schema}.current_name(kind), template,
    time_column || {schema}.watch_parts(template) || {schema}.watch_parts(coalesce(tenant, '')),
    'none', key, tenant, named_only => false);

  if found_kind.id is null or {schema}.is_own(kind) then
    perform {schema}.refuse_kind(kind, null);
  -- A kind runs in order if it has `lane_on_failure`. That is allowed only if each row has a lane
  -- of its own: the lanes must go by the job's key, and that key must contain the whole primary
  -- key.
  elsif found_kind.lane_on_failure is not null
      and not (found_kind.lane_by = 'key'
        and {schema}.watch_key(relation) <@ {schema}.watch_parts(template)) then
    perform {schema}.refuse('PR002', 'key',
      format('key: %s runs in order, so a row would wait for the later times of others', kind),
      'Put the whole primary key into the key, or limit the kind''s keys without an order.');
  elsif exists (select from pg_constraint c
      where c.conrelid = relation and c.contype = 'p' and c.condeferrable) then
    perform {schema}.refuse('PR002', 'table',
      format('table: the primary key of %s is deferrable, so two rows could share a job', relation),
      'Make the key not deferrable.');
  end if;

  -- Null keeps the stored setting, so that a program that is older than `expires_after` does not
  -- turn it off.
  if expires_after is null then
    select stored.timer -> 'expires_after_ms' into expires_after_ms
      from {schema}.watch stored
      where stored.type = w.type;
  end if;

  w.timer := jsonb_strip_nulls(jsonb_build_object(
    'shift_ms', shift_ms,
    'time_zone', time_zone,
    'include_past', coalesce(include_past, false),
    'expires_after_ms', nullif(expires_after_ms, 0)));

  -- A kind has one timer, which keeps its id even if it gets another table. The table may also have
  -- the triggers of a timer whose row is missing, as after a schema-only restore. `capture_id`
  -- recognizes their function by its call of `timer_follow` with this kind, and returns their id so
  -- that they are replaced. Otherwise it returns a new id.
  w.id := coalesce(
    (select stored.id from {schema}.watch stored where stored.type = w.type),
    {schema}.capture_id('watch', relation, format('timer_follow(%L,', {schema}.timer_kind_name(w)),
      (select max(stored.id) from {schema}.watch stored)));
  return w;
end
$$;

-- Starts a timer's snapshot, or starts it over by clearing its `definition`. The rows whose time or
-- due time had not passed by `since` are then owed a job, as are those that were owed one before.
-- `-infinity` thus asks for the past too, except for the times that count as forgotten.
-- `timer_rows.sql` explains the columns.
create or replace function {schema}.timer_restart(watch_id integer, since timestamptz) returns void
  language sql as $$
  insert into {schema}.watch_snapshot as s (watch_id, since, forgotten_from, memory_form)
  select w.id, timer_restart.since - {schema}.timer_lag(w), now() - {schema}.timer_lag(w),
    {schema}.timer_memory_form(w, {schema}.watch_table(w.id))
  from {schema}.watch w
  where w.id = timer_restart.watch_id
  on conflict on constraint watch_snapshot_pkey do update
  set definition = null, rows = 0, advanced_at = clock_timestamp(), finished_at = null,
    since = least(excluded.since, s.since)
$$;

-- Stores the present bounds of a timer before `w` replaces it, because they depend on its options.
-- If `w` tracks another table or column, or has a new kind, the times that have passed get no job.
create or replace function {schema}.timer_hand_over(w {schema}.watch, relation regclass)
  returns void language plpgsql as $$
declare
  stored {schema}.watch := (select k from {schema}.watch k where k.id = w.id);
  names jsonb := {schema}.watch_names(stored, relation);
  bounds {schema}.watch_snapshot := {schema}.timer_bounds(stored, relation);

  has_other_table boolean :=
    (stored.schema_name, stored.table_name) <> (w.schema_name, w.table_name)
    and {schema}.watch_table(w.id) <> relation;
  has_other_column boolean :=
    names ->> stored.columns[1] is distinct from w.columns[1]
    or exists (
      select from {schema}.watch_altered_columns(stored, relation) c
      where c.label = stored.columns[1] and c.is_dropped);
  has_other_kind boolean :=
    bounds.memory_form -> 'kind' <> {schema}.timer_memory_form(w, relation) -> 'kind';
  has_other_key boolean := {schema}.timer_has_other_key(stored, relation);
begin
  update {schema}.watch_snapshot s
  set since = case when has_other_table or has_other_column or has_other_kind
      then now() - {schema}.timer_lag(w) else bounds.since end,
    forgotten_until = bounds.forgotten_until,
    -- The entries of `unique_key` remember which times have had a job, and are found by primary
    -- key. If the same table has another primary key, its rows no longer find theirs. A null
    -- `memory_form` says so. In every other case it stays as it is.
    memory_form = case when has_other_table or not has_other_key then s.memory_form end
  where s.watch_id = w.id;
end
$$;

-- Installs a timer unless it is there and healthy. Returns `created`, `changed` or `unchanged`.
create or replace function {schema}.timer_put(w {schema}.watch, relation regclass) returns text
  language plpgsql as $$
declare
  stored {schema}.watch := (select k from {schema}.watch k where k.id = w.id);
  has_same_table boolean := {schema}.watch_table(w.id) is not distinct from relation;
begin
  if has_same_table
      and (stored.subject, stored.key, stored.tenant, stored.columns, stored.bound, stored.timer)
        is not distinct from (w.subject, w.key, w.tenant, w.columns, w.bound, w.timer)
      and not {schema}.watch_misses_changes(stored, {schema}.watch_names(stored, relation))
      and not {schema}.timer_is_altered(w.id) then
    return 'unchanged';
  end if;

  perform {schema}.watch_put(w, relation);

  -- The times that have passed are owed a job when `include_past` is turned on.
  perform {schema}.timer_restart(w.id,
    case
      when w.timer -> 'include_past' = 'true'
        and stored.timer -> 'include_past' is distinct from 'true'
        then '-infinity'
      else now()
    end);

  -- The timer has moved to another table, so its jobs are cancelled. Those that are due still run.
  if not has_same_table
      and (stored.schema_name, stored.table_name) <> (w.schema_name, w.table_name) then
    perform {schema}.timer_cancel_all({schema}.timer_kind_name(w), 'its timer has changed', now(),
      jobs_max => null);
  end if;

  return case when stored.id is null then 'created' else 'changed' end;
end
$$;

-- Finishes a timer's snapshot and its sweep in this transaction, which has locked the table.
create or replace function {schema}.timer_cover_all(w {schema}.watch, relation regclass)
  returns void language plpgsql as $$
declare
  piece record;
  -- The id of the last job that the sweep has read, or null at its end.
  swept bigint := 0;
  swept_before bigint;
  advanced_at timestamptz := clock_timestamp();
begin
  while swept is not null loop
    piece := {schema}.snapshot_piece(relation, w.type);
    swept_before := swept;
    if piece.finished_at is not null then
      swept := {schema}.timer_sweep({schema}.timer_kind_name(w), swept);
    end if;

    -- Gives up after 20 seconds in which neither the sweep nor the snapshot has advanced.
    if swept is distinct from swept_before
        or piece.finished_at is null and piece.waits_for is null then
      advanced_at := clock_timestamp();
    elsif clock_timestamp() > advanced_at + interval '20 seconds' then
      raise lock_not_available using
        message = format('a job of %s has been locked for 20 s', {schema}.timer_kind_name(w)),
        hint = 'Try again when the transaction that uses it has ended.';
    end if;
  end loop;
end
$$;

-- Public API: makes each row of a table have a job at the time in one of its columns. Returns
-- `created`, `changed` or `unchanged`. A second call for the same kind replaces the first.
-- - `kind`: A declared job kind. The arguments of its jobs are the row's primary key.
-- - `relation`, `time_column`: The table, and a column of type `timestamptz`, `timestamp` or `date`.
-- - `before`, `after`: How long before or after that time the job is due.
-- - `key`, `tenant`: Templates over the columns. The key is by default like `appointments:{id}`.
-- - `time_zone`: The zone of a `timestamp` or `date` column.
-- - `include_past`: Whether existing rows get a job although their time has passed.
-- - `existing_rows`: Whether this call sets the jobs of the existing rows, while writers wait.
--   Otherwise call `snapshot_piece` with the type `timer:KIND` until it has finished.
-- - `expires_after`: A time gets no run once it and its job's due time have passed by this much.
--   Zero means never. Null keeps what the timer has, at first never.
create or replace function {schema}.set_timer(
  kind text, relation regclass, time_column text, before interval default null,
  after interval default null, key text default null, tenant text default '',
  time_zone text default 'UTC', include_past boolean default false,
  existing_rows boolean default true, expires_after interval default null)
  returns text language plpgsql
  set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set lock_timeout = '50ms' as $$
declare
  w {schema}.watch;
  result text;
  since timestamptz := clock_timestamp();
  must_cover boolean;
begin
  if existing_rows and current_setting('transaction_isolation') <> 'read committed' then
    perform {schema}.refuse('PR002', 'existing_rows',
      'existing_rows: this transaction''s snapshot could miss rows',
      'Call set_timer in a READ COMMITTED transaction.');
  end if;

  for tries in 1..1000 loop
    begin
      lock table {schema}.watch in share row exclusive mode;
      w := {schema}.timer_row(kind, relation, time_column, before, after, key, tenant, time_zone,
        include_past, expires_after);
      result := {schema}.timer_put(w, relation);

      -- Locks the whole table, so that the snapshot never waits for a row. Another transaction that
      -- has locked a row could next wait for the table, which would be a deadlock.
      must_cover := existing_rows and not exists (
        select from {schema}.watch_snapshot s
        where s.watch_id = w.id and s.finished_at is not null);
      if must_cover then
        execute format('lock table %s in exclusive mode', relation);
      end if;
      exit;
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(relation, since, tries);
  end loop;

  if must_cover then
    perform {schema}.timer_cover_all(w, relation);
  end if;
  return result;
end
$$;

-- Returns the statements that `set_timer` would run. It reads only the catalog and the
-- declarations, so an operator may call it for a plan.
create or replace function {schema}.timer_preview(
  kind text, relation regclass, time_column text, before interval, after interval, key text,
  tenant text, time_zone text, include_past boolean, expires_after interval)
  returns text[] language sql security definer set search_path = pg_catalog, pg_temp as $$
  select {schema}.watch_statements({schema}.timer_row(kind, relation, time_column, before, after,
    key, tenant, time_zone, include_past, expires_after), relation)
$$;

-- Cancels up to `jobs_max` waiting jobs of a deleted timer, or all if that is null, whenever they
-- are due. Returns how many it has looked at.
create or replace function {schema}.timer_clear(kind text, jobs_max integer) returns integer
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  -- A timer that is set again takes these jobs over.
  lock table {schema}.watch in share mode;
  if exists (
      select from {schema}.watch w where w.type = 'timer:' || {schema}.current_name(kind)) then
    return 0;
  end if;

  return {schema}.timer_cancel_all(kind, 'its timer was deleted', '-infinity', jobs_max);
end
$$;

-- Public API: deletes the timer of a job kind, and returns whether it existed.
-- - `cancel_jobs`: Whether to cancel its waiting jobs too. The table is locked meanwhile.
create or replace function {schema}.delete_timer(kind text, cancel_jobs boolean default true)
  returns boolean language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  -- `offset 0` makes sure that `watch_end` is called only for this kind's timer.
  existed boolean := coalesce(
    (select {schema}.watch_end(timer.id)
     from (
       select w.id from {schema}.watch w
       where w.type = 'timer:' || {schema}.current_name(kind)
       offset 0) timer),
    false);
begin
  if cancel_jobs then
    perform {schema}.timer_clear(kind, jobs_max => null);
  end if;
  return existed;
end
$$;

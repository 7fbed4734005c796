-- Generates the trigger function of a timer, which keeps each row's job at the time in one of the
-- row's columns. That function turns the old and the new row into *descriptions*: JSON objects with
-- the row's primary key as `ids`, its `time`, and what its job needs (see `timer_jobs.sql`). It
-- hands them to `timer_follow`, at the end of this file.
--
-- Like the function of any watch, it calls no code of the table's owner, survives renames, and does
-- not fail a write.
--
-- A parameter `w` is the timer's row of `watch`, and `w.columns[1]` is its column. `names` maps the
-- names that columns had when the timer was set to their current ones. `row_name` is `old` or
-- `new`.

-- Returns the expression for a row's time, or null if the timer's column is gone or no longer has a
-- type for times.
create or replace function {schema}.timer_time_expression(
  w {schema}.watch, relation regclass, names jsonb, row_name text)
  returns text language plpgsql stable as $$
declare
  time_column text := names ->> w.columns[1];
  type regtype := ({schema}.watch_type(relation, time_column)).id;
  value text;
begin
  if type is null then
    return null;
  end if;

  -- The column's value as text, which calls no cast of the table's owner.
  value := format('(%s #>> ''{}'')', {schema}.watch_value(relation, time_column, row_name));
  return case
    when type = 'timestamptz'::regtype then value || '::timestamptz'
    -- The last years of these types would overflow as instants, so they are cut off at 9999, which
    -- stands for never. The built-in `date_smaller` and `timestamp_smaller` keep a null, unlike
    -- `least`.
    when type = any('{timestamp,date}'::regtype[]) then format(
      '%1$s.instant_of(%2$s_smaller(%3$s::%2$s, ''9999-01-01'')::timestamp, %4$L)',
      {schema_literal},                                                -- %1
      case type when 'date'::regtype then 'date' else 'timestamp' end, -- %2
      value,                                                           -- %3
      w.timer ->> 'time_zone')                                         -- %4
  end;
end
$$;

-- Returns the expression that builds a row's description. Unless `has_time` is set, it leaves out
-- the time, which is the only part that can fail. The description says `is_unreadable` while the
-- table lacks the timer's column or a primary key, as in the middle of a migration.
create or replace function {schema}.timer_expression(
  w {schema}.watch, relation regclass, names jsonb, row_name text, has_time boolean)
  returns text language plpgsql stable as $$
declare
  primary_key record := {schema}.watch_key_labels(relation, names);
  -- A timer stores the template of its jobs' key in `subject`.
  key text := {schema}.watch_template(w.subject, primary_key.names, row_name);
  tenant text := {schema}.watch_template(w.tenant, primary_key.names, row_name);
  row_time text := {schema}.timer_time_expression(w, relation, names, row_name);
  further_fields text := '';
begin
  if not {schema}.watch_is_plain(w.subject, relation, names) then
    key := format('%s.watch_fit(%s, 1024)', {schema_literal}, key);
  end if;
  if w.tenant <> '' and not {schema}.watch_is_plain(w.tenant, relation, names) then
    tenant := format('%s.watch_fit(%s, 255)', {schema_literal}, tenant);
  end if;

  if row_time is null or primary_key.labels = '{}' then
    further_fields := ', ''is_unreadable'', true';
  elsif has_time and w.timer ? 'expires_after_ms' then
    further_fields := format(', ''deadline'', %s + %s * interval ''1 ms''', row_time,
      (extract(epoch from {schema}.timer_expiry(w)) * 1000)::bigint);
  end if;

  return format(
    'jsonb_build_object(''ids'', array[%s]::text[], ''arguments'', %s, ''key'', %s,'
    ' ''tenant'', %s, ''time'', %s%s)',
    (select string_agg(
       format('format(''%%s'', %s.%I)', row_name, primary_key.names ->> k.label),
       ', ' order by k.place)
     from unnest(primary_key.labels) with ordinality k(label, place)),
    {schema}.watch_object(relation, primary_key.labels, primary_key.names, row_name),
    key,
    tenant,
    coalesce(case when has_time then row_time end, 'null'),
    further_fields);
end
$$;

-- Returns the body of the trigger function. A truncation cancels all waiting jobs of the timer,
-- which the arguments `'-infinity', null` say: whenever they are due, and without a limit. For any
-- other change, the body describes the old row as `former` and the new one as `followed`. If a
-- migration has broken those expressions, it asks `timer_describe` instead.
create or replace function {schema}.timer_body(w {schema}.watch, relation regclass, names jsonb)
  returns text language sql stable as $$
  select format($body$
declare
  former jsonb;
  followed jsonb;
begin
  if to_regnamespace(%1$L) is null then
    raise log 'the timer of %% misses a change until the renamed schema is migrated', %3$L;
    return null;
  elsif tg_op = 'TRUNCATE' then
    perform %1$s.timer_cancel_all(%3$L, 'its table was truncated', '-infinity', null);
    -- The rows of inheriting tables may be left.
    perform %1$s.timer_restart(%2$s, now()) from pg_class c
      where c.oid = tg_relid and c.relkind = 'r' and c.relhassubclass;
    return null;
  end if;
  begin
    %7$sif tg_op <> 'INSERT' then
      former := %5$s;
    end if;
    if tg_op <> 'DELETE' then
      followed := %6$s;
    end if;
  exception when others then
    -- A column has another name or type by now, or its date is out of range.
    former := case when tg_op <> 'INSERT' then %1$s.timer_describe(%2$s, old) end;
    followed := case when tg_op <> 'DELETE' then %1$s.timer_describe(%2$s, new) end;
    if former = followed then
      return null;
    end if;
  end;
  perform %1$s.timer_follow(%3$L, %2$s, %4$s * interval '1 ms', former, followed);
  return null;
end$body$,
    {schema_literal},                                            -- %1
    w.id,                                                        -- %2
    {schema}.timer_kind_name(w),                                 -- %3
    w.timer -> 'shift_ms',                                       -- %4
    {schema}.timer_expression(w, relation, names, 'old', true),  -- %5
    {schema}.timer_expression(w, relation, names, 'new', true),  -- %6
    {schema}.watch_opening(w, relation, names))                  -- %7
$$;

-- Describes a row from the current columns, for a trigger function that could not, and regenerates
-- that function. If the row's time cannot be read, the description has none.
create or replace function {schema}.timer_describe(watch_id integer, changed record)
  returns jsonb language plpgsql as $$
declare
  w {schema}.watch := (select k from {schema}.watch k where k.id = watch_id);
  relation regclass := {schema}.watch_table(watch_id);
  names jsonb := {schema}.watch_names(w, relation);
  has_time boolean;
  description jsonb;
begin
  perform {schema}.watch_mend(w, relation, names);

  foreach has_time in array '{true,false}'::boolean[] loop
    begin
      -- The expression refers to `new`, so the row $1 gets that alias.
      execute format('select %s from (select ($1).*) new',
          {schema}.timer_expression(w, relation, names, 'new', has_time))
        into description using changed;
      exit;
    exception when others then
      raise log 'the timer of % cannot read a row of %: %', {schema}.timer_kind_name(w), relation,
        sqlerrm;
    end;
  end loop;

  return description;
end
$$;

-- Returns whether a trigger may query a table. Even planning a query can run code of the table's
-- owner, so that role must already have the rights of Postrider's owner.
create or replace function {schema}.timer_may_read(relation regclass) returns boolean
  language sql stable as $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select bool_and(pg_has_role(c.relowner, postrider_table.relowner, 'member'))
    and bool_and(has_table_privilege(postrider_table.relowner, relation, 'select'))
  from tree
  join pg_class c on c.oid = tree.id,
    pg_class postrider_table
  where postrider_table.oid = '{schema_in_literal}.watch'::regclass
$$;

-- Describes the row that has the primary key `ids` now, or returns null if there is none. If the
-- table or some of its rows may not be read, it returns `assumed`, the trigger's own description.
create or replace function {schema}.timer_reread(watch_id integer, ids jsonb, assumed jsonb)
  returns jsonb language plpgsql set row_security = off as $$
declare
  w {schema}.watch := (select k from {schema}.watch k where k.id = watch_id);
  relation regclass := {schema}.watch_table(watch_id);
  description jsonb;
begin
  if {schema}.timer_may_read(relation) is not true then
    return assumed;
  end if;

  execute format('select %s from %s new where %s',
      {schema}.timer_expression(w, relation, {schema}.watch_names(w, relation), 'new', true),
      relation,
      (select string_agg(
         format(k.compares, '=', quote_literal(ids ->> (k.place::integer - 1))), ' and ')
       from {schema}.snapshot_key(relation) k))
    into description;
  return description;
exception when others then
  return assumed;
end
$$;

-- Applies a change that a trigger reports to the row's job. `former` and `followed` describe the
-- row before and after it.
--
-- A timer's triggers fire first, but can still report changes out of order. Say that one statement
-- changes the rows A and B, and another trigger of A changes B again. That second change of B is
-- reported before the first, from a deeper trigger level. So a setting keeps the deepest level that
-- has reported in this transaction, and a report from a shallower level reads its row from the
-- table again.
create or replace function {schema}.timer_follow(
  kind_name text, watch_id integer, shift interval, former jsonb, followed jsonb) returns void
  language plpgsql set enable_seqscan = off set jit = off as $$
declare
  setting text := 'postrider.timer_depth_' || watch_id;
  deepest integer := coalesce(nullif(current_setting(setting, true), ''), '1');
  due timestamptz;
  kind {schema}.subscription;
begin
  if deepest < pg_trigger_depth() then
    perform set_config(setting, pg_trigger_depth()::text, true);
  elsif deepest > pg_trigger_depth() then
    followed := {schema}.timer_reread(watch_id, coalesce(followed, former) -> 'ids', followed);
  end if;

  -- The table lacks the timer's column or a primary key. The job stays as it is, until a snapshot
  -- looks at the mended table.
  if followed ? 'is_unreadable' then
    return;
  end if;

  -- The usual change moves the row's one waiting job, and needs no lookup of the kind.
  due := {schema}.timer_due_at(followed, shift);
  if former -> 'ids' = followed -> 'ids' and due is not null
      and not {schema}.timer_has_expired(followed) then
    if {schema}.timer_move(kind_name, followed, due) then
      return;
    end if;
  end if;

  kind := {schema}.timer_kind(kind_name);
  if kind.id is null then
    -- Usually the kind was deleted, and there is nothing to do. But the transaction's snapshot may
    -- be older than the kind, and then does not show the timer either. The row would silently get
    -- no job, so the transaction must be repeated.
    if current_setting('transaction_isolation') <> 'read committed'
        and not exists (select from {schema}.watch w where w.id = watch_id) then
      raise serialization_failure
        using message = format('the timer of %s is newer than this transaction', kind_name),
        hint = 'Repeat the transaction. If it fails again, run: postrider doctor';
    end if;
    return;
  end if;

  perform {schema}.timer_change(kind, shift, former, followed);
end
$$;

-- Finds a watch's columns again after its table was altered.
--
-- PostgreSQL refuses to drop or retype a column that a trigger's definition names, which would stop
-- ordinary migrations. So the triggers name none. Instead, the table `watch_layout` stores each
-- watch's *layout*: the numbers (`attnum`), names and types that its table's columns had when the
-- triggers were made. A renamed column is then found by its number, and one that was dropped and
-- added again by its name.
--
-- The exception is a watch with `named_only`, whose speed comes from naming its columns.

-- Returns the layout that a table has now: the numbers, names and types of its columns.
create or replace function {schema}.layout_of(relation regclass, out layout {schema}.watch_layout)
  language plpgsql stable as $$
begin
  select relation, array_agg(a.attnum order by a.attnum),
      array_agg(a.attname::text order by a.attnum),
      array_agg(format_type(a.atttypid, null) order by a.attnum)
    into layout.table_oid, layout.numbers, layout.names, layout.types
    from pg_attribute a
    where a.attrelid = relation and a.attnum > 0 and not a.attisdropped;
end
$$;

-- Stores the layout that a watch's table has now.
create or replace function {schema}.watch_keep_layout(watch_id integer, relation regclass)
  returns void language sql as $$
  insert into {schema}.watch_layout
  select watch_keep_layout.watch_id, l.table_oid, l.numbers, l.names, l.types
  from {schema}.layout_of(relation) l
  on conflict on constraint watch_layout_pkey do update
  set (table_oid, numbers, names, types)
    = (excluded.table_oid, excluded.numbers, excluded.names, excluded.types)
$$;

-- Returns whether the column numbers of the stored layout, `kept`, still apply to the table's
-- present one, `live`. They may not after the restore of a dump, which closes the gaps that dropped
-- columns have left: 1, 3 and 4 become 1, 2 and 3.
--
-- A restored table usually has another OID, but may by chance get its former one. So two more signs
-- of renumbering are checked: the table has never had as many columns as the highest number in
-- `kept` (4 in the example), or it has a column where `kept` has a gap (2).
create or replace function {schema}.has_same_numbers(
  kept {schema}.watch_layout, live {schema}.watch_layout) returns boolean
  language plpgsql stable as $$
declare
  last_number smallint := kept.numbers[cardinality(kept.numbers)];
begin
  return (kept.table_oid = live.table_oid
    and (select c.relnatts >= last_number from pg_class c where c.oid = live.table_oid)
    and array(select n from unnest(live.numbers) n where n < last_number) <@ kept.numbers) is true;
end
$$;

-- Returns the `names` for which a watch's trigger function was last generated. `watch_body` writes
-- them into its first comment, so they are replaced together with it, and a dump has them too.
create or replace function {schema}.watch_generated_names(watch_id integer) returns jsonb
  language plpgsql stable as $$
begin
  return (
    select substring(p.prosrc from '^\n-- Columns: ([^\n]+)')::jsonb
    from pg_proc p
    where p.oid = to_regprocedure({schema}.watch_function(watch_id) || '()'));
end
$$;

-- Returns whether there is a sign that a restored table's column is the one that `kept` has at the
-- same `place`, although under another name.
create or replace function {schema}.watch_is_renamed(
  watch_id integer, kept {schema}.watch_layout, live {schema}.watch_layout, place integer)
  returns boolean language plpgsql stable as $$
declare
  -- The first write after a migration regenerates the trigger function. So this is the name that
  -- the column had at the table's last write, or null if it had been dropped by then.
  last_name text := {schema}.watch_generated_names(watch_id) ->> kept.names[place];
begin
  if last_name is null then
    return false;
  elsif last_name = live.names[place] then
    return true;
  -- A restore leaves no gap in the numbers, so a column was dropped afterwards.
  elsif live.numbers[place] <> place then
    return false;
  end if;

  -- No write has shown the watch what became of the column, and a dump does not tell.
  return
    -- A later column is still at its place. A drop would have moved that one forward, unless it was
    -- dropped and added again as well.
    exists (
      select from generate_series(place + 1, cardinality(kept.names)) later
      where live.names[later] = kept.names[later])

    -- The column was altered after the restore. Its row in `pg_attribute` then has another `xmin`
    -- than the row of the system column `ctid`, which dates from the table's creation.
    or exists (
      select from pg_attribute a
      join pg_attribute created on created.attrelid = a.attrelid and created.attname = 'ctid'
      where a.attrelid = live.table_oid and a.attnum = live.numbers[place]
        and not a.xmin = created.xmin);
end
$$;

-- Maps the names in a watch's layout to the numbers that those columns have now. It leaves out
-- dropped columns, and returns null if it cannot tell the numbers.
create or replace function {schema}.watch_numbers(watch_id integer, relation regclass)
  returns jsonb language plpgsql stable as $$
declare
  kept {schema}.watch_layout;
  live {schema}.watch_layout := {schema}.layout_of(relation);
  numbers smallint[];
begin
  select * into kept from {schema}.watch_layout l where l.watch_id = watch_numbers.watch_id;
  if not found then
    return null;
  elsif {schema}.has_same_numbers(kept, live) then
    numbers := kept.numbers;
  -- The numbers no longer apply, as after a restore. A restore keeps the order of the columns, so
  -- they are matched by position. That requires the same types in the same order, and that no name
  -- of `kept` is now at another position.
  elsif {schema}.watch_table(watch_id) = relation
      and kept.types = live.types[1:cardinality(kept.types)]
      and not exists (
        select from unnest(kept.names) with ordinality k(name, place)
        where array_position(live.names, k.name) <> k.place) then
    numbers := live.numbers;

    -- The column at a position may have another name than in `kept`. Either it was renamed, or the
    -- watched column was dropped before the dump and this one has taken its position. If a watch
    -- lists its columns, the values of an unlisted one must not get into its events.
    --
    -- So for such a watch, another name needs a sign of a rename. Otherwise the number is null.
    if exists (
        select from {schema}.watch w
        where w.id = watch_numbers.watch_id and w.timer is null and w.all_columns is not true) then
      numbers := array(
        select case
          when k.name = kept.names[k.place]
            or {schema}.watch_is_renamed(watch_id, kept, live, k.place::integer)
          then k.number end
        from unnest(live.numbers, live.names) with ordinality k(number, name, place)
        order by k.place);
    end if;
  end if;

  return (
    -- `numbers` is null if no branch has applied. If it is longer than `kept.names`, `unnest` pads
    -- those with nulls.
    select jsonb_object_agg(k.name, k.number)
    from unnest(kept.names, numbers) k(name, number)
    where k.name is not null and k.number = any(live.numbers));
end
$$;

-- Returns the statements with which the trigger function of a watch or a timer begins. They return
-- at once from an update that has changed no watched column. They raise an error if the table's
-- columns are no longer those for which the function was generated. The trigger function catches
-- that error, and regenerates itself.
--
-- `w.bound` has the columns that the watch reads, and `w.columns` the watched ones, both under the
-- names that they had when the watch was made. `names` maps those names to the current ones, and
-- lacks the dropped columns.
create or replace function {schema}.watch_opening(w {schema}.watch, relation regclass, names jsonb)
  returns text language plpgsql stable as $$
declare
  primary_key text[] := {schema}.watch_key(relation);
  dropped text[] := array(select b from unnest(w.bound) b where not names ? b);
  compared_columns text[] := array(
    select names ->> c from unnest(w.columns) c where names ? c
    union
    select unnest(primary_key) order by 1);

  -- The columns whose types are checked. A watch on all columns checks only those of the key and
  -- the templates here, and the others in `watch_new_columns_branch`.
  typed text[] := primary_key || array(
    select n.value from jsonb_each_text(names) n
    where w.all_columns is not true
      or n.key = any({schema}.watch_parts(concat(w.subject, w.key, w.tenant))));
  opening text := '';
begin
  if w.all_columns then
    opening := $same$if tg_op = 'UPDATE' and record_image_eq(old, new) then
      return null;
    end if;
    $same$;
  end if;

  -- A column that was dropped may have been added again.
  if dropped <> '{}' then
    opening := opening || format($returned$if exists (select from pg_attribute a
        where a.attrelid = tg_relid and a.attname = any (%L)) then
      raise duplicate_column;
    end if;
    $returned$, dropped);
  end if;

  if w.all_columns is not true and compared_columns <> '{}' then
    opening := opening || format($unchanged$if tg_op = 'UPDATE' and not %s then
      return null;
    end if;
    $unchanged$, {schema}.watch_differs(compared_columns));
  end if;

  -- A column may have another type.
  return opening || (
    select format($retyped$if array[%s]::oid[] <> %L then
      raise datatype_mismatch;
    end if;
    $retyped$,
      string_agg(format('pg_typeof(new.%I)', a.attname), ', ' order by a.attnum),
      coalesce(array_agg(a.atttypid order by a.attnum), '{}'))
    from pg_attribute a
    where a.attrelid = relation and a.attname = any(typed));
end
$$;

-- Replaces the triggers that version 0.3.0 or earlier has made, which name columns, with triggers
-- that name none. `migrate` calls it through `watch_renew`. It leaves a watch to `rewatch` if the
-- watch has a fault or is too old to have `bound`, if its table is in use, or if this role may not
-- alter that table.
create or replace function {schema}.watch_free_columns(watch_id integer) returns void
  language plpgsql set lock_timeout = '50ms' as $$
declare
  relation regclass := {schema}.watch_table(watch_id);
  w {schema}.watch;
begin
  lock table {schema}.watch in share row exclusive mode;
  select * into w from {schema}.watch k where k.id = watch_id;

  if w.bound is not null
      and ({schema}.watch_fault(w, relation, {schema}.watch_names(w, relation))).fault is null
      -- Only the table's owner could make the new triggers fire for replication again.
      and (select pg_has_role(c.relowner, 'usage') from pg_class c where c.oid = relation) then
    perform {schema}.watch_put(w, relation);
  end if;
exception when lock_not_available or deadlock_detected or insufficient_privilege then
  raise warning 'the triggers on % still keep its columns from changing their types', relation
    using hint = format('Run: postrider rewatch ''%s''', relation);
end
$$;

-- Finds a watch's columns again after its table was altered.
--
-- PostgreSQL refuses to drop or retype a column that a trigger's definition names, which would stop
-- ordinary migrations. So the triggers name none, and `watch_layout` has the table's columns as
-- they were when the triggers were made. A renamed column is known by its number, and one that was
-- dropped and added again by its name.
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
-- present one, `live`. A restore closes the gaps that dropped columns have left, and may by chance
-- give the table its former OID. Such a table has fewer columns than the highest number in `kept`,
-- or a column where `kept` has a gap.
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
  -- The table was restored. That keeps the order of the columns, so they are matched by position,
  -- provided that the types are the same and no kept name has moved.
  elsif {schema}.watch_table(watch_id) = relation
      and kept.types = live.types[1:cardinality(kept.types)]
      and not exists (
        select from unnest(kept.names) with ordinality k(name, place)
        where array_position(live.names, k.name) <> k.place) then
    numbers := live.numbers;

    -- A column with another name may be a renamed one, or one that replaced the watched column
    -- before the dump. The values of a replacement must not get into the events of a watch that
    -- lists its columns. So another name counts as a rename only if the column has changed since
    -- the restore. Its row in `pg_attribute` then has another `xmin` than that of the system column
    -- `ctid`, which dates from the table's creation.
    if exists (
        select from {schema}.watch w
        where w.id = watch_numbers.watch_id and w.timer is null and w.all_columns is not true) then
      numbers := array(
        select case when a.attname = kept.names[k.place] or not a.xmin = created.xmin
          then a.attnum end
        from unnest(live.numbers) with ordinality k(number, place)
        join pg_attribute a on a.attrelid = relation and a.attnum = k.number
        join pg_attribute created on created.attrelid = relation and created.attname = 'ctid'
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

-- Returns the statements with which a trigger function begins. They end the call for an update of
-- no watched column, and raise an error if the function was made for columns that have changed
-- since. The trigger function catches that error, and regenerates itself. `names` maps the columns'
-- labels to their current names; see `watch_body.sql`.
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

-- Gives a healthy watch of version 0.3.0 or earlier the triggers that name no columns. If its table
-- is in use, or this role may not change them, that is left to `rewatch`.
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

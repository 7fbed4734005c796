-- Makes the triggers of stored watches and timers anew. An operator calls `rewatch` for one table,
-- to repair triggers that are lost or outdated, or to alter a column that they name. It drops them
-- with `watch_take_off`, and creates them again with `watch_put_on`. `migrate` calls `watch_renew`,
-- which regenerates the trigger functions of all tables.
--
-- A column's *label* is the name that it had when its watch was made, which events keep using after
-- a rename. `rewatch` makes the current names the new labels.

-- Drops the triggers of a table's watches, and of the watches of a table that it has replaced.
-- Returns an array for `watch_put_on`, with one object for each watch:
--
--   id       the watch
--   numbers  the number of each column that it reads, by the column's label
--   firing   which of its triggers fire for replication too, from `trigger_firing`
create or replace function {schema}.watch_take_off(relation regclass) returns jsonb
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning as $$
declare
  w {schema}.watch;
  taken jsonb := '[]';
begin
  lock table {schema}.watch in share row exclusive mode;

  -- The watches are collected in an array first, so that the search is over before a drop locks the
  -- table.
  foreach w in array array(
    select stored from {schema}.watch stored
    where stored.id in (
        select {schema}.watch_find(relation, null, t.type)
        from (select distinct type from {schema}.watch) t)
      or relation = {schema}.watch_successor(stored)
    order by stored.id)
  loop
    taken := taken || jsonb_build_object(
      'id', w.id,
      'numbers', (
        select jsonb_object_agg(n.key, a.attnum)
        from jsonb_each_text(
          {schema}.watch_names(w, coalesce({schema}.watch_table(w.id), relation))) n
        join pg_attribute a on a.attrelid = relation and a.attname = n.value),
      'firing', {schema}.trigger_firing({schema}.watch_function(w.id) || '()'));

    execute format('drop function if exists %s() cascade', {schema}.watch_function(w.id));
  end loop;

  return taken;
end
$$;

-- Restores the triggers that `watch_take_off` dropped, using current column names and omitting
-- dropped columns. Returns the number of watches.
create or replace function {schema}.watch_put_on(relation regclass, taken jsonb) returns integer
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning as $$
declare
  w {schema}.watch;
  renewed {schema}.watch;
  entry jsonb;
  renamed record;
  time_column text;
begin
  for entry in select * from jsonb_array_elements(taken) loop
    select * into w from {schema}.watch stored where stored.id = (entry -> 'id')::integer;

    -- A timer cannot do without its column, whose label is `w.columns[1]`. The column is looked up
    -- by its number. If it was dropped, as by the `change` of `rewatch`, a new column with that
    -- label as its name takes its place.
    if w.timer is not null then
      time_column := coalesce(
        (select a.attname from pg_attribute a
         where a.attrelid = relation and not a.attisdropped
           and a.attnum = (entry -> 'numbers' -> w.columns[1])::smallint),
        w.columns[1]);
      perform {schema}.check_timer_column(relation, time_column);
    end if;

    -- The watched columns get their names all at once, since two may have swapped theirs.
    w.columns := array(
      select a.attname
      from unnest(w.columns) with ordinality c(label, place)
      join pg_attribute a on a.attrelid = relation
        and a.attnum = (entry -> 'numbers' -> c.label)::smallint
        and not a.attisdropped
      order by c.place);

    -- A timer's column must be the first of `w.columns`. If it is then listed twice,
    -- `watch_of_table` keeps only the first. A watch that has lost all its columns is left with the
    -- primary key.
    if w.timer is not null then
      w.columns := time_column || w.columns;
    elsif w.columns = '{}' then
      w.columns := {schema}.watch_key(relation);
    end if;

    -- Puts the new names into the templates, such as `order:{id}`. If the columns `a` and `b` have
    -- swapped their names, one turn of this loop would replace what the other has put in. So each
    -- new name gets the mark U+0001 in front, which is removed below.
    for renamed in
      select n.key as label, a.attname as name, a.attnum as number
      from jsonb_each(entry -> 'numbers') n
      join pg_attribute a on a.attrelid = relation and a.attnum = n.value::smallint
        and a.attname <> n.key
    loop
      w.subject := replace(w.subject, format('{%s}', renamed.label),
        format(E'{\u0001%s}', renamed.name));
      w.key := replace(w.key, format('{%s}', renamed.label), format(E'{\u0001%s}', renamed.name));
      w.tenant := replace(w.tenant, format('{%s}', renamed.label),
        format(E'{\u0001%s}', renamed.name));
    end loop;

    perform {schema}.check_watched(relation);
    renewed := {schema}.watch_of_table(relation, w.type, replace(w.subject, E'\u0001', ''),
      case when w.all_columns is not true then w.columns end,
      w.include, replace(w.key, E'\u0001', ''), replace(w.tenant, E'\u0001', ''),
      -- A trigger added since then may change columns that an update does not name.
      w.named_only and {schema}.watch_changers(relation) is null);

    -- Keeps what `watch_of_table` cannot know. That includes the id: with the triggers gone, that
    -- function looks for the watch by the table's name, and misses it if the table was renamed.
    renewed.id := w.id;
    renewed.all_columns := w.all_columns;
    renewed.timer := w.timer;
    renewed.tombstones := w.tombstones;
    perform {schema}.watch_put(renewed, relation);
    perform {schema}.restore_firing({schema}.watch_function(w.id) || '()', entry -> 'firing');

    if w.named_only and not renewed.named_only then
      raise warning 'the watch on % for % no longer has named_only, because of the triggers %',
        relation, w.type, {schema}.watch_changers(relation)
        using hint = 'Remove that option from its declaration.';
    end if;

    -- The rows may have changed while the triggers were off. So a timer's *snapshot*, which
    -- compares each row with its job, starts over.
    if w.timer is not null then
      perform {schema}.timer_restart(w.id, now());
    end if;
  end loop;

  return jsonb_array_length(taken);
end
$$;

-- Public API: recreates a table's watch triggers. While they are off, runs `change`, such as a new
-- type for a column of a watch with `named_only`. Returns the number of watches.
create or replace function {schema}.rewatch(relation text, change text default null) returns integer
  language plpgsql set lock_timeout = '50ms' as $$
declare
  watched regclass := relation;
  taken jsonb;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      taken := {schema}.watch_take_off(watched);
      if change is not null then
        execute change;
      end if;
      return {schema}.watch_put_on(watched, taken);
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(watched, since, tries);
  end loop;
end
$$;

-- Regenerates every trigger function for this release and schema name. Called by `migrate`.
create or replace function {schema}.watch_renew() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  -- A timer whose function still names another schema has missed the changes since Postrider's
  -- schema was renamed, so its snapshot starts over.
  perform {schema}.timer_restart(w.id, now())
  from {schema}.watch w
  join pg_proc p on p.oid = to_regprocedure({schema}.watch_function(w.id) || '()')
  where w.timer is not null
    and strpos(p.prosrc, format(' %s.timer_follow(', {schema_literal})) = 0;

  perform {schema}.watch_mend(w, t.id, {schema}.watch_names(w, t.id))
  from {schema}.watch w
  cross join lateral {schema}.watch_table(w.id) t(id)
  where t.id is not null;

  -- A watch without a row in `watch_layout` still has the triggers of version 0.3.0 or earlier.
  -- They name its columns, which keeps migrations from altering those, so they are replaced.
  perform {schema}.watch_free_columns(outdated.id)
  from unnest(array(
    select w.id from {schema}.watch w
    where not w.named_only
      and not exists (select from {schema}.watch_layout l where l.watch_id = w.id)
    order by w.id)) outdated(id);
end
$$;

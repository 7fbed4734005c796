-- Finds out whether a watch or a timer still works, since its table may have been altered, replaced
-- or dropped at any time. `watch_states` is the one check behind lists, alerts and the doctor.
--
-- A parameter `w` is the watch's row. A column's *label* is the name that it had when the watch was
-- made, which events keep using. `names`, from `watch_names`, maps each label to the column's
-- current name, and lacks the dropped columns.

-- Returns the most serious fault of a watch, or nulls. `relation` is the table that has its
-- triggers, or null if none has. `Fault` in `src/model/capture.rs` explains each fault.
create or replace function {schema}.watch_fault(
  w {schema}.watch, relation regclass, names jsonb, out fault text, out detail text)
  language plpgsql stable as $$
declare
  -- The current names of the watched columns, of all that the watch reads, and of all in the table.
  watched text[] := array(
    select names ->> c from unnest({schema}.watch_columns(w, relation, names)) c where names ? c);
  read_columns text[] := array(select n.value from jsonb_each_text(names) n);
  present text[] := {schema}.watch_all_columns(relation);
begin
  if relation is null then
    fault := case when {schema}.relation_named(w.schema_name, w.table_name) is null then 'gone'
      else 'lost' end;
    return;
  elsif {schema}.watch_successor(w) is not null then
    select 'replaced', relation::text into fault, detail;
    return;
  end if;

  -- 60 = INSERT | DELETE | UPDATE | TRUNCATE
  select * into fault, detail
  from {schema}.trigger_fault(relation, {schema}.watch_function(w.id) || '()', 60);

  -- The other faults, the most serious first. The third value of each row is the fault's detail,
  -- which is null unless the watch has that fault.
  if fault is null then
    select f.fault, f.detail into fault, detail
    from (values
      -- A timer has lost its jobs, because its job kind was deleted. Either the kind is still gone,
      -- and the comparison is null. Or it was declared again after the timer was set, and the
      -- comparison is false. `is not true` covers both.
      (0, 'kind_deleted', case
        when w.timer is not null
          and (({schema}.timer_kind({schema}.timer_kind_name(w))).created_at <= w.watched_at)
            is not true
          then {schema}.timer_kind_name(w)
        end),

      -- A template, such as `order:{id}`, names a column that is gone. Or the column of a timer,
      -- `w.columns[1]`, is gone or no longer has a type for times.
      (1, 'column_lost', (
        select string_agg(distinct c.label, ', ')
        from (
          select p from unnest({schema}.watch_parts(concat(w.subject, w.key, w.tenant))) p
          where not names ? p
          union all
          select w.columns[1]
          where w.timer is not null
            and {schema}.timer_time_expression(w, relation, names, 'new') is null
        ) c(label))),

      -- With `named_only`, the watch sees only updates that name a watched column. It misses the
      -- changes that a BEFORE trigger makes in other updates.
      (2, 'changed_first', case when w.named_only and w.all_columns is not true
        then {schema}.watch_changers(relation) end),

      -- A new column has the label of a renamed one: `a` was renamed to `b`, and another `a` added.
      (3, 'name_reused', (
        select string_agg(p, ', ')
        from unnest(present) p
        where (w.all_columns or names ? p) and p <> all (read_columns))),

      -- A column of a template may be null by now.
      (4, 'nullable', (
        select string_agg(distinct a.attname::text, ', ')
        from unnest({schema}.watch_parts(concat(w.subject, w.key, w.tenant))) p(name)
        join pg_attribute a on a.attrelid = relation and a.attname = names ->> p.name
        where not a.attnotnull)),

      (5, 'renamed', (
        select string_agg(n.key || ' is now ' || n.value, ', ' order by n.key)
        from jsonb_each_text(names) n
        where n.key <> n.value)),

      (6, 'dropped', (
        select string_agg(c, ', ')
        from unnest(w.columns) c
        where w.all_columns is not true and not names ? c)),

      -- `all_columns` is null if an older release has made the watch, which did not store whether
      -- all columns were meant. They probably were if the watched ones are the table's first. So if
      -- (a, b) are watched and the table now has (a, b, c), this reports that c is not tracked.
      (7, 'not_followed',
        case when w.all_columns is null and watched = present[1:cardinality(watched)]
          then nullif(array_to_string(present[cardinality(watched) + 1:], ', '), '') end)
    ) f(place, fault, detail)
    where f.detail is not null
    order by f.place limit 1;
  end if;
end
$$;

-- Returns whether some change to a watch's table records no event, or an incomplete one. That is so
-- with every fault but the four that are named here.
create or replace function {schema}.watch_misses_changes(w {schema}.watch, names jsonb)
  returns boolean language sql stable as $$
  select coalesce(f.fault not in ('nullable', 'renamed', 'dropped', 'not_followed'), false)
  from {schema}.watch_fault(w, {schema}.watch_table(w.id), names) f
$$;

-- Returns each watch's table, its columns and its fault. If the table was replaced or has lost its
-- triggers, `relation` is the table that has the stored name now. `renamed` has a text `OLD NEW`
-- for each renamed column.
create or replace function {schema}.watch_states()
  returns table (id integer, relation regclass, full_name text, columns text[], renamed text[],
    fault text, detail text)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select w.id, c.oid::regclass,
    format('%I.%I', coalesce(n.nspname, w.schema_name), coalesce(c.relname, w.table_name)),
    {schema}.watch_columns(w, t.id, names),
    array(
      select k.key || ' ' || k.value
      from jsonb_each_text(names) k
      where k.key <> k.value
      order by k.key),
    f.fault, f.detail
  from {schema}.watch w
  cross join lateral {schema}.watch_table(w.id) t(id)
  cross join lateral {schema}.watch_names(w, t.id) names
  cross join lateral {schema}.watch_fault(w, t.id, names) f
  left join pg_class c on c.oid = case when f.fault in ('lost', 'replaced')
    then {schema}.relation_named(w.schema_name, w.table_name) else t.id end
  left join pg_namespace n on n.oid = c.relnamespace
$$;

-- Returns the columns of a watch whose values a migration may have changed without a trigger
-- firing. A timer must then compare its rows with their jobs again.
--
-- `kept` describes the table's columns as they were when the triggers were made, and `live` as they
-- are now; see `watch_layout.sql`. `k` is one column of `kept`, and `w.bound` lists those that the
-- watch reads. Such a column is returned in two cases:
--
-- - It `is_dropped`: no column has its number any more, although a new one may have its name. This
--   is false if a restore may have renumbered the columns, which `has_same_numbers` tells.
-- - Its label now stands for a column of another type, or for none.
create or replace function {schema}.watch_altered_columns(w {schema}.watch, relation regclass)
  returns table (label text, is_dropped boolean) language sql stable as $$
  select k.name, c.is_dropped
  from {schema}.watch_layout kept
  cross join {schema}.layout_of(relation) live
  cross join {schema}.watch_names(w, relation) current_names
  cross join unnest(kept.names, kept.numbers, kept.types) k(name, number, type)
  cross join lateral (
    select {schema}.has_same_numbers(kept, live) and k.number <> all(live.numbers)) c(is_dropped)
  where kept.watch_id = w.id and k.name = any(w.bound)
    and (c.is_dropped
      or k.type is distinct from live.types[array_position(live.names, current_names ->> k.name)])
$$;

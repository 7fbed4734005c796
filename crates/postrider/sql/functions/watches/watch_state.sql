-- The state of each watch: the one check behind lists, alerts and the doctor.

-- Returns the most serious fault of a watch, or nulls. `relation` is the result of `watch_table`.
-- `names`, from `watch_names`, maps each column's *label*, the name that events use for it, to its
-- current name. `Fault` in `src/model/capture.rs` explains each fault.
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

  -- The other faults, the most serious first. Each has a detail only if it applies.
  if fault is null then
    select f.fault, f.detail into fault, detail
    from (values
      -- A timer's kind is gone, or was declared again after the timer and so has lost its jobs.
      (0, 'kind_deleted', case
        when w.timer is not null
          and (({schema}.timer_kind({schema}.timer_kind_name(w))).created_at <= w.watched_at)
            is not true
          then {schema}.timer_kind_name(w)
        end),

      -- A template or a timer has lost its column.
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

      -- A BEFORE trigger may change a column that an update does not name, which `named_only`
      -- misses.
      (2, 'changed_first', case when w.named_only and w.all_columns is not true
        then {schema}.watch_changers(relation) end),

      -- A new column has the name under which events still report a renamed one.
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

      -- `all_columns` is null if an older release has made the watch. All columns were probably
      -- meant if it lists the table's first columns in their order. The later ones are then
      -- untracked.
      (7, 'not_followed',
        case when w.all_columns is null and watched = present[1:cardinality(watched)]
          then nullif(array_to_string(present[cardinality(watched) + 1:], ', '), '') end)
    ) f(place, fault, detail)
    where f.detail is not null
    order by f.place limit 1;
  end if;
end
$$;

-- Returns whether some change to a watch's table records no event, or an incomplete one.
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

-- Returns those of a watch's columns that have another type by now, or were dropped and perhaps
-- added again. Their values may have changed without a trigger firing.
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

-- Validates the declaration of a watch or a timer, and builds its row of `watch`. Nothing here
-- stores that row or creates a trigger, so `declare_watch`, `set_timer` and their previews share
-- it.
--
-- A *template*, such as `order:{id}`, makes an event's subject, key or tenant from the columns in
-- its braces. A parameter named `field` is the argument that an error names.

-- Rejects a column that cannot be part of a subject, key or tenant.
create or replace function {schema}.check_watch_part(relation regclass, name text, field text)
  returns void language plpgsql as $$
declare
  part record;
begin
  select a.attnotnull, t.typcategory, format_type(a.atttypid, a.atttypmod) as type into part
  from pg_attribute a
  join pg_type t on t.oid = a.atttypid
  where a.attrelid = relation and a.attnum = {schema}.watch_column(relation, name, field);

  if not part.attnotnull then
    perform {schema}.refuse('PR002', field,
      format('%s: the column %s may be null', field, to_json(name)),
      format('Use columns that are never null, or run: alter table %s alter column %I set not null',
        relation, name));
  -- The categories are numeric, string, date and time, boolean, enum, and network address.
  elsif part.typcategory not in ('N', 'S', 'D', 'B', 'E', 'I') and part.type <> 'uuid' then
    perform {schema}.refuse('PR002', field,
      format('%s: the column %s is of type %s, which is not supported here', field, to_json(name),
        part.type),
      'Use numbers, text, dates, times, UUIDs, enums, addresses or booleans.');
  end if;
end
$$;

-- Validates a template such as `order:{id}`.
create or replace function {schema}.check_watch_template(
  relation regclass, template text, field text)
  returns void language plpgsql as $$
begin
  if regexp_replace(template, '\{[^{}]+\}', '', 'g') ~ '[{}]' then
    perform {schema}.refuse('PR002', field,
      format('%s: %s has an unmatched brace', field, to_json(template)),
      'Columns are written in braces, such as order:{id}.');
  end if;

  perform {schema}.check_watch_part(relation, p.name, field)
    from unnest({schema}.watch_parts(template)) p(name);
end
$$;

-- Rejects a relation that cannot be watched.
create or replace function {schema}.check_watched(relation regclass) returns void
  language plpgsql as $$
declare
  class pg_class;
begin
  perform {schema}.citus_check_capture(relation, is_watch => true);

  select * into class from pg_class c where c.oid = relation;
  if not found then
    perform {schema}.refuse('PR002', 'table', 'table: is missing');
  elsif class.relkind not in ('r', 'p') or class.relpersistence = 't' then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s is a view, a temporary or a foreign table', relation),
      'Only permanent tables in this database can be watched.');
  elsif class.relnamespace in ({schema_literal}::regnamespace, 'pg_catalog'::regnamespace) then
    perform {schema}.refuse('PR002', 'table', format('table: %s is an internal table', relation),
      'Only application tables can be watched.');
  elsif {schema}.watch_key(relation) = '{}' then
    perform {schema}.refuse('PR002', 'table', format('table: %s has no primary key', relation),
      format('Rows are identified by primary key; run: alter table %s add primary key (...)',
        relation));
  end if;
end
$$;

-- Lists the BEFORE UPDATE row triggers on a table, its partitions and its child tables. They may
-- change columns that the statement does not name.
create or replace function {schema}.watch_changers(relation regclass) returns text
  language sql stable as $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
  )
  select string_agg(format('%I', g.tgname)
      || case when g.tgrelid = relation then '' else format(' on %s', g.tgrelid::regclass) end,
    ', ' order by g.tgrelid <> relation, g.tgname, g.tgrelid)
  from tree join pg_trigger g on g.tgrelid = tree.id
  -- 19 = ROW | BEFORE | UPDATE. A partition's clones of its parent's triggers count only if the
  -- partition itself is watched.
  where g.tgtype & 19 = 19
    and case when g.tgparentid = 0 then not g.tgisinternal else g.tgrelid = relation end
$$;

-- Returns the columns to which a watch is bound, in table order: the watched ones, the primary key,
-- and those of its templates. `watch.bound` stores them.
create or replace function {schema}.watch_bound(w {schema}.watch, relation regclass) returns text[]
  language sql stable as $$
  select array_agg(a.attname::text order by a.attnum)
  from pg_attribute a
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped
    and a.attname = any (
      w.columns
      || {schema}.watch_key(relation)
      || {schema}.watch_parts(w.subject)
      || {schema}.watch_parts(coalesce(w.key, ''))
      || {schema}.watch_parts(w.tenant))
$$;

-- Returns the id of a table's watch for a type, or null. `relation` is null if the table was
-- dropped. `name` is needed only then, and is the table's name as the caller wrote it.
create or replace function {schema}.watch_find(relation regclass, name text, type text)
  returns integer language sql stable as $$
  select w.id
  from {schema}.watch w
  left join lateral {schema}.watch_table(w.id) t(id) on true
  where w.type = watch_find.type
    and case
      -- `t.id` is the table that has the watch's triggers.
      when t.id is not null then t.id = relation
      -- The watch has lost its triggers, so it is matched by its stored names: with `name` if the
      -- table is gone, and otherwise with the table that has those names now.
      when relation is null
        then parse_ident(name) in (array[w.schema_name, w.table_name], array[w.table_name])
      else relation = {schema}.relation_named(w.schema_name, w.table_name)
    end
  -- A watch that still has its triggers wins.
  order by t.id is null limit 1
$$;

-- Builds the row of a watch or a timer, and validates its columns and templates.
create or replace function {schema}.watch_of_table(
  relation regclass, type text, subject text, columns text[], include text, key text, tenant text,
  named_only boolean)
  returns {schema}.watch language plpgsql as $$
declare
  w {schema}.watch;
begin
  perform {schema}.check_text('subject', subject, 1024, null);
  if include is null or include not in ('none', 'new', 'old', 'both') then
    perform {schema}.refuse('PR002', 'include',
      format('include: %s is not one of none, new, old, both',
        coalesce(to_json(include)::text, 'null')));
  end if;

  w.all_columns := columns is null;
  if w.all_columns then
    columns := {schema}.watch_all_columns(relation);
  elsif cardinality(columns) = 0 then
    perform {schema}.refuse('PR002', 'columns', 'columns: the list is empty',
      'Omit it to watch all columns.');
  end if;

  if named_only and {schema}.watch_changers(relation) is not null then
    perform {schema}.refuse('PR002', 'named_only',
      format(
        'named_only: the table %s has triggers that may change columns not named in an update: %s',
        relation, {schema}.watch_changers(relation)),
      'Omit named_only, or drop the triggers.');
  end if;

  perform {schema}.watch_column(relation, c.name, 'columns') from unnest(columns) c(name);
  perform {schema}.check_watch_template(relation, subject, 'subject');
  perform {schema}.check_watch_template(relation, key, 'key');
  perform {schema}.check_watch_template(relation, tenant, 'tenant');

  -- A watch that exists keeps its id. A table may also have the triggers of a watch whose row is
  -- missing, as after a schema-only restore. `capture_id` recognizes their function by its call of
  -- `record` with this type, and returns their id so that they are replaced. Otherwise it returns a
  -- new id.
  select
      coalesce(
        {schema}.watch_find(relation, null, watch_of_table.type),
        {schema}.capture_id('watch', relation, format('record(%L,', watch_of_table.type),
          (select max(stored.id) from {schema}.watch stored))),
      n.nspname, c.relname
    into w.id, w.schema_name, w.table_name
    from pg_class c
    join pg_namespace n on n.oid = c.relnamespace
    where c.oid = relation;

  w.type := type;
  w.subject := subject;
  w.key := key;
  w.tenant := coalesce(tenant, '');
  w.include := include;
  w.named_only := coalesce(named_only, false);
  w.tombstones := false;
  w.watched_at := clock_timestamp();

  -- A column that is listed twice keeps its first place.
  w.columns := array(
    select c.name from unnest(columns) with ordinality c(name, place)
    group by c.name order by min(c.place));
  w.bound := {schema}.watch_bound(w, relation);

  return w;
end
$$;

-- Validates the arguments of `declare_watch` and builds its row.
create or replace function {schema}.watch_row(
  relation regclass, type text, subject text, columns text[], include text, key text, tenant text,
  named_only boolean, tombstones boolean)
  returns {schema}.watch language plpgsql as $$
declare
  w {schema}.watch;
  unwatched text;
begin
  perform {schema}.check_watched(relation);
  -- The type must be one that the application may record. `check_undeclared` rejects the reserved
  -- prefix `postrider.`, and an undeclared type unless the setting `undeclared_types` allows it.
  if left(watch_row.type, 10) = 'postrider.'
      or not exists (select from {schema}.event_type t where t.type = watch_row.type) then
    perform {schema}.check_undeclared(type, null);
  end if;

  w := {schema}.watch_of_table(relation, type, subject, columns, include, key, tenant, named_only);

  -- Null keeps the stored setting, so that a program that is older than tombstones does not turn
  -- them off.
  w.tombstones := coalesce(tombstones,
    (select stored.tombstones from {schema}.watch stored where stored.id = w.id), false);

  -- The columns that a template uses, but whose change causes no event.
  select string_agg(b, ', ') into unwatched from unnest(w.bound) b
    where b <> all (w.columns || {schema}.watch_key(relation));
  if w.tombstones and unwatched is not null then
    perform {schema}.refuse('PR002', 'columns',
      format('columns: tombstones need every column of the subject, key and tenant, '
        'but these are not watched: %s', unwatched),
      'Add them to the columns. Otherwise their change would leave the old record in place.');
  end if;

  return w;
end
$$;

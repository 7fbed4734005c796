-- `watch`, `unwatch` and `rewatch`: triggers that record the changes of a table.
--
-- A trigger function is generated for each watch. It runs with the rights of Postrider's owner, so
-- the role that writes the table needs none.

-- Obsolete signatures. Dropped here rather than in a migration, so that their replacements are
-- created in the same transaction.
drop function if exists {schema}.watch(regclass, text, text, text[], text, text, text);
drop function if exists {schema}.watch_preview(regclass, text, text, text[], text, text, text);
drop function if exists {schema}.watch_row(regclass, text, text, text[], text, text, text);
drop function if exists {schema}.watch_row(regclass, text, text, text[], text, text, text, boolean);

-- Rejects a column that cannot be part of a subject, key or tenant.
create or replace function {schema}.check_watch_part(relation regclass, name text, field text)
  returns void language plpgsql as $$
declare
  part record;
begin
  select a.attnotnull, t.typcategory, format_type(a.atttypid, a.atttypmod) as type into part
  from pg_attribute a join pg_type t on t.oid = a.atttypid
  where a.attrelid = relation and a.attnum = {schema}.watch_column(relation, name, field);
  if not part.attnotnull then
    perform {schema}.refuse('PR002', field,
      format('%s: the column %s may be null', field, to_json(name)),
      format('Use columns that are never null, or run: alter table %s alter column %I set not null',
        relation, name));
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
  perform {schema}.citus_check_capture(relation, true);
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

-- Returns the columns that a watch reads, in table order.
create or replace function {schema}.watch_bound(w {schema}.watch, relation regclass) returns text[]
  language sql stable as $$
  select array_agg(a.attname::text order by a.attnum) from pg_attribute a
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped and a.attname = any (w.columns
    || {schema}.watch_key(relation) || {schema}.watch_parts(w.subject)
    || {schema}.watch_parts(coalesce(w.key, '')) || {schema}.watch_parts(w.tenant))
$$;

-- Returns the statements that install a watch, in order. Child tables need their own triggers;
-- PostgreSQL clones them for partitions.
--
-- A watch whose triggers stay the same is replaced in place. pg_dump lists objects from its
-- snapshot but reads their definitions later, and for a dropped one it writes a dump that cannot be
-- restored. Changed triggers are dropped all the same: that dump would pair them with the old
-- function, and would restore a watch that misses changes.
create or replace function {schema}.watch_statements(w {schema}.watch, relation regclass)
  returns text[] language sql stable as $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid from tree join pg_inherits i on i.inhparent = tree.id
      join pg_class c on c.oid = i.inhrelid and not c.relispartition
  ), names as (
    select {schema}.watch_function(w.id) || '()' as function, r.rolname as owner,
      -- Two Postrider schemas may watch one table. Trigger names are limited to 63 bytes, so a long
      -- schema name is shortened to a prefix and a hash.
      -- Triggers fire by name, and a timer's must see a change before another changes the row again.
      case when w.timer is null then '' else '0_' end || format('%s_watch_%s', case when octet_length(s.nspname::text) <= 30 then s.nspname::text
        else left(s.nspname::text, 5) || '_'
          || left(encode(sha256(convert_to(s.nspname::text, 'UTF8')), 'hex'), 8) end,
            w.id) as trigger,
      -- Only `named_only` names columns in a trigger; see `watch_layout.sql`.
      case when w.named_only and w.all_columns is not true
        then w.columns || {schema}.watch_key(relation) end as named
    from pg_namespace s
    -- Use the owner of Postrider's tables; another role may own the schema.
    join pg_class c on c.relnamespace = s.oid and c.relname = 'watch'
    join pg_roles r on r.oid = c.relowner
    where s.oid = {schema_literal}::regnamespace
  ), wanted as (
    select tree.id, trigger || '_' || t.name as name, t.place,
      format('after %s on %s for each %s execute function %s', t.event, tree.id::regclass, t.scope,
        function) as action
    from names cross join tree cross join lateral (values
      (1, 'rows', 'insert or delete', 'row'),
      (2, 'update',
        concat('update', (select ' of ' || string_agg(distinct format('%I', n), ', ') from unnest(named) n)),
        case when named is null then 'row' else format('row when (%s%s)', {schema}.watch_differs(named),
          -- Never true: it binds the columns that the comparison does not name.
          (select string_agg(format(' or num_nulls(new.%I) < 0', b), '') from unnest(w.bound) b
           where b <> all (named))) end),
      (3, 'truncate', 'truncate', 'statement')
    ) t(place, name, event, scope)
    where tree.id = relation or t.name <> 'truncate'
  ), installed as (
    select g.tgrelid as id, g.tgname::text collate "default" as name
    from names, {schema}.triggers_of(function) g
    where g.tgparentid = 0
  ), change as (
    select bool_and(t.place is not null and i.id is not null) and exists (
        select from {schema}.watch k where k.id = w.id
          and (k.columns, k.bound, k.named_only, k.all_columns is true)
            = (w.columns, w.bound, w.named_only, w.all_columns is true)) as is_in_place
    from wanted t full join installed i on i.id = t.id and i.name = t.name collate "default"
  ), statements as (
    select array[
        {schema}.watch_make(w, relation, (select jsonb_object_agg(b, b) from unnest(w.bound) b)),
        format('revoke all on function %s from public', function),
        format('alter function %s owner to %I', function, owner)] as of_function,
      array(
        select format('create %strigger %I %s', case when is_in_place then 'or replace ' end,
          t.name, t.action)
        from wanted t order by t.id <> relation, t.id, t.place) as of_triggers
    from names cross join change
  )
  -- The triggers come first: they wait for the writers, which may be repairing the function.
  select case when is_in_place then of_triggers || of_function
    else array(select format('drop function %s cascade', function)
      where to_regprocedure(function) is not null)
      || of_function || of_triggers end
  from names cross join change cross join statements
$$;

-- Returns the id of a table's watch for a type, or null. `name` finds a watch whose triggers or
-- table have been dropped.
create or replace function {schema}.watch_find(relation regclass, name text, type text)
  returns integer language sql stable as $$
  select w.id from {schema}.watch w left join lateral {schema}.watch_table(w.id) t(id) on true
  where w.type = watch_find.type and case when t.id is not null then t.id = relation
    when relation is null
    then parse_ident(name) in (array[w.schema_name, w.table_name], array[w.table_name])
    else relation = {schema}.relation_named(w.schema_name, w.table_name) end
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
        relation, {schema}.watch_changers(relation)), 'Omit named_only, or drop the triggers.');
  end if;

  perform {schema}.watch_column(relation, c.name, 'columns') from unnest(columns) c(name);
  perform {schema}.check_watch_template(relation, subject, 'subject');
  perform {schema}.check_watch_template(relation, key, 'key');
  perform {schema}.check_watch_template(relation, tenant, 'tenant');

  select coalesce({schema}.watch_find(relation, null, watch_of_table.type),
        {schema}.capture_id('watch', relation, format('record(%L,', watch_of_table.type), (
          select max(k.id) from {schema}.watch k))),
      n.nspname, c.relname into w.id, w.schema_name, w.table_name
    from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.oid = relation;

  w.type := type;
  w.subject := subject;
  w.key := key;
  w.tenant := coalesce(tenant, '');
  w.columns := array(select c.name from unnest(columns) with ordinality c(name, place)
    group by c.name order by min(c.place));
  w.include := include;
  w.named_only := coalesce(named_only, false);
  w.tombstones := false;
  w.watched_at := clock_timestamp();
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
  if left(watch_row.type, 10) = 'postrider.'
      or not exists (select from {schema}.event_type t where t.type = watch_row.type) then
    perform {schema}.check_undeclared(type, null);
  end if;

  w := {schema}.watch_of_table(relation, type, subject, columns, include, key, tenant, named_only);
  -- A caller that does not know the setting, such as an older program, must not turn it off.
  w.tombstones := coalesce(tombstones,
    (select k.tombstones from {schema}.watch k where k.id = w.id), false);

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

-- Makes the triggers of a function fire always where `firing`, from `trigger_firing`, says so.
create or replace function {schema}.restore_firing(function text, firing jsonb) returns void
  language plpgsql as $$
declare
  one pg_trigger;
  statement text;
begin
  for one in
    select * from {schema}.triggers_of(function) g
    where coalesce(firing -> format('%s %s', g.tgrelid, g.tgtype), firing -> 'others') = 'true'
    order by g.tgparentid <> 0
  loop
    -- The statement for a partitioned table has covered its partitions.
    continue when (select g.tgenabled = 'A' from pg_trigger g where g.oid = one.oid);

    statement := format('alter table %s enable always trigger %I', one.tgrelid::regclass,
      one.tgname);
    begin
      execute statement;
    exception when insufficient_privilege then
      raise warning 'the trigger % no longer fires for replication', one.tgname
        using hint = format('As the owner of the table, run: %s', statement);
    end;
  end loop;
end
$$;

-- Runs statements that replace the triggers of a function. A new trigger does not fire for
-- replication, so this keeps what `enable always trigger` has done.
create or replace function {schema}.replace_triggers(function text, statements text[]) returns void
  language plpgsql as $$
declare
  firing jsonb := {schema}.trigger_firing(function);
  statement text;
begin
  foreach statement in array statements loop
    execute statement;
  end loop;
  perform {schema}.restore_firing(function, firing);
end
$$;

-- Installs a watch, replacing any with the same id.
create or replace function {schema}.watch_put(w {schema}.watch, relation regclass) returns void
  language plpgsql as $$
begin
  -- An unfinished snapshot starts over if the triggers were faulty or off.
  update {schema}.watch_snapshot s set definition = null from {schema}.watch k
    where s.watch_id = w.id and k.id = w.id and case when s.finished_at is null
      then {schema}.watch_misses_changes(k, {schema}.watch_names(k, relation)) end;
  perform {schema}.timer_hand_over(w, relation) from {schema}.watch k
    where k.id = w.id and k.timer is not null;
  perform {schema}.replace_triggers({schema}.watch_function(w.id) || '()',
    {schema}.watch_statements(w, relation));

  -- Find renamed tables by their triggers and update their names, which may have been reused. A
  -- watch whose table was replaced keeps the name, and with it its fault, until that table is
  -- watched too.
  update {schema}.watch k set schema_name = n.nspname, table_name = c.relname
    from {schema}.watch o cross join lateral {schema}.watch_table(o.id) t(id)
    join pg_class c on c.oid = t.id join pg_namespace n on n.oid = c.relnamespace
    where o.id = k.id and (k.schema_name, k.table_name) <> (n.nspname::text, c.relname::text)
      and ({schema}.watch_successor(o) is null
        or (o.type, {schema}.watch_successor(o)) = (w.type, relation));

  -- Update the row in place, because a plan file may own it.
  insert into {schema}.watch as k overriding system value select w.* on conflict (id) do update
    set schema_name = w.schema_name, table_name = w.table_name, type = w.type, subject = w.subject,
      key = w.key, tenant = w.tenant, columns = w.columns, include = w.include,
      named_only = w.named_only, all_columns = w.all_columns, watched_at = w.watched_at,
      bound = w.bound, timer = w.timer, tombstones = w.tombstones;
  perform {schema}.watch_keep_layout(w.id, relation);
end
$$;

-- Backs off after a failure to lock a table for a trigger change. Each attempt delays writers by at
-- most 50 ms, however long the blocking transaction lasts. Gives up after 20 seconds, naming that
-- transaction.
create or replace function {schema}.await_table(relation regclass, since timestamptz, tries integer)
  returns void language plpgsql as $$
declare
  holder record;
begin
  -- Autovacuum yields only to a session that has waited for `deadlock_timeout`.
  perform set_config('lock_timeout', case when exists (
      select from pg_locks l join pg_stat_activity a on a.pid = l.pid and a.usesysid is null
      where l.granted and l.relation = await_table.relation and l.mode = 'ShareUpdateExclusiveLock')
    then (s.setting::integer + 200)::text else '50ms' end, true)
    from pg_settings s where s.name = 'deadlock_timeout';

  if clock_timestamp() < since + interval '20 seconds' then
    perform pg_sleep(least(0.05 * 2 ^ tries, 2));
    return;
  end if;

  select l.pid, a.application_name, a.usename, a.xact_start into holder
    from pg_locks l left join pg_stat_activity a on a.pid = l.pid
    where l.granted and l.pid <> pg_backend_pid()
      and l.database = (select d.oid from pg_database d where d.datname = current_database())
      and l.relation in (select t.relid from pg_partition_tree(await_table.relation) t
        union all select i.inhrelid from pg_inherits i where i.inhparent = await_table.relation
        union all select await_table.relation
        union all select '{schema_in_literal}.watch'::regclass)
    order by a.xact_start limit 1;

  raise lock_not_available using
    message = format('the table %s is in use: its triggers could not be changed within 20 s',
      relation),
    detail = coalesce(case when holder.pid is not null then format(
      'Process %s (%s) has used it in a transaction%s.', holder.pid,
      concat_ws(', ', nullif(holder.application_name, ''), holder.usename),
      ' since ' || to_char(holder.xact_start, 'YYYY-MM-DD HH24:MI:SS')) end,
      'The table is in constant use.'),
    hint = 'Try again when the transactions that use it have ended.';
end
$$;

-- Public API: is `watch` with one more setting.
-- - `tombstones`: Mark each deletion as a tombstone. Also record one under a row's old subject, key
--   and tenant when an update changes any of them. Null keeps what the watch has, at first false.
create or replace function {schema}.declare_watch(
  relation regclass, type text, subject text, columns text[] default null,
  include text default 'none', key text default null, tenant text default '',
  named_only boolean default false, tombstones boolean default null)
  returns integer language plpgsql
  set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set lock_timeout = '50ms' as $$
declare
  w {schema}.watch;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      lock table {schema}.watch in share row exclusive mode;
      w := {schema}.watch_row(relation, type, subject, columns, include, key, tenant, named_only,
        tombstones);
      perform {schema}.watch_put(w, relation);
      return w.id;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform {schema}.await_table(relation, since, tries);
  end loop;
end
$$;

-- Public API: records each change to a table as an event, and returns the watch's id. A second call
-- for the same table and type replaces the first.
-- - `relation`, `type`: The table, and a declared event type.
-- - `subject`, `key`, `tenant`: Templates over the columns, such as `order:{id}`.
-- - `columns`: The columns whose changes cause an event, besides the primary key. By default, all.
-- - `include`: The values that the event carries: `none`, `new`, `old` or `both`.
-- - `named_only`: Examine only updates that name a watched column. Other updates then cost nothing,
--   but changes made by BEFORE triggers are missed.
create or replace function {schema}.watch(
  relation regclass, type text, subject text, columns text[] default null,
  include text default 'none', key text default null, tenant text default '',
  named_only boolean default false)
  returns integer language sql set search_path = pg_catalog, pg_temp as $$
  select {schema}.declare_watch(relation, type, subject, columns, include, key, tenant, named_only)
$$;

-- Returns the statements that `declare_watch` with the same arguments would run. It reads only the
-- catalog and the declarations, so an operator may call it for a plan.
create or replace function {schema}.declare_watch_preview(
  relation regclass, type text, subject text, columns text[], include text, key text, tenant text,
  named_only boolean, tombstones boolean)
  returns text[] language sql security definer set search_path = pg_catalog, pg_temp as $$
  select {schema}.watch_statements({schema}.watch_row(relation, type, subject, columns, include,
    key, tenant, named_only, tombstones), relation)
$$;

-- Returns the statements that `watch` with the same arguments would run. Version 0.3.0 calls it.
create or replace function {schema}.watch_preview(
  relation regclass, type text, subject text, columns text[] default null,
  include text default 'none', key text default null, tenant text default '',
  named_only boolean default false)
  returns text[] language sql security definer set search_path = pg_catalog, pg_temp as $$
  select {schema}.declare_watch_preview(relation, type, subject, columns, include, key, tenant,
    named_only, null)
$$;

-- Deletes a watch by id and returns whether it existed. Dropping the function drops the triggers.
create or replace function {schema}.watch_end(watch_id integer) returns boolean
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set lock_timeout = '50ms' as $$
declare
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      execute format('drop function if exists %s() cascade', {schema}.watch_function(watch_id));
      delete from {schema}.watch w where w.id = watch_id;
      return found;
    exception when lock_not_available or deadlock_detected then null;
    end;
    perform {schema}.await_table({schema}.watch_table(watch_id), since, tries);
  end loop;
end
$$;

-- Public API: deletes a table's watch for a type, even if the table was dropped or replaced, and
-- returns whether it existed. The table name is resolved with the caller's search_path.
create or replace function {schema}.unwatch(relation text, type text) returns boolean
  language sql as $$
  select coalesce(
    {schema}.watch_end(coalesce({schema}.watch_find(to_regclass(relation), relation, unwatch.type),
      (
    select w.id from {schema}.watch w
    where w.type = unwatch.type and {schema}.watch_successor(w) = to_regclass(relation)))), false)
$$;

-- Drops the triggers of a table's watches, and of those that were left on the table that it
-- replaced. Returns these watches with the numbers of the columns they read, and their `firing`.
create or replace function {schema}.watch_take_off(relation regclass) returns jsonb
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning as $$
declare
  w {schema}.watch;
  taken jsonb := '[]';
begin
  lock table {schema}.watch in share row exclusive mode;
  -- They are all found before the first drop locks the table.
  foreach w in array array(select k from {schema}.watch k
    where k.id in (select {schema}.watch_find(relation, null, t.type)
      from (select distinct type from {schema}.watch) t)
      or relation = {schema}.watch_successor(k) order by k.id)
  loop
    taken := taken || jsonb_build_object('id', w.id, 'numbers', (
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
  one jsonb;
  renamed record;
  time_column text;
begin
  for one in select * from jsonb_array_elements(taken) loop
    select * into w from {schema}.watch k where k.id = (one -> 'id')::integer;
    -- A timer cannot do without its column, but `change` may have made that anew.
    if w.timer is not null then
      time_column := coalesce((
        select a.attname from pg_attribute a where a.attrelid = relation and not a.attisdropped
          and a.attnum = (one -> 'numbers' -> w.columns[1])::smallint), w.columns[1]);
      perform {schema}.check_timer_column(relation, time_column);
    end if;

    -- All at once, since two columns may have swapped their names.
    w.columns := array(select a.attname from unnest(w.columns) with ordinality c(label, place)
      join pg_attribute a on a.attrelid = relation
        and a.attnum = (one -> 'numbers' -> c.label)::smallint
        and not a.attisdropped order by c.place);
    if w.timer is not null then
      w.columns := time_column || w.columns;
    elsif w.columns = '{}' then
      w.columns := {schema}.watch_key(relation);
    end if;

    for renamed in
      select n.key as label, a.attname as name, a.attnum as number
      from jsonb_each(one -> 'numbers') n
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

    -- Without its triggers, the watch of a renamed table is not found again.
    renewed.id := w.id;
    renewed.all_columns := w.all_columns;
    renewed.timer := w.timer;
    renewed.tombstones := w.tombstones;
    perform {schema}.watch_put(renewed, relation);
    perform {schema}.restore_firing({schema}.watch_function(w.id) || '()', one -> 'firing');

    if w.named_only and not renewed.named_only then
      raise warning 'the watch on % for % no longer has named_only, because of the triggers %',
        relation, w.type, {schema}.watch_changers(relation)
        using hint = 'Remove that option from its declaration.';
    end if;

    -- The rows may have changed while the triggers were off.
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

-- Regenerates every trigger function for this version. Called by `migrate`.
create or replace function {schema}.watch_renew() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  -- A timer has missed the changes since Postrider's schema was renamed.
  perform {schema}.timer_restart(w.id, now())
  from {schema}.watch w
  join pg_proc p on p.oid = to_regprocedure({schema}.watch_function(w.id) || '()')
  where w.timer is not null and strpos(p.prosrc, format(' %s.timer_follow(', {schema_literal})) = 0;

  perform {schema}.watch_mend(w, t.id, {schema}.watch_names(w, t.id))
  from {schema}.watch w cross join lateral {schema}.watch_table(w.id) t(id) where t.id is not null;

  perform {schema}.watch_free_columns(k.id)
  from unnest(array(
    select w.id from {schema}.watch w
    where not w.named_only and not exists (select from {schema}.watch_layout l where l.watch_id = w.id)
    order by w.id)) k(id);
end
$$;

-- `watch` and `unwatch`: triggers that record the changes of a table as events.
--
-- A trigger function is generated for each watch. It runs with the rights of Postrider's owner, so
-- the role that writes the table needs none. The other files of this folder have the parts:
--
--   watch_definition.sql   validates the arguments, and builds the row of `watch`
--   watch_triggers.sql     installs the triggers
--   watch_body.sql         generates their function, from the pieces in `watch_expressions.sql`
--   watch_layout.sql       finds the columns again after the table was altered
--   watch_state.sql        finds faults, with the checks in `capture.sql`
--   watch_snapshot.sql     records the rows that the table already has
--   rewatch.sql            makes the triggers anew
--
-- A change of triggers waits only 50 ms for its locks, because writers queue behind it. After a
-- failed try, `await_table` sleeps before the next, and raises an error after 20 seconds. So no
-- loop over `tries` reaches its upper bound.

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
    named_only, tombstones => null)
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
    {schema}.watch_end(coalesce(
      {schema}.watch_find(to_regclass(relation), relation, unwatch.type),
      -- `relation` may now name a table that has replaced the watched one.
      (select w.id from {schema}.watch w
       where w.type = unwatch.type and {schema}.watch_successor(w) = to_regclass(relation)))),
    false)
$$;

-- Generates the triggers on an adopted outbox table, and finds that table through them. One trigger
-- hands each inserted row to `adopt_forward`. Once the adoption is finished, a second one deletes
-- the row as it commits. `adopt.sql` explains those steps, and runs the statements from this file.
-- A parameter `a` is the row of `adoption`.
--
-- The first trigger has a mode as its argument. With 'wait', new rows are stored until the older
-- ones have been recorded. With 'forward', they are recorded at once. If the mode were read from a
-- table, a writer with an old snapshot would see an outdated one.

-- Returns the signature of an adoption's trigger function.
create or replace function {schema}.adopt_function(adoption_id integer) returns text
  language sql immutable as $$ select format('%s.adoption_%s()', {schema_literal}, adoption_id) $$;

-- Returns the name that an adoption's trigger has, or is to get. A new name includes a hash of the
-- schema, because two Postrider schemas may adopt one table.
create or replace function {schema}.adopt_trigger(adoption_id integer) returns text
  language sql stable as $$
  select coalesce(
    (select g.tgname::text
     from {schema}.triggers_of({schema}.adopt_function(adoption_id)) g
     limit 1),
    format('postrider_adoption_%s_%s', adoption_id,
      left(encode(sha256(convert_to({schema_literal}, 'UTF8')), 'hex'), 8)))
$$;

-- Returns the table that has an adoption's trigger, or null.
create or replace function {schema}.adopt_carrier(adoption_id integer) returns regclass
  language sql stable as $$
  select min(g.tgrelid)::regclass
  from {schema}.triggers_of({schema}.adopt_function(adoption_id)) g
  where g.tgparentid = 0
$$;

-- Returns an adoption's table, and as `is_active` whether the trigger fires on it. The table is the
-- first of these that exists, or null if it was dropped:
--
-- - The `successor`: a table that has taken the carrier's name, as when a schema tool swaps a table
--   for a copy. It has no trigger yet. It does not count if it has an adoption of its own.
-- - The `carrier`: the table that has the trigger, even after a rename.
-- - The table that has the stored name.
create or replace function {schema}.adopt_table(
  a {schema}.adoption, out relation regclass, out is_active boolean)
  language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select coalesce(s.successor, carrier, {schema}.relation_named(name[1], name[2])),
    s.successor is null and coalesce((
      select bool_and(g.tgenabled in ('O', 'A'))
      from {schema}.triggers_of({schema}.adopt_function(a.id)) g), false)
  from {schema}.adopt_carrier(a.id) carrier
  cross join coalesce(a.known_as, array[a.schema_name, a.table_name]) name
  left join lateral {schema}.successor_of(carrier, name[1], name[2]) s(successor)
    on not exists (
      select from {schema}.adoption other where {schema}.adopt_carrier(other.id) = s.successor)
$$;

-- Returns why some insert into an adoption's table would not be forwarded: a fault of
-- `trigger_fault`, or 'replaced' if the trigger is on the former table in `detail`.
create or replace function {schema}.adopt_fault(
  a {schema}.adoption, out fault text, out detail text)
  language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select case when carrier <> t.relation then 'replaced' else f.fault end,
    case when carrier <> t.relation then carrier::text else f.detail end
  from {schema}.adopt_table(a) t,
    {schema}.adopt_carrier(a.id) carrier,
    {schema}.trigger_fault(t.relation, {schema}.adopt_function(a.id), 4) f -- 4 = INSERT
  where t.relation is not null
$$;

-- Returns the statement that creates the trigger function. It runs with the rights of Postrider's
-- owner, so writers need none. It collects the text of each column in `source`, and passes that on
-- with the event's fields (%5). If a column was renamed or dropped since, the generated expression
-- fails, and `adopt_source` reads the columns that the table has now.
create or replace function {schema}.adopt_function_sql(a {schema}.adoption, relation regclass)
  returns text language sql stable as $$
  select format(
    E'create or replace function %s returns trigger language plpgsql security definer\n'
      '  set search_path = pg_catalog, pg_temp set timezone = ''UTC'' set datestyle = ''ISO''\n'
      '  set bytea_output = ''hex'' as %s',
    {schema}.adopt_function(a.id),
    -- Dollar quotes keep the preview readable, but a column's name could contain them.
    case when strpos(body, '$adopt$') = 0 then '$adopt$' || body || '$adopt$'
      else quote_literal(body) end)
  from format($body$
declare
  source jsonb;
  outcome text;
begin
  begin
    source := %2$s;
  exception when undefined_column or datatype_mismatch then
    source := %1$s.adopt_source(tg_relid, new);
  end;
  outcome := %1$s.adopt_forward(%3$s, %4$L, tg_argv[0], source,
    %5$s);
  return null;
end
$body$,
    {schema_literal},                              -- %1
    {schema}.adopt_source_sql(relation),           -- %2
    a.id,                                          -- %3
    format('%I.%I', a.schema_name, a.table_name),  -- %4
    {schema}.adopt_fields_sql(a.mapping)           -- %5
  ) body
$$;

-- Returns the statement that creates the trigger for the adoption's phase.
create or replace function {schema}.adopt_trigger_sql(a {schema}.adoption, relation regclass)
  returns text language sql stable as $$
  select format(
    E'create or replace trigger %I after insert on %s\n  for each row %sexecute function %s(%L)',
    {schema}.adopt_trigger(a.id),
    relation,
    'when (' || {schema}.adopt_only_sql(a.mapping) || ') ', -- null, so no text, for all rows
    left({schema}.adopt_function(a.id), -2), -- without its parentheses
    case a.phase when 'forwarding' then 'forward' else 'wait' end)
$$;

-- Returns the signature of the function that deletes forwarded rows once an adoption is finished.
-- If there is none yet, this returns the one that it is to get: in the table's schema, and with the
-- forwarding trigger's name plus `_delete`.
create or replace function {schema}.adopt_deleter(a {schema}.adoption) returns text
  language sql stable as $$
  select coalesce(
    (select g.tgfoid::regprocedure::text from pg_trigger g
     where g.tgrelid = t.relation and g.tgname = trigger_name),
    format('%s.%I()',
      coalesce(
        (select c.relnamespace::regnamespace::text from pg_class c where c.oid = t.relation),
        quote_ident(a.schema_name)),
      trigger_name))
  from {schema}.adopt_table(a) t, concat({schema}.adopt_trigger(a.id), '_delete') trigger_name
$$;

-- Returns the statements that make each forwarded row disappear at commit. Until then the writer
-- can read, update or delete the row, as ORMs expect. The deleting function belongs to the table's
-- owner, because a delete may run that role's triggers. It deletes a row only while the forwarding
-- trigger is enabled, and has the same `when`, so only forwarded rows go.
create or replace function {schema}.adopt_deleter_sql(a {schema}.adoption, relation regclass)
  returns text[] language sql stable as $$
  select array[
    format('drop function if exists %s cascade', deleter),
    format('create function %s returns trigger language plpgsql security definer '
      'set search_path = pg_catalog, pg_temp as %L', deleter, format($body$
begin
  if exists (select from pg_trigger where tgrelid = tg_relid and tgname = %L and tgenabled in ('O', 'A')) then
    execute format('delete from only %%s where ctid = $1', tg_relid::regclass) using new.ctid;
  end if;
  return null;
end$body$, {schema}.adopt_trigger(a.id))),
    format('revoke all on function %s from public', deleter),
    format('alter function %s owner to %s', deleter, c.relowner::regrole),
    format(
      'create constraint trigger %I after insert on %s initially deferred for each row '
      '%sexecute function %s',
      {schema}.adopt_trigger(a.id) || '_delete', relation,
      'when (' || {schema}.adopt_only_sql(a.mapping) || ') ', deleter)]
  from {schema}.adopt_deleter(a) deleter, pg_class c
  where c.oid = relation
$$;

-- Returns the statements that install an adoption, in order.
create or replace function {schema}.adopt_statements(a {schema}.adoption, relation regclass)
  returns text[] language sql stable as $$
  -- The drop takes the trigger off a table that was replaced.
  select array(
      select format('drop function %s cascade', {schema}.adopt_function(a.id))
      where {schema}.adopt_carrier(a.id) <> relation)
    || array[
      {schema}.adopt_function_sql(a, relation),
      format('revoke all on function %s from public', {schema}.adopt_function(a.id)),
      format('alter function %s owner to %s', {schema}.adopt_function(a.id), c.relowner::regrole),
      {schema}.adopt_trigger_sql(a, relation)]
    || case when a.finished_at is not null then {schema}.adopt_deleter_sql(a, relation) end
  from pg_class c
  where c.oid = '{schema_in_literal}.adoption'::regclass
$$;

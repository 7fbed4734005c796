-- Checks whether an application's outbox table can be adopted, and previews the result. Nothing
-- here changes anything. `adopt_begin` stores what `adopt_row` returns, and `adopt_plan` shows it
-- to the user beforehand. `adopt.sql` explains an adoption's phases.
--
-- A *mapping* says which columns make up an event; see `adopt_mapping.sql`. Its member `unsent` is
-- an SQL condition for the existing rows that have yet to be sent. A parameter named `given` is the
-- part of the mapping that the user gave.

-- Validates a table and a mapping, and returns the adoption as `adopt_begin` would store it.
create or replace function {schema}.adopt_row(relation regclass, given jsonb)
  returns {schema}.adoption language plpgsql as $$
declare
  a {schema}.adoption;
  class pg_class := (select c from pg_class c where c.oid = relation);
  mapping jsonb;
begin
  perform {schema}.citus_check_capture(relation, is_watch => false);

  if class.relkind not in ('r', 'p')
      or class.relpersistence = 't'
      or class.relispartition
      or class.relnamespace in ({schema_literal}::regnamespace, 'pg_catalog'::regnamespace)
      or class.relkind = 'r'
        and exists (select from pg_inherits i where i.inhparent = relation) then
    perform {schema}.refuse('PR002', 'table', format('table: %s cannot be adopted', relation),
      'Name an ordinary or partitioned table of the application: no view, '
      'partition or inheritance parent.');
  elsif not pg_has_role(class.relowner, 'usage') then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s belongs to %s', relation, class.relowner::regrole),
      'Connect as a role that is a member of both the table''s owner and Postrider''s owner.');
  end if;

  mapping := {schema}.adopt_mapping(relation, given);
  if row_security_active(relation) and lower(btrim(mapping ->> 'unsent')) <> 'false' then
    perform {schema}.refuse('PR002', 'unsent',
      format('unsent: row security hides rows of %s', relation),
      'Connect as a role with BYPASSRLS, or set NO FORCE ROW LEVEL SECURITY for the takeover. '
      'With --unsent false, only new rows are forwarded.');
  end if;

  -- Tries the condition `unsent`, which is SQL of the user's, without reading a row.
  begin
    execute format('select from (%s) u order by u.place limit 0',
      {schema}.adopt_rows_sql(relation, mapping, mapping ->> 'unsent'));
  exception when syntax_error_or_access_rule_violation or data_exception then
    perform {schema}.refuse('PR002', 'unsent', 'unsent: cannot read the rows: ' || sqlerrm,
      'Write an SQL condition on the table''s columns, and qualify other names with their schema.');
  end;

  -- A table that is adopted already keeps its adoption.
  select stored.* into a
    from {schema}.adoption stored, {schema}.adopt_table(stored) t
    where adopt_row.relation in (t.relation, {schema}.adopt_carrier(stored.id));
  if not found then
    -- The table may have the trigger of an adoption whose row is missing, as after a schema-only
    -- restore. `capture_id` then returns its id, so that it is replaced, and otherwise a new one.
    -- The empty text makes it accept any adoption's trigger on this table.
    select
        {schema}.capture_id('adoption', relation, '',
          pg_sequence_last_value('{schema_in_literal}.adoption_id_seq')),
        n.nspname, class.relname, 0, clock_timestamp()
      into a.id, a.schema_name, a.table_name, a.taken_over, a.adopted_at
      from pg_namespace n
      where n.oid = class.relnamespace;
  end if;

  -- `known_as` is the table's present name. `schema_name` and `table_name` keep the name under
  -- which it was first adopted, because event ids depend on that.
  a.known_as := (
    select array[n.nspname, class.relname] from pg_namespace n where n.oid = class.relnamespace);

  -- The unsent rows must be copied if no trigger is active, because the adoption is new or its
  -- trigger has missed rows. So must they if the mapping selects other rows than before.
  if not ({schema}.adopt_table(a)).is_active
      or (a.mapping -> 'unsent', a.mapping -> 'only')
        is distinct from (mapping -> 'unsent', mapping -> 'only') then
    a.phase := 'copying';
  elsif a.phase = 'forwarding' and a.mapping <> mapping then
    -- A new row whose type has an ordered subscription waits behind any row with its key that was
    -- *set aside* as invalid. But those rows have their keys from the old mapping, or none, so new
    -- rows could overtake them. In the phase 'draining', all new rows wait until the stored ones
    -- have been decoded again.
    a.phase := 'draining';
  end if;

  a.mapping := mapping;
  a.continued_at := clock_timestamp();
  return a;
end
$$;

-- Returns what `adopt_begin` would do: the whole `mapping`, its `statements`, and the number of
-- `unsent` rows. From up to 10,000 unsent and 1,000 other rows, it also finds the types that are
-- `undeclared`, the `unrouted` ones that no recipient wants, and other `problems`.
create or replace function {schema}.adopt_plan(
  relation regclass, given jsonb, out mapping jsonb, out statements text[], out unsent bigint,
  out undeclared text[], out unrouted text[], out problems text[])
  language plpgsql
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO'
  set bytea_output = 'hex' set row_security = off set client_min_messages = error as $$
declare
  a {schema}.adoption := {schema}.adopt_row(relation, given);
  -- Existing rows are copied only in the phase 'copying'. In any other, this query has no rows.
  unsent_rows text := {schema}.adopt_rows_sql(relation, a.mapping,
    case a.phase when 'copying' then a.mapping ->> 'unsent' else 'false' end);
begin
  mapping := a.mapping;
  statements := {schema}.adopt_statements(a, relation);

  execute format('select count(*) from (%s limit 1000001) u', unsent_rows) into unsent;
  if unsent > 1000000 then
    perform {schema}.refuse('PR002', 'unsent',
      format('unsent: over 1000000 rows of %s match', relation),
      'Let the old relay catch up, or narrow the condition with --unsent.');
  end if;

  -- %1 is Postrider's schema, %2 the query for the unsent rows, and %3 that for all rows to
  -- forward. The table's name is left empty for `adopt_decode`, since only event ids depend on it.
  --
  -- The three arrays are `undeclared`, `unrouted` and `problems`. A type is unrouted if it is
  -- declared or one of its rows has no problem, and no recipient wants it from any of its rows'
  -- tenants.
  execute format($query$
    with seen as materialized (
      select distinct e.type, e.tenant, e.problem,
        e.problem like 'type: %% is not declared' as is_undeclared
      from ((%2$s limit 10000) union all (%3$s limit 1000)) u,
        %1$s.adopt_decode('', u.fields, now()) e)
    select
      array(select distinct type from seen where is_undeclared order by 1 limit 200),
      array(
        select s.type from seen s
        where s.problem is null or exists (select from %1$s.event_type t where t.type = s.type)
        group by 1
        having not bool_or(%1$s.adopt_is_routed(s.type, s.tenant))
        order by 1 limit 200),
      array(select distinct problem from seen where not is_undeclared order by 1 limit 5)
    $query$, {schema_literal}, unsent_rows, {schema}.adopt_rows_sql(relation, a.mapping, 'true'))
    into undeclared, unrouted, problems;
end
$$;

-- Returns whether a subscription or an enabled endpoint wants a type from a tenant, or from any
-- tenant if that is null.
create or replace function {schema}.adopt_is_routed(type text, tenant text) returns boolean
  language sql stable as $$
  select exists (
    select from {schema}.route r
    join {schema}.subscription s on s.id = r.subscription_id
    where r.type = adopt_is_routed.type
      and s.deleted_at is null
      and coalesce(s.tenant = adopt_is_routed.tenant, true)
      -- The route to all webhooks counts only if some endpoint wants the type.
      and (s.name <> 'webhook.fanout' or exists (
        select from {schema}.endpoint_type t
        join {schema}.endpoint_glob g on g.glob = t.glob
        join {schema}.endpoint n on n.id = g.endpoint_id and n.disabled_at is null
        where t.type = adopt_is_routed.type
          and (adopt_is_routed.tenant is null or g.tenant = adopt_is_routed.tenant))))

  -- An undeclared type has no routes yet, so the globs decide. The relay will declare it as
  -- internal, and then only handlers and SQL sinks get it.
  or not exists (select from {schema}.event_type t where t.type = adopt_is_routed.type)
    and exists (
      select from {schema}.subscription s, unnest(s.globs) g(glob)
      where s.deleted_at is null
        and coalesce(s.tenant = adopt_is_routed.tenant, true)
        and s.sink in ('handler', 'sql')
        -- The glob as a regular expression: the rules of `Glob::matches`, with a dot after each
        -- segment.
        and (adopt_is_routed.type || '.') ~ (
          select '^' || string_agg(
              case p.segment
                when '**' then '([^.]+[.])*'
                when '*' then '[^.]+[.]'
                else p.segment || '[.]'
              end,
              '' order by p.place) || '$'
          from string_to_table(g.glob, '.') with ordinality p(segment, place)))
$$;

-- Keeps the signature that the doctor of schema 43 calls. Without it, that doctor would fail
-- instead of reporting that the schema is too new.
create or replace function {schema}.adopt_is_routed(type text) returns boolean
  language sql stable as $$ select {schema}.adopt_is_routed(type, null) $$;

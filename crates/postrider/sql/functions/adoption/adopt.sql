-- Adopts an outbox table. Each step is a transaction, so an interrupted takeover can be resumed.
--
-- 1. `adopt_begin` creates the trigger, which first waits for open inserts. From then on, new rows
--    wait in `adoption_row`, so that they cannot overtake the unsent ones.
-- 2. `adopt_step` copies the unsent rows in front of them, and then records both in chunks.
-- 3. When few are left, it locks out writers, records the rest, and lets the trigger record
--    directly.
--
-- The trigger's mode is an argument and not a row, which a writer with an old snapshot would
-- misread.

-- Returns the name of an adoption's trigger function.
create or replace function {schema}.adopt_function(adoption_id integer) returns text
  language sql immutable as $$ select format('%s.adoption_%s()', {schema_literal}, adoption_id) $$;

-- Returns the name of an adoption's trigger. Two Postrider schemas may adopt one table.
create or replace function {schema}.adopt_trigger(adoption_id integer) returns text
  language sql stable as $$
  select coalesce(
    (select g.tgname::text
      from {schema}.triggers_of({schema}.adopt_function(adoption_id)) g limit 1),
    format('postrider_adoption_%s_%s', adoption_id,
      left(encode(sha256(convert_to({schema_literal}, 'UTF8')), 'hex'), 8)))
$$;

-- Returns the table that has an adoption's trigger, or null.
create or replace function {schema}.adopt_carrier(adoption_id integer) returns regclass
  language sql stable as $$
  select min(g.tgrelid)::regclass from {schema}.triggers_of({schema}.adopt_function(adoption_id)) g
  where g.tgparentid = 0
$$;

-- Returns an adoption's table, or null if it was dropped, and whether its trigger fires. The
-- adoption follows a rename, unless a table that is not adopted takes the name.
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
    on not exists (select from {schema}.adoption k where {schema}.adopt_carrier(k.id) = s.successor)
$$;

-- Returns why some insert into an adoption's table would not be forwarded; see `trigger_fault`.
create or replace function {schema}.adopt_fault(
  a {schema}.adoption, out fault text, out detail text)
  language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select case when carrier <> t.relation then 'replaced' else f.fault end,
    case when carrier <> t.relation then carrier::text else f.detail end
  from {schema}.adopt_table(a) t, {schema}.adopt_carrier(a.id) carrier,
    {schema}.trigger_fault(t.relation, {schema}.adopt_function(a.id), 4) f
  where t.relation is not null
$$;

-- Returns the statement that creates the trigger function. It runs with the rights of Postrider's
-- owner, so writers need none.
create or replace function {schema}.adopt_function_sql(a {schema}.adoption, relation regclass)
  returns text language sql stable as $$
  select format(E'create or replace function %s returns trigger language plpgsql security definer\n'
      '  set search_path = pg_catalog, pg_temp set timezone = ''UTC'' set datestyle = ''ISO''\n'
      '  set bytea_output = ''hex'' as %s', {schema}.adopt_function(a.id),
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
$body$, {schema_literal}, {schema}.adopt_source_sql(relation), a.id,
    format('%I.%I', a.schema_name, a.table_name), {schema}.adopt_fields_sql(a.mapping)) body
$$;

-- Returns the statement that creates the trigger for the adoption's phase.
create or replace function {schema}.adopt_trigger_sql(a {schema}.adoption, relation regclass)
  returns text language sql stable as $$
  select format(
    E'create or replace trigger %I after insert on %s\n  for each row %sexecute function %s(%L)',
    {schema}.adopt_trigger(a.id), relation, 'when (' || {schema}.adopt_only_sql(a.mapping) || ') ',
    left({schema}.adopt_function(a.id), -2), case a.phase when 'forwarding' then 'forward'
      else 'wait' end)
$$;

-- Returns the name of the function that deletes forwarded rows once an adoption is finished.
create or replace function {schema}.adopt_deleter(a {schema}.adoption) returns text
  language sql stable as $$
  select coalesce(
    (select g.tgfoid::regprocedure::text from pg_trigger g
      where g.tgrelid = t.relation and g.tgname = name),
    format('%s.%I()',
      coalesce((select c.relnamespace::regnamespace::text from pg_class c where c.oid = t.relation),
      quote_ident(a.schema_name)), name))
  from {schema}.adopt_table(a) t, concat({schema}.adopt_trigger(a.id), '_delete') name
$$;

-- Returns the statements that make each forwarded row disappear at commit. Until then the writer
-- can read, update or delete it, as ORMs expect. The function belongs to the table's owner, because
-- a delete may run that role's triggers. It deletes nothing unless the row was forwarded.
create or replace function {schema}.adopt_deleter_sql(a {schema}.adoption, relation regclass)
  returns text[] language sql stable as $$
  select array[
    format('drop function if exists %s cascade', name),
    format('create function %s returns trigger language plpgsql security definer '
      'set search_path = pg_catalog, pg_temp as %L', name, format($body$
begin
  if exists (select from pg_trigger where tgrelid = tg_relid and tgname = %L and tgenabled in ('O', 'A')) then
    execute format('delete from only %%s where ctid = $1', tg_relid::regclass) using new.ctid;
  end if;
  return null;
end$body$, {schema}.adopt_trigger(a.id))),
    format('revoke all on function %s from public', name),
    format('alter function %s owner to %s', name, c.relowner::regrole),
    format(
      'create constraint trigger %I after insert on %s initially deferred for each row '
      '%sexecute function %s',
      {schema}.adopt_trigger(a.id) || '_delete', relation,
      'when (' || {schema}.adopt_only_sql(a.mapping) || ') ', name)]
  from {schema}.adopt_deleter(a) name, pg_class c where c.oid = relation
$$;

-- Returns the statements that install an adoption, in order.
create or replace function {schema}.adopt_statements(a {schema}.adoption, relation regclass)
  returns text[] language sql stable as $$
  -- This takes the trigger off a table that was replaced.
  select array(select format('drop function %s cascade', {schema}.adopt_function(a.id))
      where {schema}.adopt_carrier(a.id) <> relation)
    || array[{schema}.adopt_function_sql(a, relation),
      format('revoke all on function %s from public', {schema}.adopt_function(a.id)),
      format('alter function %s owner to %s', {schema}.adopt_function(a.id), c.relowner::regrole),
      {schema}.adopt_trigger_sql(a, relation)]
    || case when a.finished_at is not null then {schema}.adopt_deleter_sql(a, relation) end
  from pg_class c where c.oid = '{schema_in_literal}.adoption'::regclass
$$;

-- Validates a table and a mapping, and returns the adoption as `adopt_begin` would store it.
create or replace function {schema}.adopt_row(relation regclass, given jsonb)
  returns {schema}.adoption language plpgsql as $$
declare
  a {schema}.adoption;
  class pg_class := (select c from pg_class c where c.oid = relation);
  mapping jsonb;
begin
  perform {schema}.citus_check_capture(relation, false);
  if class.relkind not in ('r', 'p') or class.relpersistence = 't' or class.relispartition
      or class.relnamespace in ({schema_literal}::regnamespace, 'pg_catalog'::regnamespace)
      or class.relkind = 'r' and exists (
        select from pg_inherits i where i.inhparent = relation) then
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

  begin
    execute format('select from (%s) u order by u.place limit 0',
      {schema}.adopt_rows_sql(relation, mapping, mapping ->> 'unsent'));
  exception when syntax_error_or_access_rule_violation or data_exception then
    perform {schema}.refuse('PR002', 'unsent', 'unsent: cannot read the rows: ' || sqlerrm,
      'Write an SQL condition on the table''s columns, and qualify other names with their schema.');
  end;

  select k.* into a from {schema}.adoption k, {schema}.adopt_table(k) t
  where adopt_row.relation in (t.relation, {schema}.adopt_carrier(k.id));
  if not found then
    select {schema}.capture_id('adoption', relation, '',
      pg_sequence_last_value('{schema_in_literal}.adoption_id_seq')),
        n.nspname, class.relname, 0, clock_timestamp()
          into a.id, a.schema_name, a.table_name, a.taken_over, a.adopted_at
      from pg_namespace n where n.oid = class.relnamespace;
  end if;

  a.known_as := (select array[n.nspname, class.relname] from pg_namespace n
    where n.oid = class.relnamespace);
  -- Look for unsent rows again if the trigger has missed some, or other rows are wanted now.
  if not ({schema}.adopt_table(a)).is_active
      or (a.mapping -> 'unsent', a.mapping -> 'only') is distinct from (mapping -> 'unsent',
        mapping -> 'only') then
    a.phase := 'copying';
  elsif a.phase = 'forwarding' and a.mapping <> mapping then
    -- Rows that were set aside have an outdated key or none, so new rows would overtake them.
    a.phase := 'draining';
  end if;

  a.mapping := mapping;
  a.continued_at := clock_timestamp();
  return a;
end
$$;

-- Returns what `adopt_begin` would do, judging by up to 10,000 unsent and 1,000 other rows.
create or replace function {schema}.adopt_plan(
  relation regclass, given jsonb, out mapping jsonb, out statements text[], out unsent bigint,
  out undeclared text[], out unrouted text[], out problems text[])
  language plpgsql
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO'
  set bytea_output = 'hex' set row_security = off set client_min_messages = error as $$
declare
  a {schema}.adoption := {schema}.adopt_row(relation, given);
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

  execute format($query$
    with seen as materialized (
      select distinct e.type, e.tenant, e.problem, e.problem like 'type: %% is not declared' as is_undeclared
      from ((%2$s limit 10000) union all (%3$s limit 1000)) u, %1$s.adopt_decode('', u.fields, now()) e)
    select array(select distinct type from seen where is_undeclared order by 1 limit 200),
      array(select s.type from seen s
        where s.problem is null or exists (select from %1$s.event_type t where t.type = s.type)
        group by 1 having not bool_or(%1$s.adopt_is_routed(s.type, s.tenant)) order by 1 limit 200),
      array(select distinct problem from seen where not is_undeclared order by 1 limit 5)
    $query$, {schema_literal}, unsent_rows, {schema}.adopt_rows_sql(relation, a.mapping, 'true'))
    into undeclared, unrouted, problems;
end
$$;

-- Returns whether a subscription or an enabled endpoint wants a type from a tenant, or from any. An
-- undeclared type has no routes yet. The relay will declare it as internal, for handlers and SQL
-- sinks.
create or replace function {schema}.adopt_is_routed(type text, tenant text) returns boolean
  language sql stable as $$
  select exists (
    select from {schema}.route r join {schema}.subscription s on s.id = r.subscription_id
    where r.type = adopt_is_routed.type and s.deleted_at is null
      and coalesce(s.tenant = adopt_is_routed.tenant, true)
      and (s.name <> 'webhook.fanout' or exists (
        select from {schema}.endpoint_type t join {schema}.endpoint_glob g on g.glob = t.glob
        join {schema}.endpoint n on n.id = g.endpoint_id and n.disabled_at is null
        where t.type = adopt_is_routed.type
          and (adopt_is_routed.tenant is null or g.tenant = adopt_is_routed.tenant))))
  or not exists (select from {schema}.event_type t where t.type = adopt_is_routed.type) and exists (
    select from {schema}.subscription s, unnest(s.globs) g(glob)
    where s.deleted_at is null and coalesce(s.tenant = adopt_is_routed.tenant, true)
      and s.sink in ('handler', 'sql')
      -- The rules of `Glob::matches`, with a dot after each segment.
      and (adopt_is_routed.type || '.') ~ (
        select '^' || string_agg(case p.segment when '**' then '([^.]+[.])*'
          when '*' then '[^.]+[.]'
          else p.segment || '[.]' end, '' order by p.place) || '$'
        from string_to_table(g.glob, '.') with ordinality p(segment, place)))
$$;

-- Keeps the signature that the doctor of schema 43 calls. Without it, that doctor would fail
-- instead of reporting that the schema is too new.
create or replace function {schema}.adopt_is_routed(type text) returns boolean
  language sql stable as $$ select {schema}.adopt_is_routed(type, null) $$;

-- Installs the trigger, or replaces the mapping of an adopted table. Returns the adoption's id.
create or replace function {schema}.adopt_begin(relation regclass, given jsonb) returns integer
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set row_security = off set lock_timeout = '50ms' as $$
declare
  a {schema}.adoption;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      lock table {schema}.adoption in exclusive mode;
      a := {schema}.adopt_row(relation, given);
      perform {schema}.replace_triggers({schema}.adopt_function(a.id),
        {schema}.adopt_statements(a, relation));

      update {schema}.adoption k
        set mapping = a.mapping, phase = a.phase, continued_at = a.continued_at,
        known_as = a.known_as where k.id = a.id;
      if not found then
        insert into {schema}.adoption select (a).*;
        perform setval(s, greatest(a.id, pg_sequence_last_value(s)))
          from to_regclass('{schema_in_literal}.adoption_id_seq') s;
      end if;

      perform {schema}.adopt_note_home();
      return a.id;
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(relation, since, tries);
  end loop;
end
$$;

-- Returns how many rows wait, counting up to 1,000.
create or replace function {schema}.adopt_waiting(adoption_id integer) returns bigint
  language sql as $$
  select count(*) from (select from {schema}.adoption_row r
    where r.adoption_id = adopt_waiting.adoption_id and r.problem is null
      and (r.is_new, r.id) > (false, coalesce((select a.drained_to from {schema}.adoption a
        where a.id = adopt_waiting.adoption_id), 0))
    order by r.is_new, r.id limit 1000) w
$$;

-- Takes the next step. With `retries`, that is to let the rows that were set aside wait again.
-- Returns 'more' (call again now), 'done' or 'missing'.
create or replace function {schema}.adopt_step(adoption_id integer, retries boolean) returns text
  language plpgsql set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO'
  set bytea_output = 'hex' set row_security = off set lock_timeout = '50ms' as $$
declare
  a {schema}.adoption;
  adopted record;
  since timestamptz := clock_timestamp();
begin
  select t.* into adopted from {schema}.adoption k, {schema}.adopt_table(k) t
  where k.id = adoption_id;
  for tries in 1..1000 loop
    begin
      select * into a from {schema}.adoption k where k.id = adoption_id for update;
      if not found then
        return 'missing';
      elsif retries then
        update {schema}.adoption_row r set problem = null
          where r.adoption_id = adopt_step.adoption_id and r.problem is not null;
        update {schema}.adoption k set drained_to = null where k.id = adoption_id;
      elsif a.phase = 'copying' and adopted.relation is not null then
        perform {schema}.adopt_copy(a, adopted.relation);
        update {schema}.adoption k set phase = 'draining', drained_to = null
          where k.id = adoption_id;
        -- Analyzes the waiting rows, because without statistics each chunk would sort all of them.
        analyze (skip_locked) {schema}.adoption_row (adoption_id, problem, key);
      elsif {schema}.adopt_waiting(adoption_id) > 100 then
        perform {schema}.adopt_drain(a);
      else
        if adopted.is_active then
          execute format('lock table %s in share row exclusive mode', adopted.relation);
        end if;
        -- A large transaction may have committed meanwhile. Writers must not wait for all its rows.
        if {schema}.adopt_waiting(adoption_id) <= 200 then
          perform {schema}.adopt_drain(a);
          if adopted.is_active and a.phase <> 'forwarding' then
            update {schema}.adoption k set phase = 'forwarding' where k.id = adoption_id
              returning * into a;
            perform {schema}.replace_triggers({schema}.adopt_function(a.id),
              array[{schema}.adopt_trigger_sql(a, adopted.relation)]);
          end if;
          return 'done';
        end if;
      end if;

      update {schema}.adoption k set continued_at = clock_timestamp() where k.id = adoption_id;
      return 'more';
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(adopted.relation, since, tries);
  end loop;
end
$$;

-- Returns the adoptions that need an operator, and why: 'trigger', 'set_aside' or 'interrupted'.
-- `events` counts the rows that were set aside, or else those that wait, up to one over
-- `count_max`.
create or replace function {schema}.adopt_stalled(at timestamptz, count_max bigint)
  returns table (name text, stall text, events bigint)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)), s.stall,
    coalesce(nullif(aside.events, 0), waiting.events)
  from {schema}.adoption a, {schema}.adopt_table(a) t,
    lateral (select count(*) from (select from {schema}.adoption_row r
      where r.adoption_id = a.id and r.problem is not null
      order by r.id limit count_max + 1) r) aside(events),
    lateral (select count(*) from (select from {schema}.adoption_row r
      where r.adoption_id = a.id and r.problem is null
        and (r.is_new, r.id) > (false, coalesce(a.drained_to, 0))
      order by r.is_new, r.id limit count_max + 1) r) waiting(events),
    lateral (select case when ({schema}.adopt_fault(a)).fault is not null then 'trigger'
      when aside.events > 0 then 'set_aside'
      when (waiting.events > 0 or t.is_active and a.phase <> 'forwarding')
        and a.continued_at < at - interval '5 minutes' then 'interrupted' end) s(stall)
  where s.stall is not null
$$;

-- Rejects an adoption whose rows cannot safely be deleted as they are inserted.
create or replace function {schema}.check_adopt_finish(a {schema}.adoption, relation regclass)
  returns void language plpgsql as $$
declare
  reason text := case
    when a.mapping ->> 'layout' in ('wolverine', 'modulith')
      then 'its library sends from memory, and needs them to recover from a crash'
    when exists (select from pg_constraint c where c.confrelid = relation)
      then 'a foreign key refers to them'
    when exists (select from pg_trigger g
      where g.tgrelid = relation and g.tgtype & 8 > 0 and not g.tgisinternal)
      then 'the table has a delete trigger'
    when exists (select from pg_class c
        where c.relkind = 'r' and c.relreplident <> 'f'
          and pg_get_replica_identity_index(c.oid) is null
          and c.oid in (select relation union select t.relid from pg_partition_tree(relation) t))
      then 'the table has no primary key or replica identity' end;
begin
  if reason is not null then
    perform {schema}.refuse('PR002', 'table',
      format('the rows of %s cannot be deleted: %s', relation, reason),
      'Stop the old relay yourself. Inserts are forwarded until you run `postrider adopt undo`.');
  end if;
end
$$;

-- Finishes an adoption, so that the table keeps no new rows for the old relay. Returns 'finished',
-- 'not_forwarding' or 'missing'.
create or replace function {schema}.adopt_finish(adoption_id integer) returns text
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set lock_timeout = '50ms' as $$
declare
  a {schema}.adoption;
  relation regclass := (select t.relation from {schema}.adoption k, {schema}.adopt_table(k) t
    where k.id = adoption_id);
  statement text;
  since timestamptz := clock_timestamp();
begin
  for tries in 1..1000 loop
    begin
      select * into a from {schema}.adoption k where k.id = adoption_id for update;
      if not found then
        return 'missing';
      elsif a.phase <> 'forwarding' or not ({schema}.adopt_table(a)).is_active then
        return 'not_forwarding';
      end if;
      perform {schema}.check_adopt_finish(a, relation);
      foreach statement in array {schema}.adopt_deleter_sql(a, relation) loop
        execute statement;
      end loop;
      update {schema}.adoption k set finished_at = coalesce(k.finished_at, clock_timestamp())
        where k.id = adoption_id;
      return 'finished';
    exception when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(relation, since, tries);
  end loop;
end
$$;

-- Removes an adoption and its triggers. Returns 'undone', 'missing', or 'has_rows' if some rows are
-- not events yet and `discards` is false.
create or replace function {schema}.adopt_undo(adoption_id integer, discards boolean) returns text
  language plpgsql set search_path = pg_catalog, pg_temp set client_min_messages = warning
  set lock_timeout = '50ms' as $$
declare
  a {schema}.adoption;
  relation regclass := (select t.relation from {schema}.adoption k, {schema}.adopt_table(k) t
    where k.id = adoption_id);
  since timestamptz := clock_timestamp();
begin
  -- Most rows are deleted before writers are locked out.
  delete from {schema}.adoption_row r where r.adoption_id = adopt_undo.adoption_id and discards;
  for tries in 1..1000 loop
    begin
      delete from {schema}.adoption k where k.id = adoption_id returning * into a;
      if not found then
        return 'missing';
      end if;
      if a.finished_at is not null then
        execute format('drop function if exists %s cascade', {schema}.adopt_deleter(a));
      end if;

      execute format('drop function if exists %s cascade', {schema}.adopt_function(adoption_id));
      delete from {schema}.adoption_row r where r.adoption_id = adopt_undo.adoption_id and discards;
      if exists (
          select from {schema}.adoption_row r where r.adoption_id = adopt_undo.adoption_id) then
        raise restrict_violation;
      end if;

      return 'undone';
    exception
      when restrict_violation then return 'has_rows';
      when lock_not_available or deadlock_detected then null;
    end;

    perform {schema}.await_table(relation, since, tries);
  end loop;
end
$$;

-- Regenerates every trigger function for this version and schema name. Called by `migrate`.
create or replace function {schema}.adopt_renew() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  statement text;
begin
  for statement in select {schema}.adopt_function_sql(a, t.relation)
    from {schema}.adoption a, {schema}.adopt_table(a) t
    -- A function that was dropped would come back executable by every role.
    where t.relation is not null and to_regprocedure({schema}.adopt_function(a.id)) is not null
  loop
    execute statement;
  end loop;

  perform {schema}.adopt_note_home();
end
$$;

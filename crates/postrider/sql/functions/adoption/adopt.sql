-- Adopts an application's own outbox table: its rows become events, and its *old relay*, the
-- program that has sent them so far, can stop. The commands under `postrider adopt` call these
-- functions. Steps 1 to 3 are the *takeover*. Each call is a transaction, so an interrupted one can
-- be resumed.
--
-- 1. `adopt_begin` waits for open inserts, and creates the trigger. From then on, new rows wait in
--    `adoption_row`, so that they cannot overtake those that the old relay has not sent.
-- 2. In the phase 'copying', `adopt_step` copies the unsent rows there too, in front of the new
--    ones. In the phase 'draining', it records all waiting rows in chunks.
-- 3. When few are left, `adopt_step` locks out writers, records the rest, and starts the phase
--    'forwarding', in which the trigger records directly.
-- 4. After `adopt_finish`, the table deletes each new row again as it commits.
--
-- A row that cannot become an event is *set aside*: it stays in `adoption_row` with its `problem`.
--
-- Writers queue behind a wait for a lock on their table, so `lock_timeout` keeps such waits short.
-- After a timeout, the loops over `tries` call `await_table`, which sleeps before the next try, and
-- raises an error after 20 seconds.
--
-- The other files of this folder have the parts:
--
--   adopt_mapping.sql   which columns make up an event
--   adopt_plan.sql      the checks of a table, and the preview
--   adopt_parts.sql     what the preview says about each column and constraint
--   adopt_triggers.sql  the generated triggers
--   adopt_decode.sql    turns a row into an event, whose id `adopt_ids.sql` explains
--   adopt_forward.sql   records that event

-- Installs the trigger, or replaces the mapping of an adopted table. Returns the adoption's id.
-- `given` is the part of the mapping that the user gave.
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
          known_as = a.known_as
        where k.id = a.id;
      if not found then
        insert into {schema}.adoption select (a).*;
        -- The function `adopt_row` has chosen the id without `nextval`, so the sequence must catch
        -- up.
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

-- Returns how many rows wait, counting up to 1,000. Rows wait in the order of `(is_new, id)`, so
-- the copied ones come before those from the trigger, which have `is_new`. Copied rows with ids up
-- to `drained_to` are done. So `> (false, drained_to)` selects the other copied rows, and all new
-- ones.
create or replace function {schema}.adopt_waiting(adoption_id integer) returns bigint
  language sql as $$
  select count(*)
  from (
    select from {schema}.adoption_row r
    where r.adoption_id = adopt_waiting.adoption_id
      and r.problem is null
      and (r.is_new, r.id) > (false, coalesce(
        (select a.drained_to from {schema}.adoption a where a.id = adopt_waiting.adoption_id), 0))
    order by r.is_new, r.id limit 1000
  ) waiting
$$;

-- Takes the next step of a takeover. Returns 'more' (call again now), 'done' or 'missing'. The
-- caller sets `retries` in its first call, which then only turns the rows that were set aside back
-- into waiting rows.
create or replace function {schema}.adopt_step(adoption_id integer, retries boolean) returns text
  language plpgsql set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO'
  set bytea_output = 'hex' set row_security = off set lock_timeout = '50ms' as $$
declare
  a {schema}.adoption;
  -- The adoption's table as `relation`, and as `is_active` whether its trigger fires.
  adopted record;
  since timestamptz := clock_timestamp();
begin
  select t.* into adopted
    from {schema}.adoption k, {schema}.adopt_table(k) t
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
        -- Few rows are left, so writers can wait while these are recorded.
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

-- Returns the adoptions that need an operator, with the reason as `stall`:
--
--   trigger      some inserts are not forwarded
--   set_aside    some rows could not become events
--   interrupted  nobody has continued the takeover for five minutes
--
-- `events` counts the rows that were set aside, or else those that wait, up to `count_max` + 1.
create or replace function {schema}.adopt_stalled(at timestamptz, count_max bigint)
  returns table (name text, stall text, events bigint)
  language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select coalesce(t.relation::text, format('%I.%I', a.schema_name, a.table_name)), s.stall,
    coalesce(nullif(aside.events, 0), waiting.events)
  from {schema}.adoption a,
    {schema}.adopt_table(a) t,

    lateral (
      select count(*) from (
        select from {schema}.adoption_row r
        where r.adoption_id = a.id and r.problem is not null
        order by r.id limit count_max + 1) r
    ) aside(events),

    lateral (
      select count(*) from (
        select from {schema}.adoption_row r
        where r.adoption_id = a.id and r.problem is null
          and (r.is_new, r.id) > (false, coalesce(a.drained_to, 0))
        order by r.is_new, r.id limit count_max + 1) r
    ) waiting(events),

    lateral (
      select case
        when ({schema}.adopt_fault(a)).fault is not null then 'trigger'
        when aside.events > 0 then 'set_aside'
        -- The takeover is unfinished if rows wait, or if the trigger still makes new rows wait.
        when (waiting.events > 0 or t.is_active and a.phase <> 'forwarding')
          and a.continued_at < at - interval '5 minutes'
          then 'interrupted'
      end
    ) s(stall)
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
    when exists (
      select from pg_trigger g
      where g.tgrelid = relation and g.tgtype & 8 > 0 and not g.tgisinternal) -- 8 = DELETE
      then 'the table has a delete trigger'
    -- PostgreSQL would reject the deletes once a publication includes the table.
    when exists (
      select from pg_class c
      where c.relkind = 'r' and c.relreplident <> 'f'
        and pg_get_replica_identity_index(c.oid) is null
        and c.oid in (select relation union select t.relid from pg_partition_tree(relation) t))
      then 'the table has no primary key or replica identity'
  end;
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
  relation regclass := (
    select t.relation from {schema}.adoption k, {schema}.adopt_table(k) t where k.id = adoption_id);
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
  relation regclass := (
    select t.relation from {schema}.adoption k, {schema}.adopt_table(k) t where k.id = adoption_id);
  since timestamptz := clock_timestamp();
begin
  -- With `discards`, most rows are deleted here, before dropping the trigger locks out writers.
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

      -- No row can arrive any more. If one is left, the error rolls this block back.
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

-- Regenerates every trigger function for this release and schema name. Called by `migrate`.
create or replace function {schema}.adopt_renew() returns void
  language plpgsql set search_path = pg_catalog, pg_temp as $$
declare
  statement text;
begin
  for statement in
    select {schema}.adopt_function_sql(a, t.relation)
    from {schema}.adoption a, {schema}.adopt_table(a) t
    -- A function that was dropped is left out. Created anew, it would be executable by every role.
    where t.relation is not null and to_regprocedure({schema}.adopt_function(a.id)) is not null
  loop
    execute statement;
  end loop;

  perform {schema}.adopt_note_home();
end
$$;

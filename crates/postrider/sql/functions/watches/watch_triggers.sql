-- Installs the triggers of a watch or a timer on the application's table. `declare_watch`,
-- `set_timer` and `rewatch` do that through `watch_put`. Adoptions use `replace_triggers` and
-- `await_table` too.
--
-- A parameter `w` is the row of `watch` that is to be installed. `w.columns` has the watched
-- columns, and `w.bound` all that it reads, which include the primary key and those of templates.

-- Returns the statements that install a watch, in order. Child tables need their own triggers;
-- PostgreSQL clones them for partitions.
--
-- How an existing watch is replaced matters to a pg_dump that runs meanwhile, which lists objects
-- from its snapshot but reads their definitions later:
--
-- - If the triggers stay the same, they and the function are replaced in place. Dropping them would
--   make pg_dump write a dump that cannot be restored.
-- - If the triggers change, they are dropped all the same. Otherwise the dump would have the new
--   triggers with the old function, and would restore a watch that misses changes.
create or replace function {schema}.watch_statements(w {schema}.watch, relation regclass)
  returns text[] language sql stable as $$
  with recursive tree(id) as (
    select relation::oid
    union
    select i.inhrelid
    from tree
    join pg_inherits i on i.inhparent = tree.id
    join pg_class c on c.oid = i.inhrelid and not c.relispartition
  ),

  -- One row: the trigger function, its owner, the start of the triggers' names, and the columns
  -- that the update trigger names.
  names as (
    select {schema}.watch_function(w.id) || '()' as function,
      r.rolname as owner,

      -- Triggers fire in the order of their names. A timer's begin with `0_`, because they must see
      -- a change before another trigger changes the row again.
      case when w.timer is null then '' else '0_' end || format('%s_watch_%s',
        -- Two Postrider schemas may watch one table, so the name includes the schema's. Names are
        -- limited to 63 bytes, so a long one is shortened to a prefix and a hash.
        case
          when octet_length(s.nspname::text) <= 30 then s.nspname::text
          else left(s.nspname::text, 5) || '_'
            || left(encode(sha256(convert_to(s.nspname::text, 'UTF8')), 'hex'), 8)
        end,
        w.id) as trigger_prefix,

      -- Null unless the watch has `named_only` and lists its columns. Other triggers name no
      -- column, because PostgreSQL would then refuse to drop or retype it; see `watch_layout.sql`.
      case when w.named_only and w.all_columns is not true
        then w.columns || {schema}.watch_key(relation) end as named_columns
    from pg_namespace s
    -- Use the owner of Postrider's tables; another role may own the schema.
    join pg_class c on c.relnamespace = s.oid and c.relname = 'watch'
    join pg_roles r on r.oid = c.relowner
    where s.oid = {schema_literal}::regnamespace
  ),

  -- The triggers that each table should have. Only the root has one for truncation.
  wanted as (
    select tree.id, trigger_prefix || '_' || t.name as name, t.place,
      format('after %s on %s for each %s execute function %s',
        t.event, tree.id::regclass, t.scope, function) as action
    from names
    cross join tree
    cross join lateral (values
      (1, 'rows', 'insert or delete', 'row'),

      (2, 'update',
        concat('update', (
          select ' of ' || string_agg(distinct format('%I', n), ', ')
          from unnest(named_columns) n)),
        case
          when named_columns is null then 'row'
          else format('row when (%s%s)',
            {schema}.watch_differs(named_columns),
            -- This condition is never true. It makes the trigger depend on the watch's other
            -- columns too, so that `watch_names` finds them all after a rename.
            (select string_agg(format(' or num_nulls(new.%I) < 0', b), '')
             from unnest(w.bound) b
             where b <> all (named_columns)))
        end),

      (3, 'truncate', 'truncate', 'statement')
    ) t(place, name, event, scope)
    where tree.id = relation or t.name <> 'truncate'
  ),

  installed as (
    select g.tgrelid as id, g.tgname::text collate "default" as name
    from names, {schema}.triggers_of(function) g
    where g.tgparentid = 0
  ),

  -- The triggers stay the same if exactly the wanted ones exist, for the same columns.
  change as (
    -- In this full join, a null `t.place` is a trigger too many, and a null `i.id` a missing one.
    select bool_and(t.place is not null and i.id is not null)
      and exists (
        select from {schema}.watch stored
        where stored.id = w.id
          and (stored.columns, stored.bound, stored.named_only, stored.all_columns is true)
            = (w.columns, w.bound, w.named_only, w.all_columns is true)) as is_in_place
    from wanted t
    full join installed i on i.id = t.id and i.name = t.name collate "default"
  ),

  statements as (
    select
      array[
        -- `w` was just built from the table, so each column's label is its current name.
        {schema}.watch_make(w, relation, (select jsonb_object_agg(b, b) from unnest(w.bound) b)),
        format('revoke all on function %s from public', function),
        format('alter function %s owner to %I', function, owner)] as of_function,
      array(
        select format('create %strigger %I %s',
          case when is_in_place then 'or replace ' end, t.name, t.action)
        from wanted t
        order by t.id <> relation, t.id, t.place) as of_triggers
    from names cross join change
  )

  select case
    -- Replacing a trigger locks the table, and so waits for its writers. That must come first,
    -- because a writer may itself be replacing the function, in `watch_mend`.
    when is_in_place then of_triggers || of_function
    else array(
        select format('drop function %s cascade', function)
        where to_regprocedure(function) is not null)
      || of_function || of_triggers
  end
  from names cross join change cross join statements
$$;

-- Repeats `enable always trigger` for the new triggers of a function. `firing` is what
-- `trigger_firing` has returned for the former ones: for each table and type of trigger whether it
-- fired always, and under `others` the answer for any that is not listed. Only warns if this role
-- may not alter the table.
create or replace function {schema}.restore_firing(function text, firing jsonb) returns void
  language plpgsql as $$
declare
  wanted pg_trigger;
  statement text;
begin
  for wanted in
    select * from {schema}.triggers_of(function) g
    where coalesce(firing -> format('%s %s', g.tgrelid, g.tgtype), firing -> 'others') = 'true'
    -- A partitioned table comes before its partitions.
    order by g.tgparentid <> 0
  loop
    -- The statement for a partitioned table has covered its partitions.
    continue when (select g.tgenabled = 'A' from pg_trigger g where g.oid = wanted.oid);

    statement := format('alter table %s enable always trigger %I', wanted.tgrelid::regclass,
      wanted.tgname);
    begin
      execute statement;
    exception when insufficient_privilege then
      raise warning 'the trigger % no longer fires for replication', wanted.tgname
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

-- Installs a watch or a timer, replacing any with the same id.
create or replace function {schema}.watch_put(w {schema}.watch, relation regclass) returns void
  language plpgsql as $$
begin
  -- The watch's snapshot of the existing rows may be unfinished. If the former triggers have missed
  -- changes, the rows that it has recorded may be outdated, so it must start over. A null
  -- `definition` tells `snapshot_position` so. The `case` spares finished snapshots the check.
  update {schema}.watch_snapshot s set definition = null
    from {schema}.watch stored
    where s.watch_id = w.id and stored.id = w.id
      and case when s.finished_at is null
        then {schema}.watch_misses_changes(stored, {schema}.watch_names(stored, relation)) end;

  -- If `w` replaces a timer, notes which times are owed a job while the old options are still
  -- stored.
  perform {schema}.timer_hand_over(w, relation)
    from {schema}.watch stored
    where stored.id = w.id and stored.timer is not null;

  perform {schema}.replace_triggers({schema}.watch_function(w.id) || '()',
    {schema}.watch_statements(w, relation));

  -- Stores the present name of every watched table that was renamed, because the table of `w` may
  -- have taken its old name, and a name can be stored only once for a type.
  --
  -- The exception is a watch with a *successor*, which is an unwatched table that has taken its
  -- table's name. That watch keeps the old name, by which `watch_fault` reports it as `replaced`.
  -- The exception ends when `w` is a watch of that successor for the same type.
  update {schema}.watch renamed set schema_name = n.nspname, table_name = c.relname
    from {schema}.watch stored
    cross join lateral {schema}.watch_table(stored.id) t(id)
    join pg_class c on c.oid = t.id
    join pg_namespace n on n.oid = c.relnamespace
    where stored.id = renamed.id
      and (renamed.schema_name, renamed.table_name) <> (n.nspname::text, c.relname::text)
      and ({schema}.watch_successor(stored) is null
        or (stored.type, {schema}.watch_successor(stored)) = (w.type, relation));

  -- Update the row in place, because a plan file may own it.
  insert into {schema}.watch as k overriding system value select w.* on conflict (id) do update
    set schema_name = w.schema_name, table_name = w.table_name, type = w.type, subject = w.subject,
      key = w.key, tenant = w.tenant, columns = w.columns, include = w.include,
      named_only = w.named_only, all_columns = w.all_columns, watched_at = w.watched_at,
      bound = w.bound, timer = w.timer, tombstones = w.tombstones;

  perform {schema}.watch_keep_layout(w.id, relation);
end
$$;

-- Sleeps after a failure to lock a table for a trigger change, and sets `lock_timeout` for the next
-- try. A try then delays writers by at most 50 ms, however long the blocking transaction lasts.
-- Raises an error that names that transaction once 20 seconds have passed `since` the first try.
create or replace function {schema}.await_table(relation regclass, since timestamptz, tries integer)
  returns void language plpgsql as $$
declare
  holder record;
begin
  -- Autovacuum, which has no user, yields only to a session that has waited for `deadlock_timeout`.
  -- So while autovacuum has locked the table, the next try waits for that timeout plus 200 ms.
  perform set_config('lock_timeout',
      case
        when exists (
          select from pg_locks l
          join pg_stat_activity a on a.pid = l.pid and a.usesysid is null
          where l.granted and l.relation = await_table.relation
            and l.mode = 'ShareUpdateExclusiveLock')
          then (s.setting::integer + 200)::text
        else '50ms'
      end,
      true)
    from pg_settings s
    where s.name = 'deadlock_timeout';

  if clock_timestamp() < since + interval '20 seconds' then
    perform pg_sleep(least(0.05 * 2 ^ tries, 2));
    return;
  end if;

  -- The oldest transaction with a lock on the table, on a partition or child, or on `watch`.
  select l.pid, a.application_name, a.usename, a.xact_start into holder
    from pg_locks l
    left join pg_stat_activity a on a.pid = l.pid
    where l.granted and l.pid <> pg_backend_pid()
      and l.database = (select d.oid from pg_database d where d.datname = current_database())
      and l.relation in (
        select t.relid from pg_partition_tree(await_table.relation) t
        union all select i.inhrelid from pg_inherits i where i.inhparent = await_table.relation
        union all select await_table.relation
        union all select '{schema_in_literal}.watch'::regclass)
    order by a.xact_start limit 1;

  raise lock_not_available using
    message = format('the table %s is in use: its triggers could not be changed within 20 s',
      relation),
    detail = coalesce(
      case when holder.pid is not null then
        format('Process %s (%s) has used it in a transaction%s.',
          holder.pid,
          concat_ws(', ', nullif(holder.application_name, ''), holder.usename),
          ' since ' || to_char(holder.xact_start, 'YYYY-MM-DD HH24:MI:SS'))
      end,
      'The table is in constant use.'),
    hint = 'Try again when the transactions that use it have ended.';
end
$$;

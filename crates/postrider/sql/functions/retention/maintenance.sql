-- Creates the daily partitions of the events, the fan-out records, the inbox and the history.
-- Engines call `make_partitions`, at the end of this file, to create them in advance. Rows of a day
-- without a partition land in the table's default partition, and are moved when the day gets one.
-- `default_partition.sql` takes over when a day has too many events there.
--
-- The entry points are SECURITY DEFINER, so that the engine's role needs neither ownership nor
-- CREATE. Writers are delayed by at most a lock wait of 50 ms and the move of a few thousand rows.

-- Creates the table `name` for one day of `parent`, but does not attach it. `column_name` is the
-- column by which `parent` is partitioned.
create or replace function {schema}.make_day(parent text, column_name text, name text, day date)
  returns void language plpgsql as $$
begin
  execute format(
    -- %2$I is the new table, %3$I its parent, and %4$I the column. %5$L and %6$L bound the day.
    'create table %1$s.%2$I (
       like %1$s.%3$I including defaults including constraints including indexes including storage,
       constraint holds_one_day check (%4$I is not null and %4$I >= %5$L and %4$I < %6$L))',
    {schema_literal}, name, parent, column_name, day::timestamptz, (day + 1)::timestamptz);

  -- Without a replica identity, a publication FOR ALL TABLES would make deletes fail.
  if not exists (
    select from pg_index i
    where i.indisprimary and i.indrelid = to_regclass(format('%s.%I', {schema_literal}, name)))
  then
    execute format('alter table %s.%I replica identity full', {schema_literal}, name);
  end if;
end
$$;

-- Attaches a table from `make_day` as a partition. Its CHECK spares PostgreSQL a validation scan,
-- and is then dropped because every insert would pay for it.
create or replace function {schema}.attach_day(parent text, name text, day date)
  returns void language plpgsql as $$
begin
  execute format(
    'alter table %1$s.%2$I attach partition %1$s.%3$I for values from (%4$L) to (%5$L)',
    {schema_literal}, parent, name, day::timestamptz, (day + 1)::timestamptz);
  execute format('alter table %s.%I drop constraint holds_one_day', {schema_literal}, name);
end
$$;

-- Creates the partition of `parent` for `day`, and moves the day's rows out of the default
-- partition. Returns false, and does nothing, if the partition exists or those rows are over 5,000.
--
-- Attaching does not block the writers of other partitions. Readers are blocked only if rows move,
-- because a statement that was planned earlier would search only the default partition for them.
create or replace function {schema}.make_partition(parent text, column_name text, day date)
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  child text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  default_partition text := format('%s.%I', {schema_literal}, parent || '_default');
  -- The SQL condition for the rows of this day.
  is_of_day text :=
    format('%I >= %L and %1$I < %3$L', column_name, day::timestamptz, (day + 1)::timestamptz);
  rows_found bigint;
  rows_moved bigint;
begin
  if to_regclass(format('%s.%I', {schema_literal}, child)) is not null then
    return false;
  end if;

  execute format(
    'select count(*) from (select from %s where %s limit 5001) found', default_partition, is_of_day)
    into rows_found;
  if rows_found > 5000 then
    return false;
  end if;

  perform {schema}.make_day(parent, column_name, child, day);

  -- This lock blocks no writer. A concurrent call waits for it here, and so cannot deadlock with
  -- this call on the exclusive locks below.
  execute format('lock table %s in share update exclusive mode', default_partition);
  if rows_found > 0 then
    execute format('lock table only %s.%I in access exclusive mode', {schema_literal}, parent);
  end if;
  execute format('lock table %s in access exclusive mode', default_partition);

  -- Moves the day's rows from the parent %2$I to the new table %4$I. It deletes through the parent,
  -- because that does not fire the default partition's trigger `protect_retained`. A row of the
  -- history may stand for a batch of jobs, which `keep_batches_whole` keeps from being split.
  perform {schema}.keep_batches_whole(true);
  execute format(
    'with moved as (delete from %1$s.%2$I where %3$s returning *)
     insert into %1$s.%4$I select * from moved',
    {schema_literal}, parent, is_of_day, child);
  get diagnostics rows_moved = row_count;
  perform {schema}.keep_batches_whole(false);

  -- The count found no row, so the parent was not locked against readers. Rows have arrived since
  -- and were moved, which a reader could miss. The error undoes that move.
  if rows_moved > 0 and rows_found = 0 then
    raise lock_not_available using message = 'new rows arrived in the default partition; retry';
  end if;

  perform {schema}.attach_day(parent, child, day);
  return true;
end
$$;

-- Public API: creates partitions of every partitioned table for the day of `at` and the next
-- `days_ahead` days, and returns how many it created. Call it until it returns 0. Engines do this,
-- so you need it only in a database without one.
--
-- It skips partitions that are locked or created concurrently. If the default partition holds
-- thousands of events, it creates the other tables' partitions first and then moves one batch of
-- events per call.
create or replace function {schema}.make_partitions(at timestamptz, days_ahead integer)
  returns integer language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' as $$
declare
  made integer := 0;
  default_retention interval := (select s.event_retention from {schema}.setting s);
  has_rules boolean := exists (select from {schema}.retention_rule);

  -- Whether the default partition has more unexpired events than `make_partition` would move.
  is_default_full boolean := (
    select count(*) > 5000
    from (
      select from {schema}.event_default e
      where e.occurred_at >= at - case
        when has_rules then {schema}.retention_of(e.type)
        else default_retention
      end
      limit 5001) unexpired);

  -- A past day that gets a partition too, or null. Each call takes one day with events that only a
  -- retention rule keeps. They must leave the default partition, where the trigger
  -- `protect_retained` would fail any deletion that includes them.
  retained_day date := (
    select e.occurred_at::date
    from {schema}.event_default e
    where has_rules
      and e.occurred_at < at - default_retention + interval '1 hour'
      and {schema}.retention_of(e.type) > greatest(default_retention, at - e.occurred_at)
    limit 1);

  wanted record;
begin
  -- A full default partition is emptied by `empty_net`, which has begun if `days_apart` lists any
  -- tables. It can begin only if few events would stay behind, in which case `net_days` returns
  -- days. Until then, the default partition is made smaller by one day in each call: it counts as
  -- not full, and `retained_day` becomes the largest unexpired day that `make_partition` accepts.
  if is_default_full and not exists (select from {schema}.days_apart()) then
    is_default_full := coalesce({schema}.net_days() <> '{}', false);

    if not is_default_full and retained_day is null then
      select e.occurred_at::date into retained_day
      from {schema}.event_default e
      where e.occurred_at >= at - ({schema}.retention_range()).longest
      group by 1
      having count(*) <= 5000
      order by count(*) desc
      limit 1;
    end if;
  end if;

  -- Waits up to two seconds for a concurrent call, before taking any table lock. After that it goes
  -- on without the advisory lock, since the loop below tolerates conflicts.
  for attempt in 1..20 loop
    exit when pg_try_advisory_xact_lock(hashtextextended({schema_literal} || ' partitions', 11));
    perform pg_sleep(0.1);
  end loop;

  for wanted in
    select p.parent, p.column_name, d.day
    -- Tables that applications write come last, because locks are held until commit.
    from (values
      (1, 'job_attempt', 'finished_at'),
      (2, 'job_discarded', 'finished_at'),
      (3, 'job_completed', 'finished_at'),
      (4, 'fanout', 'occurred_at'),
      (5, 'inbox', 'day'),
      (6, 'event', 'occurred_at')) p(place, parent, column_name)
    cross join lateral (
      select at::date + n as day from generate_series(0, days_ahead) n
      union
      select retained_day where p.parent = 'event' and retained_day is not null
      union
      -- Days recovered from the default partition need a matching `fanout` partition.
      select e.day
      from {schema}.partitions_of('event') e
      where p.parent = 'fanout' and e.day < at::date) d
    where p.parent <> 'event' or not is_default_full
    order by d.day, p.place
  loop
    begin
      made := made
        + {schema}.make_partition(wanted.parent, wanted.column_name, wanted.day)::integer;
    exception
      -- The table is busy, or another process has made the partition.
      when lock_not_available or deadlock_detected or duplicate_table or duplicate_object
        or unique_violation then null;
    end;
  end loop;

  if made = 0 and is_default_full then
    return {schema}.empty_net()::integer;
  end if;

  return made;
end
$$;

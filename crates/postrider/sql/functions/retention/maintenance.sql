-- Creates partitions in advance, and for rows that have landed in the default partition (`net` in
-- identifiers). SECURITY DEFINER, so that the engine's role needs neither ownership nor CREATE.
-- Writers are delayed by at most a 50 ms lock wait plus the move of a few thousand rows.

-- Creates an unattached table for one day of `parent`. It needs a replica identity, or a
-- publication FOR ALL TABLES would make deletes fail.
create or replace function {schema}.make_day(parent text, column_name text, name text, day date)
  returns void language plpgsql as $$
begin
  execute format('create table %1$s.%2$I (like %1$s.%3$I including defaults including constraints
      including indexes including storage,
      constraint holds_one_day check (%4$I is not null and %4$I >= %5$L and %4$I < %6$L))',
    {schema_literal}, name, parent, column_name, day::timestamptz, (day + 1)::timestamptz);
  if not exists (select from pg_index i where i.indisprimary
      and i.indrelid = to_regclass(format('%s.%I', {schema_literal}, name))) then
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

-- Creates the partition of `parent` for `day`, unless it exists. Attaching does not block writers
-- of other partitions. The day's rows move out of the default partition, and only then are readers
-- blocked too: a statement planned earlier would search only the default partition and miss them. A
-- day with more than 5,000 such rows stays in the default partition.
create or replace function {schema}.make_partition(parent text, column_name text, day date)
  returns boolean language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  child text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  net text := format('%s.%I', {schema_literal}, parent || '_default');
  in_range text := format('%I >= %L and %1$I < %3$L', column_name, day::timestamptz,
    (day + 1)::timestamptz);
  rows_found bigint;
  rows_moved bigint;
begin
  if to_regclass(format('%s.%I', {schema_literal}, child)) is not null then
    return false;
  end if;

  execute format('select count(*) from (select from %s where %s limit 5001) found', net, in_range)
    into rows_found;
  if rows_found > 5000 then
    return false;
  end if;

  perform {schema}.make_day(parent, column_name, child, day);
  -- A second process waits here, before the two could deadlock.
  execute format('lock table %s in share update exclusive mode', net);
  if rows_found > 0 then
    execute format('lock table only %s.%I in access exclusive mode', {schema_literal}, parent);
  end if;

  execute format('lock table %s in access exclusive mode', net);
  perform {schema}.keep_batches_whole(true);
  -- Deleting through the parent does not fire `protect_retained`.
  execute format('with moved as (delete from %1$s.%2$I where %3$s returning *)
      insert into %1$s.%4$I select * from moved',
    {schema_literal}, parent, in_range, child);
  get diagnostics rows_moved = row_count;
  perform {schema}.keep_batches_whole(false);
  if rows_moved > 0 and rows_found = 0 then
    raise lock_not_available using message = 'new rows arrived in the default partition; retry';
  end if;

  perform {schema}.attach_day(parent, child, day);
  return true;
end
$$;

-- Lists the daily event tables that were copied from the default partition but not yet attached.
create or replace function {schema}.days_apart() returns table (name text, day date)
  language sql stable as $$
  select c.relname::text, to_date(right(c.relname, 8), 'YYYYMMDD') from pg_class c
  where c.relnamespace = {schema_literal}::regnamespace and c.relkind = 'r' and not c.relispartition
    and c.relname ~ '^event_[0-9]{8}$'
  order by 2
$$;

-- Chooses the days that leave the default partition together. Each costs locks while writers wait,
-- so they are at most 30, besides those too large for `make_partition`. An expired day is worth a
-- partition only if it has many events. Returns null if more would stay behind than can be carried
-- over quickly.
create or replace function {schema}.net_days() returns date[] language plpgsql stable as $$
declare
  days date[];
begin
  with day as (
    select e.occurred_at::date as day, count(*) as events,
      sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))) as bytes
    from {schema}.event_default e group by 1
  ), chosen as (
    (select d.day from day d
     where d.events > 1000 or d.day >= (now() - ({schema}.retention_range()).longest)::date
     order by d.day = current_date desc, d.events desc limit 30)
    union
    select d.day from day d
    where d.events > 5000 and d.day >= (now() - ({schema}.retention_range()).longest)::date
  )
  select array(table chosen) into days from day d where d.day not in (table chosen)
  having coalesce(sum(d.events), 0) <= 10000 and coalesce(sum(d.bytes), 0) <= 2e7;

  return days;
end
$$;

-- Copies events with `after` < seq <= `up_to` from the default partition, if their day has a table.
create or replace function {schema}.copy_net(after bigint, up_to bigint) returns void
  language plpgsql as $$
declare
  part record;
begin
  for part in select * from {schema}.days_apart() d where d.day in (
    select e.occurred_at::date from {schema}.event_default e where e.seq > after and e.seq <= up_to)
  loop
    execute format('insert into %1$s.%2$I select * from %1$s.event_default e
        where e.seq > $1 and e.seq <= $2 and e.occurred_at >= $3 and e.occurred_at < $4',
      {schema_literal}, part.name) using after, up_to, part.day::timestamptz,
        (part.day + 1)::timestamptz;
  end loop;
end
$$;

-- Replaces the default partition's events by the copies of their `days`, which are complete up to
-- `copied_to`. Events of other days stay: those in `staying`, and any later ones.
create or replace function {schema}.swap_net(days date[], copied_to bigint, staying bigint[])
  returns void language plpgsql as $$
declare
  rest {schema}.event_default[];
  part record;
begin
  lock table only {schema}.event, {schema}.event_default in access exclusive mode;
  perform {schema}.copy_net(copied_to, 9223372036854775807);
  rest := array(select e from {schema}.event_default e where e.seq = any(staying)
    union all
    select e from {schema}.event_default e
    where e.seq > copied_to and e.occurred_at::date <> all(days));
  truncate {schema}.event_default;
  for part in select * from {schema}.days_apart() loop
    perform {schema}.attach_day('event', part.name, part.day);
  end loop;
  insert into {schema}.event_default select * from unnest(rest);
end
$$;

-- Empties the default event partition of the `net_days`, after days without maintenance. Events
-- never change, so they are first copied without blocking, 20,000 per call. The copies then replace
-- them under a lock that is awaited for 50 ms and held only to copy a few thousand events. Returns
-- whether there is more to do: false if another process is doing this, or if an earlier transaction
-- stays open for over 20 seconds.
create or replace function {schema}.empty_net() returns boolean
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  settled bigint;
  horizon xid8;
  copied_to bigint := -1;
  days date[];
  staying bigint[];
  piece record;
  part record;
begin
  if current_setting('transaction_isolation') <> 'read committed'
     or not pg_try_advisory_xact_lock(
       hashtextextended({schema_literal} || '.event_default', 11)) then
    return false;
  end if;

  -- An event gets its seq after its transaction id. Once the current transactions have ended, no
  -- further event up to this seq can appear.
  select s.last_value into settled from {schema}.event_seq s;
  horizon := pg_snapshot_xmax(pg_current_snapshot());

  for n in 1..200 loop
    exit when not exists (
      select from pg_snapshot_xip(pg_current_snapshot()) x where x < horizon and not exists (
        select from pg_locks l
        join pg_stat_activity a on a.pid = l.pid and a.datname <> current_database()
        where l.transactionid = x::xid and l.mode = 'ExclusiveLock'));
    if n = 200 then
      return false;
    end if;
    perform pg_sleep(0.1);
  end loop;

  if not exists (select from {schema}.days_apart()) then
    perform {schema}.make_day('event', 'occurred_at', 'event_' || to_char(d, 'YYYYMMDD'), d)
      from unnest({schema}.net_days()) d;
  end if;

  days := array(select d.day from {schema}.days_apart() d);
  if days = '{}' then
    return false;
  end if;

  for part in select * from {schema}.days_apart() loop
    execute format('select greatest($1, max(seq)) from %s.%I', {schema_literal}, part.name)
      into copied_to using copied_to;
  end loop;

  select max(p.seq) as up_to, count(*) as events into piece from (
    select e.seq from {schema}.event_default e
    where e.seq > copied_to and e.seq <= settled and e.occurred_at::date = any(days)
    order by e.seq limit 20000) p;
  if piece.events > 0 then
    perform {schema}.copy_net(copied_to, piece.up_to);
    copied_to := piece.up_to;
  end if;

  if piece.events = 20000 then
    return true;
  end if;

  staying := array(select e.seq from {schema}.event_default e
    where e.occurred_at::date <> all(days) limit 15001);
  -- A new day has begun, or one of the copies was dropped. Choose again.
  if cardinality(staying) > 15000 then
    for part in select * from {schema}.days_apart() loop
      execute format('drop table %s.%I', {schema_literal}, part.name);
    end loop;
    return true;
  end if;

  copied_to := greatest(copied_to, settled);
  staying := array(select s from unnest(staying) s where s <= copied_to);
  for n in 1..10 loop
    if (select count(*) > 5000 from (
        select from {schema}.event_default e where e.seq > copied_to limit 5001) came) then
      return true;
    end if;
    begin
      perform {schema}.swap_net(days, copied_to, staying);
      return true;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.1 * n);
    end;
  end loop;

  return false;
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
  by_default interval := (select s.event_retention from {schema}.setting s);
  has_rules boolean := exists (select from {schema}.retention_rule);
  net_is_full boolean := (select count(*) > 5000 from (
    select from {schema}.event_default e
    where e.occurred_at >= at - case when has_rules then {schema}.retention_of(e.type)
      else by_default end
    limit 5001) fell);
  -- Events that only a rule keeps must leave the default partition, where `protect_retained` would
  -- fail a deletion that includes them. One day moves per call.
  retained_day date := (
    select e.occurred_at::date from {schema}.event_default e
    where has_rules and e.occurred_at < at - by_default + interval '1 hour'
      and {schema}.retention_of(e.type) > greatest(by_default, at - e.occurred_at)
    limit 1);
  part record;
begin
  if net_is_full and not exists (select from {schema}.days_apart()) then
    net_is_full := coalesce({schema}.net_days() <> '{}', false);
    -- Until the rest can leave together, one retained day moves per call.
    if not net_is_full and retained_day is null then
      select e.occurred_at::date into retained_day from {schema}.event_default e
      where e.occurred_at >= at - ({schema}.retention_range()).longest
      group by 1 having count(*) <= 5000 order by count(*) desc limit 1;
    end if;
  end if;

  -- Wait briefly for a concurrent call, before taking any table lock.
  for n in 1..20 loop
    exit when pg_try_advisory_xact_lock(hashtextextended({schema_literal} || ' partitions', 11));
    perform pg_sleep(0.1);
  end loop;

  for part in
    select p.parent, p.column_name, d.day
    -- Tables that applications write come last, because locks are held until commit.
    from (values (1, 'job_attempt', 'finished_at'), (2, 'job_discarded', 'finished_at'),
      (3, 'job_completed', 'finished_at'), (4, 'fanout', 'occurred_at'), (5, 'inbox', 'day'),
      (6, 'event', 'occurred_at')) p(place, parent, column_name)
    cross join lateral (
      select at::date + n as day from generate_series(0, days_ahead) n
      union
      select retained_day where p.parent = 'event' and retained_day is not null
      union
      -- Days recovered from the default partition need a matching `fanout` partition.
      select e.day from {schema}.partitions_of('event') e
      where p.parent = 'fanout' and e.day < at::date) d
    where p.parent <> 'event' or not net_is_full
    order by d.day, p.place
  loop
    begin
      made := made + {schema}.make_partition(part.parent, part.column_name, part.day)::integer;
    exception
      when lock_not_available or deadlock_detected or duplicate_table or duplicate_object
        or unique_violation then null;
    end;
  end loop;

  if made = 0 and net_is_full then
    return {schema}.empty_net()::integer;
  end if;

  return made;
end
$$;

-- Empties the default partition of `event`, which gets the events of each day that has no
-- partition. After days without maintenance, it may have millions. `make_partitions` then calls
-- `empty_net`, at the end of this file. In the names of these functions, *net* means the default
-- partition.
--
-- Moving so many events would block writers for too long. They are therefore copied into a table
-- for each day, while writers continue. Such a table is *apart* until it is attached. At the end,
-- one short transaction truncates the default partition and attaches the tables.

-- Lists the tables that are apart, oldest day first.
create or replace function {schema}.days_apart() returns table (name text, day date)
  language sql stable as $$
  select c.relname::text, to_date(right(c.relname, 8), 'YYYYMMDD')
  from pg_class c
  where c.relnamespace = {schema_literal}::regnamespace
    and c.relkind = 'r'
    and not c.relispartition
    and c.relname ~ '^event_[0-9]{8}$'
  order by 2
$$;

-- Chooses the days that leave the default partition together. The events of other days stay, and
-- are inserted again while writers wait. Returns null if those would be over 10,000 or over 20 MB.
create or replace function {schema}.net_days() returns date[] language plpgsql stable as $$
declare
  days date[];
begin
  with per_day as (
    select e.occurred_at::date as day,
      count(*) as events,
      sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))) as bytes
    from {schema}.event_default e
    group by 1
  ),

  chosen as (
    -- Today and the largest other days. Each costs locks while writers wait, so they are at most
    -- 30. An expired day is worth a partition only if it has many events.
    (select d.day
     from per_day d
     where d.events > 1000 or d.day >= (now() - ({schema}.retention_range()).longest)::date
     order by d.day = current_date desc, d.events desc
     limit 30)

    union

    -- Also every unexpired day that is too large for `make_partition` to move later.
    select d.day
    from per_day d
    where d.events > 5000 and d.day >= (now() - ({schema}.retention_range()).longest)::date
  )

  -- The result is the chosen days, and the rest of the query only tests the days that stay.
  -- `having` sums those up as one group. If they are too large, there is no row, and `days` is
  -- null.
  select array(table chosen) into days
  from per_day d
  where d.day not in (table chosen)
  having coalesce(sum(d.events), 0) <= 10000 and coalesce(sum(d.bytes), 0) <= 2e7;

  return days;
end
$$;

-- Copies the events with `after` < seq <= `up_to` from the default partition into the tables that
-- are apart. It skips the events of days without such a table.
create or replace function {schema}.copy_net(after bigint, up_to bigint) returns void
  language plpgsql as $$
declare
  apart record;
begin
  for apart in
    select *
    from {schema}.days_apart() d
    where d.day in (
      select e.occurred_at::date
      from {schema}.event_default e
      where e.seq > after and e.seq <= up_to)
  loop
    execute format(
      -- %2$I is the day's table. $1 and $2 bound the seqs, and $3 and $4 bound the day.
      'insert into %1$s.%2$I
       select * from %1$s.event_default e
       where e.seq > $1 and e.seq <= $2 and e.occurred_at >= $3 and e.occurred_at < $4',
      {schema_literal}, apart.name)
      using after, up_to, apart.day::timestamptz, (apart.day + 1)::timestamptz;
  end loop;
end
$$;

-- Attaches the tables of `days` in place of their events in the default partition. The tables must
-- be complete up to the seq `copied_to`. The events of other days stay in the default partition.
-- `staying` lists those up to `copied_to`, so that they need not be searched for under the lock.
create or replace function {schema}.swap_net(days date[], copied_to bigint, staying bigint[])
  returns void language plpgsql as $$
declare
  staying_rows {schema}.event_default[];
  apart record;
begin
  lock table only {schema}.event, {schema}.event_default in access exclusive mode;

  -- Copies all events that have arrived meanwhile, up to the largest bigint.
  perform {schema}.copy_net(copied_to, 9223372036854775807);

  staying_rows := array(
    select e from {schema}.event_default e where e.seq = any(staying)
    union all
    select e
    from {schema}.event_default e
    where e.seq > copied_to and e.occurred_at::date <> all(days));

  truncate {schema}.event_default;
  for apart in select * from {schema}.days_apart() loop
    perform {schema}.attach_day('event', apart.name, apart.day);
  end loop;

  insert into {schema}.event_default select * from unnest(staying_rows);
end
$$;

-- Waits until the writing transactions that are open now have ended, except those of other
-- databases. Returns false if one is still open after 20 seconds.
create or replace function {schema}.await_open_transactions() returns boolean
  language plpgsql as $$
declare
  open_ids xid[];
begin
  -- Every writing transaction locks its own id, so `pg_locks` shows them all. A snapshot's list of
  -- open transactions would miss those that are newer than the last one that has ended. A prepared
  -- transaction has no session, and so no `datname`. It is awaited in any database.
  open_ids := array(
    select l.transactionid
    from pg_locks l
    left join pg_stat_activity a on a.pid = l.pid
    where l.locktype = 'transactionid'
      and l.mode = 'ExclusiveLock'
      and l.pid is distinct from pg_backend_pid()
      and (a.datname is null or a.datname = current_database()));

  for attempt in 1..200 loop
    exit when not exists (
      select from pg_locks l where l.transactionid = any(open_ids) and l.mode = 'ExclusiveLock');

    if attempt = 200 then
      return false;
    end if;
    perform pg_sleep(0.1);
  end loop;

  return true;
end
$$;

-- Takes the next step in emptying the default partition: copies 20,000 events or, once the copies
-- are complete, attaches them. Attaching needs an exclusive lock on `event`, which is awaited for
-- 50 ms, and is held only while a few thousand events are copied.
--
-- Returns whether the caller should call again. It returns false if there is nothing to do, if
-- another process is doing it, or if an open transaction or a lock is in the way.
create or replace function {schema}.empty_net() returns boolean
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  -- No further event up to this seq can appear.
  final_seq bigint;
  -- The tables that are apart are complete up to this seq.
  copied_to bigint := -1;
  days date[];
  staying bigint[];
  chunk record;
  apart record;
begin
  -- The statements below must see what commits while this function waits, which needs READ
  -- COMMITTED. The advisory lock keeps out other callers, and erasures; see `stop_copies`.
  if current_setting('transaction_isolation') <> 'read committed'
    or not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.event_default', 11))
  then
    return false;
  end if;

  -- A writer gets its transaction id before it draws a seq. So every writer of an event up to
  -- `final_seq` has ended, or is among the transactions that are awaited here.
  select s.last_value into final_seq from {schema}.event_seq s;
  if not {schema}.await_open_transactions() then
    return false;
  end if;

  -- The first call chooses the days, and creates their tables.
  if not exists (select from {schema}.days_apart()) then
    perform {schema}.make_day('event', 'occurred_at', 'event_' || to_char(d, 'YYYYMMDD'), d)
    from unnest({schema}.net_days()) d;
  end if;

  days := array(select d.day from {schema}.days_apart() d);
  if days = '{}' then
    return false;
  end if;

  -- Continues after the highest seq that earlier calls have copied to any of the tables. $1 is the
  -- highest so far.
  for apart in select * from {schema}.days_apart() loop
    execute format('select greatest($1, max(seq)) from %s.%I', {schema_literal}, apart.name)
      into copied_to using copied_to;
  end loop;

  select max(next_events.seq) as up_to, count(*) as events into chunk
  from (
    select e.seq
    from {schema}.event_default e
    where e.seq > copied_to and e.seq <= final_seq and e.occurred_at::date = any(days)
    order by e.seq
    limit 20000) next_events;

  if chunk.events > 0 then
    perform {schema}.copy_net(copied_to, chunk.up_to);
    copied_to := chunk.up_to;
  end if;

  if chunk.events = 20000 then
    return true;
  end if;

  -- The copies are complete. `net_days` let at most 10,000 events stay. If far more would now, a
  -- new day has begun or one of the tables was dropped, and the next call chooses the days again.
  staying := array(
    select e.seq
    from {schema}.event_default e
    where e.occurred_at::date <> all(days)
    limit 15001);

  if cardinality(staying) > 15000 then
    for apart in select * from {schema}.days_apart() loop
      execute format('drop table %s.%I', {schema_literal}, apart.name);
    end loop;
    return true;
  end if;

  -- The chosen days have no further event up to `final_seq`. `swap_net` itself searches the events
  -- above `copied_to`, so those are taken out of `staying`.
  copied_to := greatest(copied_to, final_seq);
  staying := array(select s from unnest(staying) s where s <= copied_to);

  -- Tries ten times to get the lock, with growing pauses.
  for attempt in 1..10 loop
    -- If too many events have arrived to copy them under the lock, the next call copies them first.
    if (
      select count(*) > 5000
      from (select from {schema}.event_default e where e.seq > copied_to limit 5001) arrived)
    then
      return true;
    end if;

    begin
      perform {schema}.swap_net(days, copied_to, staying);
      return true;
    exception when lock_not_available or deadlock_detected then
      perform pg_sleep(0.1 * attempt);
    end;
  end loop;

  return false;
end
$$;

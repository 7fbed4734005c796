-- Retention: drops expired days whole, keeping the rows that are still needed. The entry points are
-- SECURITY DEFINER. They use no temporary tables, which their owner may not be allowed to create.

-- Lists the pinned events, which must outlive their partition: owed, failing or poisoned events,
-- and those with a job that is unfinished or can be retried.
create or replace function {schema}.pinned_events(lower_bound timestamptz, upper_bound timestamptz)
  returns table (seq bigint, occurred_at timestamptz) language sql stable
  set search_path = pg_catalog, pg_temp as $$
  select o.seq, o.occurred_at from {schema}.owed o
    where o.occurred_at >= lower_bound and o.occurred_at < upper_bound
  union
  select f.seq, f.occurred_at from {schema}.fanout_failure f
    where f.occurred_at >= lower_bound and f.occurred_at < upper_bound
  union
  select j.event_seq, j.event_occurred_at from {schema}.job j
    where j.event_occurred_at >= lower_bound and j.event_occurred_at < upper_bound
  union
  select h.event_seq, h.event_occurred_at from {schema}.job_discarded h
    join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
    where h.event_occurred_at >= lower_bound and h.event_occurred_at < upper_bound
$$;

-- Returns the qualified name of the partition of `parent` for a day, or null if there is none.
create or replace function {schema}.partition_of(parent text, day date) returns text
  language sql stable as $$
  select p.name from format('%s.%I', {schema_literal}, parent || to_char(day, '_YYYYMMDD')) p(name)
  join pg_class c on c.oid = to_regclass(p.name) and c.relispartition
$$;

-- Copies a day's pinned events into side tables without blocking, 20,000 per call. Returns whether
-- the copy is complete.
create or replace function {schema}.copy_pinned(day date) returns boolean
  language plpgsql as $$
declare
  parent text;
  copy text;
  copied bigint;
begin
  foreach parent in array array['event', 'fanout'] loop
    continue when {schema}.partition_of(parent, day) is null;
    copy := format('%s_%s_kept', parent, to_char(day, 'YYYYMMDD'));
    if to_regclass(format('%s.%I', {schema_literal}, copy)) is null then
      perform {schema}.make_day(parent, 'occurred_at', copy, day);
    end if;

    execute format('insert into %1$s.%2$I select e.* from %3$s e
        join %1$s.pinned_events($1, $2) p on p.seq = e.seq
        where not exists (select from %1$s.%2$I c where c.seq = e.seq)
        order by e.seq limit 20000',
      {schema_literal}, copy, {schema}.partition_of(parent, day))
      using day::timestamptz, (day + 1)::timestamptz;
    get diagnostics copied = row_count;
    if copied = 20000 then
      return false;
    end if;
  end loop;

  return true;
end
$$;

-- Lists up to 100,001 copied events whose fan-out record is not in the copy. The `retained` types
-- are left out, because the day's inventory lists those.
create or replace function {schema}.copied_without_fanout(day date, retained text[])
  returns bigint[] language plpgsql as $$
declare
  seqs bigint[];
begin
  if {schema}.partition_of('fanout', day) is not null then
    execute format('select array(select e.seq from %1$s.event_%2$s_kept e
        where e.type <> all($1) and not exists (select from %1$s.fanout_%2$s_kept f where f.seq = e.seq)
        limit 100001)', {schema_literal}, to_char(day, 'YYYYMMDD')) into seqs using retained;
  end if;
  return seqs;
end
$$;

-- Replaces a day's partition of `parent` with the copied rows plus the events in `late`. They form
-- the day's new partition if `is_much`, and otherwise go into the default partition.
create or replace function {schema}.replace_day(
  parent text, day date, late bigint[], is_much boolean)
  returns void language plpgsql as $$
declare
  old text := {schema}.partition_of(parent, day);
  name text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  copy text := format('%s.%I', {schema_literal}, name || '_kept');
begin
  if old is null then
    return;
  end if;

  execute format('alter table %s.%I detach partition %s', {schema_literal}, parent, old);
  execute format('alter table %s rename to %I', old, name || '_over');
  if to_regclass(copy) is not null then
    if is_much then
      execute format('alter table %s rename to %I', copy, name);
      perform {schema}.attach_day(parent, name, day);
    else
      execute format('insert into %s.%I select * from %s', {schema_literal}, parent, copy);
      execute format('drop table %s', copy);
    end if;
  end if;

  -- Fan-out records are copied after the events, so the copy may hold that of a late event.
  execute format('insert into %1$s.%2$I select * from %1$s.%3$I e where e.seq = any($1)
      on conflict do nothing', {schema_literal}, parent, name || '_over') using late;
  execute format('drop table %s.%I', {schema_literal}, name || '_over');
end
$$;

-- Drops the events of one day that have expired by `at`, and their fan-out records, except pinned
-- events. Fan-outs wait meanwhile, so no job can appear for the day. Writers wait only for the
-- final exchange of tables, whose lock is awaited for at most 50 ms.
--
-- If some types are still retained, a copy of them and of the pinned events replaces the partition.
-- Otherwise up to 2,000 pinned events (at most `pinned_max`, and 1 MB) move to the default
-- partitions. If there are more, a copy of them replaces the partition, unless they make up half of
-- it or more. Returns 'dropped', 'kept' (nothing has expired), 'pinned' (the day stays for now),
-- 'more' (call again now), 'busy' (a lock was unavailable; retry later) or 'gone' (already
-- dropped).
create or replace function {schema}.expire_event_day(day date, pinned_max integer, at timestamptz)
  returns table (result text, pinned bigint) language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  lower_bound timestamptz := day::timestamptz;
  upper_bound timestamptz := (day + 1)::timestamptz;
  events text;
  copy text := format('%s.%I', {schema_literal}, format('event_%s_kept', to_char(day, 'YYYYMMDD')));
  not_copied text := '';
  is_much boolean;
  is_half boolean;
  late bigint[];
  unfanned bigint[];
  held bigint;
  last_job bigint;
  retained text[];
  step text;
begin
  -- One caller at a time, so that each sees what the previous one dropped.
  if not pg_try_advisory_xact_lock(hashtextextended(copy, 11)) then
    return query select 'busy', 0::bigint;
    return;
  end if;

  if {schema}.replay_needs(lower_bound, upper_bound) then
    return query select 'pinned', 0::bigint;
    return;
  end if;

  events := {schema}.partition_of('event', day);
  if coalesce(events, {schema}.partition_of('fanout', day)) is null then
    return query select 'gone', 0::bigint;
    return;
  end if;

  retained := {schema}.retained_types(day, at);
  step := case
    -- The day has only fan-out records, of events that are retained in the default partition.
    when events is null and exists (
      select from {schema}.event_default e
      where e.occurred_at::date = day and upper_bound + {schema}.retention_of(e.type) > at)
        then 'kept'
    when retained is not null then {schema}.copy_retained(day, retained)
    when {schema}.take_inventory(day) then 'more'
    else 'busy' end;
  if step <> 'copied' then
    return query select step, coalesce(sum(i.pinned), 0)::bigint
      from {schema}.day_inventory i where i.day = expire_event_day.day;
    return;
  end if;

  -- Jobs for old events get their ids under the shared routing lock. Once it is acquired here, all
  -- such jobs up to this id are visible, and later ones get greater ids.
  begin
    perform pg_advisory_xact_lock({routing_key});
    select s.last_value into last_job from {schema}.job_id_seq s;
    -- Roll back the subtransaction to release the lock.
    raise no_data_found;
  exception
    when no_data_found then null;
    when lock_not_available then
      return query select 'busy', 0::bigint;
      return;
  end;

  -- Only single jobs pin events, because maintenance deletes those that no row names.
  if {schema}.split_period(lower_bound, upper_bound, 0) then
    return query select 'more', 0::bigint;
    return;
  end if;

  -- Count without holding the lock, so that a day that must stay delays no other session.
  select count(*) into held from {schema}.pinned_events(lower_bound, upper_bound);
  is_much := held > least(pinned_max, 2000);
  if held > 0 and not is_much and events is not null then
    execute format(
      'select coalesce(sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))), 0) > 1e6
        from %s e join %s.pinned_events($1, $2) p on p.seq = e.seq', events, {schema_literal})
      into is_much using lower_bound, upper_bound;
  end if;

  if is_much and retained = '{}' then
    execute format('select count(*) <= 2 * $1 from (select from %s limit 2 * $1 + 1) e',
      coalesce(events, {schema}.partition_of('fanout', day))) into is_half using held;
    if is_half then
      update {schema}.day_inventory i set pinned = held
        where i.day = expire_event_day.day and i.pinned <> held;
      return query select 'pinned', held;
      return;
    end if;
  end if;

  if (held > 0 or to_regclass(copy) is not null) and not {schema}.copy_pinned(day) then
    return query select 'more', held;
    return;
  end if;

  if to_regclass(copy) is not null then
    not_copied := format('where not exists (select from %s c where c.seq = p.seq)', copy);
    -- An earlier copy may contain rows that are no longer pinned; they count too.
    execute format('select $1 or count(*) > 2000 from (select from %s limit 2001) c', copy)
      into is_much using is_much or retained <> '{}';
    unfanned := {schema}.copied_without_fanout(day, retained);
    if cardinality(unfanned) > 100000 then
      -- These events are too many to look up under the lock. Copies their fan-out records first, so
      -- that those which were fanned out do not count in the next call.
      perform {schema}.copy_fanouts(day, unfanned);
      return query select 'pinned', held;
      return;
    end if;
  end if;

  begin
    perform pg_advisory_xact_lock({routing_key});
    -- Rules change only under the routing lock.
    if {schema}.retained_types(day, at) is distinct from retained then
      raise lock_not_available
        using message = 'the rules or the day changed during the copy; retry';
    end if;

    if {schema}.split_period(lower_bound, upper_bound, last_job) then
      return query select 'more', held;
      return;
    end if;

    -- Events that were owed when they were copied may have been fanned out since.
    perform {schema}.copy_fanouts(day,
      unfanned || (select i.owed from {schema}.day_inventory i where i.day = expire_event_day.day));

    -- Owed, failing and discarded work was copied above; only newer jobs can pin more old events.
    execute format('select array(select p.seq from (
          select distinct j.event_seq as seq from (
            select id, event_seq, event_occurred_at from %1$s.job where id > $3
            union all
            select id, event_seq, event_occurred_at from %1$s.job_discarded where id > $3) j
          where j.event_occurred_at >= $1 and j.event_occurred_at < $2) p %2$s)',
      {schema_literal}, not_copied) into late using lower_bound, upper_bound, last_job;

    -- Wait for autovacuum and other maintenance before any writer has to wait for us.
    execute format('lock table %s in share update exclusive mode',
      concat_ws(', ', events, {schema}.partition_of('fanout', day)));

    -- Locking the parent tables is enough, because every writer locks them.
    lock table only {schema}.event in access exclusive mode;
    -- Writers are waiting now, and further timeouts would add up.
    set local lock_timeout = '5ms';
    lock table only {schema}.fanout in access exclusive mode;

    if events is not null then
      -- Events that were still being recorded during the copy are now committed or rolled back.
      execute format('select $3 || array(select p.seq from (
            select o.seq, o.occurred_at from %1$s.owed o, (select min(seq), max(seq) from %2$s) e
            where o.seq between e.min and e.max
            union all
            select f.seq, f.occurred_at from %1$s.fanout_failure f) p
          %3$s %4$s p.occurred_at >= $1 and p.occurred_at < $2
            and p.seq <> all($3))', {schema_literal}, events, not_copied,
          case not_copied when '' then 'where' else 'and' end)
        into late using lower_bound, upper_bound, late;
    end if;

    if {schema}.replay_needs(lower_bound, upper_bound) then
      raise lock_not_available using message = 'a replay of this day has just started';
    end if;
    if cardinality(late) > 2000 then
      raise lock_not_available
        using message = 'over 2000 events were pinned during the copy; retry';
    end if;

    delete from {schema}.day_inventory i where i.day = expire_event_day.day;
    perform {schema}.replace_day('event', day, late, is_much);
    perform {schema}.replace_day('fanout', day, late, is_much);
  exception when lock_not_available or deadlock_detected then
    return query select 'busy', held;
    return;
  end;

  return query select 'dropped', held + cardinality(late);
exception when lock_not_available then
  return query select 'busy', 0::bigint;
end
$$;

-- Drops one day of a history table, waiting at most 50 ms for writers. Also deletes rows up to the
-- end of that day from the default partition, 10,000 per call. Returns 'dropped' (even if the day
-- was already dropped) or 'busy'.
create or replace function {schema}.drop_history_day(parent text, day date) returns text
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
begin
  if parent not in ('job_completed', 'job_discarded', 'job_attempt') then
    perform {schema}.refuse('PR002', 'parent', format('parent: %s is not a history table', parent));
  end if;

  -- One caller at a time, because concurrent drops of a table cause a catalog error.
  if not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || parent || day, 11)) then
    return 'busy';
  end if;

  if parent = 'job_discarded' then
    -- A unique key may outlive its job's history, and still needs the job's final state.
    update {schema}.unique_key u set ended_as = h.state from {schema}.job_discarded h
      where h.id = u.job_id and u.kept_until is not null and h.finished_at < (day + 1)::timestamptz;
  end if;

  perform {schema}.keep_batches_whole(true);
  execute format('delete from %1$s.%2$I n where n.ctid = any(array(
      select o.ctid from %1$s.%2$I o where o.finished_at < $1 limit 10000))',
    {schema_literal}, parent || '_default') using (day + 1)::timestamptz;
  perform {schema}.keep_batches_whole(false);
  execute format('drop table if exists %s.%I',
    {schema_literal}, parent || '_' || to_char(day, 'YYYYMMDD'));
  return 'dropped';
exception when lock_not_available then
  return 'busy';
end
$$;

-- Drops expired days as whole partitions, but keeps the rows that are still needed.
--
-- Terms:
-- - An event is *pinned* if it must outlive its day: it is owed, its fan-out is failing or
--   poisoned, or it has a job that is unfinished or can be retried.
-- - A type is *retained* on a day if its events of that day have not expired, because a rule keeps
--   them longer. `retention_rules.sql` copies those.
-- - A day's *copy* is the tables `event_YYYYMMDD_kept` and `fanout_YYYYMMDD_kept`. The pinned and
--   the retained events are gathered there, without blocking anybody, before the day is dropped.
-- - A *late* event is one that became pinned too late to be in the copy.
-- - A *fan-out record* is the row of `fanout` that an event gets when it is fanned out.
-- - The *routing lock* is the advisory lock that all fan-outs and replays share. While retention
--   holds it exclusively, they create no job.
--
-- An engine's maintenance calls `expire_event_day` and `drop_history_day`, at the end of this file.
-- They are SECURITY DEFINER, and use no temporary tables, which their owner may not be allowed to
-- create.

-- Lists the pinned events of a period.
create or replace function {schema}.pinned_events(lower_bound timestamptz, upper_bound timestamptz)
  returns table (seq bigint, occurred_at timestamptz) language sql stable
  set search_path = pg_catalog, pg_temp as $$
  select o.seq, o.occurred_at
  from {schema}.owed o
  where o.occurred_at >= lower_bound and o.occurred_at < upper_bound
  union
  select f.seq, f.occurred_at
  from {schema}.fanout_failure f
  where f.occurred_at >= lower_bound and f.occurred_at < upper_bound
  union
  select j.event_seq, j.event_occurred_at
  from {schema}.job j
  where j.event_occurred_at >= lower_bound and j.event_occurred_at < upper_bound
  union
  select h.event_seq, h.event_occurred_at
  from {schema}.job_discarded h
  join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
  where h.event_occurred_at >= lower_bound and h.event_occurred_at < upper_bound
$$;

-- Returns the qualified name of the partition of `parent` for a day, or null if there is none.
create or replace function {schema}.partition_of(parent text, day date) returns text
  language sql stable as $$
  select p.name
  from format('%s.%I', {schema_literal}, parent || to_char(day, '_YYYYMMDD')) p(name)
  join pg_class c on c.oid = to_regclass(p.name) and c.relispartition
$$;

-- Adds a day's pinned events to its copy, and then their fan-out records, 20,000 rows per call.
-- Returns whether the copy is complete.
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

    execute format(
      -- %2$I is the copy, and %3$s the day's partition. $1 and $2 bound the day.
      'insert into %1$s.%2$I
       select e.*
       from %3$s e
       join %1$s.pinned_events($1, $2) p on p.seq = e.seq
       where not exists (select from %1$s.%2$I c where c.seq = e.seq)
       order by e.seq
       limit 20000',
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

-- Lists up to 100,001 events of a day's copy whose fan-out record is not in the copy. They may be
-- fanned out before the day is dropped, and their new records must then be copied too. It leaves
-- out the events of the `retained` types, which are $1 below, because `start_copy` has listed those
-- in `day_inventory.owed`. Returns null if the day has no partition of `fanout`.
create or replace function {schema}.copied_without_fanout(day date, retained text[])
  returns bigint[] language plpgsql as $$
declare
  seqs bigint[];
begin
  if {schema}.partition_of('fanout', day) is not null then
    execute format(
      'select array(
         select e.seq
         from %1$s.event_%2$s_kept e
         where e.type <> all($1)
           and not exists (select from %1$s.fanout_%2$s_kept f where f.seq = e.seq)
         limit 100001)',
      {schema_literal}, to_char(day, 'YYYYMMDD'))
      into seqs using retained;
  end if;

  return seqs;
end
$$;

-- Drops a day's partition of `parent`, but keeps the rows of its copy and those of the `late`
-- events. If `is_much`, the copy becomes the day's new partition. Otherwise the rows go into the
-- default partition. The caller has locked `parent`.
create or replace function {schema}.replace_day(
  parent text, day date, late bigint[], is_much boolean)
  returns void language plpgsql as $$
declare
  old_partition text := {schema}.partition_of(parent, day);
  name text := format('%s_%s', parent, to_char(day, 'YYYYMMDD'));
  copy text := format('%s.%I', {schema_literal}, name || '_kept');
begin
  if old_partition is null then
    return;
  end if;

  -- Sets the old partition aside, under a name that ends in `_over`.
  execute format('alter table %s.%I detach partition %s', {schema_literal}, parent, old_partition);
  execute format('alter table %s rename to %I', old_partition, name || '_over');

  if to_regclass(copy) is not null then
    if is_much then
      execute format('alter table %s rename to %I', copy, name);
      perform {schema}.attach_day(parent, name, day);
    else
      execute format('insert into %s.%I select * from %s', {schema_literal}, parent, copy);
      execute format('drop table %s', copy);
    end if;
  end if;

  -- Adds the rows of the late events, whose seqs are $1, from the old partition %3$I. Fan-out
  -- records are copied after the events, so the copy may already have a late event's fan-out
  -- record, which then conflicts.
  execute format(
    'insert into %1$s.%2$I select * from %1$s.%3$I e where e.seq = any($1) on conflict do nothing',
    {schema_literal}, parent, name || '_over')
    using late;

  execute format('drop table %s.%I', {schema_literal}, name || '_over');
end
$$;

-- Returns a job id that divides the jobs of existing events in two. Those up to that id are visible
-- to the caller's next statement, and those that are created later get greater ids. Returns null if
-- the routing lock is busy.
--
-- A transaction that creates such jobs shares the routing lock from before it draws their ids until
-- it ends. So while this function has the exclusive lock, none of those ids is uncommitted.
create or replace function {schema}.last_visible_job_id() returns bigint language plpgsql as $$
declare
  last_job_id bigint;
begin
  perform pg_advisory_xact_lock({routing_key});
  select s.last_value into last_job_id from {schema}.job_id_seq s;

  -- The error rolls back this function's subtransaction, which releases the lock.
  raise no_data_found;
exception
  when no_data_found then return last_job_id;
  when lock_not_available then return null;
end
$$;

-- Decides whether the pinned events of a day are too many or too large for the default partition.
-- That is so if they are more than 2,000 or `pinned_max`, or if their payloads exceed 1 MB.
-- `events` is the name of the day's partition of `event`, or null if it has none.
create or replace function {schema}.pinned_need_partition(
  day date, events text, pinned_count bigint, pinned_max integer)
  returns boolean language plpgsql as $$
declare
  are_large boolean;
begin
  if pinned_count > least(pinned_max, 2000) then
    return true;
  elsif pinned_count = 0 or events is null then
    return false;
  end if;

  execute format(
    -- $1 and $2 bound the day.
    'select coalesce(sum(coalesce(pg_column_size(e.body), pg_column_size(e.data))), 0) > 1e6
     from %s e
     join %s.pinned_events($1, $2) p on p.seq = e.seq',
    events, {schema_literal})
    into are_large using day::timestamptz, (day + 1)::timestamptz;

  return are_large;
end
$$;

-- Drops the events of one day that have expired by `at`, and their fan-out records, except those
-- that are pinned. It may take several calls.
--
-- The events that stay are first gathered in the day's copy. If they are few, and none is retained,
-- they then move to the default partition. Otherwise the copy replaces the day's partition.
--
-- Fan-outs wait during the last step, so that no job can appear for the day. Writers wait only for
-- the final exchange of tables, whose lock is awaited for at most 50 ms.
--
-- Returns the number of pinned events, as far as it is known, and one of these results:
--   dropped  the expired events are gone
--   gone     the day had already been dropped
--   kept     nothing has expired
--   pinned   the day stays for now, because too much of it is still needed
--   more     a step is done; call again now
--   busy     a lock was not available; call again later
create or replace function {schema}.expire_event_day(day date, pinned_max integer, at timestamptz)
  returns table (result text, pinned bigint) language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set lock_timeout = '50ms' as $$
declare
  lower_bound timestamptz := day::timestamptz;
  upper_bound timestamptz := (day + 1)::timestamptz;

  -- The names of the day's partition of `event`, and of its copy.
  events text;
  copy text := format('%s.%I', {schema_literal}, format('event_%s_kept', to_char(day, 'YYYYMMDD')));

  retained text[];
  outcome text;
  last_job_id bigint;
  pinned_count bigint;
  needs_partition boolean;
  is_half_pinned boolean;

  -- A `where` clause that leaves out the events `p` which the copy has, if there is a copy.
  where_not_copied text := '';
  -- The copied events whose fan-out record is not in the copy.
  unfanned bigint[];
  late bigint[];
begin
  -- One caller at a time, so that each sees what the previous one dropped. This lock also keeps out
  -- erasures and moves; see `stop_copies`.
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

  -- Step 1: copy the retained events. `retained` is null while their types are unknown. The day
  -- then needs an *inventory* first, which counts its events by type (see `retention_rules.sql`).
  retained := {schema}.retained_types(day, at);
  outcome := case
    -- The day has only fan-out records, of events that are retained in the default partition.
    when events is null and exists (
      select from {schema}.event_default e
      where e.occurred_at::date = day and upper_bound + {schema}.retention_of(e.type) > at)
      then 'kept'
    when retained is not null then {schema}.copy_retained(day, retained)
    when {schema}.take_inventory(day) then 'more'
    else 'busy'
  end;

  if outcome <> 'copied' then
    return query
      select outcome, coalesce(sum(i.pinned), 0)::bigint
      from {schema}.day_inventory i
      where i.day = expire_event_day.day;
    return;
  end if;

  -- Step 2: count the pinned events. This holds no lock, so a day that must stay delays nobody.
  -- Step 4 looks at the jobs that are created meanwhile, which are those above `last_job_id`.
  last_job_id := {schema}.last_visible_job_id();
  if last_job_id is null then
    return query select 'busy', 0::bigint;
    return;
  end if;

  -- `pinned_events` sees only the jobs that have a row of their own. So the batches with events of
  -- this day are split first, which may take several calls.
  if {schema}.split_period(lower_bound, upper_bound, after => 0) then
    return query select 'more', 0::bigint;
    return;
  end if;

  select count(*) into pinned_count from {schema}.pinned_events(lower_bound, upper_bound);
  needs_partition := {schema}.pinned_need_partition(day, events, pinned_count, pinned_max);

  -- A copy is not worth making if it would have half of the day or more. $1 is the number of pinned
  -- events, so the count can stop just above twice that.
  if needs_partition and retained = '{}' then
    execute format(
      'select count(*) <= 2 * $1 from (select from %s limit 2 * $1 + 1) e',
      coalesce(events, {schema}.partition_of('fanout', day)))
      into is_half_pinned using pinned_count;

    if is_half_pinned then
      update {schema}.day_inventory i
      set pinned = pinned_count
      where i.day = expire_event_day.day and i.pinned <> pinned_count;

      return query select 'pinned', pinned_count;
      return;
    end if;
  end if;

  -- Step 3: copy the pinned events.
  if (pinned_count > 0 or to_regclass(copy) is not null) and not {schema}.copy_pinned(day) then
    return query select 'more', pinned_count;
    return;
  end if;

  if to_regclass(copy) is not null then
    where_not_copied := format('where not exists (select from %s c where c.seq = p.seq)', copy);

    -- Decides whether the copy becomes the day's partition. $1 is true if step 2 said so, or if a
    -- type is retained. Over 2,000 events in the copy are a reason too, since earlier calls may
    -- have copied events that are no longer pinned.
    execute format('select $1 or count(*) > 2000 from (select from %s limit 2001) c', copy)
      into needs_partition using needs_partition or retained <> '{}';

    unfanned := {schema}.copied_without_fanout(day, retained);
    if cardinality(unfanned) > 100000 then
      -- These events are too many to look up under the lock. Their fan-out records are copied now,
      -- so that the events which have been fanned out do not count in the next call.
      perform {schema}.copy_fanouts(day, unfanned);
      return query select 'pinned', pinned_count;
      return;
    end if;
  end if;

  -- Step 4: block fan-outs and then writers, find the late events, and exchange the tables. An
  -- error rolls back only this block, so the copy remains for the next call.
  begin
    perform pg_advisory_xact_lock({routing_key});

    -- Rules change only under the routing lock.
    if {schema}.retained_types(day, at) is distinct from retained then
      raise lock_not_available
        using message = 'the rules or the day changed during the copy; retry';
    end if;

    -- Splits the batches that were created since step 2.
    if {schema}.split_period(lower_bound, upper_bound, last_job_id) then
      return query select 'more', pinned_count;
      return;
    end if;

    -- Events that were owed when they were copied may have been fanned out since.
    perform {schema}.copy_fanouts(
      day,
      unfanned || (select i.owed from {schema}.day_inventory i where i.day = expire_event_day.day));

    -- The first kind of late events: those of the jobs that were created since step 2. $1 and $2
    -- bound the day, and $3 is `last_job_id`.
    execute format(
      'select array(
         select p.seq
         from (
           select distinct j.event_seq as seq
           from (
             select id, event_seq, event_occurred_at from %1$s.job where id > $3
             union all
             select id, event_seq, event_occurred_at from %1$s.job_discarded where id > $3) j
           where j.event_occurred_at >= $1 and j.event_occurred_at < $2) p
         %2$s)',
      {schema_literal}, where_not_copied)
      into late using lower_bound, upper_bound, last_job_id;

    -- Waits for autovacuum and other maintenance first, while no writer has to wait for this call.
    execute format(
      'lock table %s in share update exclusive mode',
      concat_ws(', ', events, {schema}.partition_of('fanout', day)));

    -- Locking the parent tables is enough, because every writer locks them. Writers wait as soon as
    -- `event` is locked, so the lock on `fanout` gets a shorter timeout.
    lock table only {schema}.event in access exclusive mode;
    set local lock_timeout = '5ms';
    lock table only {schema}.fanout in access exclusive mode;

    -- The second kind: events that were still being recorded during the copy. Their transactions
    -- have ended now, and those that committed are owed or failing.
    --
    -- $1 and $2 bound the day, and $3 has the late events found above. %2$s is the day's partition.
    -- %3$s is `where_not_copied`, which may be empty, so %4$s is `where` or `and`.
    if events is not null then
      execute format(
        'select $3 || array(
           select p.seq
           from (
             select o.seq, o.occurred_at
             from %1$s.owed o, (select min(seq), max(seq) from %2$s) e
             where o.seq between e.min and e.max
             union all
             select f.seq, f.occurred_at from %1$s.fanout_failure f) p
           %3$s %4$s p.occurred_at >= $1 and p.occurred_at < $2 and p.seq <> all($3))',
        {schema_literal}, events, where_not_copied,
        case where_not_copied when '' then 'where' else 'and' end)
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
    perform {schema}.replace_day('event', day, late, needs_partition);
    perform {schema}.replace_day('fanout', day, late, needs_partition);
  exception when lock_not_available or deadlock_detected then
    return query select 'busy', pinned_count;
    return;
  end;

  return query select 'dropped', pinned_count + cardinality(late);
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
    update {schema}.unique_key u
    set ended_as = h.state
    from {schema}.job_discarded h
    where h.id = u.job_id
      and u.kept_until is not null
      and h.finished_at < (day + 1)::timestamptz;
  end if;

  -- Deletes from the default partition, up to the end of the day, which is $1. A row may stand for
  -- a batch of jobs, which `keep_batches_whole` keeps from being split.
  perform {schema}.keep_batches_whole(true);
  execute format(
    'delete from %1$s.%2$I n
     where n.ctid = any(array(
       select o.ctid from %1$s.%2$I o where o.finished_at < $1 limit 10000))',
    {schema_literal}, parent || '_default')
    using (day + 1)::timestamptz;
  perform {schema}.keep_batches_whole(false);

  execute format(
    'drop table if exists %s.%I', {schema_literal}, parent || '_' || to_char(day, 'YYYYMMDD'));

  return 'dropped';
exception when lock_not_available then
  return 'busy';
end
$$;

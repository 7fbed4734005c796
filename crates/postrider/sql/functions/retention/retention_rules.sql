-- Retention by type. A day's partition has events of all types, but rules may keep some types
-- longer than others. The types that have not expired yet are *retained*. Their events are gathered
-- in the day's *copy*, the tables `event_YYYYMMDD_kept` and `fanout_YYYYMMDD_kept`, which then
-- replace the day's partitions. Recording pays nothing for this, and the space is freed at once.
--
-- `expire_event_day` in `retention.sql` calls the functions here. It also keeps the *pinned*
-- events, which have expired but are still needed, for example by an unfinished job.
--
-- A day's *inventory* is its row in `day_inventory`: the number of its events of each type, and the
-- progress of its copy. Each call commits that progress with the rows that it has copied, so any
-- process can continue after a crash.

-- Returns the day's types that have not expired by `at`. Returns null if that cannot be told,
-- because the day has no inventory or has received events since it was taken.
create or replace function {schema}.retained_types(day date, at timestamptz) returns text[]
  language plpgsql as $$
declare
  events text := {schema}.partition_of('event', day);
  highest_seq bigint;
begin
  -- Once the longest retention has passed, no inventory is needed.
  if events is null or (day + 1)::timestamptz + ({schema}.retention_range()).longest <= at then
    return '{}';
  end if;

  execute format('select max(seq) from %s', events) into highest_seq;

  return (
    select array(
      select t
      from jsonb_object_keys(i.types) t
      where (i.day + 1)::timestamptz + {schema}.retention_of(t) > at
      order by t)
    from {schema}.day_inventory i
    where i.day = retained_types.day and i.last_seq is not distinct from highest_seq);
end
$$;

-- Drops a day's copy, and forgets its progress, so that it starts over.
create or replace function {schema}.discard_copy(day date) returns void
  language plpgsql set client_min_messages = warning as $$
begin
  execute format(
    'drop table if exists %1$s.event_%2$s_kept, %1$s.fanout_%2$s_kept',
    {schema_literal}, to_char(day, 'YYYYMMDD'));

  update {schema}.day_inventory i
  set copying = null, copied_to = null, owed = null
  where i.day = discard_copy.day;
end
$$;

-- Takes a day's inventory, in one scan that blocks nobody, and discards any earlier copy. Returns
-- false while a transaction is writing to the day, because its events would be neither counted nor
-- copied.
create or replace function {schema}.take_inventory(day date) returns boolean
  language plpgsql as $$
declare
  events text := {schema}.partition_of('event', day);
  highest_seq bigint;
  counts jsonb;
begin
  execute format('select max(seq) from %s', events) into highest_seq;

  if exists (
    select from pg_locks l
    join pg_database d on d.oid = l.database and d.datname = current_database()
    where l.relation = events::regclass
      and l.mode = 'RowExclusiveLock'
      and l.pid is distinct from pg_backend_pid())
  then
    return false;
  end if;

  execute format(
    'select jsonb_object_agg(type, count) from (select type, count(*) from %s group by type) t',
    events)
    into counts;

  perform {schema}.discard_copy(day);
  delete from {schema}.day_inventory i where i.day = take_inventory.day;
  insert into {schema}.day_inventory
  values (take_inventory.day, coalesce(counts, '{}'), highest_seq);

  return true;
end
$$;

-- Creates an empty copy for a day's `retained` types, if that is worthwhile. Returns one of these:
--   more    the copy has been started
--   kept    nothing has expired
--   pinned  most of the expired events are pinned, or over 100,000 events are not fanned out
create or replace function {schema}.start_copy(day date, retained text[]) returns text
  language plpgsql as $$
declare
  expired_count bigint := (
    select coalesce(sum(t.value::bigint), 0)
    from {schema}.day_inventory i, jsonb_each_text(i.types) t
    where i.day = start_copy.day and t.key <> all(retained));
  -- The number of expired events that are pinned.
  pinned_count bigint := 0;
  -- The events that have no fan-out record yet. They are stored as `day_inventory.owed`, and
  -- `expire_event_day` copies the records that they have got by its last step.
  unfanned bigint[];
begin
  -- $1 and $2 bound the day, and $3 has the retained types.
  if expired_count > 0 then
    execute format(
      'select count(*)
       from %s e
       join %s.pinned_events($1, $2) p on p.seq = e.seq
       where e.type <> all($3)',
      {schema}.partition_of('event', day), {schema_literal})
      into pinned_count using day::timestamptz, (day + 1)::timestamptz, retained;

    unfanned := array(
      select o.seq from {schema}.owed o where o.occurred_at::date = day
      union all
      select f.seq from {schema}.fanout_failure f where f.occurred_at::date = day
      limit 100001);
  end if;

  update {schema}.day_inventory i
  set pinned = pinned_count
  where i.day = start_copy.day and i.pinned <> pinned_count;

  if expired_count = 0 then
    return 'kept';
  elsif 2 * pinned_count > expired_count or cardinality(unfanned) > 100000 then
    return 'pinned';
  end if;

  perform {schema}.discard_copy(day);
  perform {schema}.make_day(
    parent, 'occurred_at', format('%s_%s_kept', parent, to_char(day, 'YYYYMMDD')), day)
  from unnest(array['event', 'fanout']) parent
  where {schema}.partition_of(parent, day) is not null;

  -- -1 is below every seq.
  update {schema}.day_inventory i
  set copying = retained, copied_to = -1, owed = unfanned
  where i.day = start_copy.day;

  return 'more';
end
$$;

-- Adds to a day's copy the missing fan-out records of those events in `seqs` that the copy has.
create or replace function {schema}.copy_fanouts(day date, seqs bigint[]) returns void
  language plpgsql as $$
begin
  if cardinality(seqs) > 0 and {schema}.partition_of('fanout', day) is not null then
    execute format(
      -- %2$s is the day as YYYYMMDD, and $1 is `seqs`. The first join only tests that the copy has
      -- the event.
      'insert into %1$s.fanout_%2$s_kept
       select f.*
       from unnest($1) s(seq)
       cross join lateral (select from %1$s.event_%2$s_kept e where e.seq = s.seq limit 1) e
       cross join lateral (select * from %1$s.fanout_%2$s f where f.seq = s.seq limit 1) f
       on conflict do nothing',
      {schema_literal}, to_char(day, 'YYYYMMDD'))
      using seqs;
  end if;
end
$$;

-- Copies the `retained` types among a day's next 20,000 events, with their fan-out records. Returns
-- 'copied' when none is left, 'more' if it must be called again, or what `start_copy` returns.
create or replace function {schema}.copy_retained(day date, retained text[]) returns text
  language plpgsql as $$
declare
  events text := {schema}.partition_of('event', day);
  progress {schema}.day_inventory;
  up_to bigint;
  copied bigint[];
begin
  select * into progress from {schema}.day_inventory i where i.day = copy_retained.day;

  -- Starts over if a rule has changed, or if a table of the copy is missing.
  if progress.copying is not null and (
    progress.copying <> retained
    or exists (
      select from unnest(array['event', 'fanout']) parent, {schema}.partition_of(parent, day) name
      where name is not null and to_regclass(name || '_kept') is null))
  then
    perform {schema}.discard_copy(day);
    return 'more';
  elsif retained = '{}' then
    return 'copied';
  elsif progress.copying is null then
    return {schema}.start_copy(day, retained);
  end if;

  execute format(
    -- The last of the next 20,000 events. $1 is the seq up to which the copy is complete.
    'select max(seq) from (select seq from %s where seq > $1 order by seq limit 20000) e',
    events)
    into up_to using progress.copied_to;
  if up_to is null then
    return 'copied';
  end if;

  execute format(
    -- %1$s is the day's partition. $1 and $2 bound the seqs, and $3 has the retained types.
    'with copied as (
       insert into %1$s_kept
       select * from %1$s where seq > $1 and seq <= $2 and type = any($3)
       returning seq)
     select array_agg(seq) from copied',
    events)
    into copied using progress.copied_to, up_to, retained;

  perform {schema}.copy_fanouts(day, copied);
  update {schema}.day_inventory i set copied_to = up_to where i.day = copy_retained.day;

  return 'more';
end
$$;

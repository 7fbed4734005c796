-- Lists the events of awaited types by their subject, so that waits can find them. An index of
-- `event` by subject would cost every writer instead. Each fan-out notes its events in a queue, and
-- engines list them from there when they call `wake_waits`. The tables are:
--
--   awaited_type  the types and globs whose events are listed, until `kept_until`. Past events up
--                 to `unread_seq` are still to be listed.
--   wait_feed     a queue with a row, a *feed*, for the events of each fan-out
--   listed_event  the result: the events of awaited types, by a hash of tenant, type and subject
--
-- The condition `seq > 0` is true for every listed event. It is the predicate of the index
-- listed_event_age, which no query without that condition can use.
--
-- An event is *unlisted* while it waits for its fan-out or is in a feed. `waits.sql` explains why
-- no wait misses an event.

-- Makes sure that the events of the types of the wait `w` are listed until a week after `deadline`.
-- `kept_until` is set a day later than that, so that a row changes at most once a day.
create or replace function {schema}.await_types(w {schema}.job_step, deadline timestamptz)
  returns void language plpgsql as $$
declare
  wanted record;
begin
  -- The types are locked in order, so that two waits cannot deadlock.
  for wanted in select * from {schema}.named_types(w) n order by n.type loop
    continue when exists (
      select
      from {schema}.awaited_type t
      where t.type = wanted.type and t.kept_until > deadline + interval '7 days');

    insert into {schema}.awaited_type as t (type, pattern, kept_until)
      values (wanted.type, wanted.pattern, deadline + interval '8 days')
      on conflict (type) do update
        set kept_until = greatest(t.kept_until, excluded.kept_until),
          -- If the row has expired or is about to, fan-outs may have left out events of its type.
          -- Its past is then listed again, as for a new row, whose `unread_seq` is by default the
          -- largest bigint.
          unread_seq = case
            when t.kept_until < now() + interval '1 day' then excluded.unread_seq
            else t.unread_seq
          end;
  end loop;
end
$$;

-- The trigger on `fanout` that notes a statement's events in `wait_feed`, if any type is awaited.
-- `fanned` has the inserted rows.
--
-- A fan-out may not yet see a newly awaited type. Its events have then committed before the row of
-- `awaited_type`, so `list_past_events` reads them.
create or replace function {schema}.feed_waits() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if exists (select from {schema}.awaited_type t where t.kept_until > now()) then
    insert into {schema}.wait_feed (first_at, last_at, seqs)
      select min(f.occurred_at), max(f.occurred_at), array_agg(f.seq)
      from fanned f
      -- Without this, a statement that has inserted nothing would yield a row of nulls.
      having count(*) > 0;
  end if;

  return null;
end
$$;

-- Returns whether an event that occurred up to `deadline` may still be unlisted. It reads the first
-- 100 owed rows and 1,000 feeds. With that many feeds, more may follow, so it answers true.
--
-- No owed row is at or below `relay_watermark`, so the scan starts there. The `having` makes one
-- group of all feeds, so its query has a row exactly if the condition is true.
create or replace function {schema}.has_unlisted_events(deadline timestamptz) returns boolean
  language plpgsql stable as $$
begin
  return exists (
      select
      from (
        select o.occurred_at
        from {schema}.owed o
        where o.seq > (select {schema}.relay_watermark())
        order by o.seq
        limit 100) o
      where o.occurred_at <= deadline)
    or exists (
      select
      from {schema}.next_wait_feeds(1000) f
      having min(f.first_at) <= deadline or count(*) = 1000);
end
$$;

-- Returns the unlisted events about a `subject`, or about any if that is null, up to the time
-- `until` and the seq `last_seq`. No index finds them by subject, so this reads up to 10,000 owed
-- rows and 10,000 events in feeds. The result is an object with these keys:
--
--   complete_below  a seq. No unlisted event below it is missing from the result.
--   a hash          the `subject_hash` of a tenant, `*` and a subject. Its value is an object from
--                   each type to an array, with `[occurred_at, seq]` for each event in order.
create or replace function {schema}.read_unlisted(until timestamptz, last_seq bigint, subject text)
  returns jsonb language plpgsql stable set plan_cache_mode = force_generic_plan as $$
declare
  rows_max constant integer := 10000;
  owed_rows {schema}.owed[];
  complete_below bigint;
  feed_count bigint;
  fed_event_count bigint;
begin
  -- If all owed rows were read, the result is complete up to the largest bigint.
  select array_agg(o) filter (where o.occurred_at <= until),
      case when count(*) = rows_max then max(o.seq) else 9223372036854775807 end
    into owed_rows, complete_below
    from (
      select *
      from {schema}.owed o
      where o.seq > (select {schema}.relay_watermark()) and o.seq <= last_seq
      order by o.seq
      limit rows_max) o;

  select count(*), sum(cardinality(f.seqs)) filter (where f.first_at <= until)
    into feed_count, fed_event_count
    from {schema}.next_wait_feeds(rows_max) f;

  -- Feeds are not in the order of their events, so any event may be in a feed that was not read. If
  -- the feeds are too many or too large, a `complete_below` of 0 says that nothing is known.
  if feed_count = rows_max or fed_event_count >= rows_max then
    return jsonb_build_object('complete_below', 0);
  elsif owed_rows is null and fed_event_count is null then
    return jsonb_build_object('complete_below', complete_below);
  end if;

  return jsonb_build_object('complete_below', complete_below) || (
    -- The feeds, and the owed rows of each day in the same form.
    with unlisted (seqs, first_at, last_at) as (
      select array_agg(o.seq), min(o.occurred_at), max(o.occurred_at)
      from unnest(owed_rows) o
      group by date_trunc('day', o.occurred_at, 'UTC')
      union all
      select f.seqs, f.first_at, f.last_at
      from {schema}.next_wait_feeds(rows_max) f
      where f.first_at <= until
    ),

    streams as (
      select {schema}.subject_hash(e.tenant, '*', e.subject) as hash,
        e.type,
        jsonb_agg(jsonb_build_array(e.occurred_at, e.seq) order by e.occurred_at, e.seq) as events
      from unlisted u
      cross join lateral (
        -- `offset 0` makes the plan find the events by their seqs.
        select x.seq, x.occurred_at, x.tenant, x.type, x.subject
        from {schema}.events_at(u.seqs, u.first_at, u.last_at) x
        offset 0) e
      where e.subject = read_unlisted.subject or read_unlisted.subject is null
      group by 1, 2
    ),

    subjects as (
      select s.hash, jsonb_object_agg(s.type, s.events) as types from streams s group by s.hash
    )

    select coalesce(jsonb_object_agg(s.hash, s.types), '{}') from subjects s);
end
$$;

-- Returns the unlisted events that a listed one may have *overtaken*, by being listed first
-- although it is newer. Those are the events up to the time of the newest listed event. The result
-- has the form of `read_unlisted`. It stays valid until the next listing, because an event that
-- commits later does not count as earlier than a listed one.
create or replace function {schema}.read_overtaken() returns jsonb language plpgsql stable as $$
begin
  return {schema}.read_unlisted(
    (select listed.occurred_at
     from {schema}.listed_event listed
     where listed.seq > 0
     order by listed.occurred_at desc
     limit 1),
    -- With any seq, and about any subject.
    9223372036854775807,
    null);
end
$$;

-- Lists some past events of one newly awaited type: it scans 10,000 events, from the type's
-- `unread_seq` downwards. Returns whether there was such a type.
create or replace function {schema}.list_past_events() returns boolean language plpgsql as $$
declare
  awaited {schema}.awaited_type;
  since timestamptz;
begin
  select *
    into awaited
    from {schema}.awaited_type a
    where a.unread_seq is not null
    limit 1
    for no key update skip locked;
  if not found then
    return false;
  end if;

  -- Older days are kept only for other types, and are not read.
  since := now() - {schema}.retention_of(awaited.type);

  with scanned as materialized (
    select e.seq, e.occurred_at,
      case
        when e.type = awaited.type or e.type ~ awaited.pattern
          then {schema}.subject_hash(e.tenant, e.type, e.subject)
      end as hash
    from {schema}.event e
    where e.seq <= awaited.unread_seq and e.occurred_at >= since
    order by e.seq desc
    limit 10000
  ),

  listed as (
    insert into {schema}.listed_event
    select s.hash, s.occurred_at, s.seq from scanned s where s.hash is not null
    -- An event that is already listed is updated. Retention may have begun to delete it before the
    -- type was awaited, and does not see the new row version.
    on conflict (subject_hash, occurred_at, seq) do update set id = excluded.id
  )

  -- A scan of fewer than 10,000 events has reached the oldest one. `having` then leaves no row, so
  -- `unread_seq` becomes null.
  update {schema}.awaited_type a
    set unread_seq = (select min(s.seq) - 1 from scanned s having count(*) = 10000)
    where a.type = awaited.type;

  return true;
end
$$;

-- Inserts a wake-up for each of the `hashes` that an open wait has.
create or replace function {schema}.add_wait_wake_ups(hashes bigint[]) returns void
  language plpgsql set enable_bitmapscan = off as $$
declare
  -- One scan in the order of the index is cheaper than a probe for each hash.
  waiting bigint[] := array(
    select s.subject_hash
    from {schema}.job_step s
    where s.subject_hash = any(hashes) and s.finished_at is null
    order by s.subject_hash
    limit 1000);
begin
  -- That scan reads every wait of a subject, which may have very many. So after 1,000 waits, the
  -- remaining hashes get one probe each.
  if cardinality(waiting) = 1000 then
    waiting := waiting || array(
      select h.hash
      from unnest(hashes) h(hash)
      where h.hash > waiting[1000]
        and (
          select true
          from {schema}.job_step s
          where s.subject_hash = h.hash and s.finished_at is null
          limit 1));
  end if;

  insert into {schema}.wait_call (subject_hash) select distinct unnest(waiting);
end
$$;

-- Lists the awaited events of the first feeds, deletes those feeds, and wakes the waits for the
-- events. Returns whether more feeds may be left.
--
-- It forces a generic plan. The server would otherwise plan its statement anew each time, which
-- takes four times as long as to run it.
create or replace function {schema}.list_fanned_events() returns boolean
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  feed {schema}.wait_feed;
  -- The budget is in events. A feed counts as at least 50, so 200 feeds always use it up.
  budget integer := 10000;
  handled_ids bigint[];
  hashes bigint[];
begin
  for feed in select * from {schema}.next_wait_feeds(200) loop
    with awaited as materialized (
      select {schema}.subject_hash(e.tenant, e.type, e.subject) as hash,
        e.occurred_at, e.seq, e.tenant, e.subject
      from {schema}.events_at(feed.seqs, feed.first_at, feed.last_at) e
      where (
        e.type in (select t.type from {schema}.awaited_type t where t.kept_until > now())
        -- The patterns are joined into one, because the server caches only 32 regular expressions.
        or e.type ~ (select string_agg(t.pattern, '|')
                     from {schema}.awaited_type t
                     where t.kept_until > now())) is true
    ),

    listed as (
      insert into {schema}.listed_event
      select a.hash, a.occurred_at, a.seq from awaited a
      on conflict do nothing
    ),

    deleted as (
      delete from {schema}.wait_feed d where d.id = feed.id
    )

    -- Collects every hash that a wait for these events may have (see `wait_hash`). A wait without a
    -- `selection` has the event's own hash. A wait with one has `*` as the type, and also as the
    -- tenant if it accepts events without one.
    select hashes
        || array_agg(a.hash)
        || array_agg({schema}.subject_hash(a.tenant, '*', a.subject))
        || array_agg({schema}.subject_hash('*', '*', a.subject))
      into hashes
      from awaited a;

    handled_ids := handled_ids || feed.id;
    budget := budget - greatest(cardinality(feed.seqs), 50);
    exit when budget <= 0;
  end loop;

  if hashes is not null then
    perform {schema}.add_wait_wake_ups(hashes);
  end if;
  perform {schema}.note_handled('wait_feed', handled_ids);

  return budget <= 0;
end
$$;

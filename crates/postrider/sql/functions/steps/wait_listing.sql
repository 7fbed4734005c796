-- Lists the events of awaited types by subject. `waits.sql` explains why no wait misses one.

drop function if exists {schema}.await_type(text, timestamptz);

-- Has the events of a wait's types listed for a week beyond a deadline. A row changes once a day at
-- most.
create or replace function {schema}.await_types(w {schema}.job_step, deadline timestamptz)
  returns void language plpgsql as $$
declare
  wanted record;
begin
  -- In order, so that two waits cannot deadlock.
  for wanted in select * from {schema}.named_types(w) n order by n.type loop
    continue when exists (select from {schema}.awaited_type t
      where t.type = wanted.type and t.kept_until > deadline + interval '7 days');

    insert into {schema}.awaited_type as t (type, pattern, kept_until)
      values (wanted.type, wanted.pattern, deadline + interval '8 days')
      on conflict (type) do update set kept_until = greatest(t.kept_until, excluded.kept_until),
        -- Fan-outs may have stopped noting its events, or may do so before this commits.
        unread_seq = case when t.kept_until < now() + interval '1 day' then excluded.unread_seq
          else t.unread_seq end;
  end loop;
end
$$;

-- Notes a fan-out's events in `wait_feed`. A fan-out that does not see an awaited type has only
-- events that committed before it, and `list_past_events` reads those.
create or replace function {schema}.feed_waits() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if exists (select from {schema}.awaited_type t where t.kept_until > now()) then
    insert into {schema}.wait_feed (first_at, last_at, seqs)
    select min(f.occurred_at), max(f.occurred_at), array_agg(f.seq) from fanned f
    having count(*) > 0;
  end if;
  return null;
end
$$;

-- Returns whether events that occurred up to a deadline may still be waiting for their fan-out or
-- listing.
create or replace function {schema}.has_unlisted_events(deadline timestamptz) returns boolean
  language plpgsql stable as $$
begin
  return exists (
      select from (
        select o.occurred_at from {schema}.owed o where o.seq > (select {schema}.relay_watermark())
        order by o.seq limit 100) o
      where o.occurred_at <= deadline)
    or exists (select from {schema}.next_wait_feeds(1000) f having min(f.first_at) <= deadline
      or count(*) = 1000);
end
$$;

-- Returns the events up to a time and a seq that still wait for their fan-out or listing. A null
-- `subject` stands for all. No index finds them by subject, so this reads up to 10,000 of each
-- queue, and misses none whose seq is below the result's `complete_below`.
--
-- Under the `subject_hash` of a tenant, `*` and a subject, the result has an object with an array
-- for each type. That has `[occurred_at, seq]` for each event, in order.
create or replace function {schema}.read_unlisted(until timestamptz, last_seq bigint, subject text)
  returns jsonb language plpgsql stable set plan_cache_mode = force_generic_plan as $$
declare
  rows_max constant integer := 10000;
  owed_rows {schema}.owed[];
  complete_below bigint;
  feeds bigint;
  fed_events bigint;
begin
  select array_agg(o) filter (where o.occurred_at <= until),
      case when count(*) = rows_max then max(o.seq) else 9223372036854775807 end
    into owed_rows, complete_below
    from (
      select * from {schema}.owed o
      where o.seq > (select {schema}.relay_watermark()) and o.seq <= last_seq
      order by o.seq limit rows_max) o;

  select count(*), sum(cardinality(f.seqs)) filter (where f.first_at <= until)
    into feeds, fed_events from {schema}.next_wait_feeds(rows_max) f;

  -- Feeds are not in the order of their events, so a part of them proves nothing.
  if feeds = rows_max or fed_events >= rows_max then
    return jsonb_build_object('complete_below', 0);
  elsif owed_rows is null and fed_events is null then
    return jsonb_build_object('complete_below', complete_below);
  end if;

  return jsonb_build_object('complete_below', complete_below) || (
    with unlisted (seqs, first_at, last_at) as (
      select array_agg(o.seq), min(o.occurred_at), max(o.occurred_at) from unnest(owed_rows) o
      group by date_trunc('day', o.occurred_at, 'UTC')
      union all
      select f.seqs, f.first_at, f.last_at from {schema}.next_wait_feeds(rows_max) f
      where f.first_at <= until
    ), streams as (
      select {schema}.subject_hash(e.tenant, '*', e.subject) as hash, e.type,
        jsonb_agg(jsonb_build_array(e.occurred_at, e.seq) order by e.occurred_at, e.seq) as events
      from unlisted u cross join lateral (
        -- `offset 0` makes the plan find the events by their seqs.
        select x.seq, x.occurred_at, x.tenant, x.type, x.subject
        from {schema}.events_at(u.seqs, u.first_at, u.last_at) x offset 0) e
      where e.subject = read_unlisted.subject or read_unlisted.subject is null
      group by 1, 2
    ), subjects as (
      select s.hash, jsonb_object_agg(s.type, s.events) as types from streams s group by s.hash
    )
    select coalesce(jsonb_object_agg(s.hash, s.types), '{}') from subjects s);
end
$$;

-- Returns the unlisted events that a listed one may have overtaken, as `read_unlisted` does. The
-- result holds until the next listing: an event that commits later is not before a listed one.
create or replace function {schema}.read_overtaken() returns jsonb language plpgsql stable as $$
begin
  return {schema}.read_unlisted(
    (select x.occurred_at from {schema}.listed_event x where x.seq > 0
     order by x.occurred_at desc limit 1),
    9223372036854775807, null);
end
$$;

-- Lists some past events of a newly awaited type. Returns whether there was such a type. It reads
-- no day that is only kept for other types.
create or replace function {schema}.list_past_events() returns boolean language plpgsql as $$
declare
  t {schema}.awaited_type;
  since timestamptz;
begin
  select * into t from {schema}.awaited_type a
  where a.unread_seq is not null limit 1 for no key update skip locked;
  if not found then
    return false;
  end if;

  since := now() - {schema}.retention_of(t.type);
  with scanned as materialized (
    select e.seq, e.occurred_at,
      case when e.type = t.type or e.type ~ t.pattern
        then {schema}.subject_hash(e.tenant, e.type, e.subject) end as hash
    from {schema}.event e where e.seq <= t.unread_seq and e.occurred_at >= since
    order by e.seq desc limit 10000
  ), listed as (
    insert into {schema}.listed_event select s.hash, s.occurred_at, s.seq from scanned s
      where s.hash is not null
    -- Updates a known row, because its new version escapes a cleanup that began before the type was
    -- awaited.
    on conflict (subject_hash, occurred_at, seq) do update set id = excluded.id
  )
  update {schema}.awaited_type a
    set unread_seq = (select min(s.seq) - 1 from scanned s having count(*) = 10000)
    where a.type = t.type;

  return true;
end
$$;

-- Leaves a call for each of the hashes that an open wait has. One scan in the order of the index
-- is cheaper than a probe for each hash, but reads all waits of a subject. So probes take over
-- after 1,000 waits.
create or replace function {schema}.call_waits(hashes bigint[]) returns void
  language plpgsql set enable_bitmapscan = off as $$
declare
  waiting bigint[] := array(
    select s.subject_hash from {schema}.job_step s
    where s.subject_hash = any(hashes) and s.finished_at is null
    order by s.subject_hash limit 1000);
begin
  if cardinality(waiting) = 1000 then
    waiting := waiting || array(
      select h.hash from unnest(hashes) h(hash)
      where h.hash > waiting[1000] and (select true from {schema}.job_step s
        where s.subject_hash = h.hash and s.finished_at is null limit 1));
  end if;

  insert into {schema}.wait_call (subject_hash) select distinct unnest(waiting);
end
$$;

-- Lists the events of some fan-outs, and calls their waits. Returns whether more may be left. The
-- server would plan its statement anew each time, which takes four times as long as to run it.
create or replace function {schema}.list_fanned_events() returns boolean
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  f {schema}.wait_feed;
  budget integer := 10000;
  handled bigint[];
  hashes bigint[];
begin
  for f in select * from {schema}.next_wait_feeds(200) loop
    with awaited as materialized (
      select {schema}.subject_hash(e.tenant, e.type, e.subject) as hash, e.occurred_at, e.seq,
        e.tenant, e.subject
      from {schema}.events_at(f.seqs, f.first_at, f.last_at) e
      where (e.type in (select t.type from {schema}.awaited_type t where t.kept_until > now())
        -- The patterns are joined, because the server caches only 32.
        or e.type ~ (select string_agg(t.pattern, '|') from {schema}.awaited_type t
          where t.kept_until > now())) is true
    ), listed as (
      insert into {schema}.listed_event select a.hash, a.occurred_at, a.seq from awaited a
      on conflict do nothing
    ), deleted as (
      delete from {schema}.wait_feed d where d.id = f.id
    )
    -- Every `wait_hash` that a wait for these events may have.
    select hashes || array_agg(a.hash) || array_agg({schema}.subject_hash(a.tenant, '*', a.subject))
        || array_agg({schema}.subject_hash('*', '*', a.subject))
      into hashes from awaited a;

    handled := handled || f.id;
    budget := budget - greatest(cardinality(f.seqs), 50);
    exit when budget <= 0;
  end loop;

  if hashes is not null then
    perform {schema}.call_waits(hashes);
  end if;
  perform {schema}.note_handled('wait_feed', handled);
  return budget <= 0;
end
$$;

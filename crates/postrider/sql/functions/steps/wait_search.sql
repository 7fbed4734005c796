-- Finds the event that ends a wait: the oldest in its streams that it hears and has not had.
--
-- A search leaves a position, which says that it has passed over all earlier events, among those
-- listed up to `listed_up_to`. The wait continues there, and so does the job's next wait for the
-- same events.

drop function if exists {schema}.last_listed(bigint), {schema}.search_start({schema}.job_step),
  {schema}.awaited_event({schema}.job_step, boolean);

-- Returns those of a wait's streams that have events, and the id of the last listed event. Listings
-- take turns, so later ones have higher ids.
create or replace function {schema}.listed_streams(
  w {schema}.job_step, out streams bigint[], out last_id bigint) language plpgsql stable as $$
declare
  stream bigint;
begin
  last_id := 0;
  foreach stream in array {schema}.wait_streams(w) loop
    if exists (select from {schema}.listed_event x where x.subject_hash = stream) then
      streams := streams || stream;
      last_id := greatest(last_id, (
        select x.id from {schema}.listed_event x
        where x.subject_hash = stream and x.id is not null order by x.id desc limit 1));
    end if;
  end loop;
end
$$;

-- Returns where a wait's search starts: at the last position, or at an earlier event that was
-- listed afterwards because it committed late.
create or replace function {schema}.search_start(
  w {schema}.job_step, streams bigint[], out occurred_at timestamptz, out seq bigint)
  language plpgsql stable as $$
declare
  earlier {schema}.job_step := w;
begin
  if w.search_seq is null then
    select s.event_occurred_at, s.event_seq, s.listed_up_to, s.since, s.selection
      into earlier.event_occurred_at, earlier.search_seq, earlier.listed_up_to, earlier.since,
        earlier.selection
      from {schema}.job_step s
      where s.job_id = w.job_id and s.subject_hash = w.subject_hash and s.event_seq is not null
      order by s.event_seq desc limit 1;
  end if;

  if earlier.listed_up_to is null or earlier.since > coalesce(w.since, '-infinity')
      or earlier.selection is distinct from w.selection then
    occurred_at := '-infinity';
    seq := 0;
    return;
  end if;

  select c.occurred_at, c.seq into occurred_at, seq from (
    select earlier.event_occurred_at, earlier.search_seq
    union all
    select later.* from unnest((select streams)) s(hash) cross join lateral (
      select x.occurred_at, x.seq from {schema}.listed_event x
      where x.subject_hash = s.hash and x.id > earlier.listed_up_to
      order by x.id) later) c(occurred_at, seq)
    order by 1, 2 limit 1;
end
$$;

-- Returns whether an event has ended one of a job's waits.
create or replace function {schema}.has_had_event(job bigint, seq bigint) returns boolean
  language plpgsql stable as $$
begin
  -- The row comparison and the order make the plan use job_step_to_renumber, so that it does not
  -- read all steps of the job.
  return seq is not null and (
    select s.event_seq = seq and s.job_id = job from {schema}.job_step s
    where (s.event_seq, s.job_id) >= (seq, job) and s.event_seq is not null
    order by s.event_seq, s.job_id limit 1) is true;
end
$$;

-- Keeps an event from all waits of a job, if its wait `name` has it. The caller has locked the job,
-- and then deletes that wait. Unlike its `seq`, an event's id stays the same in a tenant's move.
create or replace function {schema}.pass_over_event(job_id bigint, name text, event_id uuid)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  insert into {schema}.job_step as r
      (job_id, name, tenant, started_at, finished_at, check_at, passed_event_ids)
    select s.job_id, '', s.tenant, now(), now(), {schema}.next_step_check(now()), array[event_id]
    from {schema}.job_step s
    where s.job_id = pass_over_event.job_id and s.name = pass_over_event.name
      and {has_heard_event(step => s)} and s.output ->> 'id' = event_id::text
    on conflict on constraint a_step_is_stored_once do update
      set passed_event_ids = (excluded.passed_event_ids || r.passed_event_ids)[1:1000];
end
$$;

-- Returns the event if it can end a wait, and otherwise null. `own_seq` is that of the job's own
-- event.
create or replace function {schema}.unused_event(
  w {schema}.job_step, own_seq bigint, seq bigint, occurred_at timestamptz)
  returns {schema}.event language plpgsql stable as $$
declare
  e {schema}.event;
begin
  if seq = own_seq or {schema}.has_had_event(w.job_id, seq) then
    return null;
  end if;

  select * into e from {schema}.event_at(unused_event.seq, unused_event.occurred_at);
  if (e.subject = w.subject and {schema}.hears_tenant(w, e.tenant)
      and {schema}.hears_type(w, e.type) and e.headers -> 'postrider-erased' is null)
      is not true then
    return null;
  elsif (select e.id = any(r.passed_event_ids) from {schema}.job_step r
      where r.job_id = w.job_id and r.name = '') then
    return null;
  elsif w.selection is null then
    return e;
  end if;

  return case when e.occurred_at >= now() - {schema}.retention_of(e.type)
    and {filter_verdict(filter => (w.selection ->> 'filter')::jsonpath, event => e)} is null
    then e end;
end
$$;

-- Returns the time of the oldest event that may count for a wait.
create or replace function {schema}.counts_since(w {schema}.job_step) returns timestamptz
  language sql stable as $$
  select greatest(w.since,
    now() - {schema}.retention_of(case when w.selection is null then w.type else '**' end))
$$;

-- Searches a wait's streams, and gives up after it has `passed` over `passed_max` events. Returns
-- the event, or else the position that it has reached.
create or replace function {schema}.search_streams(
  w {schema}.job_step, streams bigint[], passed_max integer,
  out event {schema}.event, out occurred_at timestamptz, out seq bigint, out passed integer)
  language plpgsql stable as $$
declare
  since timestamptz := {schema}.counts_since(w);
  own_seq bigint := (select j.event_seq from {schema}.job j where j.id = w.job_id);
  start record := {schema}.search_start(w, streams);
begin
  passed := 0;
  if start.occurred_at < since then
    start.occurred_at := since;
    start.seq := 0;
  end if;

  -- One probe at a time, so that no plan reads and sorts all events of the subject.
  while passed < passed_max loop
    select head.* into start from unnest((select streams)) s(hash) cross join lateral (
      select x.occurred_at, x.seq from {schema}.listed_event x
      where x.subject_hash = s.hash and (x.occurred_at, x.seq) >= (start.occurred_at, start.seq)
      order by x.occurred_at, x.seq limit 1) head
      order by 1, 2 limit 1;
    exit when not found;

    event := {schema}.unused_event(w, own_seq, start.seq, start.occurred_at);
    exit when event.seq is not null;

    start.seq := start.seq + 1;
    occurred_at := start.occurred_at;
    seq := start.seq;
    passed := passed + 1;
  end loop;
end
$$;

-- Replaces the `event` that a search has found by an older one that it has overtaken. Relays commit
-- in any order, a scan may pass an event that commits late, and the past of a newly awaited type is
-- listed ahead of its fan-out. Reads the `unlisted` events itself if they are null. Returns no
-- event while they are too many to read, or once it has `passed` over `passed_max` of them.
create or replace function {schema}.search_overtaken(
  w {schema}.job_step, inout event {schema}.event, unlisted jsonb, passed_max integer,
  out passed integer) language plpgsql stable as $$
declare
  stream jsonb;
  since timestamptz;
  own_seq bigint;
  occurred_at timestamptz;
  seq bigint;
  older {schema}.event;
begin
  passed := 0;
  if unlisted is null then
    unlisted := {schema}.read_unlisted(event.occurred_at, event.seq - 1, w.subject);
  end if;
  if event.seq > (unlisted -> 'complete_below')::bigint then
    event := null;
    return;
  end if;

  for stream in
    select t.value from (select w.tenant union select '') n(tenant)
    cross join jsonb_each(unlisted -> {schema}.subject_hash(n.tenant, '*', w.subject)::text) t
    where {schema}.hears_tenant(w, n.tenant) and {schema}.hears_type(w, t.key)
  loop
    since := {schema}.counts_since(w);
    own_seq := (select j.event_seq from {schema}.job j where j.id = w.job_id);

    for place in 0 .. jsonb_array_length(stream) - 1 loop
      occurred_at := stream #>> array[place::text, '0'];
      seq := stream #>> array[place::text, '1'];
      exit when (occurred_at, seq) >= (event.occurred_at, event.seq);

      older := case when occurred_at >= since
        then {schema}.unused_event(w, own_seq, seq, occurred_at) end;
      if older.seq is not null then
        event := older;
        exit;
      end if;

      passed := passed + 1;
      if passed = passed_max then
        event := null;
        return;
      end if;
    end loop;
  end loop;
end
$$;

-- Searches the events whose fan-out has failed, which are not listed.
create or replace function {schema}.search_failed_fanouts(w {schema}.job_step)
  returns {schema}.event language plpgsql stable as $$
declare
  since timestamptz := {schema}.counts_since(w);
  own_seq bigint := (select j.event_seq from {schema}.job j where j.id = w.job_id);
  candidate record;
  e {schema}.event;
begin
  for candidate in
    select f.seq, f.occurred_at from {schema}.fanout_failure f
    where {schema}.hears_tenant(w, f.tenant) and f.occurred_at >= since
      and (f.type is null or {schema}.hears_type(w, f.type))
    order by f.seq limit 10000
  loop
    e := {schema}.unused_event(w, own_seq, candidate.seq, candidate.occurred_at);
    exit when e.seq is not null;
  end loop;

  return e;
end
$$;

-- Stores the position of an open wait. It only saves work, so a locked or changed wait is skipped.
create or replace function {schema}.keep_search_position(w {schema}.job_step) returns void
  language plpgsql as $$
begin
  -- The search has passed over unlisted events only.
  if w.search_seq is null then
    return;
  end if;

  update {schema}.job_step u
    set event_occurred_at = w.event_occurred_at, search_seq = w.search_seq,
      listed_up_to = w.listed_up_to
    where u.ctid = (
      select s.ctid from {schema}.job_step s
      where s.job_id = w.job_id and s.name = w.name and {schema}.is_same_wait(s, w)
      for no key update skip locked);
end
$$;

-- Returns whether a wait is still open, and as it was when `earlier` was read.
create or replace function {schema}.is_same_wait(w {schema}.job_step, earlier {schema}.job_step)
  returns boolean language sql immutable as $$
  select w.finished_at is null
    and (w.subject_hash, w.started_at, w.since, w.kind, w.selection) is not distinct from
      (earlier.subject_hash, earlier.started_at, earlier.since, earlier.kind, earlier.selection)
$$;

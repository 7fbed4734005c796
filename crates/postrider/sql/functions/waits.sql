-- Sleeps, and waits for events. A suspended job is snoozed until its deadline, and `wake_waits`
-- makes it due earlier.
--
-- A fan-out only notes its events in `wait_feed`, and a new wait only leaves a `wait_call`. They
-- cannot see each other, but `wake_waits` runs alone and comes after both: whichever it handles
-- second, it sees the first. It keeps a call until the job is pending, so a snooze never overwrites
-- a wake-up.

create or replace function {schema}.subject_hash(tenant text, type text, subject text)
  returns bigint language sql immutable as $$
  select hashtextextended(subject, hashtextextended(type, hashtextextended(tenant, 0)))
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

-- Returns the id of a subject's last listed event. Listings take turns, so later ones have higher
-- ids.
create or replace function {schema}.last_listed(subject_hash bigint) returns bigint
  language plpgsql stable as $$
begin
  return coalesce((
    select x.id from {schema}.listed_event x
    where x.subject_hash = last_listed.subject_hash and x.id is not null
    order by x.id desc limit 1), 0);
end
$$;

-- Returns where a wait's search starts. An earlier wait of the job has passed over all events
-- before its own, except those that were listed afterwards because they committed late.
create or replace function {schema}.search_start(
  w {schema}.job_step, out occurred_at timestamptz, out seq bigint)
  language plpgsql stable as $$
declare
  earlier record;
begin
  select s.event_occurred_at, s.event_seq, s.listed_up_to, s.since into earlier
    from {schema}.job_step s
    where s.job_id = w.job_id and s.subject_hash = w.subject_hash and s.event_seq is not null
    order by s.event_seq desc limit 1;

  if earlier.listed_up_to is null or earlier.since > coalesce(w.since, '-infinity') then
    occurred_at := '-infinity';
    seq := 0;
    return;
  end if;

  select c.occurred_at, c.seq into occurred_at, seq from (
    select earlier.event_occurred_at, earlier.event_seq
    union all
    (select x.occurred_at, x.seq from {schema}.listed_event x
      where x.subject_hash = w.subject_hash and x.id > earlier.listed_up_to
      order by x.id)) c(occurred_at, seq)
    order by 1, 2 limit 1;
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
  if seq = own_seq or exists (
    select from {schema}.job_step s
    where s.job_id = w.job_id and s.subject_hash = w.subject_hash and s.event_seq = seq)
  then
    return null;
  end if;

  select * into e from {schema}.event_at(unused_event.seq, unused_event.occurred_at);
  return case when (e.tenant, e.type, e.subject) = (w.tenant, w.type, w.subject)
    and e.headers -> 'postrider-erased' is null then e end;
end
$$;

-- Returns the oldest event that ends a wait, or null. Events whose fan-out has failed are not
-- listed, and are searched only on request.
create or replace function {schema}.awaited_event(w {schema}.job_step, has_failed boolean)
  returns {schema}.event language plpgsql stable as $$
declare
  since timestamptz := greatest(w.since, now() - {schema}.retention_of(w.type));
  own_seq bigint := (select j.event_seq from {schema}.job j where j.id = w.job_id);
  start record := {schema}.search_start(w);
  candidate record;
  e {schema}.event;
begin
  if start.occurred_at < since then
    start.occurred_at := since;
    start.seq := 0;
  end if;

  -- One probe at a time, so that no plan reads and sorts all events of the subject.
  loop
    select x.occurred_at, x.seq into start from {schema}.listed_event x
      where x.subject_hash = w.subject_hash
        and (x.occurred_at, x.seq) >= (start.occurred_at, start.seq)
      order by x.occurred_at, x.seq limit 1;
    exit when not found;
    e := {schema}.unused_event(w, own_seq, start.seq, start.occurred_at);
    if e.seq is not null then
      return e;
    end if;
    start.seq := start.seq + 1;
  end loop;

  for candidate in
    select f.seq, f.occurred_at from {schema}.fanout_failure f
    where has_failed and f.tenant = w.tenant and coalesce(f.type = w.type, true)
      and f.occurred_at >= since
    order by f.seq limit 10000
  loop
    e := {schema}.unused_event(w, own_seq, candidate.seq, candidate.occurred_at);
    exit when e.seq is not null;
  end loop;

  return e;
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

-- Decides a sleep or wait in one snapshot. `verdict` is `over`, with the event if there is one;
-- `waiting`; or `unknown` while events that could count are not listed yet.
create or replace function {schema}.judge_wait(w {schema}.job_step, at timestamptz,
  out verdict text, out event {schema}.event) language plpgsql stable as $$
begin
  verdict := case when w.due_at <= at then 'over' else 'waiting' end;
  if w.type is null then
    return;
  elsif exists (
      select from {schema}.awaited_type t where t.type = w.type and t.unread_seq is not null)
      -- Events of a moving tenant may be held, or in the other database.
      or {schema}.tenant_is_moving(w.tenant) then
    verdict := 'unknown';
    return;
  elsif verdict = 'waiting'
      and not exists (
        select from {schema}.listed_event x where x.subject_hash = w.subject_hash) then
    return;
  end if;

  event := {schema}.awaited_event(w, verdict = 'over');
  if event.seq is not null then
    verdict := 'over';
  elsif verdict = 'over' and {schema}.has_unlisted_events(w.due_at) then
    verdict := 'unknown';
  end if;
end
$$;

-- Finishes the wait of a locked job, and returns its result. The event is copied, because the job
-- may outlive it. `w.listed_up_to` must have been read before the wait was judged.
create or replace function {schema}.finish_wait(w {schema}.job_step, e {schema}.event) returns jsonb
  language plpgsql as $$
declare
  result jsonb := case when e.seq is not null then {schema}.event_json(e) end;
begin
  update {schema}.job_step s
    set finished_at = clock_timestamp(), event_seq = e.seq, output = result,
      bytes = coalesce(octet_length(result::text), 0),
      event_occurred_at = e.occurred_at, listed_up_to = w.listed_up_to
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null;
  return coalesce(result, 'null');
end
$$;

-- Has the events of a type listed for a week beyond a deadline. The row changes once a day at most.
create or replace function {schema}.await_type(wanted text, deadline timestamptz) returns void
  language plpgsql as $$
begin
  if exists (select from {schema}.awaited_type t
      where t.type = wanted and t.kept_until > deadline + interval '7 days') then
    return;
  -- The type of an incoming webhook is declared only with its first event.
  elsif not exists (select from {schema}.event_type t where t.type = wanted)
    and (wanted ~ '^incoming([.][A-Za-z0-9_-]+){2,}$' and length(wanted) <= 255) is not true then
    perform {schema}.check_undeclared(wanted, null);
  end if;
  insert into {schema}.awaited_type as t (type, kept_until)
    values (wanted, deadline + interval '8 days')
    on conflict (type) do update set kept_until = greatest(t.kept_until, excluded.kept_until),
      -- Fan-outs may have stopped noting its events, or may do so before this commits.
      unread_seq = case when t.kept_until < now() + interval '1 day' then excluded.unread_seq
        else t.unread_seq end;
end
$$;

-- Begins or continues a wait, or a sleep if `type` is null. Returns its `result` if it is over, and
-- otherwise the `delay` for which to snooze the job.
create or replace function {schema}.begin_wait(
  job_id bigint, token bigint, name text, duration interval, type text, subject text,
  since timestamptz, shift interval, out result jsonb, out delay interval)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off as $$
declare
  job_tenant text := {schema}.hold_job(job_id, token);
  at timestamptz := clock_timestamp() + shift;
  totals record := {schema}.admit_step(job_id, name, 0);
  w {schema}.job_step;
  judged record;
begin
  perform {schema}.check_span('duration', duration, null);
  perform {schema}.check_text('subject', subject, 1024, null) where type is not null;
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, due_at, check_at, type, subject, since, subject_hash,
        ordinal, bytes_before)
    values (begin_wait.job_id, begin_wait.name, job_tenant, clock_timestamp(), at + duration,
      {schema}.next_step_check(at), begin_wait.type, begin_wait.subject, begin_wait.since,
      {schema}.subject_hash(job_tenant, begin_wait.type, begin_wait.subject), totals.ordinal,
      totals.bytes_before)
    on conflict on constraint a_step_is_stored_once do update
      set (type, subject, since, subject_hash) = (begin_wait.type, begin_wait.subject,
        begin_wait.since, excluded.subject_hash) where s.finished_at is null
    returning s.* into w;
  if not found then
    perform {schema}.refuse('PR002', 'name',
      format('name: the step %s has already finished', to_json(name)));
  end if;

  perform {schema}.await_type(type, greatest(w.due_at, at)) where type is not null;
  w.listed_up_to := {schema}.last_listed(w.subject_hash);
  judged := {schema}.judge_wait(w, at);
  if judged.verdict = 'over' then
    result := {schema}.finish_wait(w, judged.event);
    return;
  end if;

  delay := case when w.due_at > at then w.due_at - at else interval '1 hour' end;
  insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
    select w.subject_hash, job_id, job_id where type is not null;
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
      case when e.type = t.type then {schema}.subject_hash(e.tenant, e.type, e.subject) end as hash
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

-- Lists the events of some fan-outs, and calls their waits. Returns whether more may be left.
create or replace function {schema}.list_fanned_events() returns boolean language plpgsql as $$
declare
  f {schema}.wait_feed;
  budget integer := 10000;
  handled bigint[];
begin
  for f in select * from {schema}.next_wait_feeds(200) loop
    with awaited as materialized (
      select {schema}.subject_hash(e.tenant, e.type, e.subject) as hash, e.occurred_at, e.seq
      from {schema}.events_at(f.seqs, f.first_at, f.last_at) e
      where (e.type in (select t.type from {schema}.awaited_type t
        where t.kept_until > now())) is true
    ), listed as (
      insert into {schema}.listed_event table awaited on conflict do nothing
    ), called as (
      insert into {schema}.wait_call (subject_hash)
      select distinct a.hash from awaited a
      where (select true from {schema}.job_step s
        where s.subject_hash = a.hash and s.finished_at is null limit 1)
    )
    delete from {schema}.wait_feed d where d.id = f.id;

    handled := handled || f.id;
    budget := budget - greatest(cardinality(f.seqs), 50);
    exit when budget <= 0;
  end loop;

  perform {schema}.note_handled('wait_feed', handled);
  return budget <= 0;
end
$$;

-- Makes a job due if its wait is over, and returns whether it did. Leaves another call if it is too
-- early to say.
create or replace function {schema}.answer_call(
  w {schema}.job_step, called_at timestamptz, at timestamptz)
  returns boolean language plpgsql as $$
declare
  judged record := {schema}.judge_wait(w, at);
  woken record;
begin
  if judged.verdict = 'waiting'
      or not exists (select from {schema}.job j where j.id = w.job_id) then
    return false;
  end if;

  select j.subscription_id, j.lane_id into woken from {schema}.job j
    where j.id = w.job_id and j.state = 'pending' and judged.verdict = 'over'
      for no key update skip locked;
  -- The job may have run since its wait was read.
  if not found or not exists (
      select from {schema}.job_step s where s.job_id = w.job_id and s.name = w.name
      and s.finished_at is null
      and (s.subject_hash, s.started_at) = (w.subject_hash, w.started_at)) then
    insert into {schema}.wait_call (created_at, due_at, subject_hash, first_job_id, last_job_id)
      values (called_at, now() + least((now() - called_at) / 4, '5 seconds'), w.subject_hash,
        w.job_id, w.job_id);
    return false;
  end if;

  -- `listed_up_to` can be read after the verdict here, because no listing runs at the same time.
  w.listed_up_to := {schema}.last_listed(w.subject_hash);
  perform {schema}.finish_wait(w, judged.event);
  update {schema}.job j set due_at = least(j.due_at, at) where j.id = w.job_id;
  {call_lanes(jobs => (select woken.subscription_id, woken.lane_id), due_at => at)};
  return true;
end
$$;

-- Runs one bounded round. `next` says when another is needed: `now`, `soon`, after some `activity`,
-- or null while no type is awaited.
create or replace function {schema}.wake_waits(shift interval, out woken integer, out next text)
  language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
  set enable_seqscan = off set jit = off as $$
declare
  c {schema}.wait_call;
  w {schema}.job_step;
  budget integer := 500;
  has_more boolean;
  last_job bigint;
  handled bigint[];
begin
  woken := 0;
  next := (select 'activity' from {schema}.awaited_type limit 1);
  if next is null
      or not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.waits', 11)) then
    return;
  end if;

  has_more := {schema}.list_past_events();
  has_more := {schema}.list_fanned_events() or has_more;
  for c in select * from {schema}.next_wait_calls(500, now()) loop
    delete from {schema}.wait_call d where d.due_at = c.due_at and d.id = c.id;
    handled := handled || c.id;
    last_job := null;

    for w in select * from {schema}.job_step s
      where s.subject_hash = c.subject_hash and s.finished_at is null
        and s.job_id between c.first_job_id and c.last_job_id order by s.job_id limit 1501
    loop
      if budget <= 0 and w.job_id > last_job then
        insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
          values (c.subject_hash, w.job_id, c.last_job_id);
        exit;
      end if;

      if {schema}.answer_call(w, c.created_at, clock_timestamp() + shift) then
        woken := woken + 1;
        -- Each job gets a copy of its event, which takes a second for the largest.
        budget := budget - coalesce((
          select s.bytes / 32768 from {schema}.job_step s
          where s.job_id = w.job_id and s.name = w.name), 0);
      end if;

      budget := budget - 1;
      last_job := w.job_id;
    end loop;

    budget := budget - (last_job is null)::integer;
    exit when budget <= 0;
  end loop;

  perform {schema}.note_handled('wait_call', handled);
  next := case when has_more or budget <= 0 then 'now'
    when exists (select from {schema}.next_wait_calls(1, 'infinity')) then 'soon' else next end;
end
$$;

-- Sleeps, and waits for events, conditions and children. A suspended job is snoozed until the
-- first deadline of its open waits, and `wake_waits` makes it due earlier for any of them.
--
-- A fan-out only notes its events in `wait_feed`, and a new wait only leaves a `wait_call`. They
-- cannot see each other, but `wake_waits` runs alone and comes after both: whichever it handles
-- second, it sees the first. It keeps a call until the job is pending, so a snooze never overwrites
-- a wake-up.
--
-- A wait for a condition commits before the handler checks it. A change that the check did not see
-- therefore commits later, and so its event is listed by a round that sees the wait, and above the
-- wait's `listed_up_to`. That commit must wait for the disk: a handler can outlive a crash of the
-- server, and would then snooze its job without an open wait.
--
-- The functions between an event and its handler force generic plans. Each connection would
-- otherwise plan their statements six times, and again after each analysis, which takes twice as
-- long as to run them. `wake_waits` does not, because one subject may have most of the waits.

drop function if exists {schema}.judge_wait({schema}.job_step, timestamptz),
  {schema}.answer_call({schema}.job_step, timestamptz, timestamptz),
  {schema}.answer_call({schema}.job_step, {schema}.wait_call, timestamptz);

-- Does all of `judge_wait` but the timeout of a wait for an event, for which the `verdict` is
-- `expired`. `unlisted` is passed to `search_overtaken`.
create or replace function {schema}.search_wait(
  inout w {schema}.job_step, at timestamptz, passed_max integer, unlisted jsonb,
  out verdict text, out event {schema}.event, out passed integer) language plpgsql stable as $$
declare
  listed record;
  search record;
  overtaken record;
begin
  passed := 0;
  verdict := case when w.due_at <= at then 'over' else 'waiting' end;
  if w.type is null then
    return;
  -- The events and children of a moving tenant may be held, or in the other database.
  elsif {schema}.tenant_is_moving(w.tenant) then
    verdict := 'unknown';
    return;
  elsif w.kind = 'children' then
    verdict := case when {schema}.have_children_ended(w) then 'over' else 'waiting' end;
    return;
  end if;

  listed := {schema}.listed_streams(w);
  if w.kind = 'condition' then
    verdict := case when listed.last_id = w.listed_up_to then verdict else 'over' end;
    return;
  elsif exists (
      select from {schema}.named_types(w) n
      where (select t.unread_seq is not null from {schema}.awaited_type t where t.type = n.type))
  then
    verdict := 'unknown';
    return;
  end if;

  if listed.streams is not null then
    search := {schema}.search_streams(w, listed.streams, passed_max);
    event := search.event;
    passed := search.passed;
    w.event_occurred_at := search.occurred_at;
    w.search_seq := search.seq;
  end if;
  w.listed_up_to := listed.last_id;

  if passed = passed_max then
    verdict := 'searching';
  elsif event.seq is not null then
    overtaken := {schema}.search_overtaken(w, event, unlisted, passed_max);
    event := overtaken.event;
    passed := passed + overtaken.passed;
    verdict := case when event.seq is null then 'unknown' else 'over' end;
  elsif verdict = 'over' then
    verdict := 'expired';
  end if;
end
$$;

-- Decides a sleep or wait in one snapshot, and returns it with the position of its search. The
-- `verdict` is `over`, with the event if there is one; `waiting`; `searching` after `passed_max`
-- events that do not count; or `unknown` while events that could count are not listed yet. For a
-- condition, `over` means that the handler must check again.
create or replace function {schema}.judge_wait(
  inout w {schema}.job_step, at timestamptz, passed_max integer,
  out verdict text, out event {schema}.event, out passed integer) language plpgsql stable as $$
declare
  search record := {schema}.search_wait(w, at, passed_max, null);
begin
  w := search.w;
  verdict := search.verdict;
  event := search.event;
  passed := search.passed;
  if verdict <> 'expired' then
    return;
  end if;

  verdict := 'over';
  event := {schema}.search_failed_fanouts(w);
  if event.seq is null and {schema}.has_unlisted_events(w.due_at) then
    verdict := 'unknown';
  elsif event.seq is not null then
    event := ({schema}.search_overtaken(w, event, null, passed_max)).event;
    verdict := case when event.seq is null then 'unknown' else 'over' end;
  end if;
end
$$;

-- Finishes the wait of a locked job, as `judge_wait` returned it, and returns its result. The event
-- is copied, because the job may outlive it.
create or replace function {schema}.finish_wait(w {schema}.job_step, e {schema}.event) returns jsonb
  language plpgsql as $$
declare
  result jsonb;
begin
  if w.kind = 'children' then
    result := {schema}.collect_children(w);
  elsif e.seq is not null then
    result := {schema}.event_json({schema}.with_current_counts(e));
  end if;

  update {schema}.job_step s
    set finished_at = clock_timestamp(), event_seq = e.seq, output = result,
      bytes = coalesce(octet_length(result::text), 0), failures = (result -> 'failed')::integer,
      event_occurred_at = e.occurred_at, listed_up_to = w.listed_up_to, lease_token = w.lease_token
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null;
  return coalesce(result, 'null');
end
$$;

-- Stores a new wait of a running job, or updates an open one, which a deployment may have changed.
-- Its deadline stays. Returns the stored row.
create or replace function {schema}.store_wait(w {schema}.job_step, at timestamptz)
  returns {schema}.job_step language plpgsql as $$
declare
  totals record;
  stored {schema}.job_step;
begin
  select * into stored from {schema}.job_step s
    where s.job_id = w.job_id and s.name = w.name and s.name <> '';
  if not found then
    totals := {schema}.admit_step(w.job_id, w.name, 0);
  elsif stored.finished_at is not null or stored.kind = 'children' then
    perform {schema}.refuse_finished(w.name);
  end if;

  -- An open wait goes on even if its source is gone.
  if (stored.type, stored.selection) is distinct from (w.type, w.selection) then
    perform {schema}.check_selection(w);
  end if;

  w.subject_hash := {schema}.wait_hash(w);
  w.started_at := coalesce(stored.started_at, clock_timestamp());
  if w.kind = 'condition' then
    w.listed_up_to := ({schema}.listed_streams(w)).last_id;
    -- The time of the last check, by which the doctor recognizes a lost wake-up.
    w.since := clock_timestamp();
  elsif stored.name is not null and {schema}.is_same_wait(stored, w) then
    return stored;
  end if;

  if stored.name is null then
    insert into {schema}.job_step as s
        (job_id, name, tenant, started_at, due_at, check_at, kind, type, selection, subject, since,
          subject_hash, listed_up_to, lease_token, ordinal, bytes_before, digests)
      values (w.job_id, w.name, w.tenant, w.started_at, w.due_at, {schema}.next_step_check(at),
        w.kind, w.type, w.selection, w.subject, w.since, w.subject_hash, w.listed_up_to,
        w.lease_token, totals.ordinal, totals.bytes_before, w.digests)
      on conflict on constraint a_step_is_stored_once do nothing
      returning s.* into stored;
    if found then
      return stored;
    end if;
  end if;

  update {schema}.job_step s
    set kind = w.kind, type = w.type, selection = w.selection, subject = w.subject,
      since = w.since, subject_hash = w.subject_hash, listed_up_to = w.listed_up_to,
      search_seq = null, output = null, failures = null, digests = w.digests,
      due_at = case when s.kind = 'failure' then w.due_at else s.due_at end
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null
    returning s.* into stored;
  if not found then
    perform {schema}.refuse_finished(w.name);
  end if;
  return stored;
end
$$;

-- Returns the `result` of a running job's wait if it is over, and otherwise the `delay` for which
-- to snooze the job.
create or replace function {schema}.continue_wait(
  w {schema}.job_step, token bigint, at timestamptz, out result jsonb, out delay interval)
  language plpgsql as $$
declare
  judged record := {schema}.judge_wait(w, at, 2000);
begin
  w := judged.w;
  if judged.verdict = 'over' then
    w.lease_token := token;
    result := {schema}.finish_wait(w, judged.event);
    return;
  elsif judged.passed > 0 then
    perform {schema}.keep_search_position(w);
  end if;

  delay := case when w.due_at > at then w.due_at - at else interval '1 hour' end;
  insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
    select w.subject_hash, w.job_id, w.job_id where w.type is not null;
end
$$;

-- Begins or continues a wait, or a sleep if `type` is null, and returns what `continue_wait` does.
-- For a condition, which the handler checks next, it returns the time until the deadline.
create or replace function {schema}.open_wait(
  job_id bigint, token bigint, name text, duration interval, type text, subject text,
  since timestamptz, shift interval, selection jsonb, is_condition boolean,
  out result jsonb, out delay interval)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  at timestamptz := clock_timestamp() + shift;
  w {schema}.job_step;
begin
  w.tenant := {schema}.hold_job(job_id, token);
  perform {schema}.check_span('duration', duration, null);
  perform {schema}.check_text('subject', subject, 1024, null) where type is not null;

  w.job_id := job_id;
  w.lease_token := token;
  w.name := name;
  w.due_at := at + duration;
  w.kind := case when is_condition then 'condition' end;
  w.type := type;
  w.selection := selection;
  w.subject := subject;
  w.since := since;
  w := {schema}.store_wait(w, at);
  perform {schema}.await_types(w, greatest(w.due_at, at));

  if is_condition then
    delay := greatest(w.due_at - at, '0');
  else
    select c.result, c.delay into result, delay from {schema}.continue_wait(w, token, at) c;
  end if;
end
$$;

-- Makes a job due if its wait is over. Leaves another call if it is too early to say. `cost` is the
-- work that this took, where 1 is that of a usual wait. `unlisted` is from `read_overtaken`.
create or replace function {schema}.answer_call(
  w {schema}.job_step, c {schema}.wait_call, at timestamptz, unlisted jsonb,
  out is_woken boolean, out cost integer)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  judged record := {schema}.search_wait(w, at, 2000, unlisted);
  woken record;
  result jsonb;
begin
  -- A timeout also depends on the events that have committed since `unlisted` was read.
  if judged.verdict = 'expired' then
    judged := {schema}.judge_wait(w, at, 2000);
  end if;

  is_woken := false;
  cost := 1 + judged.passed / 4;
  if judged.passed > 0 then
    perform {schema}.keep_search_position(judged.w);
  end if;
  if judged.verdict = 'waiting' then
    return;
  end if;

  select j.subscription_id, j.lane_id into woken from {schema}.job j
    where j.id = w.job_id and j.state = 'pending' and judged.verdict = 'over'
      for no key update skip locked;
  -- The job may have run since its wait was read, and another of its waits may have got the event.
  if not found or {schema}.has_had_event(w.job_id, (judged.event).seq) or not exists (
      select from {schema}.job_step s
      where s.job_id = w.job_id and s.name = w.name and {schema}.is_same_wait(s, w)) then
    c.created_at := case when judged.verdict = 'searching' then now() else c.created_at end;
    insert into {schema}.wait_call (created_at, due_at, subject_hash, first_job_id, last_job_id)
      select c.created_at, now() + least((now() - c.created_at) / 4, '5 seconds'), w.subject_hash,
        w.job_id, w.job_id
      where exists (select from {schema}.job j where j.id = w.job_id);
    return;
  end if;

  if w.kind = 'condition' then
    -- No further event concerns it until the handler opens it again.
    update {schema}.job_step s set subject_hash = null
      where s.job_id = w.job_id and s.name = w.name;
  else
    -- Copying the largest event takes a second, and many children take a while to count.
    result := {schema}.finish_wait(judged.w, judged.event);
    cost := cost + pg_column_size(result) / 32768 + coalesce((result -> 'total')::integer, 0) / 200;
  end if;

  update {schema}.job j set due_at = least(j.due_at, at) where j.id = w.job_id;
  if woken.lane_id is not null then
    {call_lanes(jobs => (select woken.subscription_id, woken.lane_id), due_at => at)};
  end if;
  is_woken := true;
end
$$;

-- Runs one bounded round. `next` says when another is needed: `now`, `soon`, after some `activity`,
-- or null while no type is awaited and no wait is called.
create or replace function {schema}.wake_waits(shift interval, out woken integer, out next text)
  language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
  set enable_seqscan = off set jit = off as $$
declare
  c {schema}.wait_call;
  w {schema}.job_step;
  budget integer := 500;
  unlisted jsonb;
  answered record;
  has_unread boolean;
  has_more boolean := false;
  last_job bigint;
  handled bigint[];
begin
  woken := 0;
  select bool_or(t.unread_seq is not null) into has_unread from {schema}.awaited_type t;
  if has_unread is null then
    -- No type is awaited, but a wait for children needs none.
    if not exists (select from {schema}.next_wait_calls(1, 'infinity')) then
      return;
    end if;
  end if;

  next := 'activity';
  if not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.waits', 11)) then
    return;
  end if;

  if has_unread then
    has_more := {schema}.list_past_events();
  end if;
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

      -- One read serves the whole round, because it may pass over many deleted rows of `owed`.
      if unlisted is null and w.kind is null then
        unlisted := {schema}.read_overtaken();
      end if;

      answered := {schema}.answer_call(w, c, clock_timestamp() + shift, unlisted);
      woken := woken + answered.is_woken::integer;
      budget := budget - answered.cost;
      last_job := w.job_id;
    end loop;

    budget := budget - (last_job is null)::integer;
    exit when budget <= 0;
  end loop;

  perform {schema}.note_handled('wait_call', handled);
  if has_more or budget <= 0 then
    next := 'now';
  elsif exists (select from {schema}.next_wait_calls(1, 'infinity')) then
    next := 'soon';
  end if;
end
$$;

-- Sleeps, and waits for events, conditions and children: how they begin, and how they end.
--
-- A job with open waits is *suspended*: it is snoozed until the first of their deadlines. Engines
-- call `wake_waits` in a loop. Each such *round* finds the waits that have ended before their
-- deadline, and makes their jobs due. It checks only the waits that have a *wake-up*, which is a
-- row of `wait_call`.
--
-- Waits find only the events that a round has *listed*, as `wait_listing.sql` explains. `steps.sql`
-- explains the kinds of waits, and the parameters `w`, `token` and `shift`.
--
-- No wait misses its event, although the transactions that store the wait and that fan out the
-- event may not see each other. Each of them only leaves work for a round: a wake-up, or a row of
-- `wait_feed`. And only one round runs at a time, so there are two cases:
--
-- - The event is listed first. The round that handles the wait's wake-up then finds the event.
-- - The wake-up is handled first. The round that lists the event then sees the wait, and wakes it.
--
-- A round does not wake a running job, whose snooze would overwrite the new due time. It repeats
-- the wake-up until the job is pending.
--
-- No condition misses a change. A *condition* is a wait whose handler checks the application's data
-- again after each event. Its wait commits before that check, so a change that the check did not
-- see commits later. The round that lists the change's event therefore sees the wait, and gives the
-- event a higher id than the wait's `listed_up_to`, which is the last that the check covers. The
-- wait's commit must reach the disk: a handler can outlive a crash of the server, and would then
-- snooze its job without an open wait.
--
-- The functions between an event and its handler force generic plans. Each connection would
-- otherwise plan their statements six times, and again after each ANALYZE, and planning takes twice
-- as long as running them. `wake_waits` itself forces none, because its best plan depends on the
-- subject, which may have most of the waits.

-- The first half of `judge_wait`, whose comment below explains the parameters and results. It has
-- one more `verdict`: `expired`, for a wait that has found no listed event by its deadline.
-- `unlisted` is passed to `search_overtaken`.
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

  -- A sleep depends only on the time.
  if w.type is null then
    return;
  -- The events and children of a moving tenant may be held by the move, or be in the other
  -- database.
  elsif {schema}.tenant_is_moving(w.tenant) then
    verdict := 'unknown';
    return;
  elsif w.kind = 'children' then
    verdict := case when {schema}.have_children_ended(w) then 'over' else 'waiting' end;
    return;
  end if;

  listed := {schema}.listed_streams(w);

  -- A condition must be checked again if its listed events have changed since the last check.
  -- Otherwise its deadline decides, as above.
  if w.kind = 'condition' then
    verdict := case when listed.last_id = w.listed_up_to then verdict else 'over' end;
    return;
  -- The past events of one of the wait's types are still being listed.
  elsif exists (
    select
    from {schema}.named_types(w) n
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

  -- The search has given up, or has found an event, or has found none. In the last case, `verdict`
  -- still says whether the deadline has passed.
  if passed = passed_max then
    verdict := 'searching';
  elsif event.seq is not null then
    -- An older event that is not listed yet would come first.
    overtaken := {schema}.search_overtaken(w, event, unlisted, passed_max);
    event := overtaken.event;
    passed := passed + overtaken.passed;
    verdict := case when event.seq is null then 'unknown' else 'over' end;
  elsif verdict = 'over' then
    verdict := 'expired';
  end if;
end
$$;

-- Decides, in one snapshot, whether the sleep or wait `w` is over at the time `at`. The `verdict`
-- is:
--
--   'over'       it has ended, with the `event` if there is one. For a condition, the handler must
--                check again.
--   'waiting'    it goes on
--   'searching'  the search has stopped after `passed_max` events that do not count
--   'unknown'    events that could count are not listed yet
--
-- Also returns `w` with the new position of its search, and how many events the search has `passed`
-- over.
create or replace function {schema}.judge_wait(
  inout w {schema}.job_step, at timestamptz, passed_max integer,
  out verdict text, out event {schema}.event, out passed integer) language plpgsql stable as $$
declare
  -- The null for `unlisted`, here and below, lets `search_overtaken` read those events itself.
  search record := {schema}.search_wait(w, at, passed_max, null);
begin
  w := search.w;
  verdict := search.verdict;
  event := search.event;
  passed := search.passed;

  if verdict <> 'expired' then
    return;
  end if;

  -- The deadline has passed without a listed event. Before the wait times out, the events that are
  -- not listed get their chance: those whose fan-out has failed, and those still on their way.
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

-- Finishes the wait `w` of a locked job, as `judge_wait` returned it, with the event `e` or null.
-- Returns the wait's result, which is JSON null for a sleep or a timeout. The result contains a
-- copy of the event, because the job may outlive it.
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
    set finished_at = clock_timestamp(),
      event_seq = e.seq,
      output = result,
      bytes = coalesce(octet_length(result::text), 0),
      failures = (result -> 'failed')::integer,
      event_occurred_at = e.occurred_at,
      listed_up_to = w.listed_up_to,
      lease_token = w.lease_token
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null;

  return coalesce(result, 'null');
end
$$;

-- Stores `w` as a wait of a running job, and returns the stored row. If the wait is already open,
-- it keeps its deadline but is otherwise updated, because a deployment may have changed it.
create or replace function {schema}.store_wait(w {schema}.job_step, at timestamptz)
  returns {schema}.job_step language plpgsql as $$
declare
  totals record;
  stored {schema}.job_step;
begin
  select *
    into stored
    from {schema}.job_step s
    where s.job_id = w.job_id and s.name = w.name and s.name <> '';
  if not found then
    totals := {schema}.admit_step(w.job_id, w.name, 0);
  elsif stored.finished_at is not null or stored.kind = 'children' then
    perform {schema}.refuse_finished(w.name);
  end if;

  -- Only new types are checked, so an open wait goes on even if its source has been deleted.
  if (stored.type, stored.selection) is distinct from (w.type, w.selection) then
    perform {schema}.check_selection(w);
  end if;

  w.subject_hash := {schema}.wait_hash(w);
  w.started_at := coalesce(stored.started_at, clock_timestamp());
  if w.kind = 'condition' then
    -- The handler checks the condition next, which covers all events that are listed by now.
    w.listed_up_to := ({schema}.listed_streams(w)).last_id;
    -- The time of that check, by which the doctor recognizes a lost wake-up.
    w.since := clock_timestamp();
  -- The wait is already stored, and has not changed.
  elsif stored.name is not null and {schema}.is_same_wait(stored, w) then
    return stored;
  end if;

  -- `stored` is all nulls if the step had no row.
  if stored.name is null then
    insert into {schema}.job_step as s (
        job_id, name, tenant, started_at, due_at, check_at,
        kind, type, selection, subject, since, subject_hash, listed_up_to,
        lease_token, ordinal, bytes_before, digests)
      values (
        w.job_id, w.name, w.tenant, w.started_at, w.due_at, {schema}.next_step_check(at),
        w.kind, w.type, w.selection, w.subject, w.since, w.subject_hash, w.listed_up_to,
        w.lease_token, totals.ordinal, totals.bytes_before, w.digests)
      on conflict on constraint a_step_is_stored_once do nothing
      returning s.* into stored;
    if found then
      return stored;
    end if;
  end if;

  -- The step already has an unfinished row. An open wait keeps its deadline, and a failure has none
  -- to keep.
  update {schema}.job_step s
    set kind = w.kind,
      type = w.type,
      selection = w.selection,
      subject = w.subject,
      since = w.since,
      subject_hash = w.subject_hash,
      listed_up_to = w.listed_up_to,
      search_seq = null,
      output = null,
      failures = null,
      digests = w.digests,
      due_at = case when s.kind = 'failure' then w.due_at else s.due_at end
    where s.job_id = w.job_id and s.name = w.name and s.finished_at is null
    returning s.* into stored;
  if not found then
    perform {schema}.refuse_finished(w.name);
  end if;

  return stored;
end
$$;

-- Finishes the wait `w` of a running job if it is over, and returns its `result`. Otherwise it
-- returns the `delay` for which to snooze the job.
create or replace function {schema}.continue_wait(
  w {schema}.job_step, token bigint, at timestamptz, out result jsonb, out delay interval)
  language plpgsql as $$
declare
  -- The search passes over at most 2,000 events that do not count.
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

  -- A wait that is undecided after its deadline is ended by its wake-up. The hour is a fallback.
  delay := case when w.due_at > at then w.due_at - at else interval '1 hour' end;

  -- The wake-up covers an event that this transaction has not seen. A sleep needs none.
  insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
    select w.subject_hash, w.job_id, w.job_id where w.type is not null;
end
$$;

-- Begins or continues a wait, or a sleep if `type` is null. Returns a `result` or a `delay`, as
-- `continue_wait` does. For a condition, which the handler checks next, it always returns the delay
-- until the deadline.
create or replace function {schema}.open_wait(
  job_id bigint, token bigint, name text, duration interval, type text, subject text,
  since timestamptz, shift interval, selection jsonb, is_condition boolean,
  out result jsonb, out delay interval)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  at timestamptz := clock_timestamp() + shift;
  step {schema}.job_step;
begin
  step.tenant := {schema}.lock_leased_job(job_id, token);
  perform {schema}.check_span('duration', duration, null);
  perform {schema}.check_text('subject', subject, 1024, null) where type is not null;

  step.job_id := job_id;
  step.lease_token := token;
  step.name := name;
  step.due_at := at + duration;
  step.kind := case when is_condition then 'condition' end;
  step.type := type;
  step.selection := selection;
  step.subject := subject;
  step.since := since;

  step := {schema}.store_wait(step, at);
  perform {schema}.await_types(step, greatest(step.due_at, at));

  if is_condition then
    delay := greatest(step.due_at - at, '0');
  else
    select c.result, c.delay into result, delay from {schema}.continue_wait(step, token, at) c;
  end if;
end
$$;

-- Handles the wake-up `c` for one wait `w`: makes its job due if the wait is over, and inserts a
-- later wake-up if that cannot be decided or done yet. `unlisted` is the result of
-- `read_overtaken`.
--
-- Returns whether the job `is_woken`, and the `cost` of this work, where 1 is that of a usual wait.
create or replace function {schema}.answer_wake_up(
  w {schema}.job_step, c {schema}.wait_call, at timestamptz, unlisted jsonb,
  out is_woken boolean, out cost integer)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  -- The search passes over at most 2,000 events that do not count.
  judged record := {schema}.search_wait(w, at, 2000, unlisted);
  woken record;
  result jsonb;
begin
  -- A timeout also depends on the events that have committed since `unlisted` was read.
  if judged.verdict = 'expired' then
    judged := {schema}.judge_wait(w, at, 2000);
  end if;

  is_woken := false;
  -- Passing over four events costs about as much as a usual wait.
  cost := 1 + judged.passed / 4;

  if judged.passed > 0 then
    perform {schema}.keep_search_position(judged.w);
  end if;
  if judged.verdict = 'waiting' then
    return;
  end if;

  -- Locks the job, provided that it is pending and the wait is over.
  select j.subscription_id, j.lane_id
    into woken
    from {schema}.job j
    where j.id = w.job_id and j.state = 'pending' and judged.verdict = 'over'
    for no key update skip locked;

  -- Each of these three conditions gives the wait another wake-up instead. The first means that the
  -- wait is undecided, or that its job is running or locked.
  if not found
    -- Another wait of the job has got the event meanwhile.
    or {schema}.has_had_event(w.job_id, (judged.event).seq)
    -- The job has run since the wait was read, and has changed it.
    or not exists (
      select
      from {schema}.job_step s
      where s.job_id = w.job_id and s.name = w.name and {schema}.is_same_wait(s, w))
  then
    -- The next wake-up is delayed by a quarter of this one's age, up to five seconds. It inherits
    -- `created_at`, so the delays grow. An unfinished search resets the age, and continues at once.
    c.created_at := case when judged.verdict = 'searching' then now() else c.created_at end;
    insert into {schema}.wait_call (created_at, due_at, subject_hash, first_job_id, last_job_id)
      select c.created_at, now() + least((now() - c.created_at) / 4, '5 seconds'),
        w.subject_hash, w.job_id, w.job_id
      where exists (select from {schema}.job j where j.id = w.job_id);
    return;
  end if;

  if w.kind = 'condition' then
    -- Without its hash, no further event wakes the condition until the handler opens it again.
    update {schema}.job_step s
      set subject_hash = null
      where s.job_id = w.job_id and s.name = w.name;
  else
    result := {schema}.finish_wait(judged.w, judged.event);

    -- Copying the largest event takes a second, and many children take a while to count. So each
    -- 32 KiB and each 200 children cost as much as a usual wait.
    cost := cost + pg_column_size(result) / 32768 + coalesce((result -> 'total')::integer, 0) / 200;
  end if;

  update {schema}.job j set due_at = least(j.due_at, at) where j.id = w.job_id;
  if woken.lane_id is not null then
    {wake_lanes(jobs => (select woken.subscription_id, woken.lane_id), due_at => at)};
  end if;
  is_woken := true;
end
$$;

-- Runs one bounded round: lists new events, and then handles the wake-ups that are due. Returns how
-- many jobs it has `woken`, and when the `next` round is needed:
--
--   'now'       this round has left work undone
--   'soon'      there are wake-ups for later
--   'activity'  after the next fan-out or wait
--   null        never, as long as no type is awaited and there is no wake-up
create or replace function {schema}.wake_waits(shift interval, out woken integer, out next text)
  language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
  set enable_seqscan = off set jit = off as $$
declare
  wake_up {schema}.wait_call;
  step {schema}.job_step;
  -- In the unit of the `cost` of `answer_wake_up`.
  budget integer := 500;
  unlisted jsonb;
  answered record;
  has_unread boolean;
  has_more boolean := false;
  previous_job_id bigint;
  handled_ids bigint[];
begin
  woken := 0;

  -- Whether the past events of an awaited type are still to be listed. It is null if `awaited_type`
  -- is empty.
  select bool_or(t.unread_seq is not null) into has_unread from {schema}.awaited_type t;
  if has_unread is null then
    -- No type is awaited. A wait for children needs none, so there may still be wake-ups.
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

  for wake_up in select * from {schema}.next_wait_calls(500, now()) loop
    delete from {schema}.wait_call d where d.due_at = wake_up.due_at and d.id = wake_up.id;
    handled_ids := handled_ids || wake_up.id;
    previous_job_id := null;

    -- A round stops only between jobs. So the limit covers 500 waits for the budget, up to 1,000
    -- more of the job at which the budget runs out, and one wait that shows that jobs remain.
    for step in
      select *
      from {schema}.job_step s
      where s.subject_hash = wake_up.subject_hash
        and s.finished_at is null
        and s.job_id between wake_up.first_job_id and wake_up.last_job_id
      order by s.job_id
      limit 1501
    loop
      -- Once the budget is spent, the remaining jobs get a wake-up of their own. The first job of
      -- this wake-up is always handled, because `previous_job_id` is null for it.
      if budget <= 0 and step.job_id > previous_job_id then
        insert into {schema}.wait_call (subject_hash, first_job_id, last_job_id)
          values (wake_up.subject_hash, step.job_id, wake_up.last_job_id);
        exit;
      end if;

      -- Only a wait for an event needs the unlisted events. They are read once for the whole round,
      -- because that read may pass over many deleted rows of `owed`.
      if unlisted is null and step.kind is null then
        unlisted := {schema}.read_overtaken();
      end if;

      answered := {schema}.answer_wake_up(step, wake_up, clock_timestamp() + shift, unlisted);
      woken := woken + answered.is_woken::integer;
      budget := budget - answered.cost;
      previous_job_id := step.job_id;
    end loop;

    -- A wake-up without any wait costs 1.
    budget := budget - (previous_job_id is null)::integer;
    exit when budget <= 0;
  end loop;

  perform {schema}.note_handled('wait_call', handled_ids);

  if has_more or budget <= 0 then
    next := 'now';
  elsif exists (select from {schema}.next_wait_calls(1, 'infinity')) then
    next := 'soon';
  end if;
end
$$;

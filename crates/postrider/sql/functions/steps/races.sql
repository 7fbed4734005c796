-- Races: a handler runs several branches, and goes on with the one that ends first.
--
-- The steps and waits of the branches are ordinary ones. The engine decides the race, and then
-- stores it as a step whose result names the winner.
--
-- `steps.sql` explains the kinds of steps, the parameters `token` and `shift`, and why conditions
-- are wrapped in `is true`. `waits.sql` explains the verdicts of `judge_wait`.

-- Checks an open wait of a running job again, for a race. Returns its `result` if it is over, and
-- otherwise the `delay` until its deadline. `rival_at` is the time at which the wait of another
-- branch has ended, or null.
--
-- A delay of zero means that the race cannot be decided yet, because an event from before the
-- deadline or before `rival_at` may still be on its way.
create or replace function {schema}.review_wait(
  job_id bigint, token bigint, name text, shift interval, rival_at timestamptz,
  out result jsonb, out delay interval)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  at timestamptz := clock_timestamp() + shift;
  step {schema}.job_step;
  judged record;
begin
  perform {schema}.lock_leased_job(job_id, token);

  select *
    into strict step
    from {schema}.job_step s
    where s.job_id = review_wait.job_id and s.name = review_wait.name;

  -- The search passes over at most 2,000 events that do not count.
  judged := {schema}.judge_wait(step, at, 2000);
  step := judged.w;

  -- A sleep, which has no `type`, must not win against an event that occurred before its deadline
  -- but is not *listed* yet, so that no wait can find it (see `wait_listing.sql`). That matters
  -- only if the job has an open wait for an event or a condition.
  if judged.verdict = 'over'
    and step.type is null
    and exists (
      select
      from {schema}.job_step s
      where s.job_id = step.job_id
        and (s.finished_at is null and s.type is not null and s.kind is distinct from 'children')
          is true)
  then
    judged.verdict := case
      when {schema}.has_unlisted_events(step.due_at) then 'unknown'
      else 'over'
    end;
  end if;

  if judged.verdict = 'over' then
    step.lease_token := token;
    result := {schema}.finish_wait(step, judged.event);
    return;
  elsif judged.passed > 0 then
    perform {schema}.keep_search_position(step);
  end if;

  delay := greatest(step.due_at - at, '0');

  -- A wait for an event, which has a `type` but no `kind`, may yet turn out to have ended before
  -- its rival: its search has not come to a result, or events up to `rival_at` are still unlisted.
  if rival_at is not null
    and step.kind is null
    and step.type is not null
    and (judged.verdict <> 'waiting' or {schema}.has_unlisted_events(rival_at))
  then
    delay := '0';
  end if;
end
$$;

-- Returns when a wait of a job has ended, so that the engine can tell which branch came first.
--
-- If the wait is still open, it is a condition that its handler has just found true. It then counts
-- as ended at the first event since its last check. Without such an event, it counts as ended just
-- before the earliest deadline of the job's open sleeps and waits for events.
create or replace function {schema}.wait_ended_at(job_id bigint, name text) returns timestamptz
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  step {schema}.job_step;
  changed_at timestamptz;
begin
  select *
    into strict step
    from {schema}.job_step s
    where s.job_id = wait_ended_at.job_id and s.name = wait_ended_at.name;
  if step.finished_at is not null then
    return {step_ended_at(step => step)};
  end if;

  -- The first event that was listed for the condition since its last check. `wait_streams` gives a
  -- hash for each tenant and type whose events count.
  select min(next.occurred_at)
    into changed_at
    from unnest({schema}.wait_streams(step)) stream(hash)
    cross join lateral (
      select listed.occurred_at
      from {schema}.listed_event listed
      where listed.subject_hash = stream.hash and listed.id > step.listed_up_to
      order by listed.id
      limit 1) next;

  return least(
    clock_timestamp(),
    step.due_at,
    coalesce(changed_at, (
      select min(s.due_at) - interval '1 microsecond'
      from {schema}.job_step s
      where s.job_id = step.job_id and (s.finished_at is null and s.kind is null) is true)));
end
$$;

-- Ends those of the steps `names` that are waits, and cancels their children. They belong to a
-- branch that has lost, or to code that no longer exists. The caller has locked the job.
create or replace function {schema}.end_waits(job_id bigint, names text[]) returns void
  language plpgsql as $$
declare
  step {schema}.job_step;
  has_freed_event boolean;
begin
  -- Deletes the sleeps, waits and conditions that are open, and the waits that have got an event.
  with ended as (
    delete from {schema}.job_step s
    where s.job_id = end_waits.job_id
      and s.name = any(names)
      and (s.kind is null or s.kind = 'condition')
      and (s.finished_at is null or s.event_seq is not null) is true
    returning s.event_seq
  )
  select count(e.event_seq) > 0 into has_freed_event from ended e;

  -- The event of a deleted wait is free again for the job's next wait. The search positions of the
  -- job's other waits may lie beyond that event, so they are cleared.
  if has_freed_event then
    update {schema}.job_step s
      set listed_up_to = null
      where s.job_id = end_waits.job_id and (s.kind is null and s.listed_up_to is not null) is true;
  end if;

  -- A step with children stays, because it links them to their parent. It is marked as handled, so
  -- that no retry repeats it.
  for step in
    update {schema}.job_step s
    set is_handled = true
    where s.job_id = end_waits.job_id and s.name = any(names) and (s.kind = 'children') is true
    returning s.*
  loop
    perform {schema}.cancel_children(step);
    -- A wait for children finishes without an event.
    perform {schema}.finish_wait(step, null) where step.finished_at is null;
  end loop;
end
$$;

-- Stores a decided race as the step `name`, and ends the `losers`. Those are the steps and waits
-- that its other branches had reached.
create or replace function {schema}.end_race(
  job_id bigint, token bigint, name text, output jsonb, duration interval, losers text[])
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.lock_leased_job(job_id, token);
  perform {schema}.end_waits(job_id, losers);
  -- The null is `output_text`.
  perform {schema}.store_step(job_id, token, name, output, duration, null);

  -- `is_race` tells a race from an ordinary step whose result happens to have a `winner`.
  update {schema}.job_step s
    set selection = jsonb_build_object('is_race', true)
    where s.job_id = end_race.job_id and s.name = end_race.name;
end
$$;

-- Keeps events from ending a wait that its handler has given up. Events find a wait by its
-- `subject_hash`, so that is cleared. It is restored if the handler asks for the wait again.
create or replace function {schema}.leave_wait(job_id bigint, token bigint, name text)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.lock_leased_job(job_id, token);

  update {schema}.job_step s
    set subject_hash = null
    where s.job_id = leave_wait.job_id
      and s.name = leave_wait.name
      and (s.finished_at is null and s.kind is null) is true;
end
$$;

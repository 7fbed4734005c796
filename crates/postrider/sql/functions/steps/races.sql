-- Races. One is stored as a step whose result names its winner, once the engine has decided it. The
-- steps and waits of its branches are ordinary ones.

-- Looks at an open wait of a running job again. Returns its `result` if it is over, and otherwise
-- the `delay` until its deadline. That is zero if the deadline has passed, but an earlier event may
-- still be on its way. A sleep waits for those too if they may end a wait that races it.
--
-- If a rival has ended at `rival_at`, the delay is also zero until no earlier event can turn up.
create or replace function {schema}.review_wait(
  job_id bigint, token bigint, name text, shift interval, rival_at timestamptz,
  out result jsonb, out delay interval)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  at timestamptz := clock_timestamp() + shift;
  w {schema}.job_step;
  judged record;
begin
  perform {schema}.hold_job(job_id, token);
  select * into strict w from {schema}.job_step s
    where s.job_id = review_wait.job_id and s.name = review_wait.name;

  judged := {schema}.judge_wait(w, at, 2000);
  w := judged.w;
  if judged.verdict = 'over' and w.type is null and exists (
      select from {schema}.job_step s
      where s.job_id = w.job_id
        and (s.finished_at is null and s.type is not null and s.kind is distinct from 'children')
          is true) then
    judged.verdict := case when {schema}.has_unlisted_events(w.due_at) then 'unknown' else 'over' end;
  end if;

  if judged.verdict = 'over' then
    w.lease_token := token;
    result := {schema}.finish_wait(w, judged.event);
    return;
  elsif judged.passed > 0 then
    perform {schema}.keep_search_position(w);
  end if;

  delay := greatest(w.due_at - at, '0');
  if rival_at is not null and w.kind is null and w.type is not null
      and (judged.verdict <> 'waiting' or {schema}.has_unlisted_events(rival_at)) then
    delay := '0';
  end if;
end
$$;

-- Returns when a wait of a job has ended. For an open condition, returns when it may have come true:
-- at the first event since its last check. A change without an event counts as before any deadline.
create or replace function {schema}.wait_ended_at(job_id bigint, name text) returns timestamptz
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  w {schema}.job_step;
  changed_at timestamptz;
begin
  select * into strict w from {schema}.job_step s
    where s.job_id = wait_ended_at.job_id and s.name = wait_ended_at.name;
  if w.finished_at is not null then
    return {step_ended_at(step => w)};
  end if;

  select min(next.occurred_at) into changed_at
    from unnest({schema}.wait_streams(w)) s(hash)
    cross join lateral (
      select x.occurred_at from {schema}.listed_event x
      where x.subject_hash = s.hash and x.id > w.listed_up_to order by x.id limit 1) next;

  return least(clock_timestamp(), w.due_at, coalesce(changed_at, (
    select min(s.due_at) - interval '1 microsecond' from {schema}.job_step s
    where s.job_id = w.job_id and (s.finished_at is null and s.kind is null) is true)));
end
$$;

-- Ends the waits among some calls of a locked job, and cancels their children.
create or replace function {schema}.end_calls(job_id bigint, names text[]) returns void
  language plpgsql as $$
declare
  w {schema}.job_step;
  has_freed boolean;
begin
  -- An event that such a wait has got is free again for the job's next wait, so no search may
  -- continue behind it.
  with ended as (
    delete from {schema}.job_step s
    where s.job_id = end_calls.job_id and s.name = any(names)
      and (s.kind is null or s.kind = 'condition')
      and (s.finished_at is null or s.event_seq is not null) is true
    returning s.event_seq
  )
  select count(e.event_seq) > 0 into has_freed from ended e;
  if has_freed then
    update {schema}.job_step s set listed_up_to = null
      where s.job_id = end_calls.job_id and (s.kind is null and s.listed_up_to is not null) is true;
  end if;

  -- A step with children stays, because it links them to their parent. No retry repeats it.
  for w in
    update {schema}.job_step s set is_handled = true
    where s.job_id = end_calls.job_id and s.name = any(names) and (s.kind = 'children') is true
    returning s.*
  loop
    perform {schema}.cancel_children(w);
    perform {schema}.finish_wait(w, null) where w.finished_at is null;
  end loop;
end
$$;

-- Stores a race, and ends the `losers`: the steps and waits at which its other branches stand.
create or replace function {schema}.end_race(
  job_id bigint, token bigint, name text, output jsonb, duration interval, losers text[])
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.hold_job(job_id, token);
  perform {schema}.end_calls(job_id, losers);
  perform {schema}.store_step(job_id, token, name, output, duration, null);

  -- The mark tells a race from a step whose own result has a `winner`.
  update {schema}.job_step s set selection = jsonb_build_object('is_race', true)
    where s.job_id = end_race.job_id and s.name = end_race.name;
end
$$;

-- Keeps events from a wait that its handler has given up, until that asks for it again.
create or replace function {schema}.leave_wait(job_id bigint, token bigint, name text)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.hold_job(job_id, token);
  update {schema}.job_step s set subject_hash = null
    where s.job_id = leave_wait.job_id and s.name = leave_wait.name
      and (s.finished_at is null and s.kind is null) is true;
end
$$;

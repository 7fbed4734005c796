-- What lets an engine check a run against the earlier runs of its job. It is kept in the job's row
-- of `job_step` that has no name:
--
--   first_version    of the code that first asked for a step
--   highest_version  of the code that has gone on with the job; no lower one may
--   outline          which steps a right run may leave out or repeat; only engines read it
--   differences      those that a run has warned of, or that an operator has allowed
--   hold             the difference that keeps the job from going on
--   since            when a held job last got a new chance, from which its checks back off
--
-- A held job is an ordinary pending job. Each of its runs stops at the difference again, until the
-- code or an operator removes that.

-- Returns a job's first and highest version, or null if it has no steps. Those that version 0.2.0
-- began count as version 1.
create or replace function {schema}.versions_of_job(job_id bigint) returns integer[]
  language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
  return (
    select array[coalesce(s.first_version, 1), coalesce(s.highest_version, 1)]
    from {schema}.job_step s
    where s.job_id = versions_of_job.job_id and (s.name <> '' or s.first_version is not null) is true
    order by s.name limit 1);
end
$$;

-- Returns the outline of a job that version 0.2.0 began. That noted nothing about steps inside
-- steps, so any step that ended while another ran may have been one.
create or replace function {schema}.outline_of_older_steps(job_id bigint) returns jsonb
  language sql stable as $$
  with steps as materialized (
    select s.name, s.started_at, s.finished_at, s.due_at is null or s.kind = 'failure' as is_work
    from {schema}.job_step s where s.job_id = outline_of_older_steps.job_id and s.name <> ''
  )
  select jsonb_build_object('excused', array(
    select i.name from steps i
    where exists (
      select from steps o
      where o.is_work and i.finished_at > o.started_at and i.finished_at < o.finished_at)))
$$;

drop function if exists {schema}.stored_steps(bigint, bigint);

-- Returns a job's steps and its record, which it creates for a job without one. With a null
-- `version` it only reads, for a rehearsal.
create or replace function {schema}.load_steps(job_id bigint, token bigint, version integer)
  returns setof {schema}.job_step language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
declare
  job_tenant text;
  step {schema}.job_step;
  has_steps boolean := false;
  has_record boolean := false;
begin
  if version is not null then
    job_tenant := {schema}.check_lease(job_id, token);
  end if;

  for step in select * from {schema}.job_step s where s.job_id = load_steps.job_id loop
    has_steps := has_steps or step.name <> '';
    has_record := has_record or step.first_version is not null;
    continue when step.name = '' and step.first_version is null;
    return next step;
  end loop;
  if has_record then
    return;
  elsif version is null then
    step := null;
    step.name := '';
    step.outline := {schema}.outline_of_older_steps(job_id);
    return next step;
    return;
  end if;

  -- The commit of the first step flushes this one too.
  perform set_config('synchronous_commit', 'off', true);
  insert into {schema}.job_step as s
      (job_id, name, tenant, started_at, finished_at, check_at, first_version, highest_version,
        outline)
    select load_steps.job_id, '', job_tenant, now(), now(), {step_check_at(at => now(), setting => t)},
      case when has_steps then 1 else version end, case when has_steps then 1 else version end,
      case when has_steps then {schema}.outline_of_older_steps(load_steps.job_id) end
    from {schema}.setting t
    on conflict on constraint a_step_is_stored_once do update
      set first_version = excluded.first_version, highest_version = excluded.highest_version,
        outline = excluded.outline
    returning s.* into step;
  return next step;
end
$$;

-- Stores what a run has learned before it goes on, and ends its job's hold. `renamed` is an array
-- of former and new names, `dropped` are open waits that the code no longer has, and `warnings` is
-- an array of new differences, or null.
create or replace function {schema}.keep_record(
  job_id bigint, token bigint, version integer, outline jsonb, renamed jsonb, dropped text[],
  warnings jsonb)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  pair jsonb;
begin
  perform {schema}.hold_job(job_id, token);

  for pair in select * from jsonb_array_elements(renamed) loop
    delete from {schema}.job_step s
      where s.job_id = keep_record.job_id and s.name = pair ->> 1
        and (s.kind = 'failure' and s.finished_at is null) is true;
    update {schema}.job_step s set name = pair ->> 1
      where s.job_id = keep_record.job_id and s.name = pair ->> 0;
  end loop;

  -- A wait that has got its event meanwhile keeps it.
  perform {schema}.end_calls(job_id, array(
      select s.name from {schema}.job_step s
      where s.job_id = keep_record.job_id and s.name = any(dropped) and (s.finished_at is null) is true))
    where dropped <> '{}';

  update {schema}.job_step s
    set highest_version = greatest(s.highest_version, version), outline = keep_record.outline,
      differences = coalesce(s.differences || warnings, warnings, s.differences),
      hold = null, since = null
    where s.job_id = keep_record.job_id and s.name = '';
end
$$;

-- Holds a running job because of a difference, and returns the delay until its next check. That
-- doubles up to six hours, but stays short while a worker with the needed version is running.
create or replace function {schema}.hold_for_difference(
  job_id bigint, token bigint, difference jsonb, shift interval)
  returns interval language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := clock_timestamp() + shift;
  lasted interval;
begin
  perform {schema}.hold_job(job_id, token);
  update {schema}.job_step s
    set hold = difference || jsonb_build_object('found_at', coalesce(s.hold -> 'found_at', to_jsonb(at))),
      since = coalesce(s.since, at)
    where s.job_id = hold_for_difference.job_id and s.name = ''
    returning at - s.since into lasted;

  if (select {has_worker_of_version(
        subscription => j.subscription_id, version => (difference -> 'needed_version')::integer)}
      from {schema}.job j where j.id = job_id) then
    return least(greatest(lasted / 4, '0.5 seconds'), '10 seconds');
  end if;
  return least(greatest(lasted, '10 seconds'), '6 hours');
end
$$;

-- Makes the next 1,000 held jobs due, as far as they are selected, and with `allows` accepts their
-- differences. Returns how many those were, and the last id read unless it is the end.
create or replace function {schema}.release_held_jobs(
  ids bigint[], subscriptions integer[], allows boolean, after bigint, shift interval,
  out jobs bigint, out last bigint)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := now() + shift;
  chosen bigint[];
begin
  if ids is null then
    ids := array(
      select s.job_id from {schema}.job_step s where s.hold is not null and s.job_id > after
      order by s.job_id limit 1000);
    last := ids[1000];
  end if;

  -- A job that is being moved to another database stays as it is.
  with released as (
    update {schema}.job_step s
    set since = case when not allows then at end,
      hold = case when not allows then s.hold end,
      differences = case when not allows then s.differences
        else coalesce(s.differences, '[]') || (s.hold || '{"state": "allowed"}') end,
      highest_version = case when allows and s.hold ? 'needed_version'
        then (s.hold -> 'version')::integer else s.highest_version end
    where s.job_id = any(ids) and s.name = '' and s.hold is not null and (
      select j.due_at < {schema}.tenant_horizon()
        and coalesce(j.subscription_id = any(subscriptions), true)
      from {schema}.job j where j.id = s.job_id)
    returning s.job_id
  )
  select array_agg(r.job_id), count(*) into chosen, jobs from released r;

  -- A job that is running or locked now gets its next check within seconds.
  with made_due as (
    update {schema}.job j set due_at = least(j.due_at, at)
    where j.id = any(array(
      select l.id from {schema}.job l where l.id = any(chosen) and l.state = 'pending'
      for no key update skip locked))
    returning j.subscription_id, j.lane_id
  )
  {call_lanes(jobs => made_due, due_at => at)};
end
$$;

-- Returns those of some steps that are not stored, although the handler has saved them in its
-- transactions. `may_commit` says that one of those may still be open: it would have locked the
-- job.
create or replace function {schema}.uncommitted_steps(job_id bigint, token bigint, names text[],
  out missing text[], out may_commit boolean)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
begin
  missing := names;

  -- The second look is for a transaction that has committed since the first.
  for look in 1..2 loop
    missing := array(
      select n.name from unnest(missing) n(name)
      where (select s.finished_at is not null from {schema}.job_step s
        where s.job_id = uncommitted_steps.job_id and s.name = n.name) is not true);
    exit when missing = '{}' or look = 2;

    perform set_config('synchronous_commit', 'off', true);
    perform from {schema}.job j where j.id = job_id and j.lease_token = token
      for no key update skip locked;
    may_commit := not found;
  end loop;
end
$$;

-- A job's *record*, with which an engine checks a run against the earlier runs of that job. After a
-- deployment, the handler may ask for other steps than before, which is a *difference*. The record
-- is kept in these columns of the job's row of `job_step` whose name is empty:
--
--   first_version    the workflow version that first asked for a step
--   highest_version  the highest workflow version that has continued the job; no lower one may
--   outline          the steps that a correct run may leave out or repeat; only engines read it
--   differences      the differences between runs that were warned of, or that an operator allowed
--   hold             the difference for which the job is held
--   since            when a held job last got a new chance; its checks back off from that time
--
-- A held job is an ordinary pending job. Each of its runs stops at the difference again, until new
-- code or an operator removes that difference.
--
-- `steps.sql` explains the parameters `token` and `shift`, and why some conditions in the queries
-- are wrapped in `is true`.

-- Returns a job's first and highest workflow version as an array, or null if it has no steps. A job
-- that release 0.2.0 began has steps but no record, and counts as workflow version 1.
create or replace function {schema}.versions_of_job(job_id bigint) returns integer[]
  language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
  -- Reads the record if there is one, because its empty name sorts first. Otherwise reads any step,
  -- whose workflow versions are null.
  return (
    select array[coalesce(s.first_version, 1), coalesce(s.highest_version, 1)]
    from {schema}.job_step s
    where s.job_id = versions_of_job.job_id
      and (s.name <> '' or s.first_version is not null) is true
    order by s.name
    limit 1);
end
$$;

-- Returns the outline of a job that release 0.2.0 began. That release did not note which steps ran
-- inside other steps, and a later run rightly leaves those out. So every step that ended while
-- another one ran is *excused*, which means that no run has to ask for it.
create or replace function {schema}.outline_of_older_steps(job_id bigint) returns jsonb
  language sql stable as $$
  with steps as materialized (
    select s.name, s.started_at, s.finished_at,
      -- Whether the step has run code, unlike a sleep or a wait.
      s.due_at is null or s.kind = 'failure' as is_work
    from {schema}.job_step s
    where s.job_id = outline_of_older_steps.job_id and s.name <> ''
  )
  select jsonb_build_object('excused', array(
    select nested.name
    from steps nested
    where exists (
      select
      from steps enclosing
      where enclosing.is_work
        and nested.finished_at > enclosing.started_at
        and nested.finished_at < enclosing.finished_at)))
$$;

-- Returns a job's steps and its record, and creates the record if the job has none. `version` is
-- the handler's workflow version. It is null in a *rehearsal*, which tries new code on a job
-- without doing its work. Nothing is then written, and no lease is checked.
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

    -- The row without a name may exist without a record, for the job's progress or log.
    continue when step.name = '' and step.first_version is null;
    return next step;
  end loop;

  if has_record then
    return;
  elsif version is null then
    -- A rehearsal gets a record that is not stored.
    step := null;
    step.name := '';
    step.outline := {schema}.outline_of_older_steps(job_id);
    return next step;
    return;
  end if;

  -- The commit need not wait for the disk, because the commit of the first step flushes it too.
  perform set_config('synchronous_commit', 'off', true);

  -- A job that has steps but no record was begun by release 0.2.0.
  insert into {schema}.job_step as s (
      job_id, name, tenant, started_at, finished_at, check_at,
      first_version, highest_version, outline)
    select load_steps.job_id, '', job_tenant, now(), now(),
      {step_check_at(at => now(), setting => t)},
      case when has_steps then 1 else version end,
      case when has_steps then 1 else version end,
      case when has_steps then {schema}.outline_of_older_steps(load_steps.job_id) end
    from {schema}.setting t
    on conflict on constraint a_step_is_stored_once do update
      set first_version = excluded.first_version,
        highest_version = excluded.highest_version,
        outline = excluded.outline
    returning s.* into step;
  return next step;
end
$$;

-- Stores what a run has learned about its job's steps before it goes on, and ends the hold of a
-- held job.
--
--   renamed   an array of pairs, each with the former and the new name of a step
--   dropped   the open waits that the code no longer has
--   warnings  an array of new differences, or null
create or replace function {schema}.keep_record(
  job_id bigint, token bigint, version integer, outline jsonb, renamed jsonb, dropped text[],
  warnings jsonb)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  pair jsonb;
begin
  perform {schema}.lock_leased_job(job_id, token);

  -- Renames the steps. An unfinished failure that already has the new name gives way.
  for pair in select * from jsonb_array_elements(renamed) loop
    delete from {schema}.job_step s
      where s.job_id = keep_record.job_id
        and s.name = pair ->> 1
        and (s.kind = 'failure' and s.finished_at is null) is true;

    update {schema}.job_step s
      set name = pair ->> 1
      where s.job_id = keep_record.job_id and s.name = pair ->> 0;
  end loop;

  -- Ends the dropped waits that are still open. One that has got its event meanwhile keeps it.
  perform {schema}.end_waits(job_id, array(
      select s.name
      from {schema}.job_step s
      where s.job_id = keep_record.job_id
        and s.name = any(dropped)
        and (s.finished_at is null) is true))
    where dropped <> '{}';

  update {schema}.job_step s
    set highest_version = greatest(s.highest_version, version),
      outline = keep_record.outline,
      -- Appends the warnings. Either array may be null.
      differences = coalesce(s.differences || warnings, warnings, s.differences),
      hold = null,
      since = null
    where s.job_id = keep_record.job_id and s.name = '';
end
$$;

-- Makes a running job a held job because of a `difference`, and returns the delay until its next
-- check.
create or replace function {schema}.hold_for_difference(
  job_id bigint, token bigint, difference jsonb, shift interval)
  returns interval language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := clock_timestamp() + shift;
  held_for interval;
begin
  perform {schema}.lock_leased_job(job_id, token);

  update {schema}.job_step s
    set hold = difference
        || jsonb_build_object('found_at', coalesce(s.hold -> 'found_at', to_jsonb(at))),
      since = coalesce(s.since, at)
    where s.job_id = hold_for_difference.job_id and s.name = ''
    returning at - s.since into held_for;

  -- The delay stays short while a worker with the needed workflow version is running, because that
  -- worker may get the job next.
  if (
    select {has_worker_of_version(
      subscription => j.subscription_id, version => (difference -> 'needed_version')::integer)}
    from {schema}.job j
    where j.id = job_id)
  then
    return least(greatest(held_for / 4, '0.5 seconds'), '10 seconds');
  end if;

  -- Otherwise the delay is as long as the hold has lasted, so it doubles with each check.
  return least(greatest(held_for, '10 seconds'), '6 hours');
end
$$;

-- Makes held jobs due: those with these `ids`, or if that is null the next 1,000 above the id
-- `after`. `subscriptions` narrows the choice unless it is null. With `allows`, the jobs'
-- differences are accepted. Without it, the jobs stay held and are only checked again.
--
-- Returns how many `jobs` it has chosen. `last` is the `after` for the next call, or null if no
-- held jobs are left to read.
create or replace function {schema}.release_held_jobs(
  ids bigint[], subscriptions integer[], allows boolean, after bigint, shift interval,
  out jobs bigint, out last bigint)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  at timestamptz := now() + shift;
  released_ids bigint[];
begin
  if ids is null then
    ids := array(
      select s.job_id
      from {schema}.job_step s
      where s.hold is not null and s.job_id > after
      order by s.job_id
      limit 1000);
    last := ids[1000];
  end if;

  with released as (
    update {schema}.job_step s
    set since = case when not allows then at end,
      hold = case when not allows then s.hold end,
      differences = case
        when not allows then s.differences
        else coalesce(s.differences, '[]') || (s.hold || '{"state": "allowed"}')
      end,
      -- A job that was held for a higher workflow version may now go on with the lower one.
      highest_version = case
        when allows and s.hold ? 'needed_version' then (s.hold -> 'version')::integer
        else s.highest_version
      end
    where s.job_id = any(ids)
      and s.name = ''
      and s.hold is not null
      and (
        -- A move to another database holds a job by making it due after `tenant_horizon`. Such a
        -- job stays as it is. The `coalesce` accepts any job if `subscriptions` is null.
        select j.due_at < {schema}.tenant_horizon()
          and coalesce(j.subscription_id = any(subscriptions), true)
        from {schema}.job j
        where j.id = s.job_id)
    returning s.job_id
  )
  select array_agg(r.job_id), count(*) into released_ids, jobs from released r;

  -- A job that is running or locked now is skipped. It gets its next check within seconds anyway.
  with made_due as (
    update {schema}.job j
    set due_at = least(j.due_at, at)
    where j.id = any(array(
      select free.id
      from {schema}.job free
      where free.id = any(released_ids) and free.state = 'pending'
      for no key update skip locked))
    returning j.subscription_id, j.lane_id
  )
  {wake_lanes(jobs => made_due, due_at => at)};
end
$$;

-- Checks the steps `names`, which a handler has saved in its own transactions. Returns those that
-- are not stored as `missing`. `may_commit` is true if such a transaction may still be open, which
-- shows in its lock on the job.
create or replace function {schema}.uncommitted_steps(job_id bigint, token bigint, names text[],
  out missing text[], out may_commit boolean)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan as $$
begin
  missing := names;

  -- Each look keeps the names that have no finished row. The second look is for a transaction that
  -- has committed between the first look and the test of the lock.
  for look in 1..2 loop
    missing := array(
      select n.name
      from unnest(missing) n(name)
      where (
        select s.finished_at is not null
        from {schema}.job_step s
        where s.job_id = uncommitted_steps.job_id and s.name = n.name) is not true);
    exit when missing = '{}' or look = 2;

    -- Taking the lock is a write, for which the commit need not wait for the disk.
    perform set_config('synchronous_commit', 'off', true);
    perform
      from {schema}.job j
      where j.id = job_id and j.lease_token = token
      for no key update skip locked;
    may_commit := not found;
  end loop;
end
$$;

-- Discards the jobs that have not started by their deadline, `job.start_by`.
--
-- Engines that run a relay call `expire_jobs`, for jobs of all kinds. Claims do not skip such a
-- job: an engine that claims one before it is discarded gives it back unstarted.
--
-- A deadline applies only to the first start, so it is cleared when a run of the job ends. Testing
-- `attempt` instead would not do, because a snooze takes that count back to zero.

-- Sets the deadline of a job that `enqueue` has inserted or replaced: a time, or a span from when
-- the job is due.
create or replace function {schema}.set_expiry(job_id bigint, deadline timestamptz, span interval)
  returns void language plpgsql set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job j
  set start_by = coalesce(deadline, span + case
    -- A tenant's move holds a job by adding `tenant_delay` to its due time. That is undone here.
    when j.due_at > {schema}.tenant_horizon() then j.due_at - {schema}.tenant_delay()
    else greatest(j.due_at, j.created_at)
  end)
  where j.id = job_id;
end
$$;

-- Rejects a deadline that is out of range, or that its job could never meet.
create or replace function {schema}.check_expiry(
  deadline timestamptz, span interval, run_at timestamptz, batch_position integer) returns void
  language plpgsql as $$
begin
  if deadline is not null and span is not null then
    perform {schema}.refuse('PR002', 'expires_at',
      'expires_at: only one of expires_at and expires_after is allowed', null, batch_position);
  elsif span <= interval '0' or span > interval '366 days' then
    perform {schema}.refuse('PR002', 'expires_after',
      format('expires_after: %s is out of range (above 0, up to 1 year)', span), null,
      batch_position);
  elsif not deadline between now() - interval '100 years' and now() + interval '100 years' then
    perform {schema}.refuse('PR002', 'expires_at', 'expires_at: is more than a hundred years away',
      null, batch_position);
  elsif deadline <= run_at then
    perform {schema}.refuse('PR002', 'expires_at', 'expires_at: is not after run_at',
      'To count from the time when the job is due, use expires_after.', batch_position);
  end if;
end
$$;

-- Returns the earliest deadline that `expire_jobs` would act on, or null. It is a function so that
-- it uses the index even in a session with other planner settings, such as one behind a pooler.
--
-- That index is `job_to_expire`. The test of `due_at` leaves out the held jobs of a moving tenant,
-- and its `is true` keeps the planner from choosing an index on the due time.
create or replace function {schema}.next_expiry() returns timestamptz
  language plpgsql stable security definer set search_path = pg_catalog, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
  return (
    select j.start_by from {schema}.job j
    where j.start_by is not null and j.state = 'pending'
      and (j.due_at < (select {schema}.tenant_horizon())) is true
    order by j.start_by limit 1);
end
$$;

-- Discards up to `jobs_max` jobs whose deadline has passed at the time `at`. Returns how many it
-- has looked at. Jobs that a transaction has locked, and held jobs of a moving tenant, are left for
-- later.
create or replace function {schema}.expire_jobs(at timestamptz, jobs_max integer) returns integer
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  overdue bigint[] := array(
    select j.id from {schema}.job j
    where j.start_by <= at and j.state = 'pending' and j.due_at < {schema}.tenant_horizon()
    order by j.start_by limit jobs_max for no key update skip locked);
begin
  if overdue = '{}' then
    return 0;
  end if;

  -- Clears the deadline of the jobs that have in fact started. A rescue or version 0.2.0 may have
  -- left it in place. A job has started if it has a counted attempt, a step (see `unique_state`),
  -- or a row in `job_attempt`. Such a row proves nothing for a debounced job, which may only have
  -- waited for its predecessor.
  update {schema}.job j
  set start_by = null
  where j.id = any(overdue) and (
    j.attempt > 0
    or {schema}.unique_state(j.id, j.state) <> 'pending'
    or j.debounced_at is null
      and (select true from {schema}.job_attempt a where a.job_id = j.id limit 1));

  -- Discards the others. `is true` makes the planner find them by id, and not in `job_to_expire`.
  with gone as (
    delete from {schema}.job j where j.id = any(overdue) and (j.start_by is not null) is true
    returning j.*
  ),

  {end_pending_jobs(
    jobs => gone,
    state => 'discarded',
    at => at,
    reason => 'expired',
    error => 'expired before it started')}

  -- The CTEs do the work, but PL/pgSQL needs a result and a target for it.
  select overdue into overdue;

  return cardinality(overdue);
end
$$;

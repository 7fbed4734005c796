-- The failures of steps, and what they mean for the attempts of their job. Engines call these
-- functions. `steps.sql` explains the kinds of steps, and `token` is the job's lease token.
--
-- A step with attempts of its own is stored with the kind `failure` once it has failed. It stays
-- unfinished while it has attempts left, and `since` is then the time of its next attempt.
--
-- A job that makes progress, by storing a step, gets its earlier attempts back. `end_run` does that
-- only after the run. An update of the job's row during the run would wait for the handler's
-- transactions, and make them fail under REPEATABLE READ.

-- Counts a failure of a step with attempts of its own. Returns how many `attempts` have failed, and
-- `is_final` if this was the last, which finishes the step with its error.
--
-- Returns nulls if the step has already finished. Its result was then committed by a transaction
-- whose success the engine did not see.
create or replace function {schema}.fail_step(
  job_id bigint, token bigint, name text, error text, max_attempts integer, duration interval,
  out attempts integer, out is_final boolean)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.lock_leased_job(job_id, token);
  at timestamptz := clock_timestamp();
  failure jsonb := jsonb_build_object('error', error);
  size integer := octet_length(failure::text);
  totals record := {schema}.admit_step(job_id, name, size);
begin
  -- Every unfinished step needs a `due_at`. A failure has no deadline, and stores its start there.
  insert into {schema}.job_step as s (
      job_id, name, tenant, kind,
      started_at, due_at, finished_at,
      check_at, failures, output, bytes,
      lease_token, ordinal, bytes_before)
    values (
      fail_step.job_id, fail_step.name, job_tenant, 'failure',
      at - duration, at - duration, case when max_attempts <= 1 then at end,
      {schema}.next_step_check(at), 1, failure, size,
      token, totals.ordinal, totals.bytes_before)
    on conflict on constraint a_step_is_stored_once do update
      set kind = 'failure',
        failures = coalesce(s.failures, 0) + 1,
        output = failure,
        bytes = size,
        finished_at = case when coalesce(s.failures, 0) + 1 >= max_attempts then at end,
        lease_token = token,
        -- The stored row may be an open wait, which this failure replaces.
        due_at = s.started_at,
        type = null,
        selection = null,
        subject = null,
        subject_hash = null
      where s.finished_at is null and s.kind is distinct from 'children'
    returning s.failures, s.finished_at is not null into attempts, is_final;
end
$$;

-- Stores the time `at` of the next attempt of a step that has just failed.
create or replace function {schema}.delay_step(
  job_id bigint, token bigint, name text, at timestamptz)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.check_lease(job_id, token);

  update {schema}.job_step s
    set since = at
    where s.job_id = delay_step.job_id and s.name = delay_step.name and s.kind = 'failure';
end
$$;

-- Returns whether a step or a wait has become due between a job's last run and the time `at`.
--
-- The engine asks this to learn why a job with failed steps runs. If a step or wait has become due,
-- the job runs for that one, and its other failed steps stay in their backoff. If none has, an
-- operator has made the job due in order to end that backoff.
create or replace function {schema}.has_due_step(job_id bigint, at timestamptz) returns boolean
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  last_run record;
begin
  select max(a.started_at) as started_at, max(a.finished_at) as finished_at
    into last_run
    from {schema}.job_attempt a
    where a.job_id = has_due_step.job_id;

  return exists (
    select
    from {schema}.job_step s
    where s.job_id = has_due_step.job_id
      and s.name <> ''
      and case
        -- The first two cases find a wait for which an engine has woken the job. That engine has
        -- finished the wait, or for a condition has cleared its hash.
        when s.finished_at is not null then s.finished_at > last_run.finished_at
        when s.kind = 'condition' and s.subject_hash is null then true
        when s.kind = 'failure' then s.since between last_run.started_at and at
        else s.due_at between last_run.started_at and at
      end);
end
$$;

-- Notes that a handler has gone on after the failures of the steps `names`. A retry of the job then
-- keeps those failures, because the handler may have compensated for them.
create or replace function {schema}.handle_failures(job_id bigint, token bigint, names text[])
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.lock_leased_job(job_id, token);

  update {schema}.job_step s
    set is_handled = true
    where s.job_id = handle_failures.job_id and s.name = any(names);
end
$$;

-- Concludes a run that did not complete its job. `begun` names the steps that may have failed in
-- it. `forgives` says which of the job's attempts no longer count:
--
--   'all'          the earlier attempts and this one
--   'earlier'      the earlier attempts
--   'if_progress'  the earlier attempts, if this run has stored a step
--   'none'         none
--
-- `starts_over` gives failed steps and children new attempts. It is for a job that has failed for
-- good, but runs again because it blocks its lane.
--
-- Returns up to ten of the `begun` steps that have no result, and the number of `forgiven`
-- attempts.
create or replace function {schema}.end_run(
  job_id bigint, token bigint, begun text[], forgives text, starts_over boolean,
  out unfinished text[], out forgiven integer)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  -- Counts the attempts to forgive. `attempts_before` counts those that were forgiven earlier,
  -- which are subtracted. In attempt 5, with 1 forgiven earlier, 'all' forgives 4 and 'earlier'
  -- forgives 3. Forgiving leaves `attempt` as it is, and gives the job that many `extra_attempts`.
  select case
      when forgives in ('all', 'earlier')
        or (forgives = 'if_progress' and {made_progress(job => j)})
        then j.attempt - (forgives <> 'all')::integer - coalesce(j.attempts_before, 0)
      else 0
    end
    into forgiven
    from {schema}.job j
    where j.id = end_run.job_id and j.lease_token = token
    for no key update;

  if not found then
    perform {schema}.refuse_stale(job_id, token);
  elsif forgiven > 0 then
    update {schema}.job j
      set attempts_before = coalesce(j.attempts_before, 0) + forgiven,
        extra_attempts = least(j.extra_attempts::bigint + forgiven, 2147483647)
      where j.id = end_run.job_id;
  end if;

  -- A condition whose check has failed is checked again after the job's backoff. Events find a wait
  -- by its `subject_hash`, so clearing that keeps them from waking the job earlier.
  update {schema}.job_step s
    set subject_hash = null
    where s.job_id = end_run.job_id and s.name = any(begun) and s.kind = 'condition';

  -- A step has no result if it has no row, is unfinished, or has finished as a failure.
  unfinished := array(
    select b.name
    from unnest(begun) b(name)
    where (
      select s.finished_at is not null and s.kind is distinct from 'failure'
      from {schema}.job_step s
      where s.job_id = end_run.job_id and s.name = b.name) is not true
    limit 10);

  perform {schema}.forget_failures(job_id) where starts_over;
end
$$;

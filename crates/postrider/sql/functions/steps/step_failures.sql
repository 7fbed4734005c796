-- The attempts of steps, and what they mean for those of their job.
--
-- A job's attempts are renewed only after a run. An update of its row during the run would wait for
-- the handler's transactions, and fail those under REPEATABLE READ.

-- Counts a failure of a step with attempts of its own, and stores it for good after the last.
-- Returns nulls if the step has finished, in a transaction that the engine did not hear of.
create or replace function {schema}.fail_step(
  job_id bigint, token bigint, name text, error text, max_attempts integer, duration interval,
  out attempts integer, out is_final boolean)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  job_tenant text := {schema}.hold_job(job_id, token);
  at timestamptz := clock_timestamp();
  failure jsonb := jsonb_build_object('error', error);
  size integer := octet_length(failure::text);
  totals record := {schema}.admit_step(job_id, name, size);
begin
  insert into {schema}.job_step as s
      (job_id, name, tenant, kind, started_at, due_at, finished_at, check_at, failures, output,
        bytes, lease_token, ordinal, bytes_before)
    values (fail_step.job_id, fail_step.name, job_tenant, 'failure', at - duration, at - duration,
      case when max_attempts <= 1 then at end, {schema}.next_step_check(at), 1, failure, size,
      token, totals.ordinal, totals.bytes_before)
    on conflict on constraint a_step_is_stored_once do update
      set kind = 'failure', failures = coalesce(s.failures, 0) + 1, output = failure, bytes = size,
        finished_at = case when coalesce(s.failures, 0) + 1 >= max_attempts then at end,
        lease_token = token, due_at = s.started_at, type = null, selection = null, subject = null,
        subject_hash = null
      where s.finished_at is null and s.kind is distinct from 'children'
    returning s.failures, s.finished_at is not null into attempts, is_final;
end
$$;

-- Notes in `since` when a step that has just failed is due for its next attempt.
create or replace function {schema}.delay_step(
  job_id bigint, token bigint, name text, at timestamptz)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.check_lease(job_id, token);
  update {schema}.job_step s set since = at
    where s.job_id = delay_step.job_id and s.name = delay_step.name and s.kind = 'failure';
end
$$;

-- Returns whether a step or a wait has become due since a job's last run. If none has, an operator
-- has made the job due, and so means to end the backoff of its steps.
create or replace function {schema}.has_due_step(job_id bigint, at timestamptz) returns boolean
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  last_run record;
begin
  select max(a.started_at) as started_at, max(a.finished_at) as finished_at into last_run
    from {schema}.job_attempt a where a.job_id = has_due_step.job_id;

  return exists (
    select from {schema}.job_step s
    where s.job_id = has_due_step.job_id and s.name <> '' and case
      -- The engine that wakes a job finishes its wait, or closes its condition.
      when s.finished_at is not null then s.finished_at > last_run.finished_at
      when s.kind = 'condition' and s.subject_hash is null then true
      when s.kind = 'failure' then s.since between last_run.started_at and at
      else s.due_at between last_run.started_at and at
    end);
end
$$;

-- Notes that a handler has gone on after the failures of these steps.
create or replace function {schema}.handle_failures(job_id bigint, token bigint, names text[])
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  perform {schema}.hold_job(job_id, token);
  update {schema}.job_step s set is_handled = true
    where s.job_id = handle_failures.job_id and s.name = any(names);
end
$$;

-- Concludes a run that did not complete its job. Returns those of the `begun` steps that were not
-- stored, and how many attempts no longer count. `forgives` says which those are:
--
--   'all'          the earlier attempts and this one
--   'earlier'      the earlier attempts
--   'if_progress'  the earlier attempts, if this run has stored a step
--   'none'
--
-- `starts_over` is for a job that has failed for good, but runs again because it blocks its lane.
create or replace function {schema}.end_run(
  job_id bigint, token bigint, begun text[], forgives text, starts_over boolean,
  out unfinished text[], out forgiven integer)
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  select case
      when forgives in ('all', 'earlier') or forgives = 'if_progress' and {made_progress(job => j)}
      then j.attempt - (forgives <> 'all')::integer - coalesce(j.attempts_before, 0) else 0 end
    into forgiven
    from {schema}.job j where j.id = end_run.job_id and j.lease_token = token for no key update;
  if not found then
    perform {schema}.refuse_stale(job_id, token);
  elsif forgiven > 0 then
    update {schema}.job j
      set attempts_before = coalesce(j.attempts_before, 0) + forgiven,
        extra_attempts = least(j.extra_attempts::bigint + forgiven, 2147483647)
      where j.id = end_run.job_id;
  end if;

  -- A check that has failed is repeated after the backoff, and not after each event.
  update {schema}.job_step s set subject_hash = null
    where s.job_id = end_run.job_id and s.name = any(begun) and s.kind = 'condition';

  unfinished := array(
    select b.name from unnest(begun) b(name)
    where (select s.finished_at is not null and s.kind is distinct from 'failure'
      from {schema}.job_step s where s.job_id = end_run.job_id and s.name = b.name) is not true
    limit 10);
  perform {schema}.forget_failures(job_id) where starts_over;
end
$$;

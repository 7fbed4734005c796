-- What an application can learn about its jobs, and how it or an operator cancels, skips or
-- replaces them. `end_events.sql` and `seams/job_ends.sql` have the consequences of such an end.

-- Public API: returns the state of an enqueued job of this tenant, and of this kind if one is
-- given, or no row if there is no such job. `progress` is the last value that its handler reported,
-- and `waits_in` names the step in which it sleeps or waits. `reason` says why a discarded or
-- cancelled job has ended, or how the last attempt of a pending one did. `due_at` is when a
-- pending job is due, which for a wait is its timeout. `expires_at` is the deadline of a job that
-- has not started.
create or replace function {schema}.job_details(
  job_id bigint, tenant text default '', kind text default null)
  returns table (state text, attempt integer, progress jsonb, waits_in text, output jsonb,
    error text, reason text, due_at timestamptz, expires_at timestamptz)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return query
  select j.state::text,
    j.attempt,
    {job_progress(job_id => job_details.job_id)},
    {suspending_step(job_id => job_details.job_id, state => j.state)},
    j.output,
    case when j.state <> 'completed' then j.last_error end,
    ({reason_of(job => j)})::text,
    case
      when j.state <> 'pending' then null
      -- A tenant's move holds a job by adding `tenant_delay` to its due time. That is undone here.
      when j.due_at > {schema}.tenant_horizon() then j.due_at - {schema}.tenant_delay()
      else j.due_at
    end,
    case when j.attempt = 0 then j.start_by end
  from (
    select u.subscription_id, u.tenant, u.state, u.attempt, null::jsonb as output, u.last_error,
      u.ended_because, u.due_at, u.start_by
    from {schema}.job u
    where u.id = job_details.job_id

    union all

    select h.subscription_id, h.tenant, h.state, h.attempt, h.output, h.last_error, h.ended_because,
      null, null
    from {schema}.job_history h
    where h.id = job_details.job_id
    limit 1) j
  join {schema}.subscription s on s.id = j.subscription_id
  where j.tenant = job_details.tenant and s.source = 'enqueue' and not {schema}.is_own(s.name)
    and (kind is null or s.name = kind or kind = any(s.former_names));
end
$$;

-- Public API: returns the first six columns of `job_details`.
create or replace function {schema}.job_status(
  job_id bigint, tenant text default '', kind text default null)
  returns table (state text, attempt integer, progress jsonb, waits_in text, output jsonb,
    error text)
  language plpgsql stable security definer set search_path = pg_catalog, pg_temp as $$
begin
  return query
  select d.state, d.attempt, d.progress, d.waits_in, d.output, d.error
  from {schema}.job_details(job_id, tenant, kind) d;
end
$$;

-- Cancels a pending job, or asks a running one to stop. The job must not be in a batch. `why` is
-- stored as the reason of its end, and the text `words` as the error of a pending job that has
-- none. Returns the job's previous state, and its lane if it was pending. Returns no row if the job
-- is finished or does not exist.
create or replace function {schema}.cancel_or_stop(
  job_id bigint, why {schema}.end_reason, words text, at timestamptz)
  returns table (was text, lane_id bigint) language plpgsql as $$
declare
  locked {schema}.job;
begin
  select * into locked from {schema}.job j where j.id = job_id for no key update;

  if locked.state = 'running' then
    update {schema}.job j set cancel_requested_at = now(), ended_because = why
      where j.id = job_id and j.cancel_requested_at is null;
    return query select 'running', null::bigint;
  elsif locked.state = 'pending' then
    delete from {schema}.job j where j.id = job_id;
    return query
    with {end_pending_jobs(
      jobs => (select locked.*),
      state => 'cancelled',
      at => at,
      reason => why,
      error => coalesce(j.last_error, words))}
    select 'pending', locked.lane_id;
  end if;
end
$$;

-- Like `cancel_or_stop`, and releases the lane that the job blocks. Returns the job's previous
-- state.
create or replace function {schema}.cancel_enqueued(
  job_id bigint, why {schema}.end_reason, words text) returns text language plpgsql as $$
declare
  cancelled record;
begin
  select * into cancelled from {schema}.cancel_or_stop(job_id, why, words, clock_timestamp());

  update {schema}.lane l
  set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
  where l.id = cancelled.lane_id and l.held = 'blocked' and l.held_job_id = job_id;

  return cancelled.was;
end
$$;

-- Marks a discarded job as skipped, when an operator lets the key that it has parked go on without
-- it. The function has the owner's rights, because no role may change the history.
create or replace function {schema}.skip_parked_job(job_id bigint) returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job_discarded h set ended_because = 'skipped'
    where h.id = job_id and {reason_of(job => h)} <> 'erased';
end
$$;

-- Marks discarded deliveries as replaced, because their events are sent again. Nothing then reports
-- them or retries them in bulk, which would send those events twice. The function has the owner's
-- rights, because no role may change the history.
create or replace function {schema}.replace_deliveries(job_ids bigint[]) returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job_discarded h set ended_because = 'replaced'
    where h.id = any(job_ids) and {reason_of(job => h)} not in ('erased', 'moved');
end
$$;

-- Counts a failed attempt in the sequence `failure_count`; a trigger on `job_attempt`. The copies
-- that a tenant's move makes do not count.
create or replace function {schema}.count_failure() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if current_setting('postrider.moving', true) is distinct from 'on' then
    perform nextval('{schema_in_literal}.failure_count');
  end if;
  return null;
end
$$;

-- Public API: cancels a job that `job_details` finds, in the caller's transaction. Returns
-- `cancelled`, `asked_to_stop` for a running job, `already_finished` or `not_found`.
create or replace function {schema}.cancel_job(
  job_id bigint, tenant text default '', kind text default null)
  returns text language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if not exists (select from {schema}.job_details(job_id, tenant, kind)) then
    return 'not_found';
  end if;

  return case {schema}.cancel_enqueued(job_id, 'cancelled', 'cancelled by the application')
    when 'pending' then 'cancelled'
    when 'running' then 'asked_to_stop'
    else 'already_finished'
  end;
end
$$;

-- What an application can learn about its jobs and do to them, and what follows when one fails for
-- good.

-- Public API: returns the state of an enqueued job of this tenant, and of this kind if one is
-- given, or no row if there is no such job. `progress` is the last value that its handler reported,
-- and `waits_in` names the step in which it sleeps or waits.
create or replace function {schema}.job_status(
  job_id bigint, tenant text default '', kind text default null)
  returns table (state text, attempt integer, progress jsonb, waits_in text, output jsonb,
    error text)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return query
  select j.state::text, j.attempt, (select p.output from {schema}.job_step p
    where p.job_id = job_status.job_id and p.name = ''),
    (select w.name::text collate "default" from {schema}.job_step w
      where w.job_id = job_status.job_id and w.finished_at is null and j.state = 'pending'
      order by w.started_at desc limit 1),
    j.output, case when j.state <> 'completed' then j.last_error end
  from (
    select u.subscription_id, u.tenant, u.state, u.attempt, null::jsonb as output, u.last_error
    from {schema}.job u where u.id = job_status.job_id
    union all
    select h.subscription_id, h.tenant, h.state, h.attempt, h.output, h.last_error
    from {schema}.job_history h where h.id = job_status.job_id limit 1) j
  join {schema}.subscription s on s.id = j.subscription_id
  where j.tenant = job_status.tenant and s.source = 'enqueue' and not {schema}.is_own(s.name)
    and coalesce(s.name = kind, true);
end
$$;

-- Cancels a pending job, or asks a running one to stop. It must not be in a batch. Returns its
-- previous state, and a pending job's lane. No row: the job is finished or does not exist.
create or replace function {schema}.cancel_unfinished(job_id bigint, reason text, at timestamptz)
  returns table (was text, lane_id bigint) language plpgsql as $$
declare
  g {schema}.job;
begin
  select * into g from {schema}.job j where j.id = job_id for no key update;
  if g.state = 'running' then
    update {schema}.job j set cancel_requested_at = coalesce(j.cancel_requested_at, now())
      where j.id = job_id;
    return query select 'running', null::bigint;
  elsif g.state = 'pending' then
    delete from {schema}.job j where j.id = job_id;
    return query
    with {end_pending_jobs(
      jobs => (select g.*),
      state => 'cancelled',
      at => at,
      error => coalesce(j.last_error, reason))}
    select 'pending', g.lane_id;
  end if;
end
$$;

-- Public API: cancels a job that `job_status` finds, in the caller's transaction. Returns
-- `cancelled`, `asked_to_stop` for a running job, `already_finished` or `not_found`.
create or replace function {schema}.cancel_job(
  job_id bigint, tenant text default '', kind text default null)
  returns text language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c record;
begin
  if not exists (select from {schema}.job_status(job_id, tenant, kind)) then
    return 'not_found';
  end if;
  select * into c
  from {schema}.cancel_unfinished(job_id, 'cancelled by the application', clock_timestamp());
  update {schema}.lane l
    set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.id = c.lane_id and l.held = 'blocked' and l.held_job_id = job_id;
  return case c.was when 'pending' then 'cancelled' when 'running' then 'asked_to_stop'
    else 'already_finished' end;
end
$$;

-- Tells a job's groups that it was discarded, cancelled or retried, and records its discard event.
create or replace function {schema}.follow_discard() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  s record;
  e {schema}.event;
begin
  -- A tenant's move only copies and deletes what has been followed before.
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  end if;

  if coalesce(new.origin, old.origin) = 'enqueue' then
    update {schema}.group_member m set ended_as = new.state
      where m.job_id = coalesce(new.id, old.id) and m.job_id > 0
        and (tg_op = 'INSERT' or exists (select from {schema}.job j where j.id = old.id));
  end if;

  -- No event looks at its wait again, until a retry continues that.
  update {schema}.job_step w set subject_hash = null
    where w.job_id = new.id and w.finished_at is null;

  -- A job whose filter failed has never run.
  if tg_op = 'DELETE' or new.state <> 'discarded' or new.started_at is null then
    return null;
  end if;

  select u.name, u.discard_event into s from {schema}.subscription u
  where u.id = new.subscription_id;
  if s.discard_event is null then
    return null;
  elsif new.event_seq is not null then
    select * into e from {schema}.event_at(new.event_seq, new.event_occurred_at);
    if not found or e.headers ?| '{postrider-discarded-job,postrider-erased}' then
      return null;
    end if;
  end if;

  perform {schema}.record_unchecked(s.discard_event, coalesce(e.subject, new.key, 'job:' || new.id),
    coalesce(e.key, new.key, 'job:' || new.id), new.tenant, coalesce(e.data, new.arguments), e.body,
    e.content_type, jsonb_build_object('postrider-discarded-job', new.id::text,
      'postrider-discarded-from', s.name));
  return null;
end
$$;

-- What an application can learn about its jobs and do to them, and what follows when one fails for
-- good.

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
  select j.state::text, j.attempt, (select p.output from {schema}.job_step p
    where p.job_id = job_details.job_id and p.name = ''),
    (select w.name::text collate "default" from {schema}.job_step w
      where w.job_id = job_details.job_id and w.finished_at is null and j.state = 'pending'
        and w.kind is distinct from 'failure'
      order by w.started_at desc limit 1),
    j.output, case when j.state <> 'completed' then j.last_error end,
    ({reason_of(job => j)})::text,
    case
      when j.state <> 'pending' then null
      -- A tenant's move holds a job by postponing it.
      when j.due_at > {schema}.tenant_horizon() then j.due_at - {schema}.tenant_delay()
      else j.due_at
    end,
    case when j.attempt = 0 then j.start_by end
  from (
    select u.subscription_id, u.tenant, u.state, u.attempt, null::jsonb as output, u.last_error,
      u.ended_because, u.due_at, u.start_by
    from {schema}.job u where u.id = job_details.job_id
    union all
    select h.subscription_id, h.tenant, h.state, h.attempt, h.output, h.last_error, h.ended_because,
      null, null
    from {schema}.job_history h where h.id = job_details.job_id limit 1) j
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

-- Cancels a pending job, or asks a running one to stop. It must not be in a batch. `words` are the
-- error of a job that has none. Returns its previous state, and a pending job's lane. No row: the
-- job is finished or does not exist.
create or replace function {schema}.cancel_or_stop(
  job_id bigint, why {schema}.end_reason, words text, at timestamptz)
  returns table (was text, lane_id bigint) language plpgsql as $$
declare
  g {schema}.job;
begin
  select * into g from {schema}.job j where j.id = job_id for no key update;
  if g.state = 'running' then
    update {schema}.job j set cancel_requested_at = now(), ended_because = why
      where j.id = job_id and j.cancel_requested_at is null;
    return query select 'running', null::bigint;
  elsif g.state = 'pending' then
    delete from {schema}.job j where j.id = job_id;
    return query
    with {end_pending_jobs(
      jobs => (select g.*),
      state => 'cancelled',
      at => at,
      reason => why,
      error => coalesce(j.last_error, words))}
    select 'pending', g.lane_id;
  end if;
end
$$;

drop function if exists {schema}.cancel_enqueued(bigint, text);

-- Like `cancel_or_stop`, and releases the lane that the job blocks. Returns its previous state.
create or replace function {schema}.cancel_enqueued(
  job_id bigint, why {schema}.end_reason, words text) returns text language plpgsql as $$
declare
  c record;
begin
  select * into c from {schema}.cancel_or_stop(job_id, why, words, clock_timestamp());
  update {schema}.lane l
    set held = null, held_reason = null, held_at = null, held_job_id = null, version = l.version + 1
    where l.id = c.lane_id and l.held = 'blocked' and l.held_job_id = job_id;
  return c.was;
end
$$;

-- Marks a job that has failed for good as skipped. It has the owner's rights, because no role may
-- change the history.
create or replace function {schema}.skip_parked_job(job_id bigint) returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job_discarded h set ended_because = 'skipped'
    where h.id = job_id and {reason_of(job => h)} <> 'erased';
end
$$;

-- Marks discarded deliveries as replaced, because their events are sent again. Nothing then reports
-- them or retries them in bulk, which would send those events twice. It has the owner's rights too.
create or replace function {schema}.replace_deliveries(job_ids bigint[]) returns void
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  update {schema}.job_discarded h set ended_because = 'replaced'
    where h.id = any(job_ids) and {reason_of(job => h)} not in ('erased', 'moved');
end
$$;

-- Adds an attempt to the total of failed ones, unless it is a copy that a tenant's move has made.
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
    when 'pending' then 'cancelled' when 'running' then 'asked_to_stop' else 'already_finished' end;
end
$$;

drop function if exists {schema}.finished_step_names(bigint);

-- Returns the headers of an end event that name the job's steps. They are cut to fit into the
-- event's headers, beginning with the last unfinished step, and then say how many are missing.
create or replace function {schema}.step_headers(job_id bigint) returns jsonb
  language plpgsql stable as $$
begin
  return (
    with stored as (
      select s.name::text collate "default" as name, s.kind, s.finished_at,
        s.finished_at is not null and (s.kind is null or coalesce(s.failures, 0) = 0) as is_finished
      from {schema}.job_step s where s.job_id = step_headers.job_id and s.name <> ''
    ),
    -- The beginning of a step is not stored, so only the reports of attempts know most of these.
    unfinished as (
      (select jsonb_array_elements_text(a.report -> 'unfinished') as name
       from {schema}.job_attempt a where a.job_id = step_headers.job_id
       union
       select s.name from stored s where s.kind = 'failure')
      except
      select s.name from stored s where s.is_finished
    ),
    named as (
      select n.name, n.finished_at is not null as is_finished,
        sum(octet_length(to_json(to_json(n.name)::text)::text))
          over (order by n.finished_at, n.name collate "C") as bytes
      from (
        select s.name, s.finished_at from stored s where s.is_finished
        union all
        select u.name, null from unfinished u) n
    )
    select jsonb_strip_nulls(jsonb_build_object(
      'postrider-finished-steps', to_json(array(
        select n.name from named n where n.is_finished and n.bytes <= 5000 order by n.bytes))::text,
      'postrider-unfinished-steps', to_json(nullif(array(
        select n.name from named n where not n.is_finished and n.bytes <= 5000 order by n.bytes),
        '{}'))::text,
      'postrider-omitted-steps',
        (select nullif(count(*), 0) from named n where n.bytes > 5000)::text)));
end
$$;

-- Returns the headers of a discard event. The error and the steps are cut to fit into 8 KiB.
create or replace function {schema}.discard_headers(job_id bigint, handled_by text, error text)
  returns jsonb language plpgsql stable as $$
begin
  -- The error of a call with several jobs may quote the others, whose erasure would not find it.
  if exists (select from {schema}.job_attempt a
      where a.job_id = discard_headers.job_id and a.error = discard_headers.error
        and a.report -> 'neighbours' <> jsonb_build_array(array[a.job_id, a.job_id])) then
    error := 'failed in a call with other jobs; see the job for its error';
  end if;

  return jsonb_build_object(
    'postrider-discarded-job', job_id::text,
    'postrider-discarded-from', handled_by,
    'postrider-error', btrim(regexp_replace(
      left(split_part(error, E'\n', 1), 500), E'[\\u0001-\\u001f\\u007f-\\u009f]', ' ', 'g')))
    || {schema}.step_headers(job_id);
end
$$;

drop function if exists {schema}.record_discard({schema}.job_history);

-- Records the discard or cancel event of a job that has just ended so, unless an earlier end has. A
-- job that has succeeded cannot run again, so each job has one of each at most.
create or replace function {schema}.record_end_event(j {schema}.job_history) returns void
  language plpgsql as $$
declare
  is_cancelled boolean := j.state = 'cancelled';
  s record;
  e {schema}.event;
  recorded uuid;
begin
  select u.name, case when is_cancelled then u.cancel_event else u.discard_event end as type into s
    from {schema}.subscription u where u.id = j.subscription_id;
  if s.type is null or exists (select from {schema}.job_step p
      where p.job_id = j.id and p.name = ''
        and case when is_cancelled then p.cancel_event_id else p.discard_event_id end is not null) then
    return;
  elsif j.event_seq is not null then
    select * into e from {schema}.event_at(j.event_seq, j.event_occurred_at);
    if not found
        or e.headers ?| '{postrider-discarded-job,postrider-cancelled-job,postrider-erased}' then
      return;
    end if;
  end if;

  recorded := {schema}.record_own(s.type, coalesce(e.subject, j.key, 'job:' || j.id),
    coalesce(e.key, j.key, 'job:' || j.id), j.tenant, coalesce(e.data, j.arguments), e.body,
    e.content_type,
    jsonb_build_object('postrider-reason', {reason_of(job => j)}) || case when is_cancelled
      then jsonb_build_object(
        'postrider-cancelled-job', j.id::text,
        'postrider-cancelled-from', s.name) || {schema}.step_headers(j.id)
      else {schema}.discard_headers(j.id, s.name, j.last_error) end);

  insert into {schema}.job_step as p
      (job_id, name, tenant, started_at, finished_at, check_at, discard_event_id, cancel_event_id)
    values (j.id, '', j.tenant, now(), now(), {schema}.next_step_check(now()),
      case when not is_cancelled then recorded end, case when is_cancelled then recorded end)
    on conflict on constraint a_step_is_stored_once do update
      set discard_event_id = coalesce(p.discard_event_id, excluded.discard_event_id),
        cancel_event_id = coalesce(p.cancel_event_id, excluded.cancel_event_id);
end
$$;

-- Tells a retried job's groups and steps that it runs again.
create or replace function {schema}.follow_retry(job_id bigint) returns void
  language plpgsql as $$
begin
  with member as (
    update {schema}.group_member m set ended_as = null
    where m.job_id = follow_retry.job_id and m.job_id > 0 returning m.place
  )
  update {schema}.job j set is_awaited = true
    where j.id = follow_retry.job_id and exists (select from member m where m.place is not null);

  -- A retry from a step says itself what to forget.
  if current_setting('postrider.retry', true) is distinct from 'from_step'
      and exists (select from {schema}.job_step s where s.job_id = follow_retry.job_id) then
    perform {schema}.forget_failures(job_id);
  end if;
end
$$;

-- Follows a job that was discarded, cancelled or retried: in its groups, its steps, its children
-- and its discard or cancel event.
create or replace function {schema}.follow_discard() returns trigger
  language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  w {schema}.job_step;
begin
  -- A tenant's move only copies and deletes what has been followed before.
  if current_setting('postrider.moving', true) = 'on' then
    return null;
  elsif tg_op = 'DELETE' then
    perform {schema}.follow_retry(j.id) from {schema}.job j where j.id = old.id;
    return null;
  end if;

  if new.origin = 'enqueue' then
    update {schema}.group_member m set ended_as = new.state,
      error = case
        when m.place is null then null
        -- The parent may have got this error already.
        when m.error is not null and (
          select g.finished_at is not null from {schema}.job_group g where g.id = m.group_id)
          then m.error
        when new.state = 'cancelled' then 'cancelled'
        else new.last_error
      end
      where m.job_id = new.id and m.job_id > 0;
  end if;

  update {schema}.job_step s set hold = null, since = null
    where s.job_id = new.id and s.name = '' and (s.hold is not null) is true;

  -- No event looks at its wait again, until a retry continues that.
  for w in
    update {schema}.job_step s set subject_hash = null
    where s.job_id = new.id and s.finished_at is null returning s.*
  loop
    if w.kind = 'children' and new.state = 'cancelled' then
      perform {schema}.cancel_children(w);
    end if;
  end loop;

  -- A delivery whose filter failed has never run. An erasure must not spread the payload. A
  -- job that is replaced leaves its work to the newer one.
  if (case new.state
      when 'discarded' then new.started_at is not null or new.origin = 'enqueue'
      else current_setting('postrider.erasing', true) is distinct from 'on'
        and new.ended_because is distinct from 'replaced' end) then
    perform {schema}.record_end_event(row(new.*)::{schema}.job_history);
  end if;
  return null;
end
$$;

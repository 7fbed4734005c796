-- Finds waits that nothing is going to end before their deadline, for the doctor and for alerts.
--
-- `w` is a wait's row of `job_step`. A wait finds its events in `listed_event`, under the hashes
-- that `wait_streams` returns. `waits.sql` explains waits and their wake-ups, and
-- `wait_listing.sql` how events are listed. `listed.seq > 0` is always true, and is the predicate
-- of an index.

-- Returns whether the open wait `w` could end now, before its deadline.
create or replace function {schema}.is_wait_over(w {schema}.job_step) returns boolean
  language plpgsql stable as $$
begin
  -- The search passes over at most 20 events that do not count, because many waits are checked.
  if ({schema}.judge_wait(w, now(), 20)).verdict <> 'over' then
    return false;
  end if;

  -- Any wait but a condition is now known to be over. `judge_wait` also reports a condition as over
  -- when older events were listed or deleted. Here only an event since its last check, at the time
  -- `since`, counts.
  return w.kind is distinct from 'condition' or exists (
    select
    from {schema}.listed_event listed
    where listed.subject_hash = any({schema}.wait_streams(w)) and listed.occurred_at > w.since);
end
$$;

-- Returns the suspended jobs whose wait is over, but has no wake-up, so that no engine will notice.
-- Reads up to 1,000 waits.
create or replace function {schema}.unwoken_jobs() returns setof bigint
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off as $$
declare
  woken_hashes bigint[] := array(
    select c.subject_hash from {schema}.next_wait_calls(1000, 'infinity') c);
  step {schema}.job_step;
begin
  -- With so many wake-ups, a wait's own may be among those that were not read, so nothing is
  -- reported.
  if cardinality(woken_hashes) = 1000 then
    return;
  end if;

  for step in
    select *
    from {schema}.job_step s
    where s.subject_hash is not null and s.finished_at is null
    order by s.subject_hash
    limit 1000
  loop
    -- Skips a wait whose deadline has come or that has a wake-up.
    continue when step.due_at <= now()
      or step.subject_hash = any(woken_hashes)
      -- Also skips it unless its job is suspended: pending, and not due before the coming deadline
      -- of one of its waits.
      or not exists (
        select
        from {schema}.job j
        where j.id = step.job_id
          and j.state = 'pending'
          and j.due_at > now()
          and exists (
            select
            from {schema}.job_step s
            where s.job_id = j.id
              and s.finished_at is null
              and s.due_at between now() and j.due_at + interval '1 second'));

    if {schema}.is_wait_over(step) then
      return next step.job_id;
    end if;
  end loop;
end
$$;

-- Returns the jobs that wait in vain, because an event with the awaited type and subject was
-- recorded without their tenant. Reads up to 10,000 waits.
create or replace function {schema}.jobs_missing_tenant() returns setof bigint
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  step {schema}.job_step;
  streams bigint[];
begin
  for step in
    select *
    from {schema}.job_step s
    where s.subject_hash is not null and s.finished_at is null
    order by s.subject_hash
    limit 10000
  loop
    -- Skips the waits for children, and those that accept events without a tenant anyway.
    continue when step.kind = 'children' or {schema}.hears_tenant(step, '');

    -- Looks into the streams that the wait would read if it had no tenant.
    step.tenant := '';
    streams := {schema}.wait_streams(step);
    if exists (
        select
        from {schema}.listed_event listed
        where listed.subject_hash = any(streams)
          and listed.seq > 0
          and listed.occurred_at >= coalesce(step.since, '-infinity'))
      and exists (select from {schema}.job j where j.id = step.job_id)
    then
      return next step.job_id;
    end if;
  end loop;
end
$$;

-- Returns the open conditions that no known source of events will wake. A *condition* is a wait
-- whose handler checks again after each event of its types and subject. One is reported if no watch
-- records that subject, and nothing else seems to record those types. Reads the conditions of the
-- jobs `job_ids`, or if that is null, those among the first 10,000 waits.
--
-- If a watch has the right type but another subject, `template` is the subject of that watch.
create or replace function {schema}.unwatched_conditions(job_ids bigint[])
  returns table (job_id bigint, step text, types text, template text)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  wait {schema}.job_step;
  other_types text[];
begin
  for wait in
    select *
    from {schema}.job_step s
    where s.job_id = any(job_ids) and s.kind = 'condition' and s.finished_at is null
    union all
    select *
    from (
      select *
      from {schema}.job_step s
      where job_ids is null and s.subject_hash is not null and s.finished_at is null
      order by s.subject_hash
      limit 10000) s
    where s.kind = 'condition'
  loop
    continue when {is_condition_watched(step => wait)};

    -- The types that something other than a watch records: those of the newest 10,000 events, and
    -- those for discarded and cancelled jobs. They are read once, and only if they are needed.
    other_types := coalesce(other_types, array(
      (select e.type from (select e.type from {schema}.event e order by e.seq desc limit 10000) e
       union
       select unnest(array[s.discard_event, s.cancel_event])
       from {schema}.subscription s
       where s.deleted_at is null)
      except
      {types_of_watches}));

    -- The condition is not reported if one of those types fits it, or in these cases:
    continue when exists (select from unnest(other_types) r where {schema}.hears_type(wait, r))
      -- Incoming webhooks may record its type.
      or exists (select from {schema}.named_types(wait) t where starts_with(t.type, 'incoming.'))
      -- It has had an event before.
      or exists (
        select
        from {schema}.listed_event listed
        where listed.subject_hash = any({schema}.wait_streams(wait)) and listed.seq > 0)
      -- Its job has ended. The steps of such a job stay for a while.
      or not exists (select from {schema}.job j where j.id = wait.job_id);

    return query select
      wait.job_id,
      wait.name::text collate "default",
      (select string_agg(t.type, ', ' order by t.type) from {schema}.named_types(wait) t),
      {subject_of_heard_watch(step => wait)};
  end loop;
end
$$;

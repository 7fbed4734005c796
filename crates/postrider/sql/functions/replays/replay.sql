-- Replays, which send past events to a subscription again. A replay goes through three phases. It
-- is *counting* its events, then *sending* them by creating their jobs in `seq` order, then
-- *finishing* while it waits for those jobs. A *backfill* is the replay that gives a new
-- subscription the past events.
--
-- Engines call `advance_replay` in a loop. Each call counts or sends at most one *chunk*, which is
-- the events in the next range of seqs. A chunk commits together with the replay's position, so any
-- process can run the next one, and a crash neither skips nor repeats an event. The other functions
-- get the replay as `r`, and those that change it return it without storing it.
--
-- A row of `replay` has:
--
--   after_seq, last_seq  the position, and the seq at which the phase ends
--   days                 the result of `replay_days`
--   backlog              the number of its unfinished jobs, which `backlog_max` limits
--   stuck                how many of those wait in stuck lanes, and do not count for that limit

-- Returns an array with an object for each day of a replay's period: when the day `starts` and
-- `ends`, and its `first` and `last` seq. A chunk can thus name its days, and lock only their
-- partitions. A day ends where the next partition starts, and one more begins at -infinity, so the
-- days cover the events in the default partition too.
--
-- The result stays valid, because a replay's events are fixed at its start.
create or replace function {schema}.replay_days(r {schema}.replay) returns jsonb
  language plpgsql set plan_cache_mode = force_custom_plan set enable_seqscan = off set jit = off
  set enable_bitmapscan = off set timezone = 'UTC' as $$
declare
  starts timestamptz;
  ends timestamptz;
  first_seq bigint;
  last_seq bigint;
  days jsonb[] := '{}';
begin
  -- Reads nothing, but locks the parent table, which keeps partitions from being replaced
  -- meanwhile.
  perform from only {schema}.event;

  -- The name of each daily partition ends in its date.
  for starts, ends in
    select d.at, lead(d.at, 1, 'infinity') over (order by d.at)
    from (
      select right(c.relname, 8)::timestamptz
      from pg_inherits i
      join pg_class c on c.oid = i.inhrelid
      where i.inhparent = '{schema_in_literal}.event'::regclass and c.relname ~ '^event_[0-9]{8}$'
      union all
      select '-infinity') d(at)
  loop
    continue when ends <= r.since or starts >= r.until;

    begin
      select e.seq into first_seq from {schema}.event e
      where e.occurred_at >= starts and e.occurred_at < ends order by e.seq limit 1;
      select e.seq into last_seq from {schema}.event e
      where e.occurred_at >= starts and e.occurred_at < ends order by e.seq desc limit 1;

      -- The error is deliberate: it rolls back the subtransaction, which releases the partition's
      -- locks. The variables keep their values.
      raise no_data_found;
    exception when no_data_found then
      if last_seq > r.after_seq then
        days := days || jsonb_build_object(
          'starts', starts, 'ends', ends, 'first', first_seq, 'last', last_seq);
      end if;
    end;
  end loop;

  return to_jsonb(days);
end
$$;

-- Returns the seq at which the next chunk ends. A chunk spans up to `size` seqs from the next event
-- on, however long the gap before that event. It enters at most seven new days, since each costs
-- locks.
create or replace function {schema}.replay_batch_end(r {schema}.replay) returns bigint
  language plpgsql stable
  set plan_cache_mode = force_custom_plan set enable_seqscan = off set jit = off as $$
declare
  -- A filter makes each event more expensive.
  size integer := (
    select case when s.filter is null then 10000 else 500 end
    from {schema}.subscription s where s.id = r.subscription_id);
  day record;
  next_seq bigint;
begin
  -- Finds the next event's seq. The seqs of days may overlap, so several days may have to be read.
  -- The loop ends once no further day can have a lower seq. `next_seq` is null until one is found.
  for day in
    select *
    from jsonb_to_recordset(r.days)
      d(starts timestamptz, ends timestamptz, first bigint, last bigint)
    where d.last > r.after_seq
    order by d.first
  loop
    exit when day.first >= next_seq or next_seq = r.after_seq + 1;

    next_seq := least(next_seq, case
      when day.first > r.after_seq then day.first
      else (
        select e.seq from {schema}.event e
        where e.occurred_at >= day.starts and e.occurred_at < day.ends and e.seq > r.after_seq
        order by e.seq limit 1)
    end);
  end loop;

  return (
    select least(
      r.last_seq,
      next_seq - 1 + size,
      -- Just before the eighth new day.
      (array_agg(d.first order by d.first) filter (where d.first > r.after_seq))[8] - 1)
    from jsonb_to_recordset(r.days) d(first bigint, last bigint)
    where d.last > r.after_seq);
end
$$;

-- Returns the replay's next events in order, up to the seq `batch_end`. `most` limits their number,
-- unless it is null. The subscription's current types, tenant and filter apply. `failure` is the
-- filter's error, or null if the event has passed it.
create or replace function {schema}.replay_events(r {schema}.replay, batch_end bigint, most bigint)
  returns table (seq bigint, occurred_at timestamptz, tenant text, key text, failure text)
  language plpgsql set plan_cache_mode = force_custom_plan set enable_seqscan = off set jit = off
  set enable_bitmapscan = off set enable_nestloop = off set enable_hashjoin = off as $$
declare
  s {schema}.subscription := (select o from {schema}.subscription o where o.id = r.subscription_id);
  lower_bound timestamptz;
  upper_bound timestamptz;
  types text[] := array(
    select t.type from {schema}.route t
    where t.subscription_id = r.subscription_id
      and (r.type_pattern is null or t.type ~ r.type_pattern));
begin
  -- The period of the days that this chunk touches. If there is no such day, `having` leaves no
  -- row.
  select greatest(r.since, min(d.starts)), least(r.until, max(d.ends)) into lower_bound, upper_bound
  from jsonb_to_recordset(r.days) d(starts timestamptz, ends timestamptz, first bigint, last bigint)
  where d.last > r.after_seq and d.first <= batch_end
  having count(*) > 0;
  if not found then
    return;
  end if;

  return query
    select m.*
    from (
      select e.seq, e.occurred_at, e.tenant, e.key, e.verdict as failure
      -- The settings above force a merge join of two index ranges, whatever the statistics say.
      from {schema}.past_events(
        r.after_seq, batch_end, lower_bound, upper_bound, types, s.tenant, s.filter) e
      where (r.key is null or e.key = r.key)
        and (r.tenant is null or e.tenant = r.tenant)
        -- The replay covers the events that were fanned out before it started.
        and e.routing_version < r.routing_version
        -- With `missed_only`, leaves out an event for which the subscription has already got a job,
        -- either from its fan-out or from a replay. The subquery is null if no replay has made one
        -- that still counts.
        and (not r.missed_only
          or s.id <> all(e.subscription_ids) and (
            select true from {schema}.replay_job j
            where j.event_seq = e.seq and not j.is_cancelled
              and s.id = (select o.subscription_id from {schema}.replay o where o.id = j.replay_id)
            limit 1) is null)
      order by e.seq
      offset 0) m
    where m.failure is distinct from 'no'
    order by m.seq limit most;
end
$$;

-- Counts one chunk and returns the updated replay, without storing it. Dry runs use this too.
create or replace function {schema}.replay_count(r {schema}.replay) returns {schema}.replay
  language plpgsql as $$
declare
  batch_end bigint;
begin
  r.days := coalesce(r.days, {schema}.replay_days(r));
  batch_end := {schema}.replay_batch_end(r);

  select r.events + count(*), least(r.min_seq, min(e.seq)), greatest(r.max_seq, max(e.seq)),
    least(r.oldest_at, min(e.occurred_at)), greatest(r.newest_at, max(e.occurred_at)), batch_end
  into r.events, r.min_seq, r.max_seq, r.oldest_at, r.newest_at, r.after_seq
  from {schema}.replay_events(r, batch_end, null) e;

  -- After the last chunk, sending starts again from the first event that was counted.
  if r.after_seq >= r.last_seq then
    r.phase := 'sending';
    r.after_seq := coalesce(r.min_seq - 1, 0);
    r.last_seq := coalesce(r.max_seq, 0);
  end if;

  return r;
end
$$;

-- Creates up to `most` jobs and returns the updated replay. The caller shares the routing lock.
--
-- The jobs of a backfill come before all live jobs of the subscription. Those of other replays have
-- the lowest priority, 4. In an ordered lane, the event's seq alone decides the order.
create or replace function {schema}.replay_send(r {schema}.replay, most bigint, at timestamptz)
  returns {schema}.replay language plpgsql as $$
declare
  s {schema}.subscription := (select o from {schema}.subscription o where o.id = r.subscription_id);
  batch_end bigint := {schema}.replay_batch_end(r);
  job_priority smallint := case when r.is_backfill then s.priority else 4 end;
  -- A backfill's jobs are due a second before the backfill began, so that they precede all live
  -- jobs. A fan-out may have begun just before the subscription was created, and waited for it.
  job_due_at timestamptz := case
    when r.is_backfill then r.created_at - interval '1 second'
    else at
  end;
  created bigint;
  stuck bigint;
begin
  with wanted as materialized (
    select e.*, nextval('{schema_in_literal}.job_id_seq') as job_id,
      {schema}.lane_of(s.id, s.lane_by, e.tenant, e.key, s.batch_max is not null) as lane_id
    from {schema}.replay_events(r, batch_end, most) e
  ),

  {add_jobs(
    source => wanted w where w.failure is null,
    id => w.job_id,
    subscription_id => s.id,
    origin => 'replay',
    priority => job_priority,
    tenant => w.tenant,
    created_at => at,
    due_at => job_due_at,
    event_seq => w.seq,
    event_occurred_at => w.occurred_at,
    lane_id => w.lane_id,
    place => case when s.lane_on_failure is not null then w.seq end)},

  -- The events on which the filter has raised an error.
  unjudged as (
    select w.job_id, s.id as subscription_id, job_priority as priority, s.lane_on_failure,
      w.seq, w.occurred_at, w.tenant, w.key, w.failure as error
    from wanted w where w.failure is not null
  ),

  {store_filter_errors(jobs => unjudged, origin => 'replay', at => at)},

  recorded as (
    insert into {schema}.replay_job (event_seq, replay_id, job_id)
      select w.seq, r.id, w.job_id from wanted w
  )

  select count(*),
    -- A chunk that `most` has cut short continues after its last event.
    case when count(*) = most then max(w.seq) else batch_end end,
    -- The new jobs in stuck lanes, counted as in `replay_recount`.
    (select coalesce(sum(l.jobs - 1), 0)
     from (
       select n.lane_id, count(*) as jobs from wanted n where n.failure is null
       group by 1 offset 0) l
     where l.jobs > 1 and l.lane_id is not null and not r.is_backfill
       and {schema}.is_stuck(l.lane_id, at))
  into created, r.after_seq, stuck
  from wanted w;

  r.stuck := r.stuck + stuck;
  r.jobs := r.jobs + created;
  r.backlog := r.backlog + case when r.is_backfill then 0 else created end;

  -- The next chunk is due as the rate allows, or at once without a rate. A late replay may catch up
  -- by a tenth of a second at most.
  r.due_at := coalesce(
    greatest(r.due_at, at - interval '100 milliseconds') + interval '1 second' * created / r.rate,
    at);
  return r;
end
$$;

-- Returns the ids of a replay's unfinished jobs. It finds them by their priority of 4, so it does
-- not work for a backfill, whose jobs have the priority of their subscription.
create or replace function {schema}.replay_backlog(r {schema}.replay) returns setof bigint
  language sql stable set enable_seqscan = off set jit = off set enable_bitmapscan = off as $$
  select j.id from {schema}.job j
  where j.subscription_id = r.subscription_id and j.priority = 4 and j.origin = 'replay'
    -- `+ 0` rules out the index on replay_id, which looks selective for a new replay.
    and j.id = (select m.job_id from {schema}.replay_job m
      where m.event_seq = j.event_seq and m.replay_id + 0 = r.id)
$$;

-- Counts a replay's unfinished jobs anew, and returns the updated replay. In a stuck lane (see
-- `is_stuck`), all jobs but one count as `stuck`. So one failing key cannot fill the backlog, while
-- an outage that hits every key still does.
create or replace function {schema}.replay_recount(r {schema}.replay, at timestamptz)
  returns {schema}.replay language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
  if (select s.lane_by is null from {schema}.subscription s where s.id = r.subscription_id) then
    select count(*), 0 into r.backlog, r.stuck from {schema}.replay_backlog(r);
    return r;
  end if;

  select coalesce(sum(l.jobs), 0),
    coalesce(sum(l.jobs - 1) filter (where l.jobs > 1 and {schema}.is_stuck(l.lane_id, at)), 0)
  into r.backlog, r.stuck
  from (
    select (select j.lane_id from {schema}.job j where j.id = b.id) as lane_id, count(*) as jobs
    from {schema}.replay_backlog(r) b(id)
    group by 1) l;
  return r;
end
$$;

-- Does a replay's next chunk of work, if there is room for it, and returns the updated replay.
create or replace function {schema}.replay_step(r {schema}.replay, at timestamptz)
  returns {schema}.replay language plpgsql as $$
declare
  s {schema}.subscription := (select o from {schema}.subscription o where o.id = r.subscription_id);
  -- A chunk has the jobs that `rate` allows in a tenth of a second, and at most 1,000. Without a
  -- rate it has 1,000.
  most bigint := least(1000, (r.rate + 9) / 10);
  rests_until timestamptz;
begin
  if r.phase = 'counting' then
    r.measured_since := at;
    r.due_at := at;
    return {schema}.replay_count(r);
  end if;

  -- `r.backlog` falls only when the jobs are counted anew. A backlog of over 1,000 is counted only
  -- when the result matters: at the end, or near the limit. Without stuck jobs, *near* means that a
  -- full chunk would exceed the limit. With stuck jobs, it means that the others use more than 90%
  -- of the limit.
  if r.backlog > 0 and (
    r.backlog <= 1000
    or r.phase = 'finishing'
    or case r.stuck
      when 0 then r.backlog + most > r.backlog_max
      else r.backlog - r.stuck > r.backlog_max * 0.9
    end)
  then
    r := {schema}.replay_recount(r, at);
    -- Nothing limits the number of stuck jobs, so the replay rests after a count, in proportion to
    -- that number.
    rests_until := at + r.stuck * interval '10 microseconds';
  end if;

  -- Sends a chunk if events are left and a tenth of the backlog's limit is free.
  if r.after_seq < r.last_seq and r.backlog - r.stuck <= r.backlog_max * 0.9 then
    r := {schema}.replay_send(r, least(most, r.backlog_max - r.backlog + r.stuck), at);
  else
    -- The longer nothing has changed, and the more a count costs, the rarer the checks.
    r.due_at := at + least(
      interval '1 second',
      interval '20 milliseconds' + (at - r.advanced_at) / 2
        + r.backlog * interval '10 microseconds');
  end if;

  r.due_at := greatest(r.due_at, rests_until);
  if r.after_seq < r.last_seq then
    return r;
  end if;

  -- All jobs exist, but an ordered backfill must also wait for the fan-out of earlier events.
  -- Before the subscription existed, relays could fan out a key's events in any order. So an event
  -- may still be owed although a later one is part of the backfill. That event gets its job from
  -- its fan-out, and must have it before any job starts. The same goes for a failed fan-out that
  -- has a time for its retry.
  if r.is_backfill and s.lane_on_failure is not null and (
    (select min(o.seq) from {schema}.owed o) < r.last_seq
    or exists (
      select from {schema}.fanout_failure f where f.seq < r.last_seq and f.retry_at < 'infinity'))
  then
    return r;
  end if;

  r.phase := case r.backlog when 0 then 'completed' else 'finishing' end;
  return r;
end
$$;

-- Advances the replay that has been due longest by one chunk. Returns the microseconds until the
-- next call is useful, or null if no replay is running, and whether workers have new jobs.
--
-- A failed chunk is noted on its replay and retried later, so that it delays no other replay. The
-- engine sets `yields` while live events are being fanned out. A replay then rests after each chunk
-- for three times as long as the chunk took. `shift_us` is the offset by which tests move the
-- clock.
create or replace function {schema}.advance_replay(
  shift_us bigint, yields boolean, out wait_us bigint, out has_jobs boolean)
  language plpgsql set lock_timeout = '50ms' as $$
declare
  at timestamptz := now() + shift_us * interval '1 microsecond';
  stored {schema}.replay;
  r {schema}.replay;
begin
  has_jobs := false;

  select o.* into stored from {schema}.replay o
  where o.finished_at is null and o.paused_at is null and o.due_at <= at
  order by o.due_at limit 1 for no key update skip locked;

  -- No replay is due, or the due ones are locked. The caller waits for the next, at least 20 ms.
  if stored.id is null then
    select greatest(0.02, extract(epoch from o.due_at - at)) * 1000000 into wait_us
    from {schema}.replay o
    where o.finished_at is null and o.paused_at is null order by o.due_at limit 1;
    return;
  end if;

  -- The advisory lock lets only one chunk run at a time, which limits the load of all replays
  -- together. Sharing the routing lock, which retention takes exclusively, keeps retention from
  -- deleting an event while its job is created. If either lock is busy, the caller waits 20 ms.
  if not pg_try_advisory_xact_lock(hashtextextended({schema_literal} || ' replay', 11))
    or not {schema}.share_routing((select version from {schema}.routing))
  then
    wait_us := 20000;
    return;
  end if;

  -- The commit need not wait for the disk. A crash undoes the jobs and the position together, and
  -- the commit of a claim of these jobs makes them durable.
  perform set_config('synchronous_commit', 'off', true);
  wait_us := 0;
  r := stored;

  begin
    if exists (select from {schema}.subscription s
        where s.id = r.subscription_id and s.deleted_at is null) then
      r := {schema}.replay_step(r, at);
    else
      r.phase := 'cancelled';
    end if;

    -- A completed backfill resumes its subscription, unless an operator has paused that meanwhile.
    if r.is_backfill and r.phase = 'completed' and not r.keeps_paused then
      update {schema}.subscription s set paused_at = null where s.id = r.subscription_id;
    end if;

    update {schema}.replay o
    set phase = r.phase, after_seq = r.after_seq, last_seq = r.last_seq, events = r.events,
      min_seq = r.min_seq, max_seq = r.max_seq, oldest_at = r.oldest_at, newest_at = r.newest_at,
      jobs = r.jobs, backlog = r.backlog, stuck = r.stuck, measured_since = r.measured_since,
      days = coalesce(o.days, r.days),
      -- `at` is when the chunk began, so four times its duration leaves a rest of three times.
      due_at = greatest(r.due_at,
        case when yields then at + least(4 * (clock_timestamp() - now()), '10 seconds') end),
      advanced_at = case
        when (r.phase, r.after_seq, r.backlog) = (stored.phase, stored.after_seq, stored.backlog)
          then o.advanced_at
        else at
      end,
      finished_at = case when r.phase in ('completed', 'cancelled') then at end,
      last_error = null
    where o.id = r.id;

    -- The subscription of a backfill is paused, so its jobs can start only once it has completed.
    has_jobs := case when r.is_backfill then r.phase = 'completed' else r.jobs > stored.jobs end;
  exception
    when lock_not_available then
      update {schema}.replay o
      set due_at = at + interval '100 milliseconds'
      where o.id = stored.id;
    when others then
      update {schema}.replay o
      set due_at = at + interval '5 seconds', last_error = left(sqlerrm, 1000)
      where o.id = stored.id;
  end;
end
$$;

-- Returns whether a replay may still have to create jobs for events of a period, which retention
-- must then keep. A replay that is counting does not know the times of its events yet, so its whole
-- period counts.
create or replace function {schema}.replay_needs(lower_bound timestamptz, upper_bound timestamptz)
  returns boolean language sql stable as $$
  select exists (
    select from {schema}.replay r
    join {schema}.subscription s on s.id = r.subscription_id and s.deleted_at is null
    where r.phase in ('counting', 'sending')
      and case r.phase
        when 'counting' then coalesce(r.since, '-infinity') < upper_bound
          and least(r.until, r.created_at + interval '1 minute') > lower_bound
        else r.oldest_at < upper_bound and r.newest_at >= lower_bound
      end)
$$;

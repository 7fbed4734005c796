-- Who may run the jobs of a *stream*, which is a subscription that sends to a sink in the order of
-- each key, with several events of a key under way at once. One session, its *owner*, runs all of
-- its jobs, and keeps that order in memory. `src/engine/consume/stream.rs` explains that side.
--
-- A row of `stream` names the owner. Engines bid for it with a `rank`, which says how well they
-- suit: for example, one that cannot reach the broker has the lowest. An engine with a higher rank
-- than the owner's may take the stream at any time. Any engine may take it once the owner's session
-- has ended, or the owner has released the stream by setting its rank to null.
--
-- A new owner starts nothing until the stream is *cleared*: the owner has seen that no job is
-- running. So it waits for its predecessor's last outcomes, or for the rescue. A clearance is valid
-- only on the server in `cleared_on`. A failover may lose the latest commits, and jobs that had
-- ended would then be running again.
--
-- Whoever starts a job takes the lock of `lock_claims` first, and then reads the row of `stream`.
--
-- A stream's keys share one lane, as `key_lanes.sql` explains. The running rows of that lane are
-- not listed in `lane.running`, so that a round without failures writes no row of `lane`.

-- Returns whether a job of a subscription is running. It reads all leases, so it is not for claims.
-- `is true` makes the planner find each lease's jobs by id, and not by their subscription.
create or replace function {schema}.has_running_jobs(subscription integer) returns boolean
  language plpgsql set plan_cache_mode = force_generic_plan as $$
begin
  return exists (
    select from {schema}.lease l
    cross join lateral (
      select from {schema}.job j
      where j.id = any(l.job_ids) and j.lease_token = l.token
        and (j.subscription_id = subscription) is true
      limit 1) j
    where l.lane_ids is not null);
end
$$;

-- Makes a session the owner of a stream if it may be, and stores its rank. Clears the stream if
-- that is possible. Returns the stream's row as it is afterwards.
create or replace function {schema}.bid_for_stream(
  session uuid, subscription integer, offered_rank smallint) returns {schema}.stream
  language plpgsql as $$
declare
  latest {schema}.stream;
begin
  insert into {schema}.stream as s (subscription_id, session_id, rank)
  select subscription, session, offered_rank
  where exists (select from {schema}.session o where o.id = session and o.ended_at is null)
    -- Leaves out the bids that would change nothing: the owner, whoever it is, already has the
    -- offered rank, or another session owns the stream with a higher one. If such a bid reached
    -- `on conflict`, it would lock the row, and a row lock is a write.
    and not exists (
      select from {schema}.stream s
      where s.subscription_id = subscription
        and {has_owner(stream => s)}
        and (s.rank = offered_rank or s.rank > offered_rank and s.session_id <> session))
  -- The owner changes its rank and keeps its clearance, or a new owner takes over without one.
  on conflict (subscription_id) do update
  set session_id = session, rank = offered_rank,
    cleared_on = case when s.session_id = session then s.cleared_on end
  where s.session_id = session or s.rank < offered_rank or not {has_owner(stream => s)};

  select * into latest from {schema}.stream s where s.subscription_id = subscription;
  if latest.session_id = session and not {is_clear(stream => latest)} then
    -- The lock shows that no claim of an earlier owner is still under way.
    if {schema}.lock_claims(subscription) then
      update {schema}.stream s set cleared_on = {this_server}
      where s.subscription_id = subscription and s.session_id = session
        and not {schema}.has_running_jobs(subscription)
      returning s.cleared_on into latest.cleared_on;
    end if;
  end if;

  return latest;
end
$$;

-- Returns whether an ordinary claim must leave a subscription's jobs alone, because it is a stream
-- that has an owner, or whose former owner still has running jobs. If the owner has gone and left
-- nothing running, deletes the row of `stream` and returns false. The caller holds `lock_claims`.
create or replace function {schema}.is_left_to_owner(subscription integer) returns boolean
  language plpgsql as $$
begin
  if not exists (select from {schema}.stream s where s.subscription_id = subscription) then
    return false;
  end if;

  -- The `case` reads the leases only if the owner has gone.
  delete from {schema}.stream s
  where s.subscription_id = subscription
    and case
      when {has_owner(stream => s)} then false
      else not {schema}.has_running_jobs(subscription)
    end;
  return not found;
end
$$;

-- Returns whether a session may start jobs of a stream: it is the owner, the stream is cleared, and
-- the subscription may run. The caller holds `lock_claims`.
--
-- `last_token` is the latest lease that the session has received. If there is a later lease, its
-- response was lost, and new jobs would overtake those in it.
create or replace function {schema}.may_lease_stream(
  session uuid, subscription integer, last_token bigint) returns boolean
  language plpgsql set plan_cache_mode = force_generic_plan as $$
begin
  return exists (
    select from {schema}.stream t
    where t.subscription_id = subscription and t.session_id = session
      and {is_clear(stream => t)} and {has_owner(stream => t)}
      and (
        select {is_stream(subscription => s)} and s.lanes_change_up_to is null
          and s.paused_at is null and s.deleted_at is null
          and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
        from {schema}.subscription s where s.id = subscription)
      and not exists (
        {stream_leases(session => session, subscription => subscription, after => last_token)}));
end
$$;

-- Leases the new jobs of a fan-out to the owner of their stream, unless an earlier job of one of
-- their keys may be waiting. Returns the lease, or null. The owner wants no jobs of the keys whose
-- lanes are in `keys_away`.
create or replace function {schema}.lease_to_owner(
  session uuid, subscription integer, last_token bigint, keys_away bigint[],
  ids bigint[], key_lanes bigint[], at timestamptz) returns bigint
  language plpgsql set plan_cache_mode = force_generic_plan as $$
#variable_conflict use_variable
declare
  lane constant bigint := {schema}.shared_lane(subscription);
  token bigint;
begin
  if not {schema}.lock_claims(subscription) or keys_away && key_lanes then
    return null;
  end if;

  -- No lease if an earlier job may be pending, in the shared lane or in one of these keys' lanes.
  -- Running jobs do not count (`counts_running` is false), because the owner has them.
  if not {schema}.may_lease_stream(session, subscription, last_token)
      or {schema}.first_pending_place(lane) is not null
      or {schema}.keys_apart(subscription, key_lanes, false, at) <> '{}' then
    return null;
  end if;

  insert into {schema}.lease as l (session_id, job_ids, claimed_at, lane_ids)
    values (session, ids, now(), array[lane])
    returning l.token into token;
  perform {durable_commit};

  -- Tokens come from the server's clock, so they can fall if the clock is set back. The owner would
  -- not find such a lease, because it looks only above `last_token`.
  if token <= last_token then
    delete from {schema}.lease l where l.token = token;
    return null;
  end if;
  return token;
end
$$;

-- Returns the events of the leases that an owner has not received yet, each once. `last_tokens` has
-- the latest received lease for each of `subscriptions`.
create or replace function {schema}.stream_events(
  session uuid, subscriptions integer[], last_tokens bigint[]) returns setof {schema}.event
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  seqs bigint[];
  times timestamptz[];
  first_at timestamptz;
  last_at timestamptz;
begin
  select array_agg(m.seq), array_agg(m.at), min(m.at), max(m.at) into seqs, times, first_at, last_at
  from (
    select distinct on (1) unnest(coalesce((j.batch).seqs, array[j.event_seq])) as seq,
      unnest(coalesce((j.batch).times, array[j.event_occurred_at])) as at
    from ({stream_rows(session => session, subscriptions => subscriptions, after => last_tokens)}) j
    order by 1) m;

  if seqs is not null then
    return query
      {events_in(seqs => seqs, times => times, first_at => first_at, last_at => last_at)};
  end if;
end
$$;

-- Wakes the shared lane of a job that is pending again. A settle or a rescue would not find the job
-- in `lane.running` if it ran in a stream. This is a trigger on `job`, so that it also applies to
-- the rescue of an older engine.
create or replace function {schema}.call_shared_lane() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  {wake_lanes(jobs => (select new.subscription_id, new.lane_id), due_at => now())};
  return null;
end
$$;

-- The claim of a batched subscription with order, which `queries/core/lane/claim_batches.sql`
-- calls. Its jobs wait in one *shared lane*, except those of keys that are set apart in lanes of
-- their own. `key_lanes.sql` has the rules, and `key_choice.sql` decides what starts in each lane.
--
-- A lane's *turn*, `turn_at`, is the time from which a claim may serve it. That is its
-- `next_due_at`, or later if `served_at`, a hold or a rate says so. A lane without a `next_due_at`,
-- or one that `is_full`, has no turn.

-- Tries to take the lock under which this transaction may start jobs of a subscription, and returns
-- whether it has it. Claims take turns, because the lock of one lane would not keep a key from
-- starting in its other lane.
create or replace function {schema}.lock_claims(subscription integer) returns boolean
  language sql as $$
  select pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.claims', subscription))
$$;

-- Claims up to `most` jobs in the lanes whose turn has come between `since` and `at`, and up to
-- `surplus` more if that keeps a batch whole. With `takes_runs`, it may take a series: several
-- consecutive jobs of one key. Returns the jobs' lease, or null, and when the next claim may find
-- more.
--
-- The owner of a stream passes `last_token`, the latest lease that it has received, and
-- `keys_away`, the lanes of the keys of which it wants no jobs now. Both are null for any other
-- claim.
create or replace function {schema}.claim_by_key(
  session uuid, subscription integer, most integer, surplus integer, takes_runs boolean,
  is_sink boolean, since timestamptz, at timestamptz,
  last_token bigint default null, keys_away bigint[] default null,
  out lease_token bigint, out next_turn_at timestamptz)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
#variable_conflict use_variable
declare
  turns no scroll cursor for
    select l.id, l.running, num_nonnulls(l.running_max, l.rate_jobs, l.held) = 0 as has_no_settings
    from {schema}.lane l
    where l.subscription_id = subscription and l.turn_at between since and at
    order by l.turn_at
    limit most
    for no key update skip locked;
  shared_lane constant bigint := {schema}.shared_lane(subscription);
  is_owner constant boolean := last_token is not null;

  -- A job in a key's lane must wait for the running and the earlier jobs in the shared lane. So
  -- these are read once, when the first such lane has its turn: the keys that run in the shared
  -- lane, since when each runs, and the place of its first pending row.
  has_read_shared boolean := false;
  shared_keys bigint[];
  shared_starts timestamptz[];
  shared_place bigint;

  -- For the lane that has its turn.
  busy_since timestamptz;
  must_wait boolean;
  chosen record;
  due_at timestamptz;
  served_at timestamptz;
  -- How many lanes have had a due job that could not start.
  kept_back integer := 0;
  room integer;

  -- The rows and jobs to start, and their lanes.
  row_ids bigint[] := '{}';
  job_ids bigint[] := '{}';
  lane_ids bigint[] := '{}';

  empty_lanes bigint[] := '{}';
  -- The lanes that keep their turn while jobs run there. Any other `is_full` with one running job.
  open_lanes bigint[] := array[shared_lane];

  -- The next state of each lane that had its turn and is not empty. An array cannot have arrays of
  -- different lengths, so the jobs to add to each lane's `running` are all in `listed_ids`, and
  -- `slice_ends` divides them. With `{0,2,2,5}`, the first lane gets the jobs 1 and 2, the second
  -- none, and the third the jobs 3 to 5.
  listed_ids bigint[] := '{}';
  served_lanes bigint[] := '{}';
  due_ats timestamptz[] := '{}';
  served_ats timestamptz[] := '{}';
  slice_ends integer[] := '{0}';
begin
  -- Comes back soon if another claim is under way. Comes back later if this is an owner that may
  -- not start jobs now, or if it is no owner and the jobs are left to one; see `streams.sql`.
  if not {schema}.lock_claims(subscription) then
    next_turn_at := at + interval '5 milliseconds';
    return;
  elsif (case
    when is_owner then not {schema}.may_lease_stream(session, subscription, last_token)
    else {schema}.is_left_to_owner(subscription)
  end) then
    next_turn_at := at + interval '1 second';
    return;
  end if;

  -- Chooses the jobs, lane by lane.
  for lane in turns loop
    room := most - cardinality(job_ids);
    served_at := at;

    if lane.id = shared_lane then
      -- `lane.running` may list at most 10,000 jobs, and a claim adds at most 2,000. So above 8,000
      -- nothing is chosen, and the lane is tried again later.
      if cardinality(lane.running) <= 8000 then
        select * into chosen from {schema}.choose_by_key(
          subscription, lane.running, room, surplus, takes_runs, keys_away, at);
      else
        select '{}'::bigint[] as row_ids, '{}'::bigint[] as job_ids, false as has_more,
          true as has_rest into chosen;
      end if;

      -- The lane is due again at once if more can be done. If its jobs only wait for busy keys, a
      -- settle gives it a turn, or else it gets one in 100 ms, to see whether those keys are slow.
      -- If it has no jobs left, `due_at` is null.
      due_at := case
        when chosen.has_more then at
        when chosen.has_rest then at + interval '100 milliseconds'
      end;
    else
      if not has_read_shared then
        select array_agg(k.key_lane), array_agg(k.started_at) into shared_keys, shared_starts
        from {schema}.running_keys_of(
          (select l.running from {schema}.lane l where l.id = shared_lane)) k;
        shared_place := {schema}.first_pending_place(shared_lane);
        has_read_shared := true;
      end if;

      -- A key waits while it has a running job in its own or in the shared lane. In an owner's
      -- claim, it waits only if `keys_away` lists it.
      busy_since := shared_starts[array_position(shared_keys, lane.id)];
      must_wait := case
        when is_owner then lane.id = any(keys_away)
        else busy_since is not null or lane.running <> '{}'
      end;

      -- A key that must wait takes no job, but the call still tells when its next one is due.
      select * into chosen from {schema}.first_jobs(
        lane.id, shared_place, case when must_wait then 0 else room end, surplus, takes_runs,
        is_sink, is_owner, at);
      due_at := chosen.next_due_at;

      -- The lane stays open for an owner, which then gets the next jobs of a long series while it
      -- is still sending these.
      if is_owner and chosen.job_ids <> '{}' and not chosen.has_failed then
        open_lanes := open_lanes || lane.id;
      end if;

      -- A lane whose due job cannot start gets its next turn later: the longer its key has been
      -- running, and the more such lanes there are, the later.
      if chosen.job_ids = '{}' and due_at <= at then
        kept_back := kept_back + 1;
        served_at := at + least(interval '1 second',
          greatest(kept_back * interval '10 milliseconds', (at - busy_since) / 4));
      end if;
    end if;

    if chosen.job_ids <> '{}' then
      row_ids := row_ids || chosen.row_ids;
      job_ids := job_ids || chosen.job_ids;
      lane_ids := lane_ids || lane.id;
    end if;

    -- A stream's shared lane does not list its running jobs; see `streams.sql`.
    if is_owner and lane.id = shared_lane then
      chosen.job_ids := '{}';
    end if;

    -- A lane is empty if it has no waiting job, lists no running one, and has no limit or hold.
    if due_at is null and lane.running = '{}' and chosen.job_ids = '{}'
        and lane.has_no_settings then
      empty_lanes := empty_lanes || lane.id;
    else
      listed_ids := listed_ids || chosen.job_ids;
      served_lanes := served_lanes || lane.id;
      due_ats := array_append(due_ats, due_at);
      served_ats := served_ats || served_at;
      slice_ends := slice_ends || cardinality(listed_ids);
    end if;

    exit when cardinality(job_ids) >= most;
  end loop;

  -- Deleting an empty lane is safe. Whoever adds a job also wakes its lane, which creates it again.
  if empty_lanes <> '{}' then
    delete from {schema}.lane l where l.id = any(empty_lanes);
  end if;

  -- Stores the next state of the other lanes. `in_order` only turns on a check that `running` has
  -- at most 16 jobs, which a series may exceed.
  if served_lanes <> '{}' then
    update {schema}.lane l
    set version = l.version + 1, in_order = false,
      (running, is_full, next_due_at, served_at) = (
        select listed.running, l.id <> all(open_lanes) and listed.running <> '{}',
          due_ats[nth], served_ats[nth]
        from array_position(served_lanes, l.id) nth,
          lateral (
            select l.running || listed_ids[slice_ends[nth] + 1 : slice_ends[nth + 1]] as running
          ) listed)
    where l.id = any(served_lanes);
  end if;

  -- Leases the jobs, and starts them.
  if job_ids <> '{}' then
    -- Leases expire by the real clock, not by `at`. Each lease of a stream lists the shared lane,
    -- by which `may_lease_stream` finds it.
    insert into {schema}.lease as l (session_id, job_ids, claimed_at, lane_ids)
    values (
      session, job_ids, now(),
      case when is_owner then array_remove(lane_ids, shared_lane) || shared_lane else lane_ids end)
    returning l.token into lease_token;
    perform {durable_commit};

    -- The `lease_token` on the right is the variable, as `#variable_conflict` above decides.
    perform {schema}.keep_batches_whole(true);
    update {schema}.job j
    set state = 'running', lease_token = lease_token, started_at = greatest(at, j.due_at),
      -- Caps `attempt`, because an integer overflow in one job would fail the whole claim.
      attempt = least(j.attempt, 2147483646) + 1
    where j.id = any(row_ids);
  end if;

  -- The floor rises in steps of at least 4,096 places. Each step replaces its rows in
  -- `scan_position`, and an old snapshot keeps the replaced ones from being vacuumed.
  if shared_lane = any(lane_ids) then
    perform {schema}.raise_lane_floor(shared_lane, 4096);
  end if;

  -- A turn that is still due may be that of a lane which another transaction has locked. So a claim
  -- that found nothing waits at least a millisecond.
  next_turn_at := (
    select greatest(l.turn_at, case when job_ids = '{}' then at + interval '1 millisecond' end)
    from {schema}.lane l
    where l.subscription_id = subscription and l.turn_at >= since and l.turn_at < 'infinity'
    order by l.turn_at
    limit 1);
end
$$;

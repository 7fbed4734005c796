-- The claim of a batched subscription with order. `key_lanes.sql` has its terms and rules.
--
-- A *run* is several consecutive jobs of a key that one consumer has taken. Without `takes_runs`, a
-- claim takes one job of each key. With it, a claim may *follow* earlier leases of its consumer, and
-- so take keys that run there. The consumer then keeps their order.
--
-- The cursors must follow their index and stop early, also if the table was analyzed while it was
-- empty. Their functions therefore turn sorting off.

-- Returns whether this transaction may claim for a subscription. Claims take turns, because the
-- lock of one lane would not keep a key from starting in its other lane.
create or replace function {schema}.lock_claims(subscription integer) returns boolean
  language sql as $$
  select pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.claims', subscription))
$$;

-- Returns the rows that run in a shared lane, given that lane's list of their jobs.
drop function if exists {schema}.running_keys(bigint[]);
create or replace function {schema}.running_rows(running bigint[], may_follow bigint[])
  returns table (key_hashes integer[], started_at timestamptz, is_followed boolean)
  language sql stable as $$
  select {key_hashes(row => j)}, j.started_at, (j.lease_token = any(may_follow)) is true
  from {schema}.job j
  where j.id = any(running) and j.state = 'running'
$$;

-- Finds the first pending rows of a shared lane, with at least `jobs_min` jobs if it has as many.
-- `next_place` is that of the row after them, and lies above the first of their jobs.
create or replace function {schema}.first_rows(
  lane bigint, jobs_min integer, out addresses tid[], out next_place bigint)
  language plpgsql stable set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  pending no scroll cursor for
    select j.ctid as address, j.place, j.event_seq, coalesce(j.batch_size, 1) as jobs
    from {schema}.job j
    where j.lane_id = lane and j.place >= (select {schema}.lane_floor(lane)) and j.state = 'pending'
    order by j.place, j.id;
  jobs integer := 0;
  first_seq bigint;
begin
  addresses := '{}';
  for r in pending loop
    if jobs >= jobs_min and r.place > first_seq then
      next_place := r.place;
      return;
    end if;

    addresses := addresses || r.address;
    jobs := jobs + r.jobs;
    first_seq := least(first_seq, r.event_seq);
  end loop;
end
$$;

-- Chooses jobs at the head of a locked shared lane, gives them rows of their own, and sets keys
-- apart. Returns those rows and their jobs, whether the lane has more to do at once, and whether any
-- job is left in it.
drop function if exists {schema}.choose_in_shared_lane(
  integer, bigint[], integer, integer, boolean, timestamptz);
create or replace function {schema}.choose_in_shared_lane(
  subscription integer, running bigint[], most integer, surplus integer, takes_runs boolean,
  at timestamptz, may_follow bigint[] default '{}',
  out row_ids bigint[], out job_ids bigint[], out has_more boolean, out has_rest boolean)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  -- A job's fate is one of these, or the id of the own lane to which it moves.
  stays constant bigint := 0;
  starts constant bigint := -1;

  r record;
  moving_rows bigint[] := '{}';
  own_lanes bigint[] := '{}';
begin
  row_ids := '{}';
  job_ids := '{}';
  has_more := false;
  has_rest := false;

  for r in
    with head as materialized (
      select * from {schema}.first_rows({schema}.shared_lane(subscription), greatest(most, 100))
    ),

    -- A row that has changed since the snapshot has another address, and is not locked either.
    locked as materialized (
      select j.id from {schema}.job j
      where j.ctid = any((select addresses from head)::tid[])
      for no key update skip locked
    ),

    pending as materialized (
      select j.id as row_id, j.id in (select id from locked) as is_locked,
        not {is_due_by_now(row => j, at => at)} or j.last_error is not null as must_leave,
        null::timestamptz as started_at,
        unnest(coalesce((j.batch).ids, array[j.id])) as id,
        unnest(coalesce((j.batch).seqs, array[j.event_seq])) as seq,
        unnest({key_hashes(row => j)}) as key_hash
      from {schema}.job j
      where j.ctid = any((select addresses from head)::tid[])
    ),

    apart as materialized (
      {keys_apart(
        keys => (select distinct key_hash from pending), subscription => subscription, at => at)}
    ),

    -- Each job with the facts about its key. Running jobs take part, but have no row here. Those
    -- of a followed lease count as locked, and so do not make their key busy.
    judged as materialized (
      select m.row_id, m.is_locked, m.id, m.seq, m.key_hash,
        bool_or(m.is_locked is not true) over of_key as is_busy,
        bool_or(m.id is null) over of_key as is_running,
        bool_or(m.must_leave) over of_key as must_leave,
        min(m.started_at) over of_key as runs_since,
        count(m.id) over of_key as jobs,
        row_number() over of_key as nth
      from (
        select * from pending
        union all
        select null, k.is_followed, null, case when not k.is_followed then k.started_at end, null,
          null, unnest(k.key_hashes)
        from {schema}.running_rows(running, case when takes_runs then may_follow end) k) m
      window of_key as (partition by m.key_hash order by m.seq, m.id
        rows between unbounded preceding and unbounded following)
    ),

    -- A key is slow if it has run since this time. The more keys wait for running jobs, the more
    -- likely the consumer is slow as a whole, and the more it would cost to set them all apart.
    slow as materialized (
      select at - interval '100 milliseconds' - count(*) * interval '10 milliseconds' as since
      from judged j
      where j.nth = 1 and j.id is not null and j.runs_since is not null
    ),

    -- A key floods the lane if jobs wait beyond the head, and it has more here than can soon start:
    -- 16 that start singly, or a quarter of the head beside a run that is under way.
    wished as (
      select j.row_id, j.id, j.seq,
        case
          when j.is_locked and (
            j.must_leave
            or j.runs_since < (select since from slow)
            or (j.key_hash in (select key_hash from apart)) is true
            or (select next_place from head) is not null and j.jobs >= 16
              and (not takes_runs
                or (j.is_busy or j.is_running) and j.jobs * 4 >= (select count(*) from pending)))
            then {schema}.own_lane(subscription, j.key_hash)
          when j.is_busy or j.nth > 1 and not takes_runs or j.seq >= (select next_place from head)
            then stays
          else starts
        end as fate
      from judged j
      where j.id is not null
    ),

    -- The oldest jobs start, as far as there is room.
    decided as (
      select w.row_id, w.id, w.fate = starts as could_start,
        case
          when w.fate <> starts
            or row_number() over (order by w.fate <> starts, w.seq, w.id) <= (
              select least(most + surplus, greatest(most, j.batch_size))
              from {schema}.job j where j.ctid = (select addresses[1] from head))
            then w.fate
          else stays
        end as fate
      from wished w
      order by w.row_id, w.id
    )

    -- Jobs with the same label share a row afterwards. Those that are to start singly in their own
    -- lane get a row each at once.
    select d.row_id, array_agg(d.id) as ids, array_agg(d.fate) as fates, array_agg(l.label) as labels,
      min(l.label) <> max(l.label) as is_divided,
      array_agg(d.id) filter (where d.fate = starts) as started,
      max(d.fate) > stays as has_moving,
      bool_or(d.fate = stays) as has_staying,
      bool_or(d.fate = stays and d.could_start) as lacked_room,
      (select next_place from head) is not null as has_backlog
    from decided d
    cross join lateral (
      select case when d.fate > stays and not takes_runs then starts - d.id else d.fate end as label) l
    group by d.row_id
  loop
    if r.is_divided then
      perform {schema}.divide_batch(j, r.labels) from {schema}.job j where j.id = r.row_id;
    end if;

    if r.started is not null then
      row_ids := row_ids || r.started[1];
      job_ids := job_ids || r.started;
    end if;
    if r.has_moving then
      select moving_rows || array_agg(p.row_id), own_lanes || array_agg(p.fate)
        into moving_rows, own_lanes
      from (
        select min(m.id) as row_id, m.fate from unnest(r.ids, r.fates, r.labels) m(id, fate, label)
        where m.fate > stays group by m.fate, m.label) p;
    end if;

    has_more := has_more or r.lacked_room or r.has_moving or r.has_backlog and r.started is not null;
    has_rest := has_rest or r.has_staying or r.has_backlog;
  end loop;

  if moving_rows <> '{}' then
    perform {schema}.set_apart(moving_rows, own_lanes);
  end if;
end
$$;

-- Returns what the own lanes of a subscription must wait for in its shared lane: the keys that run
-- there, each with its start, and the place of the first pending row.
create or replace function {schema}.shared_lane_head(
  subscription integer, out key_hashes integer[], out started_at timestamptz[], out place bigint)
  language plpgsql stable set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  lane bigint := {schema}.shared_lane(subscription);
begin
  select array_agg(k.key_hash), array_agg(k.started_at) into key_hashes, started_at
  from (
    select unnest(r.key_hashes) as key_hash, r.started_at
    from {schema}.running_rows((select l.running from {schema}.lane l where l.id = lane), null) r) k;

  select j.place into place
  from {schema}.job j
  where j.lane_id = lane and j.place >= (select {schema}.lane_floor(lane)) and j.state = 'pending'
  order by j.place, j.id
  limit 1;
end
$$;

-- Chooses the first jobs of a key's locked own lane, all with a seq below `before_seq`, and gives
-- them rows of their own. Returns those rows and their jobs, and when the next job is due.
--
-- A job that has failed starts alone, which shows whose fault a further failure is. Only a sink
-- repeats together what a crash has interrupted, because no event crashes it. No such job follows a
-- lease: a rescue would blame it as the first of its own. `followed` has the leases that run here.
drop function if exists {schema}.choose_in_own_lane(
  bigint, bigint, integer, integer, boolean, boolean, timestamptz);
create or replace function {schema}.choose_in_own_lane(
  lane bigint, before_seq bigint, most integer, surplus integer, takes_runs boolean, is_sink boolean,
  at timestamptz, followed bigint[],
  out row_ids bigint[], out job_ids bigint[], out next_due_at timestamptz)
  language plpgsql set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  waiting no scroll cursor for
    select j.ctid as address, j.event_seq, j.due_at, j.state, j.lease_token,
      j.last_error is not null as has_failed,
      j.last_error is not null
        and not (is_sink and j.last_error like 'attempt % died with its process %') as is_alone,
      lead(j.place) over (order by j.place, j.id) as next_place
    from {schema}.job j
    where j.lane_id = lane and j.place is not null
    order by j.place, j.id;
  b {schema}.job;
  room integer := case when takes_runs then most else least(most, 1) end;
  fitting integer;
begin
  row_ids := '{}';
  job_ids := '{}';

  for r in waiting loop
    continue when r.lease_token = any(followed) and not r.is_alone;

    next_due_at := r.due_at;
    exit when room = 0 or r.state <> 'pending' or r.due_at > at or r.event_seq >= before_seq
      or r.is_alone and row_ids <> '{}' or r.has_failed and followed <> '{}';

    select * into b from {schema}.job j where j.ctid = r.address for no key update skip locked;
    exit when not found;
    if takes_runs and row_ids = '{}' then
      room := least(most + surplus, greatest(most, b.batch_size));
    end if;
    row_ids := row_ids || b.id;

    -- A batch ends before a job that another row may have to precede.
    fitting := greatest(1, least(room, coalesce(b.batch_size, 1),
      width_bucket(least(before_seq, r.next_place) - 1, (b.batch).seqs)));
    job_ids := job_ids || coalesce((b.batch).ids[1 : fitting], array[b.id]);

    if fitting < b.batch_size then
      -- Jobs that start singly all get a row now, so that no claim rewrites the rest again.
      perform {schema}.divide_batch(b, case
        when takes_runs then array_fill(1::bigint, array[fitting])
        else (b.batch).ids end);
      return;
    end if;

    next_due_at := null;
    room := case when r.is_alone then 0 else room - fitting end;
  end loop;
end
$$;

-- Claims up to `most` jobs, or `surplus` more, in the lanes whose turn has come since a time.
-- Returns their lease, and when the next claim may find more. In an own lane, the claim follows a
-- lease only if the consumer `has_room` for that beside other keys.
drop function if exists {schema}.claim_batches(
  uuid, integer, integer, integer, boolean, boolean, timestamptz, timestamptz);
drop function if exists {schema}.claim_batches(
  uuid, integer, integer, integer, boolean, boolean, timestamptz, timestamptz, bigint[]);
create or replace function {schema}.claim_batches(
  session uuid, subscription integer, most integer, surplus integer, takes_runs boolean,
  is_sink boolean, since timestamptz, at timestamptz, may_follow bigint[] default '{}',
  has_room boolean default false, out lease_token bigint, out next_turn_at timestamptz)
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
  shared record;
  has_read_shared boolean := false;
  busy_since timestamptz;
  follows boolean;
  chosen record;
  due_at timestamptz;
  served_at timestamptz;
  kept_back integer := 0;
  room integer;

  row_ids bigint[] := '{}';
  job_ids bigint[] := '{}';
  lane_ids bigint[] := '{}';
  empty_lanes bigint[] := '{}';
  -- The lanes that keep their turn while jobs run there.
  open_lanes bigint[] := array[shared_lane];

  -- For each of the other lanes that had their turn: its next state, and its slice of `job_ids`.
  served_lanes bigint[] := '{}';
  due_ats timestamptz[] := '{}';
  served_ats timestamptz[] := '{}';
  slice_ends integer[] := '{0}';
begin
  if not {schema}.lock_claims(subscription) then
    next_turn_at := at + interval '5 milliseconds';
    return;
  end if;

  for lane in turns loop
    room := most - cardinality(job_ids);
    served_at := at;

    if lane.id = shared_lane then
      -- The lane lists at most 10,000 running jobs, and a claim adds at most 2,000.
      if cardinality(lane.running) <= 8000 then
        select * into chosen from {schema}.choose_whole_rows(
          subscription, lane.running, room, surplus, takes_runs, is_sink, at, may_follow);
        if chosen.row_ids is null then
          select * into chosen from {schema}.choose_in_shared_lane(
            subscription, lane.running, room, surplus, takes_runs, at, may_follow);
        end if;
      else
        select '{}'::bigint[] as row_ids, '{}'::bigint[] as job_ids, false as has_more, true as has_rest
          into chosen;
      end if;

      -- Jobs that stay get a turn when a settle frees their keys, or when those prove slow.
      due_at := case
        when chosen.has_more then at
        when chosen.has_rest then at + interval '100 milliseconds'
      end;
    else
      if not has_read_shared then
        select * into shared from {schema}.shared_lane_head(subscription);
        has_read_shared := true;
      end if;
      busy_since := shared.started_at[array_position(shared.key_hashes, (lane.id & 2147483647)::integer)];

      follows := false;
      if takes_runs and has_room and lane.running <> '{}' then
        select bool_and(r.is_followed) is true into follows
        from {schema}.running_rows(lane.running, may_follow) r;
      end if;

      select * into chosen from {schema}.choose_in_own_lane(
        lane.id, shared.place,
        case when busy_since is null and (lane.running = '{}' or follows) then room else 0 end,
        surplus, takes_runs, is_sink, at, case when follows then may_follow else '{}' end);
      due_at := chosen.next_due_at;

      -- A sink gets the next part of a long run while it sends the first.
      if takes_runs and has_room and lane.running = '{}' and cardinality(chosen.job_ids) >= room then
        open_lanes := open_lanes || lane.id;
      end if;

      -- A lane that is kept back looks again later, the longer its key has run and the more lanes
      -- are in its position.
      if chosen.job_ids = '{}' and due_at <= at then
        kept_back := kept_back + 1;
        served_at := at + least(
          interval '1 second', greatest(kept_back * interval '10 milliseconds', (at - busy_since) / 4));
      end if;
    end if;

    if chosen.job_ids <> '{}' then
      row_ids := row_ids || chosen.row_ids;
      job_ids := job_ids || chosen.job_ids;
      lane_ids := lane_ids || lane.id;
    end if;

    if due_at is null and lane.running = '{}' and chosen.job_ids = '{}' and lane.has_no_settings then
      empty_lanes := empty_lanes || lane.id;
    else
      served_lanes := served_lanes || lane.id;
      due_ats := array_append(due_ats, due_at);
      served_ats := served_ats || served_at;
      slice_ends := slice_ends || cardinality(job_ids);
    end if;
    exit when cardinality(job_ids) >= most;
  end loop;

  -- Whoever adds a job also calls its lane, which creates the lane again.
  if empty_lanes <> '{}' then
    delete from {schema}.lane l where l.id = any(empty_lanes);
  end if;

  update {schema}.lane l
    set version = l.version + 1, in_order = false,
      (running, is_full, next_due_at, served_at) = (
        select r.running, l.id <> all(open_lanes) and r.running <> '{}', due_ats[nth], served_ats[nth]
        from array_position(served_lanes, l.id) nth,
          lateral (select l.running || job_ids[slice_ends[nth] + 1 : slice_ends[nth + 1]] as running) r)
  where l.id = any(served_lanes);

  if job_ids <> '{}' then
    -- Leases expire by the real clock, not by `at`.
    insert into {schema}.lease as l (session_id, job_ids, claimed_at, lane_ids)
      values (session, job_ids, now(), lane_ids)
      returning l.token into lease_token;

    perform {schema}.keep_batches_whole(true);
    update {schema}.job j
      set state = 'running', lease_token = lease_token, started_at = greatest(at, j.due_at),
        -- Caps `attempt`, because an integer overflow in one job would fail the whole claim.
        attempt = least(j.attempt, 2147483646) + 1
    where j.id = any(row_ids);
  end if;

  -- The floor rises in steps, because an open snapshot keeps its old rows too.
  if shared_lane = any(lane_ids) then
    perform {schema}.raise_lane_floor(shared_lane, 4096);
  end if;

  -- A turn that is still due may be that of a lane which another transaction has locked.
  next_turn_at := coalesce(next_turn_at, (
    select greatest(l.turn_at, case when job_ids = '{}' then at + interval '1 millisecond' end)
    from {schema}.lane l
    where l.subscription_id = subscription and l.turn_at >= since and l.turn_at < 'infinity'
    order by l.turn_at
    limit 1));
end
$$;

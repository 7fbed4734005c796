-- Which jobs a claim of a batched subscription with order starts in one lane. `key_lanes.sql` has
-- the terms and rules, and `key_claims.sql` the claim.
--
-- A *run* is several consecutive jobs of a key that one consumer has taken. Without `takes_runs`, a
-- claim takes one job of each key.
--
-- The cursors must follow their index and stop early, also if the table was analyzed while it was
-- empty. Their functions therefore turn sorting off.

-- Returns the key's lane and the start of each job that runs in a shared lane, given that lane's
-- list of them.
create or replace function {schema}.running_keys_of(running bigint[])
  returns table (key_lane bigint, started_at timestamptz) language sql stable as $$
  select unnest({key_lanes(row => j)}), j.started_at
  from {schema}.job j
  where j.id = any(running) and j.state = 'running'
$$;

-- Locks and reads the head of a shared lane: its first pending rows, with at least `jobs_min` jobs
-- if it has as many. With `stops_short`, it ends before a row that would exceed that number.
--
-- The first four arrays have an entry for each job. `locked_keys` are in a row that somebody else
-- has locked, which is left out, and `failed_keys` in one that has failed or must wait.
-- `next_place` is that of the row after the head, and lies above the first of its jobs.
create or replace function {schema}.lock_head(
  lane bigint, jobs_min integer, stops_short boolean, at timestamptz,
  out row_ids bigint[], out ids bigint[], out seqs bigint[], out keys bigint[],
  out locked_keys bigint[], out failed_keys bigint[], out whole_rows bigint[],
  out first_size integer, out last_seq bigint, out next_place bigint)
  language plpgsql set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  pending no scroll cursor for
    select j.ctid as address, j.id, j.place, j.event_seq, coalesce(j.batch_size, 1) as size,
      j.last_error is not null or not {is_due_by_now(row => j, at => at)} as has_failed,
      j.batch, j.key_lanes, j.subscription_id, j.event_occurred_at
    from {schema}.job j
    where j.lane_id = lane and j.place >= (select {schema}.lane_floor(lane)) and j.state = 'pending'
    order by j.place, j.id;
  jobs integer := 0;
  first_seq bigint;
  row_keys bigint[];
begin
  for r in pending loop
    if r.place > first_seq and (jobs >= jobs_min or stops_short and jobs + r.size > jobs_min) then
      next_place := r.place;
      return;
    end if;
    jobs := jobs + r.size;
    first_seq := least(first_seq, r.event_seq);
    row_keys := {key_lanes(row => r)};

    -- A row that has changed since the cursor's snapshot has another address.
    perform from {schema}.job j where j.ctid = r.address for no key update skip locked;
    if not found then
      locked_keys := locked_keys || row_keys;
      continue;
    end if;

    whole_rows := whole_rows || r.id;
    first_size := coalesce(first_size, r.size);
    row_ids := row_ids || array_fill(r.id, array[r.size]);
    ids := ids || coalesce((r.batch).ids, array[r.id]);
    seqs := seqs || coalesce((r.batch).seqs, array[r.event_seq]);
    keys := keys || row_keys;
    last_seq := greatest(last_seq, seqs[cardinality(seqs)]);
    if r.has_failed then
      failed_keys := failed_keys || row_keys;
    end if;
  end loop;
end
$$;

-- Judges the keys at the head of a shared lane from which several consumers claim. Returns those
-- that are running, those that are slow or flood the lane, and whether any key has several jobs. A
-- stream's owner judges its keys itself, in `src/engine/consume/stream/policy.rs`.
create or replace function {schema}.judge_keys(
  keys bigint[], running_keys bigint[], running_since timestamptz[], has_backlog boolean,
  takes_runs boolean, at timestamptz,
  out busy bigint[], out clogging bigint[], out has_runs boolean)
  language plpgsql stable set plan_cache_mode = force_generic_plan as $$
begin
  with counted as materialized (
    select k.key, count(*) filter (where k.since is null) as jobs, min(k.since) as runs_since
    from (
      select unnest(keys) as key, null as since
      union all
      select unnest(running_keys), unnest(running_since)) k
    group by k.key
    having count(*) > 1 and bool_or(k.since is null)
  )
  select array_agg(c.key) filter (where c.runs_since is not null),
    array_agg(c.key) filter (where
      -- The more keys wait for running jobs, the more likely the consumer is slow as a whole, and
      -- the more it would cost to set them all apart.
      c.runs_since < at - interval '100 milliseconds'
        - (select count(runs_since) from counted) * interval '10 milliseconds'
      -- A flood has more jobs here than can soon start: 16 that start singly, or a quarter of the
      -- head beside a run that is under way.
      or has_backlog and c.jobs >= 16
        and (not takes_runs or c.runs_since is not null and c.jobs * 4 >= cardinality(keys))),
    bool_or(c.jobs > 1) is true
  into busy, clogging, has_runs
  from counted c;
end
$$;

-- Chooses jobs at the head of a locked shared lane, gives them rows of their own, and sets keys
-- apart. Returns those rows and their jobs, whether the lane has more to do at once, and whether
-- any job is left in it. `keys_away` is null unless the claim is for the owner of a stream, which
-- lists the keys to set apart there.
create or replace function {schema}.choose_by_key(
  subscription integer, running bigint[], most integer, surplus integer, takes_runs boolean,
  keys_away bigint[], at timestamptz,
  out row_ids bigint[], out job_ids bigint[], out has_more boolean, out has_rest boolean)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  is_owner constant boolean := keys_away is not null;
  -- A job's fate is to start, to stay if it is null, or else to move to the lane with that id.
  starts constant bigint := {schema}.shared_lane(subscription);

  running_keys bigint[];
  running_since timestamptz[];
  head record;
  room integer;
  busy bigint[];
  leaving bigint[] := keys_away;
  has_runs boolean := false;

  r record;
  moving_rows bigint[] := '{}';
  moving_to bigint[] := '{}';
begin
  -- The running jobs come first, so that none can return to pending unseen.
  if not is_owner then
    select array_agg(k.key_lane), array_agg(k.started_at) into running_keys, running_since
    from {schema}.running_keys_of(running) k;
  end if;
  head := {schema}.lock_head(
    {schema}.shared_lane(subscription), case when is_owner then most else greatest(most, 100) end,
    is_owner, at);
  room := least(most + surplus, greatest(most, head.first_size));

  if not is_owner then
    select * into busy, leaving, has_runs from {schema}.judge_keys(
      head.keys, running_keys, running_since, head.next_place is not null, takes_runs, at);
  end if;
  busy := busy || head.locked_keys;
  leaving := leaving || head.failed_keys
    || {schema}.keys_apart(subscription, head.keys, not is_owner, at);

  has_rest := head.next_place is not null or head.locked_keys is not null;
  if head.ids is null
      or busy is null and leaving = '{}' and (takes_runs or not has_runs)
        and cardinality(head.ids) <= room and (head.next_place <= head.last_seq) is not true then
    row_ids := coalesce(head.whole_rows, '{}');
    job_ids := coalesce(head.ids, '{}');
    has_more := head.next_place is not null and job_ids <> '{}';
    return;
  end if;

  row_ids := '{}';
  job_ids := '{}';
  has_more := false;
  for r in
    with wished as (
      select j.row_id, j.id, j.seq,
        case
          when j.key in (select unnest(leaving)) then j.key
          when j.key in (select unnest(busy)) or j.seq >= head.next_place then null
          when takes_runs or j.nth = 1 then starts
        end as fate
      from (
        select j.*, row_number() over (partition by j.key order by j.seq, j.id) as nth
        from (
          select unnest(head.row_ids) as row_id, unnest(head.ids) as id, unnest(head.seqs) as seq,
            unnest(head.keys) as key) j
        where not takes_runs
        union all
        select unnest(head.row_ids), unnest(head.ids), unnest(head.seqs), unnest(head.keys), null
        where takes_runs) j
    ),

    -- The oldest jobs start, as far as there is room.
    decided as (
      select w.row_id, w.id, w.fate = starts as could_start,
        case
          when w.fate <> starts
            or count(*) filter (where w.fate = starts) over (order by w.seq, w.id) <= room
            then w.fate
        end as fate
      from wished w
      order by w.row_id, w.id
    )

    -- Jobs with the same label share a row afterwards. Those that are to start singly in their
    -- key's lane get a row each at once.
    select d.row_id, array_agg(d.id) as ids, array_agg(d.fate) as fates,
      array_agg(l.label) as labels, min(l.label) <> max(l.label) as is_divided,
      array_agg(d.id) filter (where d.fate = starts) as started,
      bool_or(d.fate <> starts) is true as has_moving,
      bool_or(d.fate is null) as has_staying,
      bool_or(d.fate is null and d.could_start) is true as lacked_room
    from decided d
    cross join lateral (
      select case when d.fate <> starts and not takes_runs then d.id else coalesce(d.fate, 0) end
        as label) l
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
      select moving_rows || array_agg(p.row_id), moving_to || array_agg(p.fate)
        into moving_rows, moving_to
      from (
        select min(m.id) as row_id, m.fate from unnest(r.ids, r.fates, r.labels) m(id, fate, label)
        where m.fate <> starts group by m.fate, m.label) p;
    end if;

    has_more := has_more or r.lacked_room or r.has_moving
      or head.next_place is not null and r.started is not null;
    has_rest := has_rest or r.has_staying;
  end loop;

  if moving_rows <> '{}' then
    perform {schema}.set_apart(moving_rows, moving_to);
  end if;
end
$$;

-- Takes the first jobs of a key's locked lane, all with a seq below `before_seq`, and gives them
-- rows of their own. Returns those rows and their jobs, and when the next job is due. The owner of
-- a stream may go on behind the jobs that it is running.
--
-- A job that has failed starts alone, which shows whose fault a further failure is. Only a sink
-- repeats together what a crash has interrupted, because no event crashes it. Neither starts behind
-- a running job: a rescue would blame it as the first of its lease.
create or replace function {schema}.first_jobs(
  lane bigint, before_seq bigint, most integer, surplus integer, takes_runs boolean,
  is_sink boolean, is_owner boolean, at timestamptz,
  out row_ids bigint[], out job_ids bigint[], out next_due_at timestamptz, out has_failed boolean)
  language plpgsql set plan_cache_mode = force_generic_plan set enable_sort = off as $$
declare
  waiting no scroll cursor for
    select j.ctid as address, j.event_seq, j.due_at, j.state,
      j.last_error is not null as has_failed,
      j.last_error is not null and (not is_sink or j.attempt > 0 or j.unreached_since is not null)
        as is_alone,
      lead(j.place) over (order by j.place, j.id) as next_place
    from {schema}.job j
    where j.lane_id = lane and j.place is not null
    order by j.place, j.id;
  b {schema}.job;
  room integer := case when takes_runs then most else least(most, 1) end;
  is_behind_running boolean := false;
  fitting integer;
begin
  row_ids := '{}';
  job_ids := '{}';
  has_failed := false;

  for r in waiting loop
    if is_owner and r.state = 'running' and not r.has_failed then
      is_behind_running := true;
      continue;
    end if;

    next_due_at := r.due_at;
    exit when room = 0 or r.state <> 'pending' or r.due_at > at or r.event_seq >= before_seq
      or r.is_alone and row_ids <> '{}' or r.has_failed and is_behind_running;

    select * into b from {schema}.job j where j.ctid = r.address for no key update skip locked;
    exit when not found;
    if takes_runs and row_ids = '{}' then
      room := least(most + surplus, greatest(most, b.batch_size));
    end if;
    row_ids := row_ids || b.id;
    has_failed := has_failed or r.has_failed;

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

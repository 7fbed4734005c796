-- Which jobs a claim of a batched subscription with order starts in one lane. `key_lanes.sql` has
-- the terms and rules, and `key_claims.sql` the claim.
--
-- A *series* is several consecutive jobs of a key that one consumer takes together. The parameter
-- `takes_runs` says whether a claim may take series. Otherwise it takes one job of each key.
--
-- In arrays of keys, each key is given as the id of its lane. A claim wants up to `most` jobs, and
-- accepts up to `surplus` more to avoid dividing the lane's first row. So with `most` 100 and
-- `surplus` 50, a first row of 120 jobs can start whole. `at` is the claim's time.
--
-- The cursors must scan their index and stop early, also if the table was analyzed while it was
-- empty. Their functions therefore turn sorting off.

-- Returns the key and the start of each job that runs in a shared lane, given `lane.running`.
create or replace function {schema}.running_keys_of(running bigint[])
  returns table (key_lane bigint, started_at timestamptz) language sql stable as $$
  select unnest({key_lanes(row => j)}), j.started_at
  from {schema}.job j
  where j.id = any(running) and j.state = 'running'
$$;

-- Locks and reads the *head* of a shared lane: its first pending rows, with at least `jobs_min`
-- jobs if it has as many. With `stops_short`, the head ends before a row that would exceed that
-- number. A row that somebody else has locked is left out. Returns:
--
--   row_ids, ids, seqs, keys  for each job: its row, its id, its event and its key
--   locked_keys               the keys in the rows that are left out
--   failed_keys               the keys in the rows that have failed or are not due
--   whole_rows                each row once
--   first_size                the number of jobs in the first row
--   last_seq                  the highest of `seqs`
--   next_place                the place of the row after the head, or null if there is none. It
--                             is higher than the seq of the head's first job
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
  for head_row in pending loop
    -- The head may end only before a row that is placed after the head's first job. Otherwise that
    -- row might have an earlier job of the same key, and the first job could not start.
    if head_row.place > first_seq
      and (jobs >= jobs_min or stops_short and jobs + head_row.size > jobs_min)
    then
      next_place := head_row.place;
      return;
    end if;

    jobs := jobs + head_row.size;
    first_seq := least(first_seq, head_row.event_seq);
    row_keys := {key_lanes(row => head_row)};

    -- Locks the row. That fails if somebody else has locked it, or if it has changed since the
    -- cursor's snapshot, which gives it another address.
    perform from {schema}.job j where j.ctid = head_row.address for no key update skip locked;
    if not found then
      locked_keys := locked_keys || row_keys;
      continue;
    end if;

    whole_rows := whole_rows || head_row.id;
    first_size := coalesce(first_size, head_row.size);
    row_ids := row_ids || array_fill(head_row.id, array[head_row.size]);
    ids := ids || coalesce((head_row.batch).ids, array[head_row.id]);
    seqs := seqs || coalesce((head_row.batch).seqs, array[head_row.event_seq]);
    keys := keys || row_keys;
    last_seq := greatest(last_seq, seqs[cardinality(seqs)]);
    if head_row.has_failed then
      failed_keys := failed_keys || row_keys;
    end if;
  end loop;
end
$$;

-- Judges the `keys` of the jobs at the head of a shared lane from which several consumers claim.
-- `running_keys` and `running_since` have the key and the start of each running job. `has_backlog`
-- says whether there are rows beyond the head. Returns:
--
--   busy      the keys that also have a running job
--   clogging  the keys to set apart, because they are slow or flood the lane
--   has_runs  whether any key has several jobs at the head
--
-- A stream's owner judges its keys itself, in `src/engine/consume/stream/policy.rs`.
create or replace function {schema}.judge_keys(
  keys bigint[], running_keys bigint[], running_since timestamptz[], has_backlog boolean,
  takes_runs boolean, at timestamptz,
  out busy bigint[], out clogging bigint[], out has_runs boolean)
  language plpgsql stable set plan_cache_mode = force_generic_plan as $$
begin
  -- The keys that have a job at the head, and another one there or running. In the union, `since`
  -- is null for a job at the head. So `jobs` counts the key's jobs at the head, and `runs_since` is
  -- null unless the key has a running job.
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
      -- A key is slow if its job has been running for 100 ms, plus 10 ms for each busy key. The
      -- more keys are busy, the more likely the consumer is slow as a whole, and the more it would
      -- cost to set them all apart.
      c.runs_since < at - interval '100 milliseconds'
        - (select count(runs_since) from counted) * interval '10 milliseconds'
      -- A key floods the lane if rows wait beyond the head, and it has 16 or more jobs at the head
      -- that cannot start soon. Without series that is so for any 16, since they start one by one.
      -- With series, the key must be running, and have a quarter of the head's jobs.
      or has_backlog and c.jobs >= 16
        and (not takes_runs or c.runs_since is not null and c.jobs * 4 >= cardinality(keys))),
    bool_or(c.jobs > 1) is true
  into busy, clogging, has_runs
  from counted c;
end
$$;

-- Chooses the jobs to start at the head of a locked shared lane, gives them rows of their own, and
-- sets keys apart. `keys_away` is null unless the claim is for the owner of a stream, which lists
-- there the keys to set apart. Returns:
--
--   row_ids, job_ids  the rows to start, and their jobs
--   has_more          whether the lane has more to do at once
--   has_rest          whether any job is left in it
create or replace function {schema}.choose_by_key(
  subscription integer, running bigint[], most integer, surplus integer, takes_runs boolean,
  keys_away bigint[], at timestamptz,
  out row_ids bigint[], out job_ids bigint[], out has_more boolean, out has_rest boolean)
  language plpgsql set plan_cache_mode = force_generic_plan as $$
declare
  is_owner constant boolean := keys_away is not null;
  -- Each job gets a *fate*, which is one of:
  --
  --   null                      it stays in the shared lane
  --   the id of its key's lane  it moves there
  --   `to_start`                it starts
  --
  -- `to_start` only has to differ from every key's lane, so the shared lane's id is used for it.
  to_start constant bigint := {schema}.shared_lane(subscription);

  running_keys bigint[];
  running_since timestamptz[];
  head record;
  room integer;

  -- The keys whose jobs must stay, and those whose jobs move to their key's lane.
  busy bigint[];
  leaving bigint[] := keys_away;
  has_series boolean := false;

  head_row record;
  moving_rows bigint[] := '{}';
  moving_to bigint[] := '{}';
begin
  -- The running jobs are read before the head. In the other order, a job that became pending again
  -- between the two reads would be in neither, and a later job of its key could overtake it.
  if not is_owner then
    select array_agg(k.key_lane), array_agg(k.started_at) into running_keys, running_since
    from {schema}.running_keys_of(running) k;
  end if;

  -- An ordinary claim reads at least 100 jobs, to have enough for judging their keys. An owner's
  -- claim judges none, so it reads only about `most`, and passes `stops_short` (the third
  -- argument).
  head := {schema}.lock_head(
    {schema}.shared_lane(subscription), case when is_owner then most else greatest(most, 100) end,
    is_owner, at);
  room := least(most + surplus, greatest(most, head.first_size));

  if not is_owner then
    select * into busy, leaving, has_series
    from {schema}.judge_keys(
      head.keys, running_keys, running_since, head.next_place is not null, takes_runs, at);
  end if;
  busy := busy || head.locked_keys;
  leaving := leaving || head.failed_keys
    || {schema}.keys_apart(subscription, head.keys, not is_owner, at);

  has_rest := head.next_place is not null or head.locked_keys is not null;

  -- Returns early if the head is empty, or can start as it is. It can if no key is busy or leaving,
  -- no key has a series that may not be taken, all jobs fit, and no row beyond the head is placed
  -- before one of them. That last test is null if there is no row beyond the head.
  if head.ids is null
    or busy is null
      and leaving = '{}'
      and (takes_runs or not has_series)
      and cardinality(head.ids) <= room
      and (head.next_place <= head.last_seq) is not true
  then
    row_ids := coalesce(head.whole_rows, '{}');
    job_ids := coalesce(head.ids, '{}');
    has_more := head.next_place is not null and job_ids <> '{}';
    return;
  end if;

  row_ids := '{}';
  job_ids := '{}';
  has_more := false;

  -- Decides the fate of each job, and then treats the head row by row.
  for head_row in
    -- The fates if there were room for all. A job stays if its key is busy, or if a row beyond the
    -- head may have an earlier job of its key. Without series, only each key's first job starts.
    with wished as (
      select j.row_id, j.id, j.seq,
        case
          when j.key in (select unnest(leaving)) then j.key
          when j.key in (select unnest(busy)) or j.seq >= head.next_place then null
          when takes_runs or j.nth = 1 then to_start
        end as fate
      from (
        -- Only one branch gives rows. Series need no numbering within each key, which costs a sort.
        select j.*, row_number() over (partition by j.key order by j.seq, j.id) as nth
        from (
          select unnest(head.row_ids) as row_id, unnest(head.ids) as id, unnest(head.seqs) as seq,
            unnest(head.keys) as key) j
        where not takes_runs

        union all

        select unnest(head.row_ids), unnest(head.ids), unnest(head.seqs), unnest(head.keys), null
        where takes_runs) j
    ),

    -- The oldest jobs start, as far as there is room. The running count numbers the jobs that could
    -- start, and those beyond `room` get the fate null. A job that moves needs no room.
    decided as (
      select w.row_id, w.id, w.fate = to_start as could_start,
        case
          when w.fate <> to_start
            or count(*) filter (where w.fate = to_start) over (order by w.seq, w.id) <= room
            then w.fate
        end as fate
      from wished w
      order by w.row_id, w.id
    )

    -- Jobs with the same label share a row after `divide_batch`. The label is the job's fate, or 0
    -- if it stays. Without series, a job that moves will start singly in its key's lane, so its
    -- label is its id, which gives it a row of its own at once.
    select d.row_id,
      array_agg(d.id) as ids,
      array_agg(d.fate) as fates,
      array_agg(l.label) as labels,
      min(l.label) <> max(l.label) as is_divided,
      array_agg(d.id) filter (where d.fate = to_start) as started,
      bool_or(d.fate <> to_start) is true as has_moving,
      bool_or(d.fate is null) as has_staying,
      bool_or(d.fate is null and d.could_start) is true as lacked_room
    from decided d
    cross join lateral (
      select case
        when d.fate <> to_start and not takes_runs then d.id
        else coalesce(d.fate, 0)
      end as label) l
    group by d.row_id
  loop
    if head_row.is_divided then
      perform {schema}.divide_batch(j, head_row.labels)
      from {schema}.job j where j.id = head_row.row_id;
    end if;

    -- Each part of a divided row has the id of its first job.
    if head_row.started is not null then
      row_ids := row_ids || head_row.started[1];
      job_ids := job_ids || head_row.started;
    end if;

    if head_row.has_moving then
      select moving_rows || array_agg(part.row_id), moving_to || array_agg(part.fate)
      into moving_rows, moving_to
      from (
        select min(m.id) as row_id, m.fate
        from unnest(head_row.ids, head_row.fates, head_row.labels) m(id, fate, label)
        where m.fate <> to_start
        group by m.fate, m.label) part;
    end if;

    has_more := has_more or head_row.lacked_room or head_row.has_moving
      or head.next_place is not null and head_row.started is not null;
    has_rest := has_rest or head_row.has_staying;
  end loop;

  if moving_rows <> '{}' then
    perform {schema}.set_apart(moving_rows, moving_to);
  end if;
end
$$;

-- Takes the first jobs of a key's locked lane, and gives them rows of their own. All must have a
-- seq below `before_seq`, the first pending place of the shared lane, or null if there is none.
-- Returns those rows and their jobs, when the next job is due, and whether any of the jobs has
-- failed before. The owner of a stream may continue after the jobs that it is running.
--
-- A job that has failed starts alone, so that a further failure is known to be its own. The
-- exception is a sink's jobs that a crash has interrupted. No event crashes a sink, so they start
-- together again. They are recognized by having an error, but `attempt` 0 and no `unreached_since`.
--
-- No job with an error starts behind a running one, because a rescue would blame the first job of
-- the new lease.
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

  locked {schema}.job;
  room integer := case when takes_runs then most else least(most, 1) end;
  is_behind_running boolean := false;
  jobs_taken integer;
begin
  row_ids := '{}';
  job_ids := '{}';
  has_failed := false;

  for candidate in waiting loop
    if is_owner and candidate.state = 'running' and not candidate.has_failed then
      is_behind_running := true;
      continue;
    end if;

    next_due_at := candidate.due_at;
    exit when room = 0
      or candidate.state <> 'pending'
      or candidate.due_at > at
      or candidate.event_seq >= before_seq
      or candidate.is_alone and row_ids <> '{}'
      or candidate.has_failed and is_behind_running;

    select * into locked from {schema}.job j
    where j.ctid = candidate.address for no key update skip locked;
    exit when not found;

    if takes_runs and row_ids = '{}' then
      room := least(most + surplus, greatest(most, locked.batch_size));
    end if;

    row_ids := row_ids || locked.id;
    has_failed := has_failed or candidate.has_failed;

    -- Decides how many of this row's jobs to take: at least one, and at most `room`. Their seqs
    -- must be below both `before_seq` and the next row's place, since a job of another row may
    -- precede the rest. `width_bucket(x, seqs)` counts the seqs up to `x`, and `least` ignores
    -- nulls.
    jobs_taken := greatest(1, least(room, coalesce(locked.batch_size, 1),
      width_bucket(least(before_seq, candidate.next_place) - 1, (locked.batch).seqs)));
    job_ids := job_ids || coalesce((locked.batch).ids[1 : jobs_taken], array[locked.id]);

    if jobs_taken < locked.batch_size then
      -- Divides the row. `divide_batch` takes a label for each job, and equal labels share a row.
      -- In a series, the jobs taken have the label 1 and the rest null. Otherwise each job's label
      -- is its id, so that all get a row now, and later claims need not divide the batch again.
      perform {schema}.divide_batch(locked, case
        when takes_runs then array_fill(1::bigint, array[jobs_taken])
        else (locked.batch).ids
      end);
      return;
    end if;

    next_due_at := null;
    room := case when candidate.is_alone then 0 else room - jobs_taken end;
  end loop;
end
$$;

-- Claims due jobs in lanes for a session, all from one subscription, and puts them under one new
-- lease. `claim_jobs` does this for subscriptions without lanes, and `claim_batches` for batched
-- ones with lanes.
--
-- Terms:
-- - A lane is the jobs of a subscription that share its limits, such as those of one tenant. Its
--   row lists its running jobs. An ordered lane runs them one at a time, in the order of `place`.
-- - A held lane starts no job until it is released or a time has come, as when an operator has
--   paused it or its first job was discarded. One that a failed job blocks still retries that job.
-- - A lane's turn, `turn_at`, is the time from which a claim may serve it. That is when its next
--   job is due, or later if the lane is held, is over its rate or has just been served. The turn of
--   a full or empty lane is null. The earliest turn goes first, so that lanes alternate.
-- - A lane's revision, in the column `version`, goes up with each change of its row.
-- - A prefetch leases several consecutive jobs of an ordered lane, which the worker runs in order.
--   Nothing is prefetched if the lane has a rate.
-- - A rate allows `rate_jobs` starts per `rate_per_ms`. It is a token bucket, stored as the time at
--   which the bucket is full again. Each start moves that time on by one job's share.
--
-- The steps: choose a subscription, lock its lanes whose turn has come, work out how many jobs each
-- may start, lock and lease those jobs, and store the new state of each lane.
--
-- Two claims cannot exceed a lane's limit together, because each locks the lane's row before it
-- counts the running jobs there, and adds its own under that lock.
--
-- Parameters:
--   :session         uuid         the session that claims
--   :subscriptions   integer[]    those that the process handles
--   :jobs_max        bigint       the most jobs to claim; when prefetching, the most lanes
--   :scan_bound      timestamptz  the earliest turn to look for; skips the dead index entries that
--                                 an old snapshot keeps. The caller looks below it now and then.
--   :prefetch_depth  integer      the most jobs to take from each ordered lane
--
-- Indexes: lane_turn, and job_due_in_lane or job_place_in_lane with a few probes per lane. The
-- backlog behind a lane's first jobs is never read.
--
-- Always one row. `lease_token` is null if no job was claimed. `lease_jobs` reads the jobs after
-- the commit.
-- Frequent: keeps its plan behind a pooler.
with
-- Gives the CTEs `pick`, the chosen subscription with its limits, and `moment`, the claim's time.
{pick_lanes(
  session => :session,
  subscriptions => :subscriptions,
  scan_bound => :scan_bound,
  which => s.batch_max is null)},

-- Locks the lanes of that subscription whose turn has come, earliest first. A claim never waits, so
-- it skips locked lanes. `address` is that of the locked row version.
locked_lanes as materialized (
  select l.id, l.version, l.ctid as address
  from {schema}.lane l
  where l.subscription_id = (select id from pick)
    and l.turn_at <= (select at from moment)
    -- Starts the scan at the first lane, because no turn precedes its turn in this snapshot.
    and l.turn_at >= (select turn_at from pick)
  order by l.turn_at
  limit :jobs_max
  for no key update skip locked
),

-- Each of those lanes with its limits, and `capacity`: how many jobs it may start.
-- `has_no_settings` means that it is not held and has no limits of its own.
--
-- The lock returned the lane's newest revision, but its jobs are read from this statement's
-- snapshot. If the snapshot has another revision, the lane is left for the next claim.
served as materialized (
  select l.id, l.ctid as address, cardinality(l.running) as running_before,
    n.running_max, n.rate_jobs, n.rate_per, n.full_at,
    case
      -- An ordered lane without a rate starts nothing while a job of it is leased. Otherwise it
      -- prefetches.
      when p.in_order and n.rate_jobs is null
        then case when l.running <> '{}' then 0 else :prefetch_depth end
      -- Any other lane starts the least of its free slots, its fair share of the claim (at least
      -- one job), and the tokens in its bucket. Without a rate the number of tokens is null, which
      -- `least` ignores.
      else greatest(
        0,
        least(
          n.running_max - cardinality(l.running),
          greatest(1, :jobs_max / (select count(*) from locked_lanes)),
          -- The bucket lacks the tokens that it regains until `full_at`. The extra hundredth of a
          -- token compensates for rounding in the division.
          floor(0.01 + n.rate_jobs *
            (1 - extract(epoch from n.full_at - m.at) / extract(epoch from n.rate_per)))))::integer
    end as capacity,
    num_nonnulls(l.running_max, l.rate_jobs, l.held) = 0 as has_no_settings
  from locked_lanes t
  cross join lateral (
    -- Finds the lane by its address, because each change of a busy lane leaves an index entry that
    -- an old snapshot keeps alive.
    select l.ctid, l.*
    from {schema}.lane l
    where l.ctid = t.address and l.version = t.version
    limit 1) l
  cross join pick p
  cross join moment m
  cross join lateral (
    -- The limits in force. A lane's own override the subscription's. An ordered lane runs one job,
    -- whatever limit it had before.
    select
      case
        when p.in_order then 1
        else coalesce(l.running_max, p.lane_running_max)
      end as running_max,
      coalesce(l.rate_jobs, p.lane_rate_jobs) as rate_jobs,
      coalesce(l.rate_per_ms, p.lane_rate_per_ms) * interval '1 millisecond' as rate_per,
      greatest(l.bucket_full_at, m.at) as full_at) n
),

-- The first jobs of each served lane, numbered by `rank`. Those that are due and within `capacity`
-- are to be claimed. One job more is read, because its due time sets the lane's next turn.
-- `is_head` marks the first job of an ordered lane.
candidate as materialized (
  -- Ordered lanes: a job counts as due only if all jobs before it are pending and due too.
  select l.id as lane_id, l.capacity, c.id, c.due_at, c.is_due, c.rank, c.rank = 1 as is_head
  from served l
  cross join lateral (
    select j.id, j.due_at,
      bool_and(j.state = 'pending' and j.due_at <= (select at from moment)) over so_far as is_due,
      row_number() over so_far as rank
    from (
      select *
      from {schema}.job j
      where j.lane_id = l.id and j.place is not null
      order by j.place, j.id
      limit l.capacity + 1) j
    window so_far as (order by j.place, j.id)) c
  where (select in_order from pick)

  union all

  -- Other lanes: due jobs rank first, by priority and then by due time. In a claim that prefers old
  -- work, a job that has been due for a minute outranks all priorities. The index is probed once
  -- for each priority, of which 1 is the highest.
  select l.id, l.capacity, c.id, c.due_at, c.is_due, c.rank, false
  from served l
  cross join lateral (
    select j.id, j.due_at, j.due_at <= m.at as is_due,
      row_number() over (
        order by j.due_at > m.at,
          case
            when m.prefers_old and j.due_at <= m.at - interval '1 minute' then 0
            else j.priority
          end,
          j.due_at, j.id) as rank
    from moment m, generate_series(1, 4) p(priority)
    cross join lateral (
      select *
      from {schema}.job j
      where j.lane_id = l.id
        and j.place is null
        and j.priority = p.priority
        and j.state = 'pending'
      order by j.due_at, j.id
      limit l.capacity + 1) j) c
  where not (select in_order from pick)
),

-- Locks the jobs to be claimed, skipping those that another transaction has locked.
locked as materialized (
  select j.id, j.lane_id
  from {schema}.job j
  where j.id = any(array(select c.id from candidate c where c.is_due and c.rank <= c.capacity))
    and j.state = 'pending'
    and j.due_at <= (select at from moment)
  for no key update skip locked
),

-- The jobs that will start, which are the locked ones. But if another transaction has locked a
-- chosen job of an ordered lane, that lane starts none, because later jobs must not overtake it.
claimed as materialized (
  select k.id, k.lane_id
  from locked k
  where k.lane_id <> all(array(
    select c.lane_id
    from candidate c
    where (select in_order from pick)
      -- Comparing the counts saves the search below when every job was locked.
      and (select count(*) from locked) < (
        select count(*)
        from candidate
        where is_due and rank <= capacity)
      and c.is_due
      and c.rank <= c.capacity
      and c.id not in (select id from locked)))
),

-- Creates the lease, if any job starts. Leases expire by the real clock, not by `moment`.
leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at, lane_ids)
  select :session, array_agg(c.id), now(), array_agg(distinct c.lane_id)
  from claimed c
  having count(*) > 0
  returning token, {durable_commit} as durability
),

-- Starts the jobs.
started_jobs as (
  update {schema}.job j
  set state = 'running',
    lease_token = (select token from leased),
    -- Caps `attempt`, because an integer overflow in one job would fail the whole claim.
    attempt = least(j.attempt, 2147483646) + 1,
    started_at = (select at from moment)
  where j.id = any(array(select id from claimed))
),

-- For each lane with candidates: the jobs that started, and when the next of the others is due.
per_lane as materialized (
  select c.lane_id, array_agg(k.id) filter (where k.id is not null) as started,
    -- In an ordered lane, an unclaimed head sets the next due time. Sorting to find the head
    -- would take a third of the claim's time.
    coalesce(
      min(c.due_at) filter (where k.id is null and c.is_head),
      min(c.due_at) filter (where k.id is null)) as next_due_at,
    -- `is_kept_back`: a job should have started, but a lock prevented it.
    bool_or(k.id is null and c.is_due and c.rank <= c.capacity) as is_kept_back
  from candidate c
  left join claimed k on k.id = c.id
  group by c.lane_id
),

-- Each served lane with what the claim did in it. `new_full_at` is when its bucket is full again
-- after these starts. `is_unused` marks a lane without jobs and without state of its own.
result as materialized (
  select l.*,
    coalesce(s.started, '{}') as started,
    coalesce(cardinality(s.started), 0) as started_count,
    s.next_due_at,
    coalesce(s.is_kept_back, false) as is_kept_back,
    l.full_at + l.rate_per / l.rate_jobs * coalesce(cardinality(s.started), 0) as new_full_at,
    l.has_no_settings
      and l.running_before = 0
      and s.lane_id is null
      and (l.rate_jobs is null or l.full_at <= (select at from moment)) as is_unused
  from served l
  left join per_lane s on s.lane_id = l.id
),

-- Deletes the unused lanes. A job that this snapshot does not see is not lost by that: whoever adds
-- a job also wakes its lane, and `lanes_drain_wake_ups` then creates the lane again.
deleted_lanes as (
  delete from {schema}.lane l
  where l.id = any(array(select id from result where is_unused))
),

-- Stores the new state of the other lanes. The generated column `turn_at` is computed from that.
updated_lanes as (
  update {schema}.lane l
  set running = l.running || r.started,
    version = l.version + 1,
    -- `lane.in_order` only turns on a CHECK on the length of `running`, which bounds a prefetch.
    in_order = (select in_order from pick),
    is_full = r.running_before + r.started_count >= r.running_max,
    -- An empty lane gets a last turn when its bucket is full, at which it can be deleted.
    next_due_at = coalesce(
      r.next_due_at,
      case
        when r.running_before + r.started_count = 0 and r.new_full_at > (select at from moment)
          then r.new_full_at
      end),
    -- A lane that started jobs goes behind the waiting lanes. One that met a locked job waits
    -- briefly, through a `served_at` in the future, so that claims do not spin on that job.
    served_at = case
      when r.is_kept_back then (select at from moment) + interval '100 milliseconds'
      when r.started_count > 0 then (select at from moment)
      else l.served_at
    end,
    bucket_full_at = r.new_full_at,
    -- `token_at` is when the bucket next has a whole token.
    token_at = r.new_full_at - r.rate_per + r.rate_per / r.rate_jobs
  from result r
  -- Finds the lane by the address of its locked row version.
  where l.ctid = r.address and not r.is_unused
)

-- The first four columns are hints for when to claim again:
--   has_more      whether any lane had its turn
--   turn_at       the earliest due turn of any of the subscriptions
--   more          the number of lanes with further due jobs
--   next_turn_us  if no lane had its turn, the time until the next one
-- The others are the lease and the subscription's policy.
select exists (select from locked_lanes) as has_more,
  (select first_turn_at from pick) as turn_at,
  (select count(*) from candidate where is_due and rank = capacity + 1) as more,
  case
    when not exists (select from locked_lanes)
      then ({next_turn_us(subscriptions => :subscriptions, after => (select at from moment))})
  end as next_turn_us,
  h.token as lease_token, s.max_attempts, s.backoff, s.timeout_ms, s.lane_on_failure,
  s.former_names, false as is_batched, false as has_series
from moment
left join leased h on true
left join {schema}.subscription s on s.id = (select id from pick)

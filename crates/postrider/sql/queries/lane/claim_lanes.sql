-- Claims due jobs in lanes for a session, from the subscription whose lane has waited longest. Each
-- lane supplies the jobs that its limits allow, up to a fair share (at least one) of the claim.
-- $1 session, $2 subscriptions that the process handles, $3 maximum jobs, $4 clock shift in
-- microseconds, $5 scan bound on turns, which skips index entries that an old snapshot keeps from
-- being vacuumed, $6 prefetch depth of ordered lanes, for which $3 counts lanes. A batched
-- subscription prefetches nothing, and its batches may exceed the maximum.
-- Indexes: lane_turn, job_due_in_lane or job_place_in_lane, a few probes per lane. The backlog
-- behind a lane's first jobs is never read.
-- Always one row: the number of lanes served and how many had further due jobs, or else the time
-- until the next turn; and, as in claim_jobs, any lease with its policy.
with moment as materialized (
  select now() + $4 * interval '1 microsecond' as at, random() < 0.125 as for_the_aged
), pick as materialized (
  select s.id, s.lane_running_max, s.lane_on_failure is not null as in_order, s.lane_rate_jobs,
    s.lane_rate_per_ms, head.turn_at, min(head.turn_at) over () as first_turn_at,
    s.batch_max is not null as is_batched, head.id as first_lane
  from {schema}.subscription s
  cross join lateral (
    select l.id, l.turn_at from {schema}.lane l
    where l.subscription_id = s.id and l.turn_at >= $5 and l.turn_at <= (select at from moment)
    order by l.turn_at limit 1) head
  where s.id = any($2) and s.lane_by is not null and s.lanes_change_up_to is null and s.paused_at is null and s.deleted_at is null
    and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
    and exists (select from {schema}.session o where o.id = $1 and o.ended_at is null)
  -- A turn from before the subscription existed is a backfill's, which yields in seven claims of eight.
  order by head.turn_at < s.created_at and not (select for_the_aged from moment), head.turn_at
  limit 1
), turn as materialized (
  select l.id, l.version, l.ctid as spot from {schema}.lane l
  where l.subscription_id = (select id from pick) and l.turn_at <= (select at from moment)
    -- In this snapshot, no lane's turn precedes the head's.
    and l.turn_at >= (select turn_at from pick)
  order by l.turn_at
  limit (select case when p.is_batched then {schema}.lanes_to_claim(p.first_lane, $3) else $3 end from pick p)
  for no key update skip locked
), served as materialized (
  -- The lock gets the lane's newest version, but its jobs are read from this statement's snapshot.
  -- If `version` differs between the two, the lane waits for the next claim.
  select l.id, l.ctid as spot, cardinality(l.running) as running, n.running_max, n.rate_jobs, n.rate_per, n.full_at,
    case when p.in_order and n.rate_jobs is null then case when l.running <> '{}' then 0
      when p.is_batched then {schema}.rows_at_once(l.id, $3 / (select count(*) from turn)) else $6 end
    else greatest(0, least(n.running_max - cardinality(l.running),
      greatest(1, $3 / (select count(*) from turn)),
      -- The extra hundredth compensates for rounding in the division.
      floor(0.01 + n.rate_jobs * (1 - extract(epoch from n.full_at - m.at) / extract(epoch from n.rate_per)))
    ))::integer end as capacity, num_nonnulls(l.running_max, l.rate_jobs, l.held) = 0 as is_plain
  from turn t
  cross join lateral (
    -- By ctid: each change of a busy lane leaves an index entry that an old snapshot keeps alive.
    select l.ctid, l.* from {schema}.lane l where l.ctid = t.spot and l.version = t.version limit 1) l
  cross join pick p
  cross join moment m
  cross join lateral (
    -- An ordered lane runs one job, whatever limit it had before.
    select case when p.in_order then 1 else coalesce(l.running_max, p.lane_running_max) end as running_max,
      coalesce(l.rate_jobs, p.lane_rate_jobs) as rate_jobs,
      coalesce(l.rate_per_ms, p.lane_rate_per_ms) * interval '1 millisecond' as rate_per,
      greatest(l.bucket_full_at, m.at) as full_at) n
), candidate as materialized (
  -- Ordered: a job needs all its predecessors, and the following job sets the next turn.
  select l.id as lane_id, l.capacity, c.id, c.due_at, c.is_due, c.rank, c.rank as tells
  from served l cross join lateral (
    select j.id, j.due_at,
      bool_and(j.state = 'pending' and j.due_at <= (select at from moment)) over so_far as is_due,
      row_number() over so_far as rank
    from (
      select * from {schema}.job j where j.lane_id = l.id and j.place is not null
      order by j.place, j.id limit l.capacity + 1) j
    window so_far as (order by j.place, j.id)) c
  where (select in_order from pick)
  union all
  select l.id, l.capacity, c.id, c.due_at, c.is_due, c.rank, 0
  from served l cross join lateral (
    select j.id, j.due_at, j.due_at <= m.at as is_due, row_number() over (order by j.due_at > m.at,
      case when m.for_the_aged and j.due_at <= m.at - interval '1 minute' then 0 else j.priority end,
      j.due_at, j.id) as rank
    from moment m, generate_series(1, 4) p(priority) cross join lateral (
      select * from {schema}.job j
      where j.lane_id = l.id and j.place is null and j.priority = p.priority and j.state = 'pending'
      order by j.due_at, j.id limit l.capacity + 1) j) c
  where not (select in_order from pick)
), locked as materialized (
  select j.id, j.lane_id from {schema}.job j
  where j.id = any(array(select c.id from candidate c where c.is_due and c.rank <= c.capacity))
    and j.state = 'pending' and j.due_at <= (select at from moment)
  for no key update skip locked
), claimed as materialized (
  -- In an ordered lane, a job locked by another transaction blocks its successors.
  select k.id, k.lane_id from locked k
  where k.lane_id <> all(array(
    select c.lane_id from candidate c
    where (select in_order from pick)
      -- Evaluated only if some candidate could not be locked.
      and (select count(*) from locked) < (select count(*) from candidate where is_due and rank <= capacity)
      and c.is_due and c.rank <= c.capacity and c.id not in (select id from locked)))
), leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at, lane_ids)
  select $1, case when (select is_batched from pick) then {schema}.claimed_jobs(array_agg(c.id)) else array_agg(c.id) end,
    now(), array_agg(distinct c.lane_id) from claimed c having count(*) > 0
  returning token
), running as (
  update {schema}.job j
  set state = 'running', lease_token = (select token from leased),
    attempt = least(j.attempt, 2147483646) + 1, started_at = (select at from moment)
  where j.id = any(array(select id from claimed))
), seen as materialized (
  select c.lane_id, case when (select is_batched from pick)
      then {schema}.claimed_jobs(array_agg(k.id) filter (where k.id is not null))
      else array_agg(k.id) filter (where k.id is not null) end as started,
    -- Ordered: an unclaimed head sets the turn. Sorting would cost a third of the claim.
    coalesce(min(c.due_at) filter (where k.id is null and c.tells = 1),
      min(c.due_at) filter (where k.id is null)) as next_due_at,
    -- Do not retry a locked job immediately.
    bool_or(k.id is null and c.is_due and c.rank <= c.capacity) as is_kept_back
  from candidate c left join claimed k on k.id = c.id
  group by c.lane_id
), result as materialized (
  select l.*, coalesce(s.started, '{}') as started, coalesce(cardinality(s.started), 0) as count,
    s.next_due_at, coalesce(s.is_kept_back, false) as is_kept_back,
    l.full_at + l.rate_per / l.rate_jobs * coalesce(cardinality(s.started), 0) as full_then,
    -- An empty lane without state of its own is deleted; a later job recreates it.
    l.is_plain and l.running = 0 and s.lane_id is null
      and (l.rate_jobs is null or l.full_at <= (select at from moment)) as is_over
  from served l left join seen s on s.lane_id = l.id
), gone as (
  delete from {schema}.lane l where l.id = any(array(select id from result where is_over))
), moved as (
  update {schema}.lane l
  set running = l.running || r.started, version = l.version + 1,
    in_order = (select in_order and not is_batched from pick), is_full = r.running + r.count >= r.running_max,
    next_due_at = coalesce(r.next_due_at,
      case when r.running + r.count = 0 and r.full_then > (select at from moment) then r.full_then end),
    served_at = case when r.is_kept_back then (select at from moment) + interval '100 milliseconds'
      when r.count > 0 then (select at from moment) else l.served_at end,
    bucket_full_at = r.full_then,
    token_at = r.full_then - r.rate_per + r.rate_per / r.rate_jobs
  -- By the ctid of the locked version.
  from result r where l.ctid = r.spot and not r.is_over
)
select (select count(*) from turn) as looked_at, (select first_turn_at from pick) as turn_at,
  (select count(*) from candidate where is_due and rank = capacity + 1) as more,
  case when not exists (select from turn) then (
    select (extract(epoch from min(n.turn_at) - (select at from moment)) * 1000000)::bigint
    from unnest($2) w(id) cross join lateral (
      select l.turn_at from {schema}.lane l where l.subscription_id = w.id and l.turn_at > (select at from moment)
        and l.turn_at < 'infinity' order by l.turn_at limit 1) n) end as next_turn_us,
  h.token as lease_token, s.max_attempts, s.backoff, s.timeout_ms, s.lane_on_failure,
  s.batch_max is not null as is_batched
from moment left join leased h on true left join {schema}.subscription s on s.id = (select id from pick)

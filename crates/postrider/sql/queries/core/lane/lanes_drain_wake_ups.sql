-- Consumes the due wake-ups, and gives their lanes a *turn*, which is the time from which a claim
-- may serve a lane. A wake-up is a row of `lane_call`, which says that a lane has a job due. Runs
-- before `claim_lanes`, in its transaction. The wake-ups of locked lanes stay for the next claim,
-- because a claim never waits.
--
-- Parameters:
--   :subscriptions       integer[]    those that the process handles
--   :wake_up_scan_bound  timestamptz  the earliest due time of a wake-up to look for
--   :turn_scan_bound     timestamptz  the scan bound of `claim_lanes`. No lane gets an earlier
--                                     turn, because the claim would not find it.
--
-- Indexes: lane_call_due, lane_pkey.
--
-- Always one row: the number of wake-ups that stay, and the due time of the first one found.
-- Frequent: keeps its plan behind a pooler.
with
-- Locks the due wake-ups, at most 2,000 for each subscription.
due as materialized (
  select c.ctid as address, c.subscription_id, c.lane_id, c.due_at
  from unnest(:subscriptions::integer[]) w(id)
  cross join lateral (
    select c.ctid, c.*
    from {schema}.lane_call c
    where c.subscription_id = w.id
      and c.due_at >= :wake_up_scan_bound
      and c.due_at <= {now}
    order by c.due_at
    limit 2000
    for update skip locked) c
),

-- Each woken lane once, with the time from which it is due.
woken as materialized (
  select d.lane_id, min(d.subscription_id) as subscription_id,
    greatest(min(d.due_at), :turn_scan_bound) as due_at
  from due d
  group by d.lane_id
),

-- Locks the woken lanes that exist. The lock returns a lane's newest revision, whatever this
-- statement's snapshot shows.
known as materialized (
  select l.id, l.next_due_at
  from {schema}.lane l
  where l.id = any(array(select lane_id from woken))
  for no key update skip locked
),

-- Brings `next_due_at` forward in the lanes that are woken for an earlier time.
brought_forward as (
  update {schema}.lane l
  set next_due_at = least(l.next_due_at, c.due_at), version = l.version + 1
  from woken c
  where l.id = any(array(
      select k.id
      from known k
      join woken c on c.lane_id = k.id
      where k.next_due_at is null or k.next_due_at > c.due_at))
    and c.lane_id = l.id
),

-- Creates the woken lanes that do not exist.
new as (
  insert into {schema}.lane (id, subscription_id, next_due_at)
  select c.lane_id, c.subscription_id, c.due_at
  from woken c
  where (select l.id from {schema}.lane l where l.id = c.lane_id limit 1) is null
  order by c.lane_id
  on conflict do nothing
  returning id
),

-- Deletes the wake-ups whose lanes this statement has locked or created.
drained as (
  delete from {schema}.lane_call c
  where c.ctid = any(array(
    select d.address
    from due d
    -- `is true` makes this condition a hash lookup, whatever the estimated number of lanes.
    where (d.lane_id in (select id from known union all select id from new)) is true))
  returning 1
)

select (select count(*) from due) - (select count(*) from drained) as left_alone,
  (select min(due_at) from due) as first_wake_up_at

-- Drains the due lane calls and gives their lanes a turn. A call is a row that says that a lane has
-- a job due. Runs before `claim_lanes`, in its transaction. Calls to locked lanes stay for the next
-- round, because a claim never waits.
--
-- Parameters:
--   :subscriptions    integer[]    those that the process handles
--   :call_scan_bound  timestamptz  the earliest due time of a call to look for
--   :turn_scan_bound  timestamptz  the scan bound of `claim_lanes`, which becomes the turn of a
--                                  lane that is called late
--
-- Indexes: lane_call_due, lane_pkey.
--
-- Always one row: the number of calls left, and the due time of the first call found.
-- Frequent: keeps its plan behind a pooler.
with
-- Locks the due calls.
due as materialized (
  select c.ctid as address, c.subscription_id, c.lane_id, c.due_at
  from unnest(:subscriptions::integer[]) w(id)
  cross join lateral (
    select c.ctid, c.*
    from {schema}.lane_call c
    where c.subscription_id = w.id
      and c.due_at >= :call_scan_bound
      and c.due_at <= {now}
    order by c.due_at
    limit 2000
    for update skip locked) c
),

-- Each called lane once, with the time from which it is due.
called as materialized (
  select d.lane_id, min(d.subscription_id) as subscription_id,
    greatest(min(d.due_at), :turn_scan_bound) as due_at
  from due d
  group by d.lane_id
),

-- Locks the called lanes that exist. The lock returns a lane's newest version, whatever this
-- statement's snapshot shows.
known as materialized (
  select l.id, l.next_due_at
  from {schema}.lane l
  where l.id = any(array(select lane_id from called))
  for no key update skip locked
),

-- Brings `next_due_at` forward in the lanes that are called for an earlier time.
signalled as (
  update {schema}.lane l
  set next_due_at = least(l.next_due_at, c.due_at), version = l.version + 1
  from called c
  where l.id = any(array(
      select k.id
      from known k
      join called c on c.lane_id = k.id
      where k.next_due_at is null or k.next_due_at > c.due_at))
    and c.lane_id = l.id
),

-- Creates the called lanes that do not exist.
new as (
  insert into {schema}.lane (id, subscription_id, next_due_at)
  select c.lane_id, c.subscription_id, c.due_at
  from called c
  where (select l.id from {schema}.lane l where l.id = c.lane_id limit 1) is null
  order by c.lane_id
  on conflict do nothing
  returning id
),

-- Deletes the calls whose lanes were locked or created here.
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
  (select min(due_at) from due) as first_call_at

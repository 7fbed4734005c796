-- Moves a chunk of jobs into their new lanes after their subscription's lane definition changed.
-- That concerns the jobs up to the id `subscription.lanes_change_up_to`. Running and locked jobs
-- stay where they are, so workers repeat this until none is left.
--
-- Parameters:
--   :subscription_id  integer
--   :after_id         bigint   the chunk starts after this job
--   :jobs_max         bigint   the most jobs to scan
--
-- Indexes: job_pkey, a range; event_is_one of the day's partition.
--
-- Always one row:
--   looked_at  the number of jobs in the chunk, of any subscription, and at most `:jobs_max`
--   last_id    the id of the chunk's last row, or null if the chunk is empty
--   left_over  the number of rows that should have moved, but could not
with
-- The subscription, if a change of its lanes is pending.
changing as materialized (
  select s.id, s.lane_by, s.lane_on_failure is not null as in_order, s.lanes_change_up_to as up_to,
    case when s.batch_max is not null then {schema}.shared_lane(s.id) end as shared_lane
  from {schema}.subscription s
  where s.id = :subscription_id and s.lanes_change_up_to is not null
),

-- The next rows of `job`, with the lane and place that each should have. `new_lane_id` is null for
-- a row that stays: one of another subscription, or one in the shared lane.
scanned as materialized (
  select j.ctid as address, j.id, j.state, j.lane_id, j.place, j.due_at, j.jobs_so_far,
    case
      when j.lane_id = s.shared_lane then null
      when j.subscription_id = :subscription_id
        then {schema}.lane_of(
          :subscription_id, s.lane_by, j.tenant,
          coalesce(
            (select e.key::text from {schema}.event_at(j.event_seq, j.event_occurred_at) e), j.key))
    end as new_lane_id,
    case when s.in_order then coalesce(j.event_seq, j.id) end as new_place
  from changing s
  cross join lateral (
    -- A batch of the subscription counts as all its jobs, because moving it splits it.
    select j.ctid, j.*,
      sum(case when j.subscription_id = :subscription_id then coalesce(j.batch_size, 1) else 1 end)
        over (order by j.id) as jobs_so_far
    from {schema}.job j
    where j.id > :after_id and j.id <= s.up_to
    order by j.id
    limit :jobs_max) j
  -- Takes a row if the rows before it have not filled the chunk.
  where j.jobs_so_far - case
    when j.subscription_id = :subscription_id then coalesce(j.batch_size, 1)
    else 1
  end < :jobs_max
),

-- The jobs whose lane or place must change.
misplaced as materialized (
  select l.*
  from scanned l
  where l.new_lane_id is not null
    and (l.lane_id is distinct from l.new_lane_id or l.place is distinct from l.new_place)
),

-- Skips locked jobs, because a unique enqueue may keep the existing job locked for a long
-- transaction.
locked as materialized (
  select j.id
  from {schema}.job j
  where j.id = any(array(select id from misplaced where state = 'pending'))
    and j.state = 'pending'
  for no key update skip locked
),

-- Moves the jobs. They are found by address, so one that is being changed concurrently waits for
-- the next round.
moved as (
  update {schema}.job j
  set lane_id = w.new_lane_id, place = w.new_place
  from misplaced w
  where j.ctid = w.address
    and w.id = any(array(select id from locked))
    and j.state = 'pending'
  returning j.subscription_id, j.lane_id, j.due_at
),

-- Wakes each new lane once, for its earliest job.
lanes_woken as (
  {wake_lanes(jobs => moved, due_at => min(j.due_at) over (partition by j.lane_id))}
)

select least(coalesce(max(l.jobs_so_far), 0), :jobs_max) as looked_at,
  max(l.id) as last_id,
  (select count(*) from misplaced) - (select count(*) from moved) as left_over
from scanned l

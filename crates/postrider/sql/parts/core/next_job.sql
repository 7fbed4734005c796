-- Finds when each subscription next has a job to start.
--
-- Takes:
--   {is_own}       a condition: whether the process runs the jobs of the subscription `s`
--   {with_others}  whether to include the other subscriptions
--
-- Gives the CTEs `active` and `next_job (id, is_own, at)`. Both have a row for each of these
-- subscriptions that is not deleted, paused or stopped by a paused queue. `at` is when it next has
-- a job to start.
--
-- Indexes: job_next, lane_turn and lane_call_due for each subscription.

-- The subscriptions that are not paused, and whether the process runs their jobs.
active as materialized (
  select s.id, s.lane_by is not null and s.lanes_change_up_to is null as has_lanes, o.is_own
  from {schema}.subscription s
  left join {schema}.queue q on q.name = s.queue collate "C"
  cross join lateral (select {is_own} as is_own) o
  where s.deleted_at is null and s.paused_at is null
    -- The fan-out to endpoints takes no slots, so it goes on in a paused queue.
    and (q.paused_at is null or s.name = 'webhook.fanout')
    and ({with_others} or o.is_own)
),

-- With lanes, the time is that of the earliest wake-up or *turn*, which is the time from which a
-- claim may serve a lane. Without lanes, or while the jobs move to newly defined ones, it is the
-- earliest due time among the four priorities. It is null if the subscription has nothing to start.
next_job as materialized (
  select s.id, s.is_own,
    case
      when s.has_lanes
        then least(
          (select min(l.turn_at)
           from {schema}.lane l
           where l.subscription_id = s.id and l.turn_at is not null),
          (select min(c.due_at) from {schema}.lane_call c where c.subscription_id = s.id))
      else (
        select min(j.due_at)
        from generate_series(1, 4) p(priority)
        cross join lateral (
          select j.due_at
          from {schema}.job j
          where j.subscription_id = s.id
            and j.priority = p.priority
            and j.state = 'pending'
          order by j.due_at
          limit 1) j)
    end as at
  from active s
)

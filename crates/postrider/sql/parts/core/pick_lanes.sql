-- Chooses the subscription that a claim in lanes serves: the one with the earliest turn that has
-- come. A lane's *turn* is the time from which a claim may serve it; see `claim_lanes`.
--
-- Takes:
--   {session}        the session that claims
--   {subscriptions}  those that the process handles, an integer[]
--   {scan_bound}     the earliest turn to look for
--   {which}          a condition on the subscription `s`
--
-- Gives the CTEs `moment` and `pick`. Index: lane_turn, one probe for each subscription.

-- One row: the claim's time, and whether this is the one claim in eight that prefers old work, so
-- that low priorities and backfills do not starve.
moment as materialized (
  select {now} as at, random() < 0.125 as prefers_old
),

-- At most one row: the chosen subscription with its limits, and its earliest turn. `first_turn_at`
-- is the earliest turn of any subscription, and `with_turn` counts the subscriptions with a turn.
pick as materialized (
  select s.id, s.lane_running_max,
    s.lane_on_failure is not null as in_order,
    s.lane_rate_jobs, s.lane_rate_per_ms, earliest.turn_at,
    min(earliest.turn_at) over () as first_turn_at,
    count(*) over () as with_turn
  from {schema}.subscription s
  cross join lateral (
    select l.turn_at
    from {schema}.lane l
    where l.subscription_id = s.id
      and l.turn_at >= {scan_bound}
      and l.turn_at <= (select at from moment)
    order by l.turn_at
    limit 1) earliest
  where s.id = any({subscriptions})
    and s.lane_by is not null
    and ({which})
    -- No job starts while the subscription's jobs move to newly defined lanes.
    and s.lanes_change_up_to is null
    and s.paused_at is null
    and s.deleted_at is null
    and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
    and exists (select from {schema}.session o where o.id = {session} and o.ended_at is null)
  -- A backfill sends a new subscription the past events, as jobs that are due before it existed.
  -- Such a lane yields to other subscriptions in seven claims of eight; false sorts first.
  order by earliest.turn_at < s.created_at and not (select prefers_old from moment),
    earliest.turn_at
  limit 1
)

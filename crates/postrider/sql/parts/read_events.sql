-- Reads the events of a fan-out, and finds the subscriptions that their types are routed to.
--
-- Takes:
--   {chosen}  the events, as rows with `seq` and `occurred_at`
--
-- Gives three CTEs:
--   events      the columns of `event`, in no particular order
--   types       their distinct types
--   candidates  a row for each type and subscription. The subscription `is_special` if it filters,
--               coalesces or has lanes.
--
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
events as materialized (
  -- Reads each event whole and once, because opening its partitions is the main cost of a small
  -- fan-out.
  select e.*
  from (
    -- Neighbouring events of one day share a scan, which is cheaper than a probe for each.
    -- It passes over at most 30 other events.
    select array_agg(c.seq) as seqs, min(c.seq) as first_seq, max(c.seq) as last_seq,
      min(c.occurred_at) as first_at, max(c.occurred_at) as last_at
    from {chosen} c
    group by c.seq / 32, date_bin('24 hours', c.occurred_at, 'epoch')) g
  cross join lateral (
    -- Like `events_at`, but by a range. `is true` keeps the planner from probing for each seq.
    select *
    from {schema}.event e
    where e.seq between g.first_seq and g.last_seq and (e.seq = any(g.seqs)) is true
      and e.occurred_at between g.first_at and g.last_at
      and e.occurred_at >= {schema}.planning_day(-7) and e.occurred_at < {schema}.planning_day(3)
    union all
    select * from {schema}.events_of_day(g.seqs, g.first_at, g.last_at)
    where g.first_at < {schema}.planning_day(-7) or g.first_at >= {schema}.planning_day(3)
    offset 0) e
),

types as materialized (
  select distinct e.type from events e
),

-- Has only the types of these events, so that the join stays small however many are declared.
candidates as materialized (
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.filter,
    s.batch_max is not null as is_batched, s.name = 'webhook.fanout' as is_for_endpoints,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from {schema}.route r
  join {schema}.subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
)

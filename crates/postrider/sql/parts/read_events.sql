-- Reads the events of a fan-out, and finds the subscriptions that their types are routed to.
--
-- Takes:
--   {chosen}  the events, as rows with `seq` and `occurred_at`
--
-- Gives three CTEs:
--   events      the columns of `event`, and the time `at` of this fan-out
--   types       their distinct types
--   candidates  a row for each type and subscription. The subscription `is_special` if it filters,
--               coalesces or has lanes.
--
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
events as materialized (
  -- Reads each event whole and once, because opening its partitions is the main cost of a small
  -- fan-out.
  select e.*, {now} as at
  from {chosen} c
  cross join {schema}.event_at(c.seq, c.occurred_at) e
),

types as materialized (
  select distinct e.type from events e
),

-- Has only the types of these events, so that the join stays small however many are declared.
candidates as materialized (
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.filter,
    s.batch_max is not null as is_batched,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from {schema}.route r
  join {schema}.subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
)

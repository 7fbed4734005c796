-- The event types that go to an ordered subscription. Their events must be fanned out in the order
-- of `seq` within each tenant and key, which other events need not. A subscription is ordered if it
-- has a policy for failures in a lane, `lane_on_failure`.
--
-- Gives the CTE `ordered_types (type)`.
ordered_types as materialized (
  select distinct r.type
  from {schema}.subscription s
  join {schema}.route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
)

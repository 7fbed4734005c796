-- The event types that go to an ordered subscription. Only their events must be fanned out in the
-- order of their keys. A subscription is ordered if it has a policy for failures in a lane.
--
-- Gives the CTE `ordered_types (type)`.
ordered_types as materialized (
  select distinct r.type
  from {schema}.subscription s
  join {schema}.route r on r.subscription_id = s.id
  where s.lane_on_failure is not null and s.deleted_at is null
)

-- Finds the subscription `webhook.delivery`, whose jobs are the deliveries to all endpoints, and
-- the lane with the deliveries to one endpoint. The key of a delivery is its endpoint's id.
--
-- Takes:
--   {endpoint_id}
--   {tenant}       the endpoint's tenant
--
-- Gives the CTE `stage (id, lane_id)`, which has no row if that subscription does not exist.
stage as materialized (
  select d.id,
    {schema}.lane_of(d.id, d.lane_by, {tenant}, {endpoint_id}::text, is_batched => false) as lane_id
  from {schema}.subscription d
  where d.name = 'webhook.delivery' and d.deleted_at is null
)

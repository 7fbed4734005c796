-- Deletes the routes of changed types and subscriptions.
--
-- Parameters:
--   :types             text[]
--   :subscription_ids  integer[]
--
-- Indexes: a_type_routes_once, route_of_subscription.
delete from {schema}.route r
where r.type = any(:types) or r.subscription_id = any(:subscription_ids)

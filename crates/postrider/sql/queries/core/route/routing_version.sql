-- Reads the routing version, which grows with every change of types and subscriptions.
--
-- Always one row.
select version from {schema}.routing

-- The version of the routing: it grows with every change of types and subscriptions.
--
-- Always one row.
select version from {schema}.routing

-- Lets the coordinator route function calls to the shards of a table.
--
-- Parameters:
--   :table  text  or null to choose one
select {schema}.citus_distribute({schema}.citus_choose(:table))::text

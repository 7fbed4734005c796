-- Returns a row only on the coordinator.
select '' from pg_catalog.pg_dist_local_group where groupid = 0

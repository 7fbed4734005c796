-- Returns null on a server without Citus.
select to_regclass('pg_catalog.pg_dist_local_group')::text

-- Reads from the server's statistics how many rows have been inserted into each of some databases.
-- A changed number hints that a database without an engine has new work.
--
-- Parameters:
--   :database_oids  oid[]
--
-- Always one row: an array in the order of the databases.
select array(
  select pg_stat_get_db_tuples_inserted(d.oid)
  from unnest(:database_oids) with ordinality d(oid, nth)
  order by d.nth
) as inserts

-- Reads the name under which this database has joined a fleet.
--
-- The table has one row at most. No row: the database has joined no fleet, or is only a copy of a
-- template that had joined one. In such a copy, the name and the oid of the database differ from
-- the stored ones, but the oid of a table is the same.
select j.name
from {schema}.fleet_join j
cross join (select {database_home} as home) here
where not coalesce(
  here.home[1] <> j.home[1] and here.home[2] <> j.home[2] and here.home[3] = j.home[3], false)

-- Reads the name under which this database has joined a fleet.
--
-- The table has one row at most. No row: the database has joined no fleet, or is only a copy of a
-- template that had joined one.
select j.name
from {schema}.fleet_join j
cross join (select {database_home} as home) here
-- Leaves the row out in a copy of a template. A `home` is the name of the database, its oid, and
-- the oid of a table. In such a copy, the database's name and oid differ from the stored ones, but
-- the table's oid is the same. If the comparison is null, the row stays.
where not coalesce(
  here.home[1] <> j.home[1] and here.home[2] <> j.home[2] and here.home[3] = j.home[3], false)

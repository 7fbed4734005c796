-- Reads the name under which this database has joined a fleet.
--
-- The table has one row at most. No row: the database has joined no fleet. Neither has the copy of
-- a template that had joined one, which `functions/adoption/adopt_ids.sql` shows how to recognize.
select j.name
from {schema}.fleet_join j
cross join (select {database_home} as home) here
where not coalesce(
  here.home[1] <> j.home[1] and here.home[2] <> j.home[2] and here.home[3] = j.home[3], false)

-- Tells adoption about fleets: the name under which this database has joined one, and its `home`,
-- which is what the part `database_home` gave then.
--
-- Gives a query for `name` and `home`, with at most one row.
select j.name, j.home from {schema}.fleet_join j

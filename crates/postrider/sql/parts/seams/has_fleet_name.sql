-- Tells adoption about fleets: whether this database has joined one under a name.
--
-- Gives a condition.
exists (select from {schema}.fleet_join j where j.name is not null)

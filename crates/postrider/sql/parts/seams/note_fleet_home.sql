-- Tells adoption about fleets: how to note the home of a database that has joined one. It changes
-- only a home that is missing, or whose table has another oid, as after the restore of a dump.
--
-- Takes:
--   {home}  the present `database_home`
--
-- Gives an update.
update {schema}.fleet_join j set home = {home} where j.home[3] is distinct from {home}[3]

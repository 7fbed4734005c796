-- Tells adoption about fleets: how to note the home of a database that has joined one. A *home* is
-- an array as the part `database_home` gives it, whose third item is the oid of a table. The stored
-- home changes only if it is missing or has another oid, as after the restore of a dump.
--
-- Takes:
--   {home}  the present `database_home`
--
-- Gives an update.
update {schema}.fleet_join j set home = {home} where j.home[3] is distinct from {home}[3]

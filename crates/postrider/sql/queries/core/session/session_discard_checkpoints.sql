-- Discards the relays' checkpoints from another server, as after the restore of a dump. A
-- *checkpoint* tells a relay where to start its scan for owed events, so a wrong one would make it
-- skip some.
--
-- The table is small. No row: there was none.
{discard_checkpoints}
returning s.id

-- Discards the relays' checkpoints from another server.
--
-- The table is small. No row: there was none.
{discard_checkpoints}
returning s.id

-- Discards the relays' checkpoints from another server, which a dump brings along. With one, a
-- relay would wait for a transaction that this server has not begun, and would skip events.
--
-- Takes:
--   {is_foreign} = false  whether all of them are known to be from another server
--
-- Gives an update.
update {schema}.session s set floor = null
where s.floor is not null and ({is_foreign} or exists (
  select from generate_series(2, cardinality(s.floor), 2) p
  where case when s.floor[p] >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint
    then s.floor[p] > pg_current_xact_id()::text::bigint end))

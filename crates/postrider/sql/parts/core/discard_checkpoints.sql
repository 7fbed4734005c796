-- Discards the relays' checkpoints that come from another server, as those in a restored dump do. A
-- *checkpoint* tells a relay where to start its scan for owed events, and which open transactions
-- may still commit events below that. With one from another server, a relay would wait for a
-- transaction that this server has not begun, and would skip events.
--
-- `session.floor` stores the checkpoint, in the form that the part `watermark_of` describes. It is
-- from another server if it names a transaction id that this server has not assigned yet.
--
-- Takes:
--   {is_foreign} = false  whether all of them are known to be from another server
--
-- Gives an update.
update {schema}.session s
set floor = null
where s.floor is not null
  and ({is_foreign} or exists (
    select from generate_series(2, cardinality(s.floor), 2) pair
    -- `s.floor[pair]` is a transaction id. Comparing it with the snapshot first spares most callers
    -- the id of their own that `pg_current_xact_id` would assign.
    where case
      when s.floor[pair] >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint
        then s.floor[pair] > pg_current_xact_id()::text::bigint
    end))

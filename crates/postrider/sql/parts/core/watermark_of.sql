-- The *watermark* in this statement's snapshot: a seq at or below which no event is owed. A scan of
-- `owed` can start there.
--
-- Takes:
--   {checkpoint}  the relay's checkpoint: [watermark, xid, seq, xid, seq, ...]
--
-- The relay moves its watermark past transactions that stay open for long. Each pair in the
-- checkpoint has the id of such a transaction, and a seq above which its events lie. While the
-- transaction is open, its events are invisible anyway. Once it has ended, the watermark drops back
-- to that seq, so that they are found.
--
-- Gives a query of one row with `seq`.
select least({checkpoint}[1], min({checkpoint}[pair + 1])) as seq
from generate_series(2, cardinality({checkpoint}), 2) pair
where pg_visible_in_snapshot({checkpoint}[pair]::text::xid8, pg_current_snapshot())

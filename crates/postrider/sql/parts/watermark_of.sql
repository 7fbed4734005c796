-- The watermark in this statement's snapshot: no event is owed at or below it.
--
-- Takes:
--   {checkpoint}  the relay's checkpoint, a bigint[]. It has the watermark as the relay saw it,
--                 and then a pair for each transaction that was open: its id, and a lower seq above
--                 which its events may appear once it has finished.
--
-- Gives a query of one row with `seq`.
select least({checkpoint}[1], min({checkpoint}[pair + 1])) as seq
from generate_series(2, cardinality({checkpoint}), 2) pair
where pg_visible_in_snapshot({checkpoint}[pair]::text::xid8, pg_current_snapshot())

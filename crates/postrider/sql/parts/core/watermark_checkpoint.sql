-- The watermark, from the checkpoint that a relay has saved in its session. Statements that count
-- or list owed events start there, to skip the index entries that vacuum cannot remove yet.
--
-- Gives the CTE `watermark(seq)`, which always has one row. Index: session_live, backwards.
watermark as materialized (
  select {schema}.relay_watermark() as seq
)

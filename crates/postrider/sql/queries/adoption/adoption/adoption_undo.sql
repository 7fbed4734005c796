-- Removes an adoption and its triggers.
--
-- Parameters:
--   :adoption_id  integer
--   :discards     boolean  whether to discard the rows that are not events yet
--
-- Always one row: 'undone', 'missing', or 'has_rows' if some rows are not events yet and
-- `:discards` is false.
select {schema}.adopt_undo(:adoption_id, :discards) as outcome

-- Removes an adoption and its triggers.
--
-- Parameters:
--   :adoption_id  integer
--   :discards     boolean  whether to discard the rows that are not events yet
--
-- Always one row.
select {schema}.adopt_undo(:adoption_id, :discards) as outcome

-- Finishes an adoption, so that the table keeps no new rows for the old relay.
--
-- Parameters:
--   :adoption_id  integer
--
-- Always one row.
select {schema}.adopt_finish(:adoption_id) as outcome

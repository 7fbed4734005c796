-- Finishes an adoption, so that the table keeps no new rows for the old relay.
--
-- Parameters:
--   :adoption_id  integer
--
-- Always one row: 'finished', 'missing', or 'not_forwarding' if the takeover has not ended or the
-- trigger is not active.
select {schema}.adopt_finish(:adoption_id) as outcome

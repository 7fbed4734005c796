-- Compares a filter with a stored one, ignoring how it is spelled.
--
-- Parameters:
--   :filter         text  the filter as it was typed
--   :stored_filter  text  the stored filter as the database prints it
--
-- Always one row.
select (:filter::jsonpath)::text = :stored_filter as is_same

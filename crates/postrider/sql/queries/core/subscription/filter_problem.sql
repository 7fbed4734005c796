-- Validates the filter of a subscription or endpoint.
--
-- Parameters:
--   :filter         text  the filter as it was typed
--   :stored_filter  text  the current filter as the database prints it, which is always accepted
--
-- Always one row: the problem, or null. Without an event, `filter_verdict` only checks the filter.
select case
  when (:filter::jsonpath)::text is distinct from :stored_filter
    then {schema}.filter_verdict(:filter::jsonpath, null)
end as problem

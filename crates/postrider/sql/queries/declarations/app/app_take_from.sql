-- Forgets that apps have declared some objects.
--
-- Parameters:
--   :labels  text[]  as `declarable_objects` labels them
select {schema}.take_from_apps(:labels)

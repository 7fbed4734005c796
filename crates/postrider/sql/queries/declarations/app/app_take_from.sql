-- Forgets that apps have declared some objects.
--
-- Parameters:
--   :labels  text[]  the objects, each with a label such as 'subscription mail'
select {schema}.take_from_apps(:labels)

-- Ends a watch.
--
-- Parameters:
--   :table       text  which may have been dropped
--   :event_type  text
select {schema}.unwatch(:table, :event_type) as ended

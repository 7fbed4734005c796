-- Ends a watch.
--
-- Parameters:
--   :table       text  which may have been dropped
--   :event_type  text
--
-- Always one row: whether the watch existed.
select {schema}.unwatch(:table, :event_type) as ended

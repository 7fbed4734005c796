-- Recreates the triggers of a table.
--
-- Parameters:
--   :table      text
--   :statement  text  runs while the triggers are off, or null
select {schema}.rewatch(:table, :statement) as watches

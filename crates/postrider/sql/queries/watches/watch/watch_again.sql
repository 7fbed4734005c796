-- Recreates the triggers of a table.
--
-- Parameters:
--   :table      text
--   :statement  text  runs while the triggers are off, or null
--
-- Always one row: the number of the table's watches.
select {schema}.rewatch(:table, :statement) as watches

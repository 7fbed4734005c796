-- Drops a day of a history table.
--
-- Parameters:
--   :table  text
--   :day    date
--
-- Always one row: 'dropped', even if the day was already gone, or 'busy' if a lock was not
-- available.
select {schema}.drop_history_day(:table, :day) as result

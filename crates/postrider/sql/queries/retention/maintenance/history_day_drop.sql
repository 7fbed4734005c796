-- Drops a day of a history table.
--
-- Parameters:
--   :table  text
--   :day    date
select {schema}.drop_history_day(:table, :day) as result

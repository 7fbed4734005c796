-- Measures the backlogs that have a limit.
--
-- Parameters:
--   :always  boolean  whether to measure even before that is due
--
-- Always one row.
-- The function measures if that is due at the given time, and at 'infinity' it always is.
select {schema}.measure_backlogs(
  case when :always then 'infinity' else clock_timestamp() end
) as has_limits

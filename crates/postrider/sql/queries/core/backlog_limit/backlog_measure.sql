-- Measures the backlogs that have a limit.
--
-- Parameters:
--   :always  boolean  whether to measure even before that is due
--
-- Always one row.
select {schema}.measure_backlogs(
  case when :always then 'infinity' else clock_timestamp() end
) as has_limits

-- Measures the backlogs that have a limit.
--
-- Parameters:
--   :always  boolean  whether to measure even before that is due
--
-- The function measures only if that is due at the given time. At 'infinity' it always is.
--
-- Always one row: whether any limit exists.
select {schema}.measure_backlogs(
  case when :always then 'infinity' else clock_timestamp() end
) as has_limits

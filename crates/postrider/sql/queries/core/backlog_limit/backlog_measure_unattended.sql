-- Measures the backlogs that have a limit, unless an engine is running, which would measure them.
-- The argument 'infinity' makes the function measure even before that is due.
--
-- Always one row.
select case when not {schema}.is_engine_running() then {schema}.measure_backlogs('infinity') end

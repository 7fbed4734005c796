-- Measures the backlogs that have a limit, unless an engine runs and so does that.
--
-- Always one row.
select case when not {schema}.is_engine_running() then {schema}.measure_backlogs('infinity') end

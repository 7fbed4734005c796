-- Measures the limited backlogs. $1 whether to do so before it is due. Always one row.
select {schema}.measure_backlogs(case when $1 then 'infinity' else clock_timestamp() end) as has_limits

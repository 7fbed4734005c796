-- Leaves no new rows for the old relay. $1 adoption. Always one row.
select {schema}.adopt_finish($1) as outcome

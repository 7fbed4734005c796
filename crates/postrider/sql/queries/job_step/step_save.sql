-- Stores a step. $1 job id, $2 token, $3 name, $4 result, $5 duration in microseconds. Always one row.
select {schema}.save_step_text($1, $2, $3, $4, $5 * interval '1 microsecond')

-- Takes one step of a takeover. $1 adoption, $2 whether to retry rows. Always one row.
select {schema}.adopt_step($1, $2) as outcome

-- Removes an adoption. $1 adoption, $2 whether to discard rows that are not events yet. Always one row.
select {schema}.adopt_undo($1, $2) as outcome

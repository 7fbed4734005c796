-- Recreates the triggers of a table. $1 table, $2 a statement to run while they are off, or null.
select {schema}.rewatch($1, $2) as watches

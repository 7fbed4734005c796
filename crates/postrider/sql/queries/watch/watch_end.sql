-- Ends a watch. $1 table, which may be gone, $2 type.
select {schema}.unwatch($1, $2) as ended

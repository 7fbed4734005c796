-- Sets or removes a limit. $1 scope, $2 name, $3 the limit or null. Always one row.
select {schema}.limit_backlog($1, $2, $3) as result

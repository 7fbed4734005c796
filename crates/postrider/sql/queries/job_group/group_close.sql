-- Closes a group. $1 name, $2 event type, $3 tenant. Always one row.
select {schema}.close_group($1, $2, $3)

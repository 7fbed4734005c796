-- $1 name, $2 event type, $3 tenant.
select {schema}.close_group($1, $2, $3)::text

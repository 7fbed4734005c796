-- $1 name, $2 tenant. Null: there is no such group.
select (select to_json(s) from {schema}.group_status($1, $2) s)::text

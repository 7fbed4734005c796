-- What adopting a table would do. $1 table, $2 the given part of the mapping. Always one row.
select * from {schema}.adopt_plan($1::text::regclass, $2)

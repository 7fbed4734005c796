-- Installs the trigger. $1 table, $2 the given part of the mapping. Always one row.
select {schema}.adopt_begin($1::text::regclass, $2) as id

-- What adopting a table would do. $1 table, $2 the given part of the mapping. Always one row.
select p.*, {schema}.adopt_plan_parts($1::text::regclass, $2) as parts
from {schema}.adopt_plan($1::text::regclass, $2) p

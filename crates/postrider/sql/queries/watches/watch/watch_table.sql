-- Spells the name of a table as `watch_list` does.
--
-- Parameters:
--   :table  text  as it is written in SQL
--
-- No row: there is no such table.
select format('%I.%I', n.nspname, c.relname) as full_name
from pg_class c
join pg_namespace n on n.oid = c.relnamespace
where c.oid = to_regclass(:table)

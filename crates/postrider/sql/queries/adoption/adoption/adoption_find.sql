-- Finds the adoption of a table, even if the table was dropped.
--
-- Parameters:
--   :table  text  the table's name
--
-- No row: the table is not adopted.
select a.id
from {schema}.adoption a, {schema}.adopt_table(a) t
where case
  when t.relation is not null then t.relation = to_regclass(:table)
  else parse_ident(:table) in (array[a.schema_name, a.table_name], array[a.table_name])
end
-- An adoption whose table exists wins over that of a dropped table with the same name.
order by t.relation is null limit 1

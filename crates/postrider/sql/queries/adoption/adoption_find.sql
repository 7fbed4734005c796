-- The adoption of a table, even a dropped one. $1 table. No row: it is not adopted.
select a.id from {schema}.adoption a, {schema}.adopt_table(a) t
where case when t.relation is not null then t.relation = to_regclass($1)
  else parse_ident($1) in (array[a.schema_name, a.table_name], array[a.table_name]) end
order by t.relation is null limit 1

-- Returns the size of each table with its partitions. Needs no privileges on them.
with recursive tree(name, id) as (
  select c.relname::text, c.oid from pg_class c
  where c.relnamespace = to_regnamespace({schema_literal}) and c.relkind in ('r', 'p')
  union all
  select t.name, i.inhrelid from tree t join pg_inherits i on i.inhparent = t.id
)
select t.name, coalesce(sum(pg_relation_size(t.id)), 0)::bigint as bytes from tree t group by t.name

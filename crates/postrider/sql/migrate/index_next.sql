-- Returns the next statement for building `{index}` on `{table}` without blocking writers, or no
-- row when done. Each partition's index is built concurrently and then attached. An invalid index
-- from an interrupted build is rebuilt, unless another session is still building it.
with recursive tree(id, name, kind, above) as (
  select c.oid, c.relname, c.relkind, null::oid
  from pg_class c where c.relnamespace = to_regnamespace({schema_literal}) and c.relname = '{table}'
  union all
  select c.oid, c.relname, c.relkind, t.id
  from tree t join pg_inherits i on i.inhparent = t.id join pg_class c on c.oid = i.inhrelid
), named as (
  select t.*, case when t.above is null then '{index}'
    when length(t.name || '_{index}') < 64 then t.name || '_{index}'
    else left(t.name, 30) || '_' || md5(t.name || '_{index}') end as index_name
  from tree t
), found as (
  select t.*, x.indexrelid as index_id, x.indisvalid as is_valid,
    {schema_literal} || '.' || quote_ident(t.name) as place,
    {schema_literal} || '.' || quote_ident(x.relname) as index_place,
    {schema_literal} || '.' || quote_ident(above.relname) as above_place,
    exists (select from pg_inherits i where i.inhrelid = x.indexrelid) as is_attached,
    exists (
      select from pg_locks l
      where l.relation = t.id and l.mode = 'ShareUpdateExclusiveLock' and l.granted
        and l.pid <> pg_backend_pid()) as is_busy
  from named t
  left join named up on up.id = t.above
  left join pg_class above on above.relname = up.index_name
    and above.relnamespace = to_regnamespace({schema_literal})
  -- A partition created in the meantime has an index with a name chosen by PostgreSQL.
  left join lateral (
    select x.*, k.relname from pg_index x join pg_class k on k.oid = x.indexrelid
    where x.indrelid = t.id and (k.relname = t.index_name
      or exists (select from pg_inherits i where i.inhrelid = k.oid and i.inhparent = above.oid))
    order by k.relname <> t.index_name desc limit 1) x on true
), next(place, way, statement, id) as (
  select 1, case when f.is_busy then 'wait' else 'alone' end,
    format('%s index concurrently %s', case when f.is_attached then 'reindex' else 'drop' end,
      f.index_place), f.id
  from found f where f.kind = 'r' and not f.is_valid
  union all
  select 2, 'transaction',
    format('create index if not exists %I on only %s {definition_in_format}', f.index_name, f.place), f.id
  from found f where f.kind = 'p' and f.index_id is null
  union all
  -- On an empty table a plain build is instant, and need not wait for all transactions to end.
  select 3, case when e.is_empty then 'transaction' else 'alone' end,
    format('create index %s%I on %s {definition_in_format}',
      case when e.is_empty then 'if not exists ' else 'concurrently ' end, f.index_name, f.place), f.id
  from found f cross join lateral (select pg_relation_size(f.id) = 0 as is_empty) e
  where f.kind = 'r' and f.index_id is null
  union all
  select 4, 'transaction',
    format('alter index %s attach partition %s', f.above_place, f.index_place),
    f.id
  from found f where f.above is not null and not f.is_attached
)
select n.way, n.statement, pg_table_size(n.id) as bytes,
  (select sum(pg_table_size(f.id))::bigint from found f where f.index_id is null) as bytes_left
from next n order by n.place, n.statement limit 1

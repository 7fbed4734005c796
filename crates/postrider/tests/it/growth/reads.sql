-- Counts the rows, index entries and buffers that this transaction has read, by table. The entries of
-- dead rows count. Autovacuum is off, so that no plan changes by chance.
set search_path = public, postrider;

create table counted as
select c.oid, coalesce(pg_partition_root(t.oid), t.oid)::regclass::text as name
from pg_class c left join pg_index i on i.indexrelid = c.oid, coalesce(i.indrelid, c.oid) t(oid)
where (c.relnamespace = 'postrider'::regnamespace or t.oid = to_regclass('watched')) and c.relkind in ('r', 'i');

prepare totals as
select name, sum(pg_stat_get_xact_tuples_returned(oid) + pg_stat_get_xact_blocks_fetched(oid))::bigint as total
from counted group by name;

do $$
declare
  name regclass;
begin
  for name in select c.oid from pg_class c where c.relnamespace = 'postrider'::regnamespace and c.relkind = 'r' loop
    execute format('alter table %s set (autovacuum_enabled = off)', name);
  end loop;
end
$$;

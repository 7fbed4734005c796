-- Every watch by table and type, with its most serious problem. `renamed` holds the old and new
-- name of each renamed column.
select w.id, w.type, w.subject, w.key, w.tenant, w.columns, w.include, w.named_only, w.watched_at,
  coalesce(t.id, to_regclass(format('%I.%I', w.schema_name, w.table_name)))::text as shown,
  format('%I.%I', coalesce(n.nspname, w.schema_name), coalesce(c.relname, w.table_name)) as full_name,
  coalesce(r.renamed, '{}') as renamed,
  case when t.id is null and to_regclass(format('%I.%I', w.schema_name, w.table_name)) is null then 'gone'
    when t.id is null then 'lost'
    when g.kinds < 2 then 'partial'
    when g.is_disabled then 'disabled'
    when w.named_only and {schema}.watch_changers(t.id) is not null then 'partial'
    when exists (
      select from pg_inherits i join pg_class k on k.oid = i.inhrelid and not k.relispartition
      where i.inhparent = t.id and not exists (
        select from pg_trigger o where o.tgrelid = i.inhrelid and o.tgfoid = g.function)) then 'partial'
    when exists (
      select from unnest({schema}.watch_parts(concat(w.subject, w.key, w.tenant))) p(name)
      join pg_attribute a on a.attrelid = t.id and a.attname = {schema}.watch_names(w, t.id) ->> p.name
      where not a.attnotnull) then 'nullable'
    when r.renamed is not null then 'renamed'
    else 'active' end as state
from {schema}.watch w
left join lateral {schema}.watch_table(w.id) t(id) on true
left join pg_class c on c.oid = t.id
left join pg_namespace n on n.oid = c.relnamespace
-- An insert and delete trigger, and an update trigger.
left join lateral (
  select count(*) filter (where o.tgtype & 1 = 1) as kinds, bool_or(o.tgenabled = 'D') as is_disabled,
    min(o.tgfoid::bigint)::oid as function
  from pg_trigger o
  where o.tgrelid = t.id and o.tgfoid = to_regprocedure({schema}.watch_function(w.id) || '()')
) g on true
left join lateral (
  select array_agg(k.key || ' ' || k.value order by k.key) as renamed
  from jsonb_each_text({schema}.watch_names(w, t.id)) k where k.key <> k.value
) r on true
order by full_name, w.type

-- Returns each timer's kind, and either a query like those of `tables` or why there is none.
--
-- The query requires that each row's time has had a job. That job may have left the history, so the
-- evidence is its unique key, which has the time. Times that the timer has never followed, may have
-- forgotten or was told to skip are left out. A local time can be read in two ways, hours apart.
select t.kind, case
    when t.relation is null or t.time_type is null or t.ids is null then 'its table has changed'
    when k.id is null then 'its job kind is gone'
    when s.finished_at is null or s.memory_form is null then 'it has yet to look at every row'
    when not has_table_privilege(t.relation, 'select') or row_security_active(t.relation)
      then 'this role may not read its table'
    when exists (select from {schema}.tenant_move) and w.tenant <> '' then 'tenants have moved' end,
  format($query$
    select null::bigint, null::bigint, case when not exists (
        select from %1$I.unique_key u
        where u.hash = sha256(convert_to(jsonb_build_array(%2$s, '', 'timer', r.ids)::text, 'UTF8'))
          and (u.timer_time between r.at - %3$L::interval and r.at + %3$L::interval) is not false)
      then format('the timer of %%s has set no job for the time %%s of row %%s', %4$L, r.at,
        array_to_string(r.ids, ', ')) end
    from (select array[%5$s] as ids, t.%6$I%7$s as at from %8$s t) r
    where r.at >= %9$L and r.at < now() + interval '99 years'$query$,
    {schema_name}, k.id, case t.time_type when 'timestamptz' then '1 second' else '25 hours' end,
    t.kind, t.ids, coalesce(w.columns[1], ''),
    case when t.time_type <> 'timestamptz'
      then format('::timestamp at time zone %L', ':' || (w.timer ->> 'time_zone')) end,
    t.relation,
    greatest(s.since, s.forgotten_until, now() - interval '29 days',
      now() + interval '2 minutes' - (w.timer ->> 'expires_after_ms')::bigint * interval '1 ms')
      + case when t.time_type <> 'timestamptz' then interval '25 hours' else '0' end)
from {schema}.watch w
left join {schema}.watch_snapshot s on s.watch_id = w.id
cross join lateral (
  select substr(w.type, length('timer:') + 1) collate "default" as kind, c.oid::regclass as relation,
    (select y.typname from pg_attribute a join pg_type y on y.oid = a.atttypid
     where a.attrelid = c.oid and a.attname = w.columns[1]
       and y.oid = any('{timestamptz,timestamp,date}'::regtype[])) as time_type,
    (select string_agg(format('format(''%%s'', t.%I)', a.attname), ', ' order by p.place)
     from pg_constraint n
     cross join unnest(n.conkey) with ordinality p(number, place)
     join pg_attribute a on a.attrelid = c.oid and a.attnum = p.number
     where n.conrelid = c.oid and n.contype = 'p') as ids
  from (select) one
  left join (pg_class c join pg_namespace m on m.oid = c.relnamespace)
    on (m.nspname, c.relname) = (w.schema_name, w.table_name)) t
left join {schema}.subscription k on k.source = 'enqueue' and k.deleted_at is null
  and t.kind = any(k.former_names || array[k.name::text collate "default"])
where w.timer is not null
order by 1;

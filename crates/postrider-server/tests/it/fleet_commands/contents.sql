-- Every row of every table of the schema, found in the catalog, without what two databases cannot have in common.
create function pg_temp.contents() returns setof text language plpgsql as $$
declare
  relation name;
begin
  for relation in
    select c.relname from pg_class c
    where c.relnamespace = 'postrider'::regnamespace and c.relkind in ('r', 'p') and not c.relispartition
      -- These record what happened in one database.
      and c.relname not in ('audit', 'fleet_join', 'replay', 'routing_history')
  loop
    return query execute format($query$
      select %1$L || ' ' || (
        select jsonb_object_agg(c.key, case
          when c.key = 'subscription_id' then (
            select to_jsonb(s.name) from postrider.subscription s where to_jsonb(s.id) = c.value)
          -- Of ids, times, keys and counters of changes, only their presence counts.
          when a.atttypid in ('timestamptz'::regtype, 'bytea'::regtype, 'uuid'::regtype)
            or c.key in ('id', 'periodic_id', 'table_oid', 'created_routing_version')
            or (%1$L, c.key) = ('routing', 'version') then to_jsonb(c.value <> 'null')
          else c.value end)
        from jsonb_each(to_jsonb(t)) c join pg_attribute a on a.attrelid = t.tableoid and a.attname = c.key
        -- Pauses are local, such as the one while a subscription catches up on past events.
        where c.key <> 'paused_at')
      from postrider.%1$I t$query$, relation);
  end loop;
end
$$

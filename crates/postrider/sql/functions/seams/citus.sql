-- What inner areas ask about Citus: whether it routes events, whether this database is the
-- coordinator, and which shard has a tenant. With Citus, each node has its own Postrider, and a
-- call on the coordinator is *routed* to the node that has the tenant's rows.

-- Returns the *router*: the function `citus_call`, which Citus runs on the node of a tenant. The
-- result is null until `postrider citus install` has created it.
create or replace function {schema}.citus_router() returns regprocedure language sql stable as $$
  select p.oid::regprocedure from pg_proc p
  where p.proname = 'citus_call' and p.pronamespace = {schema_literal}::regnamespace
$$;

-- Returns whether this database is the coordinator of a Citus cluster.
create or replace function {schema}.citus_is_coordinator() returns boolean
  language plpgsql stable as $$
begin
  if to_regclass('pg_catalog.pg_dist_local_group') is null then
    return false;
  end if;
  return (select g.groupid = 0 from pg_dist_local_group g);
end
$$;

-- Returns the id of the shard that has a tenant. The tables that are colocated with the router all
-- divide tenants alike, and the id is that in the table with the oldest shard. Returns null for the
-- empty tenant if the distribution column is not a text.
--
-- A tenant that cannot be cast to that column's type raises an error. It is not caught here,
-- because catching needs a savepoint, which Citus sends to the nodes.
--
-- Citus's own `get_shard_id_for_distribution_column` is not used, because it needs the right to
-- read the table.
create or replace function {schema}.citus_shard(tenant text) returns bigint
  language plpgsql stable strict as $$
declare
  router oid := {schema}.citus_router();
  column_type record;
  hash integer;
  -- Of the tables that are colocated with the router, the one with the oldest shard.
  relation regclass := (
    select s.logicalrelid
    from pg_dist_shard s
    join pg_dist_partition p using (logicalrelid)
    where p.colocationid = (
      select o.colocationid from pg_dist_object o
      where o.classid = 'pg_proc'::regclass and o.objid = router)
    order by s.shardid limit 1);
begin
  if relation is null then
    raise object_not_in_prerequisite_state
      using message = 'the tables by which events were routed are gone',
      hint = 'Run `postrider citus install`.';
  end if;

  -- The router's first parameter has the type of the distribution column.
  select format_type(t.oid, -1) as name, t.typcategory = 'S' as is_text into column_type
  from pg_proc p
  join pg_type t on t.oid = p.proargtypes[0]
  where p.oid = router;
  if tenant = '' and not column_type.is_text then
    return null;
  end if;

  -- Casts the tenant ($1) to that type (%s), and hashes it with Citus's own function.
  execute format('select worker_hash($1::%s)', column_type.name) into hash using tenant;

  -- The `case` repeats the test of the table, so that the casts cannot run first. The bounds of
  -- another table's shards may not be integers.
  return (
    select s.shardid from pg_dist_shard s
    where s.logicalrelid = relation
      and case
        when s.logicalrelid = relation
          then hash between s.shardminvalue::integer and s.shardmaxvalue::integer
      end);
end
$$;

-- Refuses to watch or adopt a table if its trigger would record events on another node than the one
-- that stores the row. That is so for a distributed table, and for any watch while events are
-- routed.
create or replace function {schema}.citus_check_capture(relation regclass, is_watch boolean)
  returns void language plpgsql as $$
begin
  if to_regclass('pg_catalog.pg_dist_partition') is null then
    return;
  elsif exists (select from pg_dist_partition p where p.logicalrelid = relation) then
    perform {schema}.refuse('PR002', 'table', format('table: %s is distributed by Citus', relation),
      'Run `postrider citus install`, and call record in the transactions that write to it; '
      'see docs/operating/citus.md.');
  elsif is_watch and {schema}.citus_router() is not null then
    perform {schema}.refuse('PR002', 'table',
      format('table: %s cannot be watched, because Citus routes events', relation),
      'Call record in the transactions that write to it; see docs/operating/citus.md.');
  end if;
end
$$;

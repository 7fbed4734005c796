-- Removes the copies of Postrider's functions and types that Citus has made on the nodes.
--
-- Older releases let Citus copy these, but no tables, from the coordinator to every node. Deleting
-- an object from `pg_dist_object` ends its copying. A node on which Postrider is not installed has
-- nothing but the copies. There they are dropped too, so that the node can be migrated.
--
-- `citus_call` is left alone, because it must exist on every node. So is a schema without the
-- function `wake_keys`, which is not Postrider's.
do $$
declare
  copy record;
  is_installed boolean := to_regclass('{schema_in_literal}.migration') is not null;
begin
  perform set_config('citus.enable_ddl_propagation', 'off', true);

  for copy in
    select o.classid, o.objid, i.type, i.identity
    from pg_dist_object o, pg_identify_object(o.classid, o.objid, 0) i
    where o.classid in ('pg_proc'::regclass, 'pg_type'::regclass)
      and i.identity !~ '\.citus_call\('
      and to_regnamespace(i.schema) = to_regnamespace({schema_literal})
      and to_regproc('{schema_in_literal}.wake_keys') is not null
    -- Functions come before the types that they use.
    order by i.type
  loop
    delete from pg_dist_object o where o.classid = copy.classid and o.objid = copy.objid;

    continue when is_installed;
    execute format('drop %s if exists %s', copy.type, copy.identity);
  end loop;
end
$$

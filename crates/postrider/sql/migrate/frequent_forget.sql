-- Drops the functions of frequent statements, except those of this revision and of the one that it
-- replaces, whose engines may still run. After a rename of the schema, those have its old name.
do $$
declare
  unused regprocedure;
begin
  for unused in
    select p.oid from pg_catalog.pg_proc p
    where p.pronamespace = {schema_literal}::regnamespace and starts_with(p.proname, 'frequent_')
      and coalesce(obj_description(p.oid, 'pg_proc'), '') not in (
        select 'Of revision {revision}.'
        union all
        select format('Of revision %s.', f.revision) from {schema}.function_set f
        where f.schema_name = {schema_literal})
  loop
    execute format('drop function %s', unused);
  end loop;
end
$$;

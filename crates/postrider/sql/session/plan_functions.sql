-- Finds those of the functions $1 that the role may call. `edition` changes when the schema is
-- migrated or restored. Reads only the catalog, and needs no rights on the schema.
--
-- Always one row.
select array(
    select p.proname::text from pg_catalog.pg_proc p
    where p.proname = any($1::name[]) and p.pronamespace = to_regnamespace({schema_literal})
      and has_function_privilege(p.oid, 'execute')) as functions,
  coalesce((
    select p.oid || '.' || p.xmin from pg_catalog.pg_proc p
    where p.proname = 'installed_version' and p.pronamespace = to_regnamespace({schema_literal})
    limit 1), '') as edition

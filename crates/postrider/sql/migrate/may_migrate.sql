-- Whether the current role owns Postrider's tables, or there are none yet. Requires no privileges on the schema.
select not exists (
  select from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  where '"' || replace(n.nspname, '"', '""') || '"' = {schema_literal} and c.relname = 'function_set'
    and not pg_catalog.pg_has_role(c.relowner, 'usage'))

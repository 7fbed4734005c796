-- Whose the schema is. Reads the catalog alone. No row: there is none.
select r.rolname::text as owner from pg_namespace n join pg_roles r on r.oid = n.nspowner
where n.oid = to_regnamespace({schema_literal})

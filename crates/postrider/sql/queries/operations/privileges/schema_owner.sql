-- The schema's owner.
--
-- Reads only the catalog. No row: the schema does not exist.
select r.rolname::text as owner
from pg_namespace n
join pg_roles r on r.oid = n.nspowner
where n.oid = to_regnamespace({schema_literal})

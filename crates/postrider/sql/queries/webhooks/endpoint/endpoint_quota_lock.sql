-- Serializes the creation of a tenant's endpoints by its portal and by imports.
--
-- Parameters:
--   :tenant  text
--
-- Always one row.
select pg_advisory_xact_lock(hashtextextended({schema_literal} || ' endpoints of ' || :tenant, 13))

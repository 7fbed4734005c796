-- Serializes the creation of endpoints in a tenant's portal.
--
-- Parameters:
--   :tenant  text
--
-- Always one row.
select pg_advisory_xact_lock(hashtextextended({schema_literal} || ' endpoints of ' || :tenant, 13))

-- Serializes the creation of endpoints in a tenant's portal. $1 tenant. One row.
select pg_advisory_xact_lock(hashtextextended({schema_literal} || ' endpoints of ' || $1, 13))

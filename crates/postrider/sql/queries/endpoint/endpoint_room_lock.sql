-- Lets one transaction after the other make endpoints of a tenant in its portal. $1 tenant.
-- One row.
select pg_advisory_xact_lock(hashtextextended({schema_literal} || ' endpoints of ' || $1, 13))

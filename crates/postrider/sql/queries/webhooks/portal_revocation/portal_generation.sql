-- Reads the generation of a tenant's portal links.
--
-- Parameters:
--   :tenant  text
--
-- Index: portal_revocation_pkey. No row: the tenant's links have never been revoked.
select r.generation
from {schema}.portal_revocation r
where r.tenant_hash = sha256(convert_to(:tenant, 'UTF8'))

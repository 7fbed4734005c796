-- Reads the *generation* of a tenant's portal links. A link is valid only while it carries that
-- number, which each revocation raises.
--
-- Parameters:
--   :tenant  text
--
-- Index: portal_revocation_pkey. No row: the tenant's links have never been revoked.
select r.generation
from {schema}.portal_revocation r
where r.tenant_hash = sha256(convert_to(:tenant, 'UTF8'))

-- Revokes a tenant's portal links.
--
-- Parameters:
--   :tenant  text
--
-- Index: portal_revocation_pkey. Never a row.
{revoke_portal_links(tenant => :tenant)}

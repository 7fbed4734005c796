-- Counts a tenant's endpoints that were created in its portal, according to the audit log.
--
-- Parameters:
--   :tenant  text
--
-- Indexes: endpoint_of_tenant, audit_target. Always one row.
select count(*) as made
from {schema}.endpoint n
where n.tenant = :tenant
  and exists (
    select from {schema}.audit a
    where a.target = 'endpoint/' || n.id
      and a.action = 'endpoint.create'
      and a.via = 'portal'
  )

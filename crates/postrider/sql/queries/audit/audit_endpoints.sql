-- How many endpoints a tenant has that were made in its portal, which the log tells. $1 tenant.
-- Indexes: endpoint_of_tenant, audit_target. One row.
select count(*) as made from {schema}.endpoint n
where n.tenant = $1 and exists (
  select from {schema}.audit a
  where a.target = 'endpoint/' || n.id and a.action = 'endpoint.create' and a.via = 'portal')

-- Finds a tenant's oldest endpoint with a URL.
--
-- Parameters:
--   :tenant  text
--   :url     text
--
-- Index: endpoint_of_tenant. No row: there is none.
select n.id
from {schema}.endpoint n
where n.tenant = :tenant and n.url = :url
order by n.id limit 1

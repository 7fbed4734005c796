-- Reads the URLs of endpoints.
--
-- Parameters:
--   :ids  bigint[]
--
-- Index: endpoint_pkey. A deleted endpoint has no row.
select n.id, n.url
from {schema}.endpoint n
where n.id = any(:ids)

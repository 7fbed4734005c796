-- Finds the note that a tenant has deleted an endpoint with this URL, or given it another URL. An
-- import does not create such an endpoint again.
--
-- Parameters:
--   :tenant  text
--   :url     text
--
-- Index: a_former_endpoint_is_noted_once. No row: there is none.
select f.id
from {schema}.former_endpoint f
where f.hash = {former_endpoint_hash(tenant => :tenant, url => :url)}

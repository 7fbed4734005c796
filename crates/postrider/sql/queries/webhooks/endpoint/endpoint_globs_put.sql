-- Replaces an endpoint's globs.
--
-- Parameters:
--   :endpoint_id  bigint
--   :tenant       text    the endpoint's tenant
--   :globs        text[]
--
-- Index: endpoint_glob_of_endpoint.
with gone as (
  delete from {schema}.endpoint_glob g
  where g.endpoint_id = :endpoint_id and g.glob <> all(:globs)
)
insert into {schema}.endpoint_glob (tenant, glob, endpoint_id)
select :tenant, g, :endpoint_id
from unnest(:globs) g
on conflict do nothing

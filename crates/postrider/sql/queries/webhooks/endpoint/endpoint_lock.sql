-- Locks an endpoint to serialize changes, and returns its lane settings.
--
-- Parameters:
--   :id  bigint
--
-- Index: endpoint_pkey. No row: no such endpoint.
select n.id, n.tenant,
  n.failing_since is not null as is_failing,
  n.running_max, n.rate_jobs, n.rate_per_ms, n.allowed_per_minute
from {schema}.endpoint n
where n.id = :id
for no key update

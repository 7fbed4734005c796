-- Locks an endpoint until the transaction ends, so that two changes of it follow each other, and tells what
-- its lane depends on. $1 endpoint. Index: endpoint_pkey. No row: there is none.
select n.id, n.tenant, n.failing_since is not null as is_failing, n.running_max, n.rate_jobs, n.rate_per_ms,
  n.allowed_per_minute
from {schema}.endpoint n where n.id = $1 for no key update

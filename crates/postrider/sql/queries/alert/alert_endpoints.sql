-- Endpoints that were disabled for failing, or warned about that. `percent` is the elapsed part of
-- the grace period. $1 maximum rows of each.
-- Indexes: endpoint_given_up, endpoint_failing.
(select n.id, n.url, n.tenant, n.disabled_reason as reason, 100::smallint as percent
from {schema}.endpoint n where n.is_given_up and n.disabled_at is not null
order by n.disabled_at desc limit $1)
union all
(select n.id, n.url, n.tenant, n.last_error, n.warned_percent
from {schema}.endpoint n
where n.failing_since is not null and n.disabled_at is null and n.warned_percent > 0
order by n.failing_since limit $1)

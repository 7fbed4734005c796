-- The longest-failing endpoints. $1 clock shift in microseconds, $2 minimum duration in
-- microseconds, $3 maximum rows. Index: endpoint_failing.
select n.id, n.failures, n.failing_since, n.last_failure_at, n.warned_percent,
  now() + $1 * interval '1 microsecond' as now
from {schema}.endpoint n
where n.failing_since <= now() + ($1 - $2) * interval '1 microsecond' and n.disabled_at is null
order by n.failing_since limit $3

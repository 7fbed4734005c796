-- Records that an attempt to deliver to an endpoint failed.
--
-- Parameters:
--   :id     bigint
--   :error  text
--
-- Index: endpoint_pkey. No row: the endpoint is deleted or disabled.
update {schema}.endpoint n
set failing_since = coalesce(n.failing_since, {now}),
  last_failure_at = {now},
  last_error = :error,
  failures = least(n.failures, 2147483646) + 1
where n.id = :id and n.disabled_at is null
returning n.id, n.failures, n.failing_since, n.last_failure_at, n.warned_percent, {now} as now

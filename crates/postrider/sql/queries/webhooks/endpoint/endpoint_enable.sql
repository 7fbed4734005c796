-- Enables an endpoint, clears its failures, and returns its lane settings.
--
-- Parameters:
--   :id      bigint
--   :tenant  text    the tenant that it must belong to, or null for any
--
-- Index: endpoint_pkey. No row: no such endpoint.
update {schema}.endpoint n
set disabled_at = null,
  is_given_up = false,
  disabled_reason = null,
  failing_since = null,
  last_failure_at = null,
  last_error = null,
  failures = 0,
  warned_percent = 0
where n.id = :id and (:tenant is null or n.tenant = :tenant)
returning n.id, n.tenant, false as is_failing, n.running_max, n.rate_jobs, n.rate_per_ms,
  n.allowed_per_minute

-- Enables an endpoint, clears its failures, and returns its lane settings.
-- $1 endpoint, $2 tenant or null for any. Index: endpoint_pkey. No row: not found.
update {schema}.endpoint n
set disabled_at = null, is_given_up = false, disabled_reason = null, failing_since = null, last_failure_at = null,
  last_error = null, failures = 0, warned_percent = 0
where n.id = $1 and ($2 is null or n.tenant = $2)
returning n.id, n.tenant, false as is_failing, n.running_max, n.rate_jobs, n.rate_per_ms,
  n.allowed_per_minute

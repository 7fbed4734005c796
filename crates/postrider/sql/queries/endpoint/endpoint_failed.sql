-- Records that an attempt failed. $1 endpoint, $2 error, $3 clock shift in microseconds.
-- Index: endpoint_pkey. No row: it is deleted or disabled already.
update {schema}.endpoint n
set failing_since = coalesce(n.failing_since, now() + $3 * interval '1 microsecond'),
  last_failure_at = now() + $3 * interval '1 microsecond', last_error = $2,
  failures = least(n.failures, 2147483646) + 1
where n.id = $1 and n.disabled_at is null
returning n.id, n.failures, n.failing_since, n.last_failure_at, n.warned_percent,
  now() + $3 * interval '1 microsecond' as now

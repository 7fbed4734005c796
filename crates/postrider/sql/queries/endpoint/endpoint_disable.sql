-- Disables an endpoint and records an event about that.
-- $1 endpoint, $2 reason, $3 clock shift in microseconds, $4 tenant or null for any, $5 whether the
-- cause is failure rather than a request.
-- Index: endpoint_pkey. No row: not found, or already disabled.
with disabled as (
  update {schema}.endpoint n
  set disabled_at = now() + $3 * interval '1 microsecond', disabled_reason = $2, is_given_up = $5
  where n.id = $1 and n.disabled_at is null and ($4 is null or n.tenant = $4)
  returning n.*
)
select d.id, d.tenant, {schema}.notice('postrider.endpoint.disabled', 'endpoint:' || d.id, d.tenant,
  jsonb_build_object('endpoint_id', d.id, 'url', d.url, 'reason', $2,
    'failing_since', d.failing_since))
from disabled d

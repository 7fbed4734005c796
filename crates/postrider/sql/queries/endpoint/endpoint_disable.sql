-- Disables an endpoint and tells of it by an event. $1 endpoint, $2 reason, $3 clock shift in
-- microseconds, $4 tenant, null for any, $5 whether that is because it fails, and no wish of a person.
-- Index: endpoint_pkey. No row: there is none, or it is disabled.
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

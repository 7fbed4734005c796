-- Disables an endpoint, and records an event about that.
--
-- Parameters:
--   :id           bigint
--   :reason       text
--   :tenant       text     the tenant that it must belong to, or null for any
--   :is_given_up  boolean  whether the cause is failure, rather than a request
--
-- Index: endpoint_pkey. No row: no such endpoint, or it is already disabled.
with disabled as (
  update {schema}.endpoint n
  set disabled_at = {now},
    disabled_reason = :reason,
    is_given_up = :is_given_up
  where n.id = :id
    and n.disabled_at is null
    and (:tenant is null or n.tenant = :tenant)
  returning n.*
)
select d.id, d.tenant,
  {schema}.notice(
    'postrider.endpoint.disabled', 'endpoint:' || d.id, d.tenant,
    jsonb_build_object(
      'endpoint_id', d.id,
      'url', d.url,
      'reason', :reason,
      'failing_since', d.failing_since
    )
  )
from disabled d

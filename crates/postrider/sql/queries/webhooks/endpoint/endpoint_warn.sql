-- Records a warning about a failing endpoint.
--
-- Parameters:
--   :id       bigint
--   :percent  smallint  how much of the grace period has passed
--
-- Index: endpoint_pkey. No row: the warning was already given, or the endpoint has recovered.
with warned as (
  update {schema}.endpoint n
  set warned_percent = :percent
  where n.id = :id
    and n.warned_percent < :percent
    and n.failing_since is not null
    and n.disabled_at is null
  returning n.*
)
select w.id,
  {schema}.notice(
    'postrider.endpoint.failing', 'endpoint:' || w.id, w.tenant,
    jsonb_build_object(
      'endpoint_id', w.id,
      'url', w.url,
      'failing_since', w.failing_since,
      'percent', :percent,
      'error', w.last_error
    )
  )
from warned w

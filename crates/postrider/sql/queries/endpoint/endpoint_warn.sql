-- Records a warning about a failing endpoint. $1 endpoint, $2 elapsed percentage of the grace
-- period. Index: endpoint_pkey. No row: already warned, or the endpoint has recovered.
with warned as (
  update {schema}.endpoint n set warned_percent = $2
  where n.id = $1 and n.warned_percent < $2 and n.failing_since is not null and n.disabled_at is null
  returning n.*
)
select w.id, {schema}.notice('postrider.endpoint.failing', 'endpoint:' || w.id, w.tenant,
  jsonb_build_object('endpoint_id', w.id, 'url', w.url, 'failing_since', w.failing_since,
    'percent', $2, 'error', w.last_error))
from warned w

-- Reads the settings and secrets needed to call endpoints: the current secret first, then the older
-- secrets that still sign.
--
-- Parameters:
--   :ids  bigint[]
--
-- Indexes: endpoint_pkey, endpoint_secret_of_endpoint. A deleted endpoint has no row.
-- Frequent: keeps its plan behind a pooler.
select n.id, n.tenant, n.url, n.format, n.headers_key_id, n.headers_sealed, n.permanent_statuses,
  n.disabled_reason,
  n.failing_since is not null as is_failing,
  s.ids, s.key_ids, s.sealed
from {schema}.endpoint n
cross join lateral (
  select array_agg(s.id order by s.id desc) as ids,
    array_agg(s.key_id order by s.id desc) as key_ids,
    array_agg(s.sealed order by s.id desc) as sealed
  from {schema}.endpoint_secret s
  where s.endpoint_id = n.id and (s.expires_at is null or s.expires_at > {now})
) s
where n.id = any(:ids)

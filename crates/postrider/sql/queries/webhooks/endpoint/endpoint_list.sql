-- Lists a page of endpoints, newest first. A null filter matches any endpoint.
--
-- Parameters:
--   :tenant  text
--   :id      bigint
--   :before  bigint  only endpoints with a lower id
--   :limit   bigint
--
-- Indexes: endpoint_of_tenant, endpoint_pkey, endpoint_secret_of_endpoint.
select n.*, n.filter::text as filter_text, s.public_key,
  o.expires_at as old_secret_expires_at,
  -- The lane of an endpoint is held from its fifth failure in a row.
  n.failures >= 5 and n.disabled_at is null as is_held,
  -- The row as JSON, from which `Endpoint::other_settings` takes the settings without a field.
  (to_jsonb(n) - 'headers_sealed') || coalesce(n.style, jsonb_build_object()) as as_json
from {schema}.endpoint n
left join {schema}.endpoint_secret s on s.endpoint_id = n.id and s.expires_at is null
left join lateral (
  select max(o.expires_at) as expires_at
  from {schema}.endpoint_secret o
  where o.endpoint_id = n.id and o.expires_at > {now}
) o on true
where (:tenant is null or n.tenant = :tenant)
  and (:id is null or n.id = :id)
  and (:before is null or n.id < :before)
order by n.id desc limit :limit

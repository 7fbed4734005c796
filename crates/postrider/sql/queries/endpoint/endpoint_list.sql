-- Endpoints, newest first. $1 tenant, $2 id, $3 below this id, each null for any; $4 maximum rows, $5 clock
-- shift in microseconds. Indexes: endpoint_of_tenant, endpoint_pkey, endpoint_secret_of_endpoint.
select n.*, n.filter::text as filter_text, s.public_key, o.expires_at as old_secret_expires_at,
  n.failures >= 5 and n.disabled_at is null as is_held, to_jsonb(n) - 'headers_sealed' as as_json
from {schema}.endpoint n
left join {schema}.endpoint_secret s on s.endpoint_id = n.id and s.expires_at is null
left join lateral (
  select max(o.expires_at) as expires_at from {schema}.endpoint_secret o
  where o.endpoint_id = n.id and o.expires_at > now() + $5 * interval '1 microsecond') o on true
where ($1 is null or n.tenant = $1) and ($2 is null or n.id = $2) and ($3 is null or n.id < $3)
order by n.id desc limit $4

-- Lists the sealed values that a move will copy: the headers and the signing secrets of the moving
-- endpoints. Runs in the move's source. `is_replaced` marks a secret that has been rotated out.
--
-- Parameters:
--   :tenant  text
--   :shard   text  or null
select v.*, e.tenant::text
from {schema}.endpoint e
cross join lateral (
  select 'headers', e.id, e.headers_key_id, e.headers_sealed, false
  union all
  select 'secret', s.id, s.key_id, s.sealed, s.expires_at is not null
  from {schema}.endpoint_secret s
  where s.endpoint_id = e.id
) v(kind, old_id, key_id, sealed, is_replaced)
where {schema}.tenant_moves(e.tenant, :tenant, :shard::bigint)

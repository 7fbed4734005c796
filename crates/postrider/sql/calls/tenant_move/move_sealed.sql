-- Lists the sealed values that a move will copy. Runs in the move's source.
--
-- Parameters:
--   :tenant  text
--   :shard   text  or null
select v.*, n.tenant::text from {schema}.endpoint n cross join lateral (
  select 'headers', n.id, n.headers_key_id, n.headers_sealed, false
  union all
  select 'secret', s.id, s.key_id, s.sealed, s.expires_at is not null
  from {schema}.endpoint_secret s where s.endpoint_id = n.id
) v(kind, old_id, key_id, sealed, is_replaced)
where {schema}.tenant_moves(n.tenant, :tenant, :shard::bigint)

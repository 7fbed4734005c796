-- In the source: the sealed values that a move will copy. $1 tenant, $2 shard or null; both text.
select v.*, n.tenant::text from {schema}.endpoint n cross join lateral (
  select 'headers', n.id, n.headers_key_id, n.headers_sealed, false
  union all
  select 'secret', s.id, s.key_id, s.sealed, s.expires_at is not null from {schema}.endpoint_secret s where s.endpoint_id = n.id
) v(kind, old_id, key_id, sealed, is_replaced)
where {schema}.tenant_moves(n.tenant, $1, $2::bigint)

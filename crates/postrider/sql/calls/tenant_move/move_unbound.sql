-- Takes the endpoints and secrets that this transaction has copied. Runs in the move's target,
-- where their sealed values are still bound to their old ids.
with taken as (
  delete from {schema}.tenant_move_row r where r.kind in ('headers', 'secret') returning r.*
)
select t.*, n.tenant::text, n.globs, coalesce(s.key_id, n.headers_key_id) as key_id,
  coalesce(s.sealed, n.headers_sealed) as sealed, s.expires_at is not null as is_replaced,
  (select d.id from {schema}.subscription d
   where d.name = 'webhook.delivery' and d.deleted_at is null) as delivery_kind
from taken t
left join {schema}.endpoint_secret s on t.kind = 'secret' and s.id = t.new_id
join {schema}.endpoint n on n.id = coalesce(s.endpoint_id, t.new_id)

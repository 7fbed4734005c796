-- Lists the endpoint headers and secrets that this transaction has copied, and deletes their rows
-- from `tenant_move_row`. Runs in the move's target. The sealed values are still bound to their ids
-- in the source, so the caller must seal them again.
with taken as (
  delete from {schema}.tenant_move_row r
  where r.kind in ('headers', 'secret')
  returning r.*
)

select t.*, e.tenant::text, e.globs,
  coalesce(s.key_id, e.headers_key_id) as key_id,
  coalesce(s.sealed, e.headers_sealed) as sealed,
  s.expires_at is not null as is_replaced,
  (select d.id
   from {schema}.subscription d
   where d.name = 'webhook.delivery' and d.deleted_at is null) as delivery_kind
from taken t
left join {schema}.endpoint_secret s on t.kind = 'secret' and s.id = t.new_id
-- `new_id` is the id of a secret or, for headers, that of the endpoint.
join {schema}.endpoint e on e.id = coalesce(s.endpoint_id, t.new_id)

-- Lists the values that are sealed, which means encrypted, under another master key than the
-- current one. The caller needs `kind`, `id` and `tenant` to open a value; for a source, `tenant`
-- has its name. Expired secrets are left out, because they are never used again, and their key may
-- be lost.
--
-- Parameters:
--   :current_key_id  text
--   :limit           bigint
--
-- Scans the tables, which are small.
select 'secret' as kind, s.id, n.tenant, s.key_id, s.sealed
from {schema}.endpoint_secret s
join {schema}.endpoint n on n.id = s.endpoint_id
where s.key_id <> :current_key_id
  and (s.expires_at is null or s.expires_at > now())

union all

select 'headers', n.id, n.tenant, n.headers_key_id, n.headers_sealed
from {schema}.endpoint n
where n.headers_key_id <> :current_key_id

union all

select 'source', 0, s.name collate "default", s.key_id, s.sealed
from {schema}.source s
where s.key_id <> :current_key_id
limit :limit

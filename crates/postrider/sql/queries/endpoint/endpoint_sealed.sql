-- Values not sealed under the current master key. `place` is the location that a value is bound to.
-- Expired secrets are left out: they are never used again, and their key may be lost.
-- $1 current key, $2 maximum rows. Scans both tables, which are small.
select 'secret' as kind, s.id, n.tenant, s.key_id, s.sealed
from {schema}.endpoint_secret s join {schema}.endpoint n on n.id = s.endpoint_id
where s.key_id <> $1 and (s.expires_at is null or s.expires_at > now())
union all
select 'headers', n.id, n.tenant, n.headers_key_id, n.headers_sealed
from {schema}.endpoint n where n.headers_key_id <> $1
limit $2

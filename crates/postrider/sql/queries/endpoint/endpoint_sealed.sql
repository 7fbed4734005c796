-- What is not sealed under the master key in use. $1 that key, $2 most rows. `place` says what the seal is
-- bound to. Reads the small tables whole.
select 'secret' as kind, s.id, n.tenant, s.key_id, s.sealed
from {schema}.endpoint_secret s join {schema}.endpoint n on n.id = s.endpoint_id
where s.key_id <> $1
union all
select 'headers', n.id, n.tenant, n.headers_key_id, n.headers_sealed
from {schema}.endpoint n where n.headers_key_id <> $1
limit $2

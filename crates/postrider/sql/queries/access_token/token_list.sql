-- Tokens, newest first. $1 below this id, null for any; $2 maximum rows. Index: the primary key, backwards.
select t.id, t.name, t.role, t.created_at, t.expires_at, t.revoked_at, t.used_at
from {schema}.access_token t
where $1 is null or t.id < $1 order by t.id desc limit $2

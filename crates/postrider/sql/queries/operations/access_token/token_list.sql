-- Lists a page of tokens, newest first.
--
-- Parameters:
--   :before  bigint  only tokens with a lower id, or null for all
--   :limit   bigint
--
-- Index: the primary key, backwards.
select t.id, t.name, t.role, t.created_at, t.expires_at, t.revoked_at, t.used_at
from {schema}.access_token t
where :before is null or t.id < :before
order by t.id desc limit :limit

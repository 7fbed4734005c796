-- Creates a token.
--
-- Parameters:
--   :name        text
--   :role        text
--   :hash        bytea
--   :lifetime_s  bigint  in seconds
--   :handles     text[]  the subscriptions and kinds with the sink `handler` that it may pull
--
-- No row: an active token has that name.
with moment as (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
)
insert into {schema}.access_token (name, role, hash, created_at, expires_at, handles)
select :name, :role, :hash, m.now, m.now + :lifetime_s * interval '1 second', :handles
from moment m
on conflict (name) where revoked_at is null do nothing
returning id, name, role, created_at, expires_at, revoked_at, used_at

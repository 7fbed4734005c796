-- Finds the owner of a token, and records the token's use at most once a minute.
--
-- Parameters:
--   :hash  bytea  the token's hash
--
-- Index: a_token_is_known_by_its_hash. No row: the token is unknown, revoked or expired.
with moment as (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
),

found as (
  select t.id, t.name, t.role, t.expires_at, t.used_at, m.now
  from {schema}.access_token t, moment m
  where t.hash = :hash and t.revoked_at is null and t.expires_at > m.now
),

noted as (
  update {schema}.access_token t
  set used_at = f.now
  from found f
  where t.id = f.id
    and (t.used_at is null or t.used_at < f.now - interval '1 minute')
)

select f.id, f.name, f.role, f.expires_at
from found f

-- Creates or renews the token of a person whom an identity provider signed in. The person is
-- identified by the hash, never by the name. A name that another active token has gets a suffix.
--
-- Parameters:
--   :name        text
--   :role        text
--   :hash        bytea   the hash of the person's identity
--   :lifetime_s  bigint  in seconds
--
-- Indexes: a_token_is_known_by_its_hash, token_name_is_unique. No row: the token is revoked.
with moment as (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
)
insert into {schema}.access_token as t (name, role, hash, created_at, expires_at, used_at)
select
  case
    when exists (
      select from {schema}.access_token o
      where o.name = :name and o.revoked_at is null and o.hash <> :hash
    ) then :name || '#' || left(encode(:hash, 'hex'), 8)
    else :name
  end,
  :role, :hash, m.now,
  m.now + :lifetime_s * interval '1 second',
  m.now
from moment m
on conflict (hash) do update
set name = excluded.name,
  role = excluded.role,
  created_at = excluded.created_at,
  expires_at = greatest(t.expires_at, excluded.expires_at),
  used_at = excluded.used_at
where t.revoked_at is null
returning t.id, t.name, t.role, t.expires_at

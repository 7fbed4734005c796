-- Gives a locked endpoint a new secret; the previous secret keeps signing for a while.
-- Without an overlap, the secrets of earlier rotations stop signing too.
-- $1 secret id, $2 endpoint, $3 master key, $4 sealed secret, $5 public key, $6 overlap in
-- microseconds, $7 clock shift in microseconds. Index: endpoint_secret_of_endpoint.
with moment as materialized (
  select now() + $7 * interval '1 microsecond' as at
), over as (
  delete from {schema}.endpoint_secret s
  where s.endpoint_id = $2 and s.expires_at <= case when $6 = 0 then 'infinity' else (select at from moment) end
), old as (
  update {schema}.endpoint_secret s
  set expires_at = (select at from moment) + $6 * interval '1 microsecond'
  where s.endpoint_id = $2 and s.expires_at is null
  returning s.id
)
-- Update the old secret first, because only one secret may be current.
insert into {schema}.endpoint_secret (id, endpoint_id, key_id, sealed, public_key, created_at)
select $1, $2, $3, $4, $5, (select at from moment) where (select count(*) from old) >= 0
returning id

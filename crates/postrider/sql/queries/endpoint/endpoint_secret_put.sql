-- Gives an endpoint a new secret; the one before signs beside it for a while. $1 id of the secret,
-- $2 endpoint, $3 master key, $4 sealed, $5 public key, $6 how long both sign, in microseconds, $7 clock
-- shift in microseconds. Called after the endpoint was locked. Index: endpoint_secret_of_endpoint.
with moment as materialized (
  select now() + $7 * interval '1 microsecond' as at
), over as (
  delete from {schema}.endpoint_secret s
  where s.endpoint_id = $2 and s.expires_at <= (select at from moment)
), old as (
  update {schema}.endpoint_secret s
  set expires_at = (select at from moment) + $6 * interval '1 microsecond'
  where s.endpoint_id = $2 and s.expires_at is null
  returning s.id
)
-- The old one is written first: two current secrets are refused.
insert into {schema}.endpoint_secret (id, endpoint_id, key_id, sealed, public_key, created_at)
select $1, $2, $3, $4, $5, (select at from moment) where (select count(*) from old) >= 0
returning id

-- Gives a locked endpoint a new secret. The previous secret keeps signing during the overlap.
-- Without an overlap, the secrets of earlier rotations stop signing too.
--
-- Parameters:
--   :secret_id    bigint
--   :endpoint_id  bigint
--   :key_id       text    the master key that sealed the secret
--   :sealed       bytea
--   :public_key   text
--   :overlap_us   bigint
--
-- Index: endpoint_secret_of_endpoint. Always one row.
with moment as materialized (
  select {now} as at
),

-- Deletes the older secrets that have expired, or all of them if there is no overlap.
deleted as (
  delete from {schema}.endpoint_secret s
  where s.endpoint_id = :endpoint_id
    and s.expires_at <= case when :overlap_us = 0 then 'infinity' else (select at from moment) end
),

previous as (
  update {schema}.endpoint_secret s
  set expires_at = (select at from moment) + :overlap_us * interval '1 microsecond'
  where s.endpoint_id = :endpoint_id and s.expires_at is null
  returning s.id
)

-- The condition is always true. It makes the update in `previous` run before the insert, because
-- only one secret may be current.
insert into {schema}.endpoint_secret (id, endpoint_id, key_id, sealed, public_key, created_at)
select :secret_id, :endpoint_id, :key_id, :sealed, :public_key, (select at from moment)
where (select count(*) from previous) >= 0
returning id

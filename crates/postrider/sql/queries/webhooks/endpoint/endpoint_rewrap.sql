-- Replaces a sealed value with the same value under a new master key, unless it has changed
-- meanwhile.
--
-- Parameters:
--   :sort        text    'secret', 'headers' or 'source'
--   :id          bigint  the secret or the endpoint; a source is found by its value
--   :old_sealed  bytea
--   :key_id      text    the master key of the new value
--   :new_sealed  bytea
--
-- Indexes: the primary keys. Always one row: the number of values replaced.
with secret as (
  update {schema}.endpoint_secret s
  set key_id = :key_id, sealed = :new_sealed
  where :sort = 'secret' and s.id = :id and s.sealed = :old_sealed
  returning 1
),

headers as (
  update {schema}.endpoint n
  set headers_key_id = :key_id, headers_sealed = :new_sealed
  where :sort = 'headers' and n.id = :id and n.headers_sealed = :old_sealed
  returning 1
),

source as (
  update {schema}.source s
  set key_id = :key_id,
    sealed = :new_sealed,
    revision = default
  where :sort = 'source' and s.sealed = :old_sealed
  returning 1
)

select (select count(*) from secret) + (select count(*) from headers)
  + (select count(*) from source) as changed

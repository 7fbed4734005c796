-- Changes a source. The overlap, during which the old secret stays valid, starts with a new secret,
-- and can afterwards only be shortened.
--
-- Parameters:
--   :settings       jsonb
--   :key_id         text     the master key that sealed the secrets
--   :sealed         bytea    the secrets
--   :revision       uuid     as the caller read it
--   :is_new_secret  boolean
--
-- Index: source_pkey. No row: it was changed or deleted meanwhile.
with large as (
  -- A body limit above 4 MiB has a column of its own, and 4194303 stands for it in the settings.
  select (:settings -> 'body_bytes_max')::integer as bytes
  where (:settings -> 'body_bytes_max')::integer > 4194304
)

update {schema}.source s
set settings = coalesce(
    (select jsonb_set(:settings, '{body_bytes_max}', '4194303') from large), :settings),
  large_body_bytes_max = (select bytes from large),
  key_id = :key_id, sealed = :sealed, revision = default, updated_at = default,
  old_secret_expires_at = case
    when :is_new_secret or s.old_secret_expires_at > o.until then o.until
    else s.old_secret_expires_at
  end
from (select now() + (:settings -> 'overlap_ms')::bigint * interval '1 millisecond') o(until)
where s.name = :settings ->> 'name' and s.revision = :revision
returning s.name

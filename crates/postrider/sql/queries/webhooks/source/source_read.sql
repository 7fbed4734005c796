-- The settings and sealed secrets of sources.
--
-- Parameters:
--   :name  text  null for all
--
-- Index: source_pkey.
select s.name, s.revision, s.key_id, s.sealed,
  -- A limit above 4 MiB has a column of its own, and 4194303 stands for it in the stored settings.
  case
    when s.settings -> 'body_bytes_max' = '4194303' and s.large_body_bytes_max is not null
      then jsonb_set(s.settings, '{body_bytes_max}', to_jsonb(s.large_body_bytes_max))
    else s.settings
  end as settings,
  (extract(epoch from s.old_secret_expires_at - now()) * 1000)::bigint as overlap_left_ms
from {schema}.source s
where :name is null or s.name = :name

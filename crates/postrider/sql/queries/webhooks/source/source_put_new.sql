-- Creates a source.
--
-- Parameters:
--   :settings     jsonb
--   :key_id       text    the master key that sealed the secrets
--   :sealed       bytea   the secrets
--   :plan_file    text    that declares the source, or null
--   :sources_max  bigint
--
-- Index: source_pkey. No row: the name is taken, or there are too many.
with large as (
  -- A body limit above 4 MiB has a column of its own, and 4194303 stands for it in the settings.
  select (:settings -> 'body_bytes_max')::integer as bytes
  where (:settings -> 'body_bytes_max')::integer > 4194304
)

insert into {schema}.source (
  name, tenant, settings, large_body_bytes_max, key_id, sealed, plan_file)
select :settings ->> 'name', :settings ->> 'tenant',
  coalesce((select jsonb_set(:settings, '{body_bytes_max}', '4194303') from large), :settings),
  (select bytes from large), :key_id, :sealed, :plan_file
where (select count(*) from {schema}.source) < :sources_max
on conflict do nothing
returning name

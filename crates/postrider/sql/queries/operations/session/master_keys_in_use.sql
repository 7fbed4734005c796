-- The ids of the master keys that running engines have, and of those that encrypt stored secrets.
--
-- Parameters:
--   :pull_version  text  the `version` of pull sessions
--
-- Indexes: session_live, and endpoint_secret_pkey for the newest 1,000 secrets; source and
-- subscription are small.
-- Always one row. `engines_have_none` says that engines are running, and that all are known to have
-- no key.
with engine as (
  select s.master_key_ids
  from {schema}.session s
  where s.ended_at is null
    and s.expires_at > now()
    and s.version <> :pull_version
)

select array(select distinct unnest(master_key_ids) from engine order by 1) as of_engines,
  (select bool_and(master_key_ids is not distinct from '{}') is true
   from engine) as engines_have_none,
  array(
    select newest.key_id
    from (
      select s.key_id, s.expires_at
      from {schema}.endpoint_secret s
      order by s.id desc limit 1000) newest
    where newest.expires_at is null
    union
    select s.key_id
    from {schema}.source s
    union
    -- An encrypted setting of a sink starts with `sealed:` and the eight digits of the key's id.
    select substring(v.value from 8 for 8)
    from {schema}.subscription s
    cross join jsonb_each_text(s.settings) v
    where s.deleted_at is null and v.value ~ '^sealed:[0-9a-f]{8}:'
    order by 1) as of_secrets

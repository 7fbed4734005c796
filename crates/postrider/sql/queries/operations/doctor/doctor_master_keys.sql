-- Lists each master key that encrypts a secret in use: what it encrypts, how many running engines
-- have the key, and how many have only other keys. `logins` counts the endpoints whose own headers
-- or credentials it encrypts.
--
-- Parameters:
--   :pull_version  text  the `version` of pull sessions, which are not engines
--
-- Scans the tables, which are small. No row: no secret is stored.
with secret(key_id, sort, owner) as (
  select s.key_id, 'endpoint', s.endpoint_id::text
  from {schema}.endpoint_secret s
  where s.expires_at is null or s.expires_at > now()

  union all

  select n.headers_key_id, 'login', n.id::text
  from {schema}.endpoint n
  where n.headers_key_id is not null

  union all

  select s.key_id, 'source', s.name collate "default"
  from {schema}.source s

  union all

  -- An encrypted setting of a sink starts with `sealed:` and the eight digits of the key's id.
  select substring(v.value from 8 for 8), 'sink', s.id::text
  from {schema}.subscription s
  cross join jsonb_each_text(s.settings) v
  where s.deleted_at is null and v.value ~ '^sealed:[0-9a-f]{8}:'
),

engine as (
  select s.master_key_ids
  from {schema}.session s
  where s.ended_at is null
    and s.expires_at > now()
    and s.version <> :pull_version
    and s.master_key_ids <> '{}'
)

select s.key_id,
  count(distinct s.owner) filter (where s.sort = 'endpoint') as endpoints,
  count(*) filter (where s.sort = 'login') as logins,
  count(*) filter (where s.sort = 'source') as sources,
  count(distinct s.owner) filter (where s.sort = 'sink') as sinks,
  (select count(*) from engine e where s.key_id = any(e.master_key_ids)) as engines_with,
  (select count(*) from engine e where s.key_id <> all(e.master_key_ids)) as engines_without
from secret s
group by s.key_id
order by s.key_id

-- Hashes the settings of each declaration, to compare databases. A hash covers the whole row except
-- what is local to a database, so a new column counts. The encrypted secrets of sinks are returned
-- separately, because their text depends on the master key. Alert thresholds are left out, because
-- they suit one database's load.
--
-- The tables are small.
with
-- Each declaration with its sort, its name and its settings as JSON.
declared(sort, name, settings) as (
  select 'type', t.type collate "default",
    to_jsonb(t) - '{description, declared_at, broken, texts, rules, is_limited}'::text[]
  from {schema}.event_type t
  where t.type not like 'postrider.%'

  union all

  select case s.source when 'enqueue' then 'job kind' else 'subscription' end,
    s.name collate "default",
    to_jsonb(s)
      - '{id, globs, created_at, created_routing_version, paused_at, filter_error, filter_error_at,
      lanes_change_up_to, former_names}'::text[]
  from {schema}.subscription s
  where s.deleted_at is null
    and s.name not in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')

  union all

  select 'periodic job', p.name collate "default",
    (
      select jsonb_object_agg(c.key, c.value)
      from jsonb_each(to_jsonb(p) - '{id, declared_at, paused_at, next_due_at}'::text[]) c
      where not starts_with(c.key, 'last_')
    )
  from {schema}.periodic p

  union all

  select 'queue limit', q.name collate "default",
    to_jsonb(q) - '{paused_at, pull_waited_at}'::text[]
  from {schema}.queue q
  where q.running_max is not null

  union all

  select 'retention rule', r.glob collate "default", to_jsonb(extract(epoch from r.retention))
  from {schema}.retention_rule r

  union all

  select 'retention rule', '**', to_jsonb(extract(epoch from s.event_retention))
  from {schema}.setting s

  union all

  -- Compares an interval by its seconds, because equal intervals may be spelled differently.
  select 'setting', c.key,
    case
      when a.atttypid = 'interval'::regtype then to_jsonb(extract(epoch from c.value::interval))
      else to_jsonb(c.value)
    end
  from {schema}.setting s
  cross join jsonb_each_text(to_jsonb(s) - '{only_row, event_retention}'::text[]) c
  join pg_attribute a on a.attrelid = s.tableoid and a.attname = c.key
  where not starts_with(c.key, 'alert_')

  union all

  select 'watch',
    format('%I.%I %s', w.schema_name, w.table_name, w.type collate "default"),
    to_jsonb(w) - '{id, watched_at, bound, all_columns, timer}'::text[]
  from {schema}.watch w
  where w.timer is null

  union all

  select 'timer', substr(w.type, length('timer:') + 1) collate "default",
    to_jsonb(w) - '{id, watched_at, bound}'::text[]
  from {schema}.watch w
  where w.timer is not null
)

-- Each sealed value is replaced by the word "sealed" before the hash is taken, and is listed in
-- `secrets` instead.
select d.sort, d.name,
  sha256(
    convert_to(
      regexp_replace(coalesce(d.settings::text, ''), sealed.pattern, '"sealed"', 'g'),
      'UTF8'
    )
  ) as hash,
  array(select m[1] from regexp_matches(d.settings::text, sealed.pattern, 'g') m) as secrets
from declared d
cross join (values ('"sealed:([0-9a-f]{8}:[^"]*)"')) sealed(pattern)

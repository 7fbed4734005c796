-- Declares event types, and returns those that are new or changed. A declaration never overwrites
-- one with a higher `version`, and one without a schema keeps the stored schema. Each array has one
-- element per type.
--
-- Parameters:
--   :types          text[]     distinct names
--   :descriptions   text[]
--   :exposures      text[]
--   :versions       integer[]
--   :schemas        jsonb[]
--   :schema_checks  text[]     the validation modes
--   :rules          jsonb[]    the compiled schemas
insert into {schema}.event_type as t (
  type, description, exposure, version, schema, schema_check, broken, texts, rules
)
select d.type, d.description, d.exposure::{schema}.exposure, d.version, d.schema, d.schema_check,
  -- A compiled schema has three members, which fill the last three columns. `broken` is one path
  -- that matches any violation, `texts` has the limits on the length of texts, and `rules` has the
  -- rules one by one.
  (c.rules ->> 'any')::jsonpath, nullif(c.rules -> 'texts', '[]'), c.rules -> 'each'
from unnest(
  :types::text[], :descriptions::text[], :exposures::text[], :versions::integer[],
  :schemas::jsonb[], :schema_checks::text[], :rules::jsonb[]
) d(type, description, exposure, version, schema, schema_check, rules)
-- A type whose validation is off stores no compiled schema.
cross join lateral (select case when d.schema_check <> 'off' then d.rules end) c(rules)
on conflict (type) do update
set
  (description, exposure, version, declared_at) = (
    excluded.description, excluded.exposure, excluded.version, clock_timestamp()
  ),
  -- Takes the five columns of the schema from the declaration if it has one, and else keeps them.
  (schema, schema_check, broken, texts, rules) = (
    select n.schema, n.schema_check, n.broken, n.texts, n.rules
    from (
      values
        (true, excluded.schema, excluded.schema_check, excluded.broken, excluded.texts,
          excluded.rules),
        (false, t.schema, t.schema_check, t.broken, t.texts, t.rules)
    ) n(is_new, schema, schema_check, broken, texts, rules)
    where n.is_new = (excluded.schema is not null)
  )
where excluded.version >= t.version
  -- Writes only if something differs.
  and (
    (t.description, t.exposure, t.version)
      is distinct from (excluded.description, excluded.exposure, excluded.version)
    or excluded.schema is not null
      and (t.schema, t.schema_check) is distinct from (excluded.schema, excluded.schema_check)
  )
returning type

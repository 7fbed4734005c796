-- Lists all declared event types, by name.
select t.type, t.description, t.exposure::text as exposure, t.version, t.declared_at, t.schema,
  t.schema_check
from {schema}.event_type t
order by t.type

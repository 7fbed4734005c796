-- A page of the declared types, by name. $1 only those after this name, or null, $2 maximum rows.
-- Index: event_type_pkey.
select t.type, t.description, t.exposure::text as exposure, t.version, t.declared_at,
  t.schema, t.schema_check
from {schema}.event_type t where $1 is null or t.type > $1 order by t.type limit $2

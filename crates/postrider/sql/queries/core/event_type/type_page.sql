-- Lists a page of the declared event types, by name.
--
-- Parameters:
--   :after  text    only types whose name sorts after this one, or null
--   :limit  bigint
--
-- Index: event_type_pkey.
select t.type, t.description, t.exposure::text as exposure, t.version, t.declared_at, t.schema,
  t.schema_check
from {schema}.event_type t
where :after is null or t.type > :after
order by t.type limit :limit

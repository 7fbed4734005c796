-- Lists a page of the external event types, by name.
--
-- Parameters:
--   :after   text    only types whose name sorts after this one, or null
--   :name    text    only this type, or null
--   :search  text    text that the name or the description must contain
--   :limit   bigint
--
-- Index: event_type_pkey.
select t.type, t.description, t.exposure::text as exposure, t.version, t.declared_at, t.schema,
  t.schema_check
from {schema}.event_type t
where t.exposure = 'external'
  and (:after is null or t.type > :after)
  and (:name is null or t.type = :name)
  and strpos(lower(t.type || ' ' || t.description), lower(:search)) > 0
order by t.type limit :limit

-- Lists the external event types by name, without their schemas and without long examples.
--
-- Parameters:
--   :limit  bigint
--
-- Index: event_type_pkey.
select t.type,
  left(t.description, 300) as description,
  case when octet_length(t.example::text) <= 1000 then t.example end as example
from (
  select t.type, t.description, t.schema #> '{examples,0}' as example
  from {schema}.event_type t
  where t.exposure = 'external'
  order by t.type limit :limit
) t
order by t.type

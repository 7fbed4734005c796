-- The external types, by name. $1 only those after this name, $2 only this name, each null for any;
-- $3 text in the name or description, $4 maximum rows. Index: event_type_pkey.
select t.type, t.description, t.exposure::text as exposure, t.version, t.declared_at,
  t.schema, t.schema_check
from {schema}.event_type t
where t.exposure = 'external' and ($1 is null or t.type > $1) and ($2 is null or t.type = $2)
  and strpos(lower(t.type || ' ' || t.description), lower($3)) > 0
order by t.type limit $4

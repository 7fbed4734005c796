-- Adds pairs of an event type and an endpoint's glob that matches it.
--
-- Parameters:
--   :types  text[]
--   :globs  text[]  for each type, the glob
insert into {schema}.endpoint_type (type, glob)
select distinct *
from unnest(:types::text[], :globs::text[]) p(type, glob)
on conflict do nothing

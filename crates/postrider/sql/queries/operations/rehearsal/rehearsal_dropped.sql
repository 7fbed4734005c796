-- Lists what earlier versions of an app declare, and a rehearsed one does not.
--
-- Parameters:
--   :name     text    null for an app without one
--   :objects  text[]  the stored ones among its declarations, as `declarable_objects` names them
--
-- The tables are small.
select d.sort, d.name, d.id, d.is_certain
from {schema}.objects_to_drop(:name, :objects) d
order by d.sort, d.name

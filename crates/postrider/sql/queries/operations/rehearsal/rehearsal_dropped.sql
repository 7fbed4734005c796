-- Lists the subscriptions, kinds and timers that earlier app versions declare, and that the
-- rehearsed one does not. `objects_to_drop` explains `is_certain`.
--
-- Parameters:
--   :name     text    the app's name, or null if it has none
--   :objects  text[]  the stored ones among its declarations, as `declarable_objects` names them
--
-- The tables are small.
select d.sort, d.name, d.id, d.is_certain
from {schema}.objects_to_drop(:name, :objects) d
order by d.sort, d.name

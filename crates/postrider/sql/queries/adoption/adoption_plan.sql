-- Tells what adopting a table would do.
--
-- Parameters:
--   :table    text   the table's name
--   :mapping  jsonb  the part of the mapping that the caller gave
--
-- Always one row.
select p.*, {schema}.adopt_plan_parts(:table::text::regclass, :mapping) as parts
from {schema}.adopt_plan(:table::text::regclass, :mapping) p

-- Begins to adopt an outbox table: installs the trigger, and returns the adoption's id.
--
-- Parameters:
--   :table    text   the table's name
--   :mapping  jsonb  the part of the mapping that the caller gave
--
-- Always one row.
select {schema}.adopt_begin(:table::text::regclass, :mapping) as id

-- Tells whether an optional index exists and is complete.
--
-- Takes:
--   {name}  the index's name, as text
--
-- Gives a boolean expression.
exists (
  select from pg_catalog.pg_index built
  where built.indexrelid = to_regclass({schema_literal} || '.' || {name}) and built.indisvalid)

-- Deletes a source and its outcomes.
--
-- Parameters:
--   :name  text
--
-- Index: source_pkey. No row: not found.
delete from {schema}.source s where s.name = :name returning s.name

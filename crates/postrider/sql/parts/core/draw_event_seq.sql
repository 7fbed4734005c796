-- Draws the `seq` of an event whose owed row a later statement inserts. Two things come first:
--
-- - The lock that this insert needs. The end of a tenant's move numbers the last held events anew
--   while it locks `owed`, so a writer that waited there with its number would get ahead of them.
-- - The transaction id, on which the relay's watermark relies.
--
-- A statement that both draws and inserts has that lock from its start.
--
-- Takes:
--   {variable}  receives the number
--
-- Gives two statements of PL/pgSQL.
lock table only {schema}.owed in row exclusive mode;
{variable} := case when pg_current_xact_id() is not null
  then nextval('{schema_in_literal}.event_seq') end

-- Draws the `seq` of an event whose owed row a later statement inserts. Before it draws, it takes:
--
-- - The table lock that this insert needs. The end of a tenant's move gives the last held events
--   new numbers while it locks `owed`. A writer that had drawn its number and then waited for that
--   lock would get ahead of them.
-- - A transaction id. When a relay advances its watermark, it tells by their ids which transactions
--   may still commit events below it. So a writer must have its id before its number.
--
-- A statement that both draws and inserts does not need this part, because it has the table lock
-- from its start.
--
-- Takes:
--   {variable}  receives the number
--
-- Gives two statements of PL/pgSQL.
lock table only {schema}.owed in row exclusive mode;
-- The condition is always true. It assigns the transaction id before `nextval` runs.
{variable} := case
  when pg_current_xact_id() is not null then nextval('{schema_in_literal}.event_seq')
end

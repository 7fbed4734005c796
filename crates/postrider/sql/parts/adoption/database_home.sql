-- Where this installation is: the name and the oid of its database, and the oid of one table.
-- `functions/adoption/adopt_ids.sql` recognizes a copy of a template by it.
--
-- Gives a text[] expression.
array[
  current_database()::text,
  (select d.oid::text from pg_catalog.pg_database d where d.datname = current_database()),
  '{schema_in_literal}.adoption'::regclass::oid::text
]

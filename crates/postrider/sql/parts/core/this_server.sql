-- Identifies this server process and this copy of the schema: the server's start time, and the oid
-- of a table. The value changes with a restart, a failover and a restore, after any of which the
-- latest commits may be missing.
--
-- Gives a text.
concat(date_part('epoch', pg_postmaster_start_time()), '/',
  '{schema_in_literal}.stream'::regclass::oid)

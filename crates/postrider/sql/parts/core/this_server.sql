-- Names the history that the schema has now. It changes with a restart, a failover and a restore,
-- after any of which the latest commits may be missing.
--
-- Gives a text.
concat(date_part('epoch', pg_postmaster_start_time()), '/',
  '{schema_in_literal}.stream'::regclass::oid)

-- Tells this database from every other that is running. The system identifier would not: servers that were
-- made from one image or backup share it.
select d.oid || '@' || extract(epoch from pg_catalog.pg_postmaster_start_time()) as identity
from pg_catalog.pg_database d where d.datname = pg_catalog.current_database()

-- Consumes the changes up to a position, so that the server can recycle their WAL.
select pg_replication_slot_advance(slot_name, '0/0'::pg_lsn + {lsn})
from pg_replication_slots where slot_name = {slot} and confirmed_flush_lsn < '0/0'::pg_lsn + {lsn};

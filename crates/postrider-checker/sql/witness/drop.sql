-- Drops the slot, unless the server has done so after an error.
select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = {slot};

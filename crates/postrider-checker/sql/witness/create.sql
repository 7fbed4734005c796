-- Creates the slot, once the transactions that are writing now have ended.
select from pg_create_logical_replication_slot({slot}, 'test_decoding', {temporary});

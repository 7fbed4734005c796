-- Stores the result under a key that this transaction reserved.
--
-- Parameters:
--   :key_hash  bytea
--   :made      bigint  the id of the object that the request created
--   :result    text    of an enqueue, or null
--
-- Index: request_key_pkey. One row.
update {schema}.request_key k
set made = :made, result = :result
where k.hash = :key_hash
returning k.hash

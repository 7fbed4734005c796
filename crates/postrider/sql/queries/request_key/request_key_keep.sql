-- Stores the result under a key that this transaction reserved.
-- $1 key hash, $2 the created object, $3 the enqueue result or null.
-- Index: request_key_pkey. One row.
update {schema}.request_key k set made = $2, result = $3 where k.hash = $1 returning k.hash

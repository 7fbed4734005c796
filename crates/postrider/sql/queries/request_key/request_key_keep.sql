-- Keeps what the request made that took the key in this transaction. $1 hash, $2 what it made, $3 how a
-- job was enqueued, null for anything else. Index: request_key_pkey. One row.
update {schema}.request_key k set made = $2, result = $3 where k.hash = $1 returning k.hash

-- The result of the first request with a key. $1 key hash, $2 request hash.
-- Index: request_key_pkey. No row: the key is unused or has just expired.
select k.request = $2 as is_same, k.made, k.result from {schema}.request_key k where k.hash = $1

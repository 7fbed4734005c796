-- What the first request under a key made. $1 hash, $2 hash of the request. Index: request_key_pkey.
-- No row: nobody took it, or it was just forgotten.
select k.request = $2 as is_same, k.made, k.result from {schema}.request_key k where k.hash = $1

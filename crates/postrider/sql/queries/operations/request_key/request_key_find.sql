-- The result of the first request with a key.
--
-- Parameters:
--   :key_hash      bytea
--   :request_hash  bytea
--
-- Index: request_key_pkey. No row: the key is unused or has just expired.
select k.request = :request_hash as is_same, k.made, k.result
from {schema}.request_key k
where k.hash = :key_hash

-- Reads the result of the first request with an idempotency key, to answer a repeat. `is_same` is
-- false if that request differed from this one. `made` is the id of the object that it created or
-- found. For an enqueue, `result` is 'inserted', 'exists' or 'replaced'.
--
-- Parameters:
--   :key_hash      bytea
--   :request_hash  bytea
--
-- Index: request_key_pkey. No row: the key is unused or has just expired.
select k.request = :request_hash as is_same, k.made, k.result
from {schema}.request_key k
where k.hash = :key_hash

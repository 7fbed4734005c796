-- Reserves an idempotency key, waiting for any uncommitted transaction that has reserved it.
--
-- Parameters:
--   :key_hash      bytea
--   :request_hash  bytea
--
-- Index: request_key_pkey. No row: the key is already used.
insert into {schema}.request_key (hash, request, at)
values (:key_hash, :request_hash, {now})
on conflict (hash) do nothing
returning hash

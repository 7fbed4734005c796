-- Deletes an idempotency key that predates this token. Keys are scoped by token name, and an
-- earlier token may have had the same name.
--
-- Parameters:
--   :key_hash  bytea
--   :token_id  integer
--
-- Indexes: the primary keys. No row: no such key.
delete from {schema}.request_key k
using {schema}.access_token t
where k.hash = :key_hash and t.id = :token_id and k.at < t.created_at
returning k.hash

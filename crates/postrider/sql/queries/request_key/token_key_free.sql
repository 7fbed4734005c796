-- Deletes an idempotency key that predates this token. Keys are scoped by token name, and an
-- earlier token may have had the same name.
-- $1 key hash, $2 token. Indexes: the primary keys. No row: no such key.
delete from {schema}.request_key k using {schema}.access_token t
where k.hash = $1 and t.id = $2 and k.at < t.created_at
returning k.hash

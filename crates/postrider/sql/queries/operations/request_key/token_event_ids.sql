-- Chooses the event ids of a request with an idempotency key. They normally derive from the key and
-- the token's name. But an earlier token of that name may have used the same key, and this request
-- would then be taken for a repeat.
--
-- `by_token` says to use the ids that derive from the token's id instead. It is true if the ids by
-- name were used before this token was created, or if the ids by token are in use already.
--
-- Parameters:
--   :ids_by_name   uuid[]   derived from the token's name
--   :ids_by_token  uuid[]   derived from the token's id
--   :token_id      integer
--
-- Indexes: the primary keys. One row.
select exists (select from {schema}.record_key k where k.id = any(:ids_by_token))
  or exists (
    select from {schema}.record_key k
    join {schema}.access_token t on k.occurred_at < t.created_at
    where k.id = any(:ids_by_name) and t.id = :token_id) as by_token

-- Whether an idempotent request's event ids derive from the token's id instead of its name. They do
-- if the name-based ids predate this token, or if the request has already used the token-based ids.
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

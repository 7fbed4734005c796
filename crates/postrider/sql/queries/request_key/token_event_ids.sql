-- Whether an idempotent request's event ids derive from the token's id instead of its name. They do
-- if the name-based ids predate this token, or if the request has already used the token-based ids.
-- $1 name-based ids, $2 token-based ids, $3 token. Indexes: the primary keys. One row.
select exists (select from {schema}.record_key k where k.id = any($2)) or exists (
  select from {schema}.record_key k join {schema}.access_token t on k.occurred_at < t.created_at
  where k.id = any($1) and t.id = $3) as by_token

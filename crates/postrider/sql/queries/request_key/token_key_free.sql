-- Forgets what was made under the key of a request before this token was: requests are known by the
-- name of their token, and an earlier one had it. $1 hash of the key, $2 token.
-- Indexes: the primary keys. No row: nothing was.
delete from {schema}.request_key k using {schema}.access_token t
where k.hash = $1 and t.id = $2 and k.at < t.created_at
returning k.hash

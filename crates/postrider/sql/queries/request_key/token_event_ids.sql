-- Whether the events of a request under a key have ids that go by the token and not by its name:
-- those by the name were recorded before there was this token, or the request was done with the
-- others. $1 ids by the name, $2 ids by the token, $3 token. Indexes: the primary keys. One row.
select exists (select from {schema}.record_key k where k.id = any($2)) or exists (
  select from {schema}.record_key k join {schema}.access_token t on k.occurred_at < t.created_at
  where k.id = any($1) and t.id = $3) as by_token

-- The handlers that the workers of tokens may stand in for. $1 tokens. Index: the primary key.
-- No row: none of them names a handler.
select t.id, t.handles from {schema}.access_token t where t.id = any($1) and t.handles <> '{}'

-- Lists the handlers that the workers of each token may stand in for.
--
-- Parameters:
--   :ids  integer[]  the tokens
--
-- Index: the primary key. No row: none of the tokens names a handler.
select t.id, t.handles
from {schema}.access_token t
where t.id = any(:ids) and t.handles <> '{}'

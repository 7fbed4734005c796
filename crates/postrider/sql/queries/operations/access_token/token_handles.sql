-- Lists, for each token, the subscriptions and kinds with the sink `handler` whose jobs its workers
-- may pull over HTTP.
--
-- Parameters:
--   :ids  integer[]  the tokens
--
-- Index: the primary key. No row: none of the tokens names a handler.
select t.id, t.handles
from {schema}.access_token t
where t.id = any(:ids) and t.handles <> '{}'

-- Saves a relay's checkpoint for its successor, in the column `session.floor`. Commits
-- asynchronously, because an older checkpoint is still valid.
--
-- Parameters:
--   :session     uuid
--   :checkpoint  bigint[]
--
-- Index: session_pkey.
update {schema}.session s
set floor = :checkpoint
from (select set_config('synchronous_commit', 'off', true) as is_set) c
-- The test of `is_set` is always true. It makes sure that `set_config` runs.
where s.id = :session and s.ended_at is null and c.is_set = 'off'

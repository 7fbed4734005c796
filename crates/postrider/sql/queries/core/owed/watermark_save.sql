-- Saves a relay's *checkpoint* in the column `session.floor`. It tells the next relay where to
-- start its scan for owed events; the part `watermark_of` describes its form. Commits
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

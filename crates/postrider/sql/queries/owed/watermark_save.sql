-- Saves a relay's checkpoint for its successor. $1 session, $2 checkpoint. Index: session_pkey.
-- Commits asynchronously, because an older checkpoint is still valid.
update {schema}.session s set floor = $2
from (select set_config('synchronous_commit', 'off', true) as is_set) c
where s.id = $1 and s.ended_at is null and c.is_set = 'off'

-- Keeps what a relay knows of the marks, for one that starts anew.
-- $1 session, $2 what `floor_known` reads. Index: session_pkey.
-- The commit does not wait for the disk: what an older row says holds as well.
update {schema}.session s set floor = $2
from (select set_config('synchronous_commit', 'off', true) as is_set) c
where s.id = $1 and s.ended_at is null and c.is_set = 'off'

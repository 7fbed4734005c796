-- Last part: counts one batch without storing anything. Always one row, whose `state` is the $1 of
-- the next batch.
select to_jsonb(c) as state, c.phase <> 'counting' as is_complete, c.events, c.oldest_at, c.newest_at
from new cross join lateral {schema}.replay_count(new.r) c

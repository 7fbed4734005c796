-- Last part: counts one batch without storing anything. Always one row, whose `state` is the $1 of
-- the next batch. If times do not follow sequence numbers, it reads many partitions of
-- {schema}.event and {schema}.fanout (naming them here makes the store wait for a slot).
select to_jsonb(c) as state, c.phase <> 'counting' as is_complete, c.events, c.oldest_at, c.newest_at
from new cross join lateral {schema}.replay_count(new.r) c

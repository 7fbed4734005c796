-- Counts one chunk of a replay's events without storing anything.
--
-- If the times of events are not in the order of their seqs, it reads many partitions of
-- {schema}.event and {schema}.fanout. This comment names them, because the store then makes the
-- statement wait for a share of the lock table.
--
-- Parameters:
--   :replay  jsonb  the columns of `replay` that the caller sets, or the last chunk's `state`
--
-- Always one row, whose `state` is the `:replay` of the next chunk.
with {replay_new(columns => :replay)}

select to_jsonb(c) as state,
  c.phase <> 'counting' as is_complete,
  c.events, c.oldest_at, c.newest_at
from new
cross join lateral {schema}.replay_count(new.r) c

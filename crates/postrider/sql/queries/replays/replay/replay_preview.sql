-- Counts one chunk of a replay's events without storing anything.
--
-- If the times of events are not in the order of their seqs, it reads many partitions of
-- {schema}.event and {schema}.fanout and must wait for a share of the lock table. The store learns
-- that from those two names in this comment.
--
-- Parameters:
--   :replay  jsonb  the columns of `replay` that the caller sets, or the last chunk's `state`
--
-- Always one row, whose `state` is the `:replay` of the next chunk.
with {replay_new(columns => :replay)}

-- `replay_new` gives the CTE `new`, whose column `r` is a whole row of `replay`.
select to_jsonb(c) as state,
  c.phase <> 'counting' as is_complete,
  c.events, c.oldest_at, c.newest_at
from new
cross join lateral {schema}.replay_count(new.r) c

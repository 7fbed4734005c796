-- Lists those of the given queues that have a limit or are paused.
--
-- Parameters:
--   :queues  text[]
--
-- Index: queue_pkey.
select q.name
from {schema}.queue q
where q.name = any(:queues)
  and (q.running_max is not null or q.paused_at is not null)

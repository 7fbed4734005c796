-- Locks the rows of queues that have a limit or are paused. Runs before `queues_share`, in its
-- transaction.
--
-- Parameters:
--   :queues  text[]
--
-- Index: queue_pkey.
select q.name
from {schema}.queue q
where q.name = any(:queues)
order by q.name for no key update

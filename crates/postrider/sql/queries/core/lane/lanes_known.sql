-- Lists those of the given subscriptions that have lanes. If their lanes are being redefined,
-- `lanes_change_up_to` is the last job that may still need moving to a new lane.
--
-- Also lists every subscription without a handler whose jobs need moving, even if it was not given,
-- because any worker may move such jobs.
--
-- Parameters:
--   :subscriptions  integer[]  those that the process handles
--
-- Index: subscription_pkey; the table is small. No row: there is no such subscription.
-- Frequent: keeps its plan behind a pooler.
select s.id, s.batch_max is not null as is_batched, s.lanes_change_up_to
from {schema}.subscription s
where s.lane_by is not null
  and (s.id = any(:subscriptions)
    or s.lanes_change_up_to is not null and s.sink <> 'handler' and s.deleted_at is null)

-- Passes the core's request to pause or resume a subscription on to its unfinished backfill, which
-- is a replay. The backfill applies the request when it ends.
--
-- Takes:
--   {name}   the subscription's name
--   {pause}  true to pause, false to resume
--
-- Gives an update that returns a row if the subscription has such a backfill.
update {schema}.replay r
set keeps_paused = {pause}
from {schema}.subscription s
where s.name = {name}
  and s.deleted_at is null
  and r.subscription_id = s.id
  and r.is_backfill
  and r.finished_at is null
returning r.id

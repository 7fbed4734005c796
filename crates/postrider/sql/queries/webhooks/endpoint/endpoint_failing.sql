-- Lists the enabled endpoints that have been failing longest.
--
-- Parameters:
--   :failing_for_us  bigint  how long an endpoint must have been failing
--   :limit           bigint
--
-- Index: endpoint_failing.
select n.id, n.failures, n.failing_since, n.last_failure_at, n.warned_percent, {now} as now
from {schema}.endpoint n
where n.failing_since <= now() + (:clock_shift - :failing_for_us) * interval '1 microsecond'
  and n.disabled_at is null
order by n.failing_since limit :limit

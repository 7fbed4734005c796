-- Notifies the workers that jobs may be due, on behalf of the writers that have enqueued them.
-- Writers notify only while the leading relay holds an advisory lock, the *wake lock*. That relay
-- runs this statement while it does not hold the lock, as when jobs arrive densely.
--
-- Parameters:
--   :id_min  bigint  notifies only if a job has drawn this id or a higher one
--
-- Always one row, with the newest id that was drawn.
select s.last_value as newest_id,
  case when s.last_value >= :id_min and pg_notification_queue_usage() < 0.5 then
    pg_notify({channel}, 'due')
  end as notified
from {schema}.job_id_seq s

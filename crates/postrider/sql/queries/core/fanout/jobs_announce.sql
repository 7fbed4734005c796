-- Notifies the workers that jobs may be due, on behalf of the writers that have enqueued them.
-- Writers notify only while the leader among the relays holds or awaits the wake lock. While jobs
-- arrive steadily, the leader runs this statement instead of taking that lock.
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

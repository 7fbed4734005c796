-- Notifies the workers that jobs may be due, if several were added since the caller last looked.
-- The caller is the leader among the relays. It does this for the writers, which send no
-- notifications while the leader does not hold the wake lock.
--
-- Parameters:
--   :id_min  bigint  the newest job must have at least this id
--
-- Always one row, with the newest id that was drawn.
select s.last_value as newest_id,
  case when s.last_value >= :id_min and pg_notification_queue_usage() < 0.5 then
    pg_notify({channel}, 'due')
  end as notified
from {schema}.job_id_seq s

-- Reads how full the server's notification queue is, from 0 to 1.
--
-- Always one row.
select pg_notification_queue_usage() as usage

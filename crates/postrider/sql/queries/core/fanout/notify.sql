-- Notifies every process of this schema.
--
-- Parameters:
--   :payload  text  a fixed word, never data
--
-- No row: the notification queue is half full. Like `record`, the statement then sends nothing,
-- because a full queue fails every commit that notifies. Polling finds the change instead.
select pg_notify({channel}, :payload)
where pg_notification_queue_usage() < 0.5

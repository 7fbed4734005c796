-- Notes in a consumer's inbox that the consumer has applied an event.
--
-- Parameters:
--   :consumer     text
--   :event_id     text
--   :occurred_at  text  or null if the id has the time
--   :replay       text  or null
--
-- Returns `true` if the inbox did not have the event yet, and otherwise `false`.
select {schema}.first_time(:consumer, :event_id, :occurred_at::timestamptz, :replay)::text

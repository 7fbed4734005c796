-- Marks an event in a consumer's inbox.
--
-- Parameters:
--   :consumer     text
--   :event_id     text
--   :occurred_at  text  or null if the id has the time
--   :replay       text  or null
--
-- Returns whether the mark is new, as `true` or `false`.
select {schema}.first_time(:consumer, :event_id, :occurred_at::timestamptz, :replay)::text

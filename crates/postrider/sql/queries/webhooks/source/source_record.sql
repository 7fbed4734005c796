-- Records a verified request as an event.
--
-- Parameters:
--   :source        text   its name
--   :revision      uuid   of the settings that verified the request
--   :sender_id     bytea  the id that the sender gave the event
--   :event_type    text
--   :subject       text
--   :data          text   the payload as JSON text, or null
--   :body          bytea  the payload as bytes, or null
--   :content_type  text
--   :headers       jsonb
--
-- Always one row: 'recorded' or 'duplicate'. The outcome is null, and nothing is recorded, if the
-- source has changed or was deleted since `:revision`.
select {schema}.record_incoming(
  :source, :revision, :sender_id, :event_type, :subject, :data::jsonb, :body, :content_type,
  :headers) as outcome

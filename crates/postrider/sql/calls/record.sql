-- Records an event, and returns its id.
--
-- Parameters:
--   :event_type    text
--   :subject       text
--   :data          text  JSON, or null
--   :key           text
--   :tenant        text
--   :headers       text  JSON, or null
--   :id            text  or null for a new one
--   :body          text  a payload that is not JSON, in hex
--   :content_type  text  of the body
select {schema}.record(:event_type, :subject, coalesce(:data::jsonb, '{}'), :key, :tenant,
  :headers::jsonb, :id::uuid, decode(:body, 'hex'), :content_type)::text

-- Notes that a session runs an app, and which objects its app version declares.
--
-- Parameters:
--   :session  uuid
--   :app_id   uuid
--   :objects  text[]  as `app_declare` has returned them
select {schema}.register_app(:session, :app_id, :objects)

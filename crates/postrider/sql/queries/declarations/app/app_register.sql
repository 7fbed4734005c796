-- Notes which version of an app a session runs.
--
-- Parameters:
--   :session  uuid
--   :app_id   uuid
--   :objects  text[]  as `app_declare` has returned them
select {schema}.register_app(:session, :app_id, :objects)

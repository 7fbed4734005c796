-- Stores what an app declares when it starts. `functions/declarations/apps.sql` explains apps.
--
-- Parameters:
--   :name      text     null for an app without one
--   :labels    text[]   its declarations, each with a label such as 'subscription mail'
--   :disabled  text[]   the labels of the periodic jobs that it turns off
--   :pauses    boolean  whether the periodic jobs that it drops are paused
--
-- Always one row: the app's `id`, and the `objects` that the labels name, for `app_register`.
select a.id, a.objects from {schema}.declare_app(:name, :labels, :disabled, :pauses) a

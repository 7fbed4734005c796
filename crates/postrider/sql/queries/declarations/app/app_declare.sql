-- Stores what a start of an app declares.
--
-- Parameters:
--   :name      text     null for an app without one
--   :labels    text[]   its declarations, as `declarable_objects` labels them
--   :disabled  text[]   the labels of the periodic jobs that it turns off
--   :pauses    boolean  whether the periodic jobs that it drops are paused
--
-- Always one row.
select a.id, a.objects from {schema}.declare_app(:name, :labels, :disabled, :pauses) a

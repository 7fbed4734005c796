-- Closes a group.
--
-- Parameters:
--   :name        text
--   :event_type  text     of the event that the group records when it finishes
--   :tenant      text
--   :is_strict   boolean  whether a tenant that looks wrong is an error instead of a warning
--
-- Always one row.
select {schema}.close_group(:name, :event_type, :tenant)
-- The subquery runs first, so that `close_group` sees the setting.
from (select case when :is_strict then set_config('postrider.strict', 'on', true) end offset 0) s

-- Closes a group.
--
-- Parameters:
--   :name        text
--   :event_type  text  of the event that the group records when it finishes
--   :tenant      text
--
-- Always one row.
select {schema}.close_group(:name, :event_type, :tenant)

-- Closes a group, so that its end is recorded as an event.
--
-- Parameters:
--   :name        text
--   :event_type  text
--   :tenant      text
select {schema}.close_group(:name, :event_type, :tenant)::text

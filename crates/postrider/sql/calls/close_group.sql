-- Closes a group, so that its end is recorded as an event.
--
-- Parameters:
--   :name        text
--   :event_type  text
--   :tenant      text
--   :strict      text  `on`, or null to leave the setting as it is
select {schema}.close_group(:name, :event_type, :tenant)::text
-- The subquery runs first, and sets `postrider.strict` for the rest of the transaction.
from (
  select set_config('postrider.strict',
    coalesce(:strict, current_setting('postrider.strict', true)), true)
  offset 0) s

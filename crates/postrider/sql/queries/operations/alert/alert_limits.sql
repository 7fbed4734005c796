-- Reads the alert thresholds.
--
-- `alert_held_max_s` limits the age of an old snapshot. `alert_pinned_max` limits the events that
-- are kept beyond their retention, which the statement `alert_pinned` counts.
--
-- Always one row.
select alert_owed_max, alert_owed_age_max_s, alert_discarded_max, alert_held_max_s,
  alert_notifications_max_percent, alert_pinned_max
from {schema}.setting

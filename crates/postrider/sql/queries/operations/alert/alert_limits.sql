-- Reads the alert thresholds.
--
-- Always one row.
select alert_owed_max, alert_owed_age_max_s, alert_discarded_max, alert_held_max_s,
  alert_notifications_max_percent, alert_pinned_max
from {schema}.setting

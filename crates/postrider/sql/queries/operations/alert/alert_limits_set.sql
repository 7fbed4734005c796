-- Sets the alert thresholds. Each parameter is named like its column, without `alert_`.
--
-- Parameters:
--   :owed_max                   integer
--   :owed_age_max_s             integer
--   :discarded_max              integer
--   :held_max_s                 integer
--   :notifications_max_percent  integer
--   :pinned_max                 integer
--
-- Always one row.
update {schema}.setting
set alert_owed_max = :owed_max,
  alert_owed_age_max_s = :owed_age_max_s,
  alert_discarded_max = :discarded_max,
  alert_held_max_s = :held_max_s,
  alert_notifications_max_percent = :notifications_max_percent,
  alert_pinned_max = :pinned_max
returning only_row

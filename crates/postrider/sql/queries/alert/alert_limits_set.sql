-- Sets the alert thresholds; parameters in the order of alert_limits. One row.
update {schema}.setting
set alert_owed_max = $1, alert_owed_age_max_s = $2, alert_discarded_max = $3, alert_held_max_s = $4,
  alert_notifications_max_percent = $5, alert_pinned_max = $6
returning only_row

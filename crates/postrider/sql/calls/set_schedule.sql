-- Creates or changes a schedule, and returns which as JSON.
--
-- Parameters:
--   :kind       text
--   :key        text
--   :cron       text
--   :arguments  text  JSON
--   :time_zone  text
--   :tenant     text
--   :catch_up   text
select to_json({schema}.set_schedule(
  :kind, :key, :cron, :arguments::jsonb, :time_zone, :tenant, :catch_up))::text

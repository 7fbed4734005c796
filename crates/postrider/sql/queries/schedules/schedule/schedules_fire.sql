-- Enqueues the jobs of schedules' ticks, and stores their next ticks.
--
-- Parameters:
--   :plans  jsonb  as `fire_schedules` describes them
--
-- Always one row.
select f.advanced, f.enqueued from {schema}.fire_schedules(:plans, {now}) f

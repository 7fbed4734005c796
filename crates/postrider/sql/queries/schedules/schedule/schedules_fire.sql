-- Enqueues the jobs of schedules' ticks, and stores their next ticks.
--
-- Parameters:
--   :plans  jsonb  as `fire_schedules` describes them
--
-- Always one row: how many schedules have `advanced`, and how many jobs they have `enqueued`.
select f.advanced, f.enqueued from {schema}.fire_schedules(:plans, {now}) f

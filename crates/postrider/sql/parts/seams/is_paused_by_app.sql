-- Tells schedules about declarations: whether `pause_dropped` has paused a periodic job, because
-- its app no longer declares it.
--
-- Takes:
--   {periodic}  the alias of a row of `periodic`
--
-- Gives a condition.
{periodic}.name in (select d.name from {schema}.dropped_declarations() d where d.is_paused)

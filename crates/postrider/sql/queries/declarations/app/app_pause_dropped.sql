-- Pauses the periodic jobs that an app has dropped, once no process declares them. That applies
-- only if the app has asked for it, as a strict one does by default, or has turned the job off.
--
-- The tables are small. Always one row: the names of the periodic jobs that were paused.
select {schema}.pause_dropped() as names

-- Tells the core when each running replay is next due, and whether a single run should wait for it.
-- It should if the replay has advanced in the last three seconds. One that has not is waiting for
-- jobs, which may not be due for hours.
--
-- Takes:
--   {relays}  whether the process runs a relay, without which it advances no replay
--
-- Gives a query with a row for each such replay: its due time, and whether to wait for it.
select r.due_at, r.advanced_at > {now} - interval '3 seconds'
from {schema}.replay r
where {relays} and r.finished_at is null and r.paused_at is null

-- Lists the different timers that the code of live sessions declares.
--
-- Index: session_live. No row: none declares any.
select distinct t.timer
from {schema}.session o
cross join jsonb_array_elements(o.timers) t(timer)
where o.ended_at is null and o.expires_at >= now()

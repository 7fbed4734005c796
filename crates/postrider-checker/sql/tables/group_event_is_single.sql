-- A group finishes once.
select g.seq, null::bigint, case when g.events > 1 then format('group %s has %s events', g.id, g.events) end
from {group_events} g

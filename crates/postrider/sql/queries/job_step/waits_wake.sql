-- Wakes some jobs whose event has come.
--
-- Always one row.
select w.*, exists (select from {schema}.next_group_calls(1, 0)) as has_groups
from {schema}.wake_waits(:clock_shift * interval '1 microsecond') w

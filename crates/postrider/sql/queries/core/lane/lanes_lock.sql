-- Locks lanes in id order. `lanes_free` runs next, and so sees their latest state.
--
-- Parameters:
--   :lanes  bigint[]
--
-- Index: lane_pkey. Always one row: only a count, because the result is sent under the locks.
-- Frequent: keeps its plan behind a pooler.
select count(*) as locked
from (
  select l.id
  from {schema}.lane l
  -- The subquery hides the array's length, or each short array would be planned anew.
  where l.id = any((select :lanes)::bigint[])
  order by l.id
  for no key update) l

-- Removes a day's expired events, or takes the next step towards that. The pinned ones stay.
--
-- Parameters:
--   :day         date
--   :pinned_max  integer  the most pinned events to move to the default partition
--
-- Always one row: the number of `pinned` events, as far as it is known, and one of these results:
--   dropped  the expired events are gone
--   gone     the day had already been dropped
--   kept     nothing has expired
--   pinned   the day stays for now, because too much of it is still needed
--   more     a step is done; call again now
--   busy     a lock was not available; call again later
select result, pinned
from {schema}.expire_event_day(
  :day, :pinned_max, clock_timestamp() + :clock_shift * interval '1 microsecond')

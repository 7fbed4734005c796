-- Removes a day's expired events, or takes the next step towards that.
--
-- Parameters:
--   :day         date
--   :pinned_max  integer  the most pinned events to move to the default partition
select result, pinned
from {schema}.expire_event_day(
  :day, :pinned_max, clock_timestamp() + :clock_shift * interval '1 microsecond')

-- Removes a day's expired events, or takes the next step towards that. $1 day, $2 maximum pinned
-- events that are moved rather than keep the day, $3 clock shift in microseconds.
select result, pinned
from {schema}.expire_event_day($1, $2, clock_timestamp() + $3 * interval '1 microsecond')

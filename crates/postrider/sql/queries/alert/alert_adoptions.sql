-- Adoptions that need an operator. $1 count limit, $2 row limit, $3 clock shift in microseconds.
-- Indexes: adoption_row_set_aside, adoption_row_waiting.
select s.name, s.stall, s.events
from {schema}.adopt_stalled(now() + $3 * interval '1 microsecond', $1) s order by s.name limit $2

-- Lists the adoptions that need an operator. `stall` is the reason, and `events` the number of rows
-- concerned, as the function `adopt_stalled` describes.
--
-- Parameters:
--   :count_max  bigint   where the count of an adoption's rows stops
--   :limit      integer  the maximum number of adoptions
--
-- Indexes: adoption_row_set_aside, adoption_row_waiting.
select s.name, s.stall, s.events
from {schema}.adopt_stalled({now}, :count_max) s
order by s.name limit :limit

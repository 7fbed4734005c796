-- Tells whether an event is owed, at a small part of the cost of a fan-out that finds none.
--
-- Parameters:
--   :above  bigint  the watermark
--
-- Index: owed_pkey. Always one row.
-- Frequent: keeps its plan behind a pooler.
select min(o.seq) is not null as is_owed
from {schema}.owed o
where o.seq > (select :above)

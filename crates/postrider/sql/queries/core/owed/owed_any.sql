-- Finds the first owed event, at a small part of the cost of a fan-out that finds none.
--
-- Parameters:
--   :above  bigint  the scan starts after this seq
--
-- Index: owed_pkey. Always one row: the event's seq, or null if there is none.
-- Frequent: keeps its plan behind a pooler.
select min(o.seq) as first_seq
from {schema}.owed o
where o.seq > (select :above)

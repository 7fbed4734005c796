-- Finds the first owed event, at a small part of the cost of a fan-out that finds none.
--
-- Parameters:
--   :above  bigint  the watermark
--
-- Index: owed_pkey. Always one row.
-- Frequent: keeps its plan behind a pooler.
select min(o.seq) as first_seq
from {schema}.owed o
where o.seq > (select :above)

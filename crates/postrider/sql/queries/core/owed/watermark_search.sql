-- Searches for owed rows that committed below the watermark.
--
-- Parameters:
--   :after_seq  bigint
--   :last_seq   bigint  the end of the range, inclusive
--   :rows_max   bigint  the count stops here
--
-- Index: owed_pkey, a range. One row: the count, and the first and last number.
select count(*) as owed_rows, min(o.seq) as first, max(o.seq) as last
from (
  select o.seq
  from {schema}.owed o
  where o.seq > :after_seq and o.seq <= :last_seq
  order by o.seq limit :rows_max) o

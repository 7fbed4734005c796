-- Searches a range of seqs for events that have committed late. A relay's scans skip the seqs up to
-- its watermark, which it moves past transactions that stay open for long. When one of those has
-- ended, the relay looks below the watermark with this statement.
--
-- Parameters:
--   :after_seq  bigint
--   :last_seq   bigint  the end of the range, inclusive
--   :rows_max   bigint  the count stops here
--
-- Index: owed_pkey, a range. One row: the number of owed rows, and the first and last seq of them.
select count(*) as owed_rows, min(o.seq) as first, max(o.seq) as last
from (
  select o.seq
  from {schema}.owed o
  where o.seq > :after_seq and o.seq <= :last_seq
  order by o.seq limit :rows_max) o

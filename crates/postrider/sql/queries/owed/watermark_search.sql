-- Searches for owed rows that committed below the watermark.
-- $1 above this number, $2 up to this number, $3 count limit. Index: owed_pkey, a range.
-- One row: the count, and the first and last number.
select count(*) as owed_rows, min(o.seq) as first, max(o.seq) as last
from (
  select o.seq from {schema}.owed o where o.seq > $1 and o.seq <= $2 order by o.seq limit $3) o

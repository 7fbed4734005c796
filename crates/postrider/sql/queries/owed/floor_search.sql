-- Looks for marks that a transaction left below the floor.
-- $1 above this number, $2 up to this one, $3 most marks to count. Index: owed_pkey, the range.
-- One row: how many there are, the first and the last of them.
select count(*) as marks, min(o.seq) as first, max(o.seq) as last
from (
  select o.seq from {schema}.owed o where o.seq > $1 and o.seq <= $2 order by o.seq limit $3) o

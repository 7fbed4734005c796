-- Lists what is wrong with the schema after a move or a partial load.
--
-- No row: nothing is wrong.
select f.fault, array_agg(f.name order by f.name) as names
from {schema}.move_faults() f
group by f.fault
order by f.fault

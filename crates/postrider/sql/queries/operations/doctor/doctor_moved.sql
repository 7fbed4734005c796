-- Lists what is wrong with the schema after it was moved or partly loaded, or a tenant was moved.
-- Each row has one sort of fault, as `move_faults` describes them, and the names of what has it.
--
-- No row: nothing is wrong.
select f.fault, array_agg(f.name order by f.name) as names
from {schema}.move_faults() f
group by f.fault
order by f.fault

-- Finds the event that an ordered event has to wait for: the first earlier one of its key whose
-- fan-out is failing, or is itself waiting. Only events of an ordered type count, and those whose
-- type is unknown.
--
-- Takes:
--   {event}  a row with `tenant`, `key` and `seq`
--   {types}  the CTE of the part `ordered_types`
--
-- Gives a query for that event's `seq`, or no row. Index: fanout_failure_of_key.
select f.seq
from {schema}.fanout_failure f
where f.tenant = {event}.tenant
  and f.key = {event}.key
  and f.seq < {event}.seq
  and (f.type is null or f.type = any(array(select type from {types})))
order by f.seq
limit 1

-- Finds the events whose fan-out has waited for a failing event of their key, and that have nothing
-- left to wait for. A waiting event has a row in `fanout_failure` with `is_behind`. Of each key,
-- only the first waiting event, its *head*, is looked at.
--
-- Takes:
--   {types}     the CTE of the part `ordered_types`
--   {keys_max}  the most heads to return. Keys that are still blocked do not count towards it, or
--               they could hide all others.
--
-- Gives a query for the `seq` of those heads.
--
-- Indexes: fanout_failure_behind, skipping from key to key; fanout_failure_of_key.
with recursive
-- The head of each key. Each step skips to the next key in the index.
heads as (
  (select f.tenant, f.key, f.seq
   from {schema}.fanout_failure f
   where f.is_behind
   order by f.tenant, f.key, f.seq
   limit 1)
  union all
  select n.tenant, n.key, n.seq
  from heads h
  cross join lateral (
    select f.tenant, f.key, f.seq
    from {schema}.fanout_failure f
    where f.is_behind and (f.tenant, f.key) > (h.tenant, h.key)
    order by f.tenant, f.key, f.seq
    limit 1) n
)

select h.seq
from heads h
where ({earlier_failure(event => h, types => {types})}) is null
limit {keys_max}

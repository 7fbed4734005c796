-- Locks the oldest owed events that no other relay has locked. `routing.batch_max` is the
-- number of events that yield at most 10,000 jobs, and has nothing to do with batches.
--
-- Takes:
--   {above}       the scan starts after this seq
--   {events_max}
--
-- Gives a query for `(address, seq, occurred_at)`. An owed row is never updated, so its address is
-- stable while it is locked. Index: owed_pkey from the bound.
select o.ctid as address, o.seq, o.occurred_at
from {schema}.owed o
where o.seq > {above}
order by o.seq
limit (select least({events_max}, r.batch_max) from {schema}.routing r)
for no key update skip locked

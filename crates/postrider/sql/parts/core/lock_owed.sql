-- Locks the oldest owed events that no other relay has locked. It takes at most `routing.batch_max`
-- of them, which is the number of events that yield at most 10,000 jobs. Despite its name, that
-- column has nothing to do with batches of jobs.
--
-- Takes:
--   {above}       the scan starts after this seq
--   {events_max}  the most events to lock
--
-- Gives a query for `(address, seq, occurred_at)`. The address is the row's `ctid`. An owed row is
-- never updated, so its address is stable while it is locked. Index: owed_pkey from `above`.
select o.ctid as address, o.seq, o.occurred_at
from {schema}.owed o
where o.seq > {above}
order by o.seq
limit (select least({events_max}, r.batch_max) from {schema}.routing r)
for no key update skip locked

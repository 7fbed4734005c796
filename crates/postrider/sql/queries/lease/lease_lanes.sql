-- The lanes of emptied leases, whose slots must be freed before the leases are deleted. Separate
-- from the rescue, because the list may be too long to send under locks.
-- $1 tokens. Index: lease_pkey.
select distinct u.id from {schema}.lease l cross join unnest(l.lane_ids) u(id) where l.token = any($1)

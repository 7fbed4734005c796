-- Finds the leases of a stream that its owner has not received.
--
-- Takes:
--   {session}
--   {subscription}
--   {after}  the token of the latest lease that the owner has received
--
-- Gives a query for rows of `lease`. Index: lease_pkey; `is true` rules out lease_of_session, with
-- its dead entries.
select *
from {schema}.lease l
where l.token > {after} and (l.session_id = {session}) is true
  and {schema}.shared_lane({subscription}) = any(l.lane_ids)

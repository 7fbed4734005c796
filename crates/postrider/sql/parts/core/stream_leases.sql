-- Finds the leases that a stream's owner has been given, but has not read yet.
--
-- Takes:
--   {session}
--   {subscription}
--   {after}  the token of the latest lease that the owner has received
--
-- Gives a query for rows of `lease`.
--
-- Index: lease_pkey. `is true` keeps the planner from using lease_of_session, with its dead
-- entries.
select *
from {schema}.lease l
where l.token > {after}
  and (l.session_id = {session}) is true
  and {schema}.shared_lane({subscription}) = any(l.lane_ids)

-- Finds a lease whose session has ended, which shows that the rescue has work.
--
-- Takes:
--   {ended_within_us}  the longest time since the session ended
--
-- Gives a query of at most one row. Index: lease_of_session.
select l.token
from {schema}.session s
-- Looks up each session's leases by itself, because a join could read the dead index entries of the
-- live sessions' leases.
cross join lateral (select l.token from {schema}.lease l where l.session_id = s.id limit 1) l
where s.ended_at > clock_timestamp() - {ended_within_us} * interval '1 microsecond'
limit 1

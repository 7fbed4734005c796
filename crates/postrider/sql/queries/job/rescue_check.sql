-- Tells whether an ended session still has a lease. Runs every two seconds instead of
-- `rescue_jobs`, which takes twenty times as long to plan.
--
-- Parameters:
--   :ended_within_us  bigint  the longest time since the session ended
--
-- Index: lease_of_session. No row: there is nothing to rescue.
select l.token
from {schema}.session s
-- Looks up each session's leases by itself, because a join could read the dead index entries of the
-- live sessions' leases.
cross join lateral (select l.token from {schema}.lease l where l.session_id = s.id limit 1) l
where s.ended_at > clock_timestamp() - :ended_within_us * interval '1 microsecond'
limit 1

-- Renews a session. Returns the time, the server's start time, and the running jobs that were asked
-- to stop. That list is capped, because a backend sends a large response before the commit. The
-- next renewal returns the rest.
--
-- Parameters:
--   :session   uuid
--   :lease_us  bigint
--
-- Indexes: session_pkey, job_to_stop, lease_pkey. Starts from the few jobs to stop rather than from
-- the session's leases, whose dead entries an old snapshot keeps in the index.
-- No row: the session has ended and its jobs are being rescued.
-- Frequent: keeps its plan behind a pooler.
with renewed as (
  update {schema}.session
  set expires_at = clock_timestamp() + :lease_us * interval '1 microsecond'
  where id = :session and ended_at is null
  returning id
)

select array(
    select j.id
    from (
      select j.id, j.lease_token
      from {schema}.job j
      where j.cancel_requested_at is not null
      order by j.id limit 10000) j
    cross join lateral (
      select l.session_id from {schema}.lease l where l.token = j.lease_token limit 1) l
    where l.session_id = :session
    limit 500) as cancelled,
  clock_timestamp() as at,
  pg_postmaster_start_time() as server_started_at
from renewed

-- Renews a session; returns the running jobs that were asked to stop, when that was, and when the
-- server was started. $1 session, $2 lease in microseconds. Indexes: session_pkey, job_to_stop,
-- lease_pkey: the few jobs that are asked to stop, not the leases of the session, of which the
-- finished ones stay in the index as long as somebody keeps an old snapshot. So many jobs fit into
-- what is sent after the commit; the next renewal returns the rest.
-- No row: the session has ended and its jobs are being given to others.
with renewed as (
  update {schema}.session
  set expires_at = clock_timestamp() + $2 * interval '1 microsecond'
  where id = $1 and ended_at is null
  returning id
)
select array(
  select j.id from (
    select j.id, j.lease_token from {schema}.job j where j.cancel_requested_at is not null
    order by j.id limit 10000) j
  cross join lateral (
    select l.session_id from {schema}.lease l where l.token = j.lease_token limit 1) l
  where l.session_id = $1
  limit 500
) as cancelled, clock_timestamp() as at, pg_postmaster_start_time() as server_started_at
from renewed

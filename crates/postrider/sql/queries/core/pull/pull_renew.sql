-- Extends a pull's lease, within two limits. A lease with enqueued jobs ends at the latest a grace
-- period after their shortest timeout. A lease whose jobs were all asked to stop is not extended.
--
-- Parameters:
--   :session       uuid
--   :pull_version  text    what the column `session.version` has for a pull
--   :lease_us      bigint
--   :grace_us      bigint  how long a lease may outlast the timeout
--
-- Indexes: session_pkey, lease_of_session, job_pkey.
-- No row: the session has ended, is not a pull session, or belongs to a worker.
update {schema}.session s
set expires_at = least(
  clock_timestamp() + :lease_us * interval '1 microsecond',
  -- The limit, or null if there is none.
  (select case
     when bool_and(j.cancel_requested_at is not null) then s.expires_at
     else s.started_at
       + (min(sub.timeout_ms) filter (where sub.source = 'enqueue') * 1000 + :grace_us)
         * interval '1 microsecond'
   end
   from {schema}.lease l
   cross join unnest(l.job_ids) u(id)
   cross join lateral (
     select j.subscription_id, j.lease_token, j.cancel_requested_at
     from {schema}.job j
     where j.id = u.id
     limit 1) j
   join {schema}.subscription sub on sub.id = j.subscription_id
   where l.session_id = s.id and j.lease_token = l.token))
where s.id = :session
  and s.version = :pull_version
  and s.worker_id is null
  and s.ended_at is null
returning s.id

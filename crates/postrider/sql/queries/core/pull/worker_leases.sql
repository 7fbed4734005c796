-- Lists the leases of a worker that pulls over HTTP, each with the jobs that are still leased and
-- those of them that were asked to stop. The caller fails the jobs of an old lease (`is_old`) that
-- the worker does not know of.
--
-- Parameters:
--   :worker        uuid
--   :old_after_us  bigint  the age from which a lease is old
--
-- Indexes: session_live, lease_of_session, job_pkey. No row: the worker has no lease.
select l.session_id, l.token,
  l.claimed_at < now() - :old_after_us * interval '1 microsecond' as is_old,
  coalesce(leased.ids, '{}') as job_ids,
  coalesce(leased.cancelled, '{}') as cancelled_ids
from {schema}.session s
cross join lateral (select * from {schema}.lease l where l.session_id = s.id offset 0) l
cross join lateral (
  select array_agg(j.id) as ids,
    array_agg(j.id) filter (where j.cancel_requested_at is not null) as cancelled
  from unnest(l.job_ids) u(id)
  cross join lateral (
    select {jobs_in_row(row => j)}, j.lease_token, j.cancel_requested_at
    from {schema}.job j
    where j.id = u.id) j
  where j.lease_token = l.token) leased
where s.worker_id = :worker and s.ended_at is null

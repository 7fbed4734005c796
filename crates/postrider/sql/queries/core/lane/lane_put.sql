-- Overrides a lane's limits. A limit that is null falls back to the subscription's.
--
-- Parameters:
--   :subscription_id  integer
--   :tenant           text     the lane's tenant
--   :key              text     the lane's key
--   :running_max      integer  the most jobs that run at once
--   :rate_jobs        integer  the most jobs that start within `rate_per_ms`
--   :rate_per_ms      bigint
--
-- Index: lane_pkey. No row: the subscription does not exist or has no lanes.
insert into {schema}.lane as l
  (id, subscription_id, tenant, key, running_max, rate_jobs, rate_per_ms)
select {schema}.lane_of(s.id, s.lane_by, :tenant, :key),
  s.id, :tenant, :key, :running_max, :rate_jobs, :rate_per_ms
from {schema}.subscription s
where s.id = :subscription_id and s.lane_by is not null
on conflict (id) do update
set tenant = :tenant,
  key = :key,
  running_max = :running_max,
  rate_jobs = :rate_jobs,
  rate_per_ms = :rate_per_ms,
  version = l.version + 1,
  -- Lets the next claim look at the lane, and so apply the new limits.
  is_full = false,
  served_at = now(),
  next_due_at = coalesce(l.next_due_at, now())
returning l.id

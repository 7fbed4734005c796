-- Overrides a lane's limits; null falls back to the subscription's value.
-- $1 subscription, $2 tenant, $3 key, $4 concurrency, $5 jobs started per $6 milliseconds.
-- Index: lane_pkey. No row: the subscription does not exist or has no lanes.
insert into {schema}.lane as l (id, subscription_id, tenant, key, running_max, rate_jobs, rate_per_ms)
select {schema}.lane_of(s.id, s.lane_by, $2, $3), s.id, $2, $3, $4, $5, $6
from {schema}.subscription s where s.id = $1 and s.lane_by is not null
on conflict (id) do update
set tenant = $2, key = $3, running_max = $4, rate_jobs = $5, rate_per_ms = $6, version = l.version + 1,
  is_full = false, served_at = now(), next_due_at = coalesce(l.next_due_at, now())
returning l.id

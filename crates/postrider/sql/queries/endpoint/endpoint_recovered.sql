-- Clears the failures of an endpoint. $1 endpoint, $2 the kind of deliveries, $3 clock shift in
-- microseconds. Indexes: endpoint_pkey, lane_pkey. Returns what its lane depends on.
-- No row: nothing was wrong, or the receiver has asked for a wait with Retry-After. The successful
-- request began before that, and must not cut the wait short.
update {schema}.endpoint n
set failing_since = null, last_failure_at = null, last_error = null, failures = 0, warned_percent = 0
where n.id = $1 and n.failing_since is not null
  and not exists (
    select from {schema}.subscription s
    cross join lateral (
      select * from {schema}.lane l
      where l.id = {schema}.lane_of(s.id, s.lane_by, n.tenant, n.id::text, false) limit 1) l
    where s.id = $2 and l.held = 'failing' and l.held_reason like '% with Retry-After'
      and l.held_until > now() + $3 * interval '1 microsecond')
returning n.id, n.tenant, false as is_failing, n.running_max, n.rate_jobs, n.rate_per_ms,
  n.allowed_per_minute

-- Clears the failures of an endpoint after a successful request, and returns its lane settings.
--
-- Parameters:
--   :id       bigint
--   :kind_id  integer  the job kind of deliveries
--
-- Indexes: endpoint_pkey, lane_pkey.
--
-- No row: the endpoint was not failing, or its lane is held because the receiver has asked for a
-- wait with Retry-After. The successful request then began before that wait, and must not cut it
-- short.
update {schema}.endpoint n
set failing_since = null,
  last_failure_at = null,
  last_error = null,
  failures = 0,
  warned_percent = 0
where n.id = :id
  and n.failing_since is not null
  and not exists (
    select from {schema}.subscription s
    cross join lateral (
      select *
      from {schema}.lane l
      where l.id = {schema}.lane_of(s.id, s.lane_by, n.tenant, n.id::text, is_batched => false)
      limit 1
    ) l
    where s.id = :kind_id
      and l.held = 'failing'
      -- Release 0.3.0 does not set `is_hold_requested`, so its holds are recognized by their
      -- reason.
      and coalesce(l.is_hold_requested, l.held_reason like '% with Retry-After')
      and l.held_until > {now}
  )
returning n.id, n.tenant, false as is_failing, n.running_max, n.rate_jobs, n.rate_per_ms,
  n.allowed_per_minute

-- Creates a subscription or, without globs, a job kind. It stores the routing version from which
-- the subscription exists. That is the present one plus 1, because the caller holds the routing
-- lock, and raises the version before it commits.
--
-- Parameters, beside those of `subscription_declaration`:
--   :name  text
--
-- Always one row: the new id.
insert into {schema}.subscription (
  name, globs, declared_globs, tenant, filter, sink, coalesces, queue, max_attempts, backoff,
  timeout_ms, priority, version, source, created_routing_version, lane_by, lane_running_max,
  lane_on_failure, lane_rate_jobs, lane_rate_per_ms, settings, custom_sink, batch_max,
  discard_event, cancel_event, is_pipelined)
select :name, d.globs, d.globs, d.tenant, d.filter, d.sink, d.coalesces, d.queue, d.max_attempts,
  d.backoff, d.timeout_ms, d.priority, d.version,
  case when cardinality(d.globs) = 0 then 'enqueue' else 'events' end,
  (select r.version + 1 from {schema}.routing r), d.lane_by, d.lane_running_max, d.lane_on_failure,
  d.lane_rate_jobs, d.lane_rate_per_ms, d.settings, d.custom_sink, d.batch_max, d.discard_event,
  d.cancel_event, d.is_pipelined
from ({subscription_declaration}) d
returning id

-- Updates a subscription's declaration, if it differs and its `version` is not lower.
--
-- Parameters, beside those of `subscription_declaration`:
--   :id  integer
--
-- Index: subscription_pkey. No row: nothing changed.
update {schema}.subscription s
set declared_globs = d.globs,
  tenant = d.tenant,
  filter = d.filter,
  sink = d.sink,
  coalesces = d.coalesces,
  queue = d.queue,
  max_attempts = d.max_attempts,
  backoff = d.backoff,
  timeout_ms = d.timeout_ms,
  priority = d.priority,
  version = d.version,
  lane_by = d.lane_by,
  lane_running_max = d.lane_running_max,
  lane_on_failure = d.lane_on_failure,
  lane_rate_jobs = d.lane_rate_jobs,
  lane_rate_per_ms = d.lane_rate_per_ms,
  settings = d.settings,
  custom_sink = d.custom_sink,
  batch_max = d.batch_max,
  discard_event = d.discard_event,
  cancel_event = d.cancel_event,
  is_pipelined = d.is_pipelined,
  -- If the lanes are defined differently, existing jobs must move to their new lanes before any of
  -- them starts.
  lanes_change_up_to = case
    when d.lane_by is null then null
    when (s.lane_by, s.lane_on_failure is null)
      is distinct from (d.lane_by, d.lane_on_failure is null)
      -- Draws a fresh id, so that finishing an earlier change cannot mark this one as done.
      then nextval('{schema_in_literal}.job_id_seq')
    else s.lanes_change_up_to
  end,
  filter_error = null,
  filter_error_at = null
from ({subscription_declaration}) d
where s.id = :id
  and d.version >= s.version
  and (
    s.declared_globs, s.tenant, s.filter::text, s.sink, s.coalesces, s.queue, s.max_attempts,
    s.backoff, s.timeout_ms, s.priority, s.version, s.lane_by, s.lane_running_max,
    s.lane_on_failure, s.lane_rate_jobs, s.lane_rate_per_ms, s.settings, s.custom_sink, s.batch_max,
    s.discard_event, s.cancel_event, s.is_pipelined)
  is distinct from (
    d.globs, d.tenant, d.filter::text, d.sink, d.coalesces, d.queue, d.max_attempts,
    d.backoff, d.timeout_ms, d.priority, d.version, d.lane_by, d.lane_running_max,
    d.lane_on_failure, d.lane_rate_jobs, d.lane_rate_per_ms, d.settings, d.custom_sink, d.batch_max,
    d.discard_event, d.cancel_event, d.is_pipelined)
returning s.id

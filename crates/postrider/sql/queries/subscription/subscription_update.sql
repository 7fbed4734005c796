-- Updates a subscription's declaration, if it differs and its version is not lower.
-- $1 id, then the parameters of subscription_insert from the globs on. No row: nothing changed.
update {schema}.subscription s
set declared_globs = $2, tenant = $3, filter = $4::jsonpath, sink = $5, coalesces = $6, queue = $7,
  max_attempts = $8, backoff = $9, timeout_ms = $10, priority = $11, version = $12,
  lane_by = $13, lane_running_max = $14, lane_on_failure = $15, lane_rate_jobs = $16,
  lane_rate_per_ms = $17, settings = $18, custom_sink = $19, batch_max = $20, discard_event = $21,
  -- Existing jobs must move to their new lanes before any of them starts.
  lanes_change_up_to = case when $13 is null then null
    when (s.lane_by, s.lane_on_failure is null) is distinct from ($13, $15 is null)
      -- A fresh number, so that finishing an earlier change cannot mark this change as done.
      then nextval('{schema_in_literal}.job_id_seq')
    else s.lanes_change_up_to end,
  filter_error = null, filter_error_at = null
where s.id = $1 and $12 >= s.version
  and (s.declared_globs, s.tenant, s.filter::text, s.sink, s.coalesces, s.queue, s.max_attempts,
       s.backoff, s.timeout_ms, s.priority, s.version, s.lane_by, s.lane_running_max,
       s.lane_on_failure, s.lane_rate_jobs, s.lane_rate_per_ms, s.settings, s.custom_sink,
       s.batch_max, s.discard_event)
    is distinct from ($2, $3, ($4::jsonpath)::text, $5, $6, $7, $8, $9, $10, $11, $12, $13,
      $14, $15, $16, $17, $18, $19, $20, $21)
returning s.id

-- Creates a subscription or, without globs, a job kind. The caller holds the routing lock, so the
-- next routing version is known.
-- $1 name, $2 globs, $3 tenant, $4 filter, $5 sink, $6 coalesces, $7 queue, $8 maximum attempts, $9
-- backoff, $10 timeout in milliseconds, $11 priority, $12 version, $13 lane_by, $14 concurrency per
-- lane, $15 failure policy of ordered lanes, $16 jobs started per lane within $17 milliseconds, $18
-- sink settings, $19 custom sink, $20 events per batch, $21 discard event.
insert into {schema}.subscription (name, globs, declared_globs, tenant, filter, sink, coalesces,
  queue, max_attempts, backoff, timeout_ms, priority, version, source, created_routing_version,
  lane_by, lane_running_max, lane_on_failure, lane_rate_jobs, lane_rate_per_ms, settings, custom_sink,
  batch_max, discard_event)
values ($1, $2, $2, $3, $4::jsonpath, $5, $6, $7, $8, $9, $10, $11, $12,
  case when cardinality($2) = 0 then 'enqueue' else 'events' end,
  (select version + 1 from {schema}.routing), $13, $14, $15, $16, $17, $18, $19, $20, $21)
returning id

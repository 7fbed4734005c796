-- Lists the live subscriptions by name, with the globs that live sessions register for each.
--
-- No row: there is no subscription.
select s.id, s.name, s.source, s.globs, s.declared_globs, s.tenant, s.filter::text as filter,
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  s.coalesces, s.queue, s.max_attempts, s.backoff, s.timeout_ms, s.priority, s.version, s.lane_by,
  s.lane_running_max, s.lane_on_failure, s.lane_rate_jobs, s.lane_rate_per_ms, s.settings,
  s.batch_max, s.discard_event, s.cancel_event, coalesce(s.former_names, '{}') as former_names,
  s.created_at, s.created_routing_version, s.filter_error,
  s.filter_error_at, s.is_pipelined is true as is_pipelined,
  case
    -- `paused_at` reports only an operator's pause, not that of a backfill.
    when s.id not in (
      select r.subscription_id
      from {schema}.replay r
      where r.finished_at is null
        and r.is_backfill
        and not r.keeps_paused)
      then s.paused_at
  end as paused_at,
  array(
    select distinct g
    from {schema}.registration r
    join {schema}.session o on o.id = r.session_id and o.ended_at is null
    cross join unnest(r.globs) g
    where r.subscription_id = s.id
    order by g) as registered_globs
from {schema}.subscription s
where s.deleted_at is null
order by s.name

-- Tells where anything could need attention, so that the check for alerts runs only the statements
-- for those places. Each boolean column stands for one statement. It may be true although the
-- statement then finds nothing, but is never false if the statement would find something.
--
-- Also reads the thresholds, and how full the server's notification queue is, from 0 to 1.
--
-- Indexes: job_next and lane_held, one probe per subscription and priority; endpoint_given_up and
-- endpoint_failing; those on the ids of wait_feed, wait_call and group_call, from their scan
-- positions. The other tables are small. Always one row.
with {subscription_handled},

-- The jobs that may be stalled. A job that is not due may be failing. One that is due matters only
-- if its subscription is not in `handled`, which `subscription_handled` gives.
waiting_job as (
  select
  from {schema}.subscription s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select
    from {schema}.job j
    where j.subscription_id = s.id
      and j.priority = p.priority
      and j.due_at
        >= case when s.id = any(array(select id from handled)) then now() else '-infinity' end
    order by j.due_at limit 1) j
  where s.deleted_at is null
),

held_lane as (
  select
  from {schema}.subscription s
  cross join lateral (
    select
    from {schema}.lane l
    where l.subscription_id = s.id and l.held is not null
    order by l.held_at limit 1) l
  where s.lane_on_failure is not null
)

select t.alert_owed_max, t.alert_owed_age_max_s, t.alert_discarded_max, t.alert_held_max_s,
  t.alert_notifications_max_percent, t.alert_pinned_max,
  pg_notification_queue_usage() as notification_queue_usage,

  exists (select from waiting_job) or exists (select from held_lane) as stalls,
  -- Asks for the sizes of partitions, because reading them would lock them all at once. `having`
  -- without `group by` yields one row if any partition has a page, and otherwise none.
  exists (
    select from pg_inherits i
    where i.inhparent = to_regclass('{schema_in_literal}.job_discarded')
    having sum(pg_relation_size(i.inhrelid)) > 0) as discards,
  exists (
    select from {schema}.subscription s
    where s.deleted_at is null
      and {has_sink(subscription => s)}) as sinks,

  -- An engine's role may not read `adoption`, so this asks for its size.
  pg_relation_size('{schema_in_literal}.adoption') > 0 as adoptions,
  exists (select from {schema}.backlog_limit) as backlog_limits,
  exists (select from {schema}.endpoint n where n.is_given_up and n.disabled_at is not null)
    or exists (
      select from {schema}.endpoint n where n.failing_since is not null and n.disabled_at is null)
    as endpoints,
  exists (select from {schema}.erasure) as erasures,
  exists (select from {schema}.fleet_process) as fleet,
  exists (select from {schema}.tenant_move m where m.finished_at is null) as moves,
  exists (select from {schema}.source) as sources,
  exists (select from {schema}.watch) as watches,
  exists (select from {schema}.next_wait_feeds(1))
    or exists (select from {schema}.next_wait_calls(1, 'infinity'))
    or exists (select from {schema}.next_group_calls(1, 0)) as waits,
  -- Parents can wait for each other only through a job kind with order.
  exists (
    select from {schema}.subscription s
    where s.lane_on_failure is not null and s.source = 'enqueue' and s.deleted_at is null)
    as cycles,
  -- `min` makes the plan use the index job_step_held.
  (select min(s.job_id) from {schema}.job_step s where s.hold is not null) is not null
    as held_jobs,

  exists ({old_snapshots}) as snapshots,
  -- Whether events may be kept beyond their retention, with one condition for each of the three
  -- places that `alert_pinned` reads. The last is null if no day has a partition, hence `is true`.
  pg_relation_size(to_regclass('{schema_in_literal}.event_default')) is distinct from 0
    or exists (select from {schema}.day_inventory i where i.pinned > 0)
    or (select min(p.day) from {schema}.partitions_of('event') p)
      <= (now() - (select r.longest from {schema}.retention_range() r) - interval '2 days')
        at time zone 'UTC' is true
    as pinned
from {schema}.setting t

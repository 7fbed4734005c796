-- Counts the jobs in each displayed state. The stored state 'pending' is displayed as three:
-- 'pending' if the job is due, 'retryable' if it waits for a retry, and otherwise 'scheduled'.
--
-- Parameters:
--   :count_max     bigint   at most one row more than this is read for a state
--   :subscription  text     a name, or null for any
--   :queue         text     a name, or null for any
--   :for_workers   boolean  whether to count only the jobs of handlers, and none as pending while
--                           its subscription or queue is paused
--   :states        text[]   the displayed states to count, or null for all
--   :scan_max      bigint   the rows to read where no index separates two states or finds a
--                           subscription's jobs
--
-- Indexes: job_next, job_discarded_of_subscription, job_failed, the primary key of job_history.
--
-- One row per state:
--   jobs     the count. For 'pending' and 'discarded', a count above `:count_max` means that
--            there may be further jobs
--   is_cut   for the other states: a scan reached its limit, so that there may be further jobs
--   waiting  for 'scheduled': how many of the jobs a step has suspended
--   failed   for 'discarded': how many have failed, which the part `has_failed` defines
--
-- `lease_running` gives `leased` and `running`, and `job_countable` gives `by_index`.
with {lease_running(ids_max => :count_max)},

{job_countable(leased => leased, ids_max => :count_max)},

-- The subscriptions whose jobs are counted.
wanted as materialized (
  select s.id,
    :for_workers and (s.paused_at is not null or s.deleted_at is not null
      or (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is not null
    ) as is_stopped
  from {schema}.subscription s
  where (:subscription is null or s.name = :subscription)
    and (:queue is null or s.queue = :queue)
    -- These two kinds have the sink 'handler', but the engine runs them, and no worker.
    and (not :for_workers
      or (s.sink = 'handler' and s.name not in ('webhook.delivery', 'webhook.alert')))
),

-- The subscriptions whose due jobs are counted.
startable as materialized (
  select id from wanted where not is_stopped
),

-- The pending jobs that are not due yet. Those that were tried are retryable, unless a step has
-- suspended them; the others are scheduled.
later as materialized (
  select count(*) as jobs, count(*) filter (where j.was_tried and not j.is_waiting) as tried,
    count(*) filter (where j.is_waiting) as waiting
  from (
    select j.was_tried, j.is_waiting
    from wanted s
    cross join generate_series(1, 4) p(priority)
    cross join lateral (
      select j.attempt > 0 or j.last_error is not null as was_tried,
        -- The first condition is evaluated once, and spares all probes if no job has steps.
        (select max(x.job_id) from {schema}.job_step x) is not null
          and {is_suspended(job => j)} as is_waiting
      from {schema}.job j
      where j.subscription_id = s.id
        and j.priority = p.priority
        and j.state = 'pending'
        and j.due_at > {now}
      order by j.due_at, j.id
      limit (select :scan_max)) j
    limit :scan_max) j
),

-- The running jobs, and how many of their rows are among the due entries of job_next.
started as materialized (
  select coalesce(sum(r.jobs), 0) as jobs,
    count(*) filter (
      where r.due_at <= {now} and r.subscription_id in (select id from startable)) as due
  from running r
  where r.subscription_id in (select id from wanted)
),

-- The pending jobs that are due, counted from job_next alone. That index has the running jobs too,
-- which are subtracted.
indexed as materialized (
  select count(*) - (select due from started) as jobs
  from (
    select from startable s
    cross join generate_series(1, 4) p(priority)
    cross join lateral (
      select from {schema}.job j
      where j.subscription_id = s.id
        and j.priority = p.priority
        and j.due_at <= {now}
      order by j.due_at desc
      limit (select :count_max + 1 + due from started)) j
    limit (select :count_max + 1 + due from started)) j
)

select *,
  case when state = 'scheduled' then (select waiting from later) end as waiting,
  case when state = 'discarded' then (
    select count(*)
    from (
      select from wanted s
      cross join lateral (
        select from {schema}.job_discarded h
        where h.subscription_id between s.id and s.id and {has_failed(job => h)}
        order by h.subscription_id, h.id
        limit (select :count_max + 1)) h
      limit :count_max + 1) h)
  end as failed
from (
  -- Uses the count of `indexed` if it is exact, or if it is a lower bound that exceeds `:count_max`
  -- already. Otherwise it reads the rows, to count the jobs in batches too.
  select 'pending' as state,
    case
      when b.is_exact or (b.is_bound and indexed.jobs > :count_max) then indexed.jobs
      else (
        select c.jobs
        from (
          {count_jobs(
            for_each => startable s cross join generate_series(1, 4) p(priority),
            which => j.subscription_id = s.id
              and j.priority = p.priority
              and j.state = 'pending'
              and j.due_at <= {now}
              order by j.due_at desc, j.id desc,
            rows_max => (select :count_max + 1))}) c)
    end as jobs,
    false as is_cut
  from by_index b, indexed
  union all
  select 'scheduled', jobs - tried, jobs = :scan_max
  from later
  union all
  select 'retryable', tried, jobs = :scan_max
  from later
  union all
  select 'running', jobs, (select count(*) > :count_max from leased)
  from started
  union all
  select 'completed', c.jobs, c.rows_read = :scan_max
  from (
    {count_jobs(
      table => {schema}.job_history,
      which => j.state = 'completed' order by j.id desc,
      rows_max => (select :scan_max),
      only => j.subscription_id in (select id from wanted))}) c
  union all
  select 'discarded', count(*), false
  from (
    select from wanted s
    cross join lateral (
      select from {schema}.job_discarded h
      -- Uses `between` instead of `=`, so that only job_discarded_of_subscription has this order.
      where h.subscription_id between s.id and s.id and h.state = 'discarded'
      order by h.subscription_id, h.id
      limit (select :count_max + 1)) h
    limit :count_max + 1) h
  union all
  select 'cancelled',
    count(*) filter (
      where h.state = 'cancelled' and h.subscription_id in (select id from wanted)),
    count(*) = :scan_max
  from (
    select h.state, h.subscription_id
    from {schema}.job_discarded h
    order by h.id desc
    limit (select :scan_max)) h) counted
where :states is null or counted.state = any(:states)

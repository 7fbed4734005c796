-- Reports what each of some sessions serves, and which jobs it runs. `is_cut` says that more jobs
-- may be running than were counted.
--
-- Parameters:
--   :count_max  bigint   the most leased job ids to look up
--   :sessions   uuid[]
--   :names_max  integer  the length of each list of names
--   :jobs_max   integer  the length of each list of jobs
--
-- Indexes: session_pkey, a_session_registers_once.
--
-- One row per session. `over_at` is the earlier of its end and its expiry. `jobs` counts its
-- running jobs. The three `job_` arrays describe those that started first, with one element for a
-- whole batch.
with
-- Gives the CTEs `leased`, the job ids in the leases, and `running`, the rows of those jobs.
{lease_running(ids_max => :count_max)},

asked as materialized (
  select o.* from {schema}.session o where o.id = any(:sessions)
),

-- The subscriptions that each session serves.
served as (
  -- Handlers and workers register.
  select r.session_id, r.subscription_id
  from {schema}.registration r
  where r.session_id = any(:sessions)
  union
  -- A process that delivers webhooks also fans them out.
  select r.session_id, s.id
  from {schema}.registration r
  join {schema}.subscription d on d.id = r.subscription_id and d.name = 'webhook.delivery'
  join {schema}.subscription s on s.sink = 'webhook' and s.custom_sink is null
  where r.session_id = any(:sessions)
  union
  -- An engine lists the kinds of sinks that it has. The `coalesce` yields a sink's real name: a
  -- custom sink has 'webhook' in `sink`, and its name in `custom_sink`.
  select o.id, s.id
  from asked o
  cross join unnest(o.sinks) k(sink)
  join {schema}.subscription s
    on coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) = k.sink
  where (s.id = any(o.unopened_sinks)) is not true
  union
  -- The session of a pull without a worker is named after its subscription.
  select o.id, s.id
  from asked o
  join {schema}.subscription s on 'pull ' || s.name = o.name
  where o.version = 'pull'
),

-- Their names and queues, for each session.
named as materialized (
  select v.session_id,
    array_agg(distinct s.queue) as queues,
    array_agg(s.name order by s.name) filter (where s.source <> 'enqueue') as subscriptions,
    array_agg(s.name order by s.name) filter (where s.source = 'enqueue') as kinds
  from served v
  join {schema}.subscription s on s.id = v.subscription_id and s.deleted_at is null
  group by v.session_id
),

-- The running jobs of each session. Those of a worker's pulls count for the worker.
busy as materialized (
  select coalesce(o.worker_id, o.id) as session_id,
    sum(r.jobs) as jobs,
    array_agg(r.id order by r.started_at, r.id) as ids,
    array_agg(s.name order by r.started_at, r.id) as names,
    array_agg(r.started_at order by r.started_at, r.id) as starts
  from running r
  join {schema}.session o on o.id = r.session_id
  join {schema}.subscription s on s.id = r.subscription_id
  group by 1
)

select o.id, o.host, o.is_piped is true as is_piped, o.started_at,
  least(o.ended_at, o.expires_at) as over_at,
  coalesce(n.subscriptions[: :names_max], '{}')::text[] as subscriptions,
  coalesce(n.kinds[: :names_max], '{}')::text[] as kinds,
  coalesce(n.queues[: :names_max], '{}')::text[] as queues,
  coalesce(b.jobs, 0) as jobs,
  (select count(*) > :count_max from leased) as is_cut,
  coalesce(b.ids[: :jobs_max], '{}') as job_ids,
  coalesce(b.names[: :jobs_max], '{}')::text[] as job_names,
  coalesce(b.starts[: :jobs_max], '{}') as job_starts
from asked o
left join named n on n.session_id = o.id
left join busy b on b.session_id = o.id

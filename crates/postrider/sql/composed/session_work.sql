-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   lease/lease_running.sql
--   session/session_work.sql

-- First part: the rows of running jobs, found through their leases. $1 limit of the ids looked up, which
-- include those of a batch's other jobs. Index: job_pkey. There may be more if `leased` has $1 + 1 rows.
with leased as materialized (
  select l.session_id, l.token, unnest(l.job_ids) as id from "postrider".lease l limit $1 + 1
), running as materialized (
  select l.session_id, j.* from leased l cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from "postrider".job j
    where j.id = l.id and j.lease_token = l.token limit 1) j
),
-- Last part: what sessions serve and run. Handlers and workers register, an engine names its kinds of sinks, and
-- a pull without a worker names its subscription. `is_cut` says that more jobs may run.
-- $2 sessions, $3 the limit of each list of names, $4 that of the jobs. Indexes: session_pkey, a_session_registers_once.
-- One row per session.
asked as materialized (
  select o.* from "postrider".session o where o.id = any($2)
), served as (
  select r.session_id, r.subscription_id from "postrider".registration r where r.session_id = any($2)
  union
  -- A process that delivers webhooks also fans them out.
  select r.session_id, s.id from "postrider".registration r
  join "postrider".subscription d on d.id = r.subscription_id and d.name = 'webhook.delivery'
  join "postrider".subscription s on s.sink = 'webhook' and s.custom_sink is null
  where r.session_id = any($2)
  union
  select o.id, s.id from asked o cross join unnest(o.sinks) k(sink)
  join "postrider".subscription s on coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) = k.sink
  union
  select o.id, s.id from asked o join "postrider".subscription s on 'pull ' || s.name = o.name where o.version = 'pull'
), named as materialized (
  select v.session_id, array_agg(distinct s.queue) as queues,
    array_agg(s.name order by s.name) filter (where s.source <> 'enqueue') as subscriptions,
    array_agg(s.name order by s.name) filter (where s.source = 'enqueue') as kinds
  from served v join "postrider".subscription s on s.id = v.subscription_id and s.deleted_at is null
  group by v.session_id
), held as materialized (
  select coalesce(o.worker_id, o.id) as session_id, sum(r.jobs) as jobs,
    array_agg(r.id order by r.started_at, r.id) as ids, array_agg(s.name order by r.started_at, r.id) as names,
    array_agg(r.started_at order by r.started_at, r.id) as starts
  from running r join "postrider".session o on o.id = r.session_id join "postrider".subscription s on s.id = r.subscription_id
  group by 1
)
select o.id, o.host, o.is_piped is true as is_piped, o.started_at, least(o.ended_at, o.expires_at) as over_at,
  coalesce(n.subscriptions[:$3], '{}')::text[] as subscriptions, coalesce(n.kinds[:$3], '{}')::text[] as kinds,
  coalesce(n.queues[:$3], '{}')::text[] as queues,
  coalesce(h.jobs, 0) as jobs, (select count(*) > $1 from leased) as is_cut, coalesce(h.ids[:$4], '{}') as job_ids,
  coalesce(h.names[:$4], '{}')::text[] as job_names, coalesce(h.starts[:$4], '{}') as job_starts
from asked o left join named n on n.session_id = o.id left join held h on h.session_id = o.id

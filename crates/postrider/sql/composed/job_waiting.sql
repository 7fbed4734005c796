-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   subscription/subscription_handled.sql
--   job/job_waiting.sql

-- First part: the subscriptions and kinds whose jobs a live process takes. Handlers register, a pull
-- names its subscription in its session, and a process that delivers webhooks also fans them out.
-- Custom sinks register too. Broker sinks do not, so any engine counts for them.
-- Indexes: session_live, a_session_registers_once.
with live as materialized (
  select o.id, o.name, o.version = 'pull' as is_pull from "postrider".session o
  where o.ended_at is null and o.expires_at >= now()
), registered as materialized (
  select distinct s.id, s.name from live o
  join "postrider".registration r on r.session_id = o.id
  join "postrider".subscription s on s.id = r.subscription_id
), handled as materialized (
  select s.id from "postrider".subscription s
  where s.deleted_at is null and case
    when s.sink = 'webhook' and s.custom_sink is not null then s.id in (select r.id from registered r)
    when s.sink = 'webhook' then exists (select from registered r where r.name = 'webhook.delivery')
    when s.sink in ('handler', 'pull') then s.id in (select r.id from registered r)
      or 'pull ' || s.name in (select o.name from live o where o.is_pull)
    else exists (select from live o where not o.is_pull) end
),
-- Last part: everything that can keep the given pending jobs from starting; `model/waiting.rs` picks
-- the reason. $1 job ids, $2 clock shift in microseconds.
-- Indexes: job_pkey, lane_pkey, job_place_in_lane and a_step_is_stored_once, one probe each per job. Running jobs are
-- counted through their leases, and only for a queue with a limit. No row for a job that is not
-- pending.
busy as materialized (
  select s.queue, sum(coalesce(j.batch_size, 1)) as jobs
  from "postrider".lease l cross join unnest(l.job_ids) u(id)
  cross join lateral (
    select j.subscription_id, j.batch_size from "postrider".job j where j.id = u.id and j.lease_token = l.token limit 1) j
  join "postrider".subscription s on s.id = j.subscription_id
  group by s.queue
)
select w.id, now() + $2 * interval '1 microsecond' as now, j.due_at,
  j.attempt > 0 or j.last_error is not null as was_tried, j.unreached_since is not null as is_unreached,
  s.name as subscription, coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  s.queue, s.lane_by, s.deleted_at is not null as is_deleted,
  s.paused_at is not null as is_paused, q.paused_at is not null as is_queue_paused,
  (select r.id from "postrider".replay r
    where s.paused_at is not null and r.subscription_id = s.id and r.is_backfill and r.finished_at is null) as backfill,
  s.id in (select h.id from handled h) as is_handled,
  case when q.running_max is not null and q.running_max <= (select b.jobs from busy b where b.queue = s.queue)
    then q.running_max end as full_queue,
  case when l.is_full then coalesce(l.running_max, s.lane_running_max) end as full_lane,
  l.held::text as held, nullif(l.held_until, 'infinity') as held_until,
  nullif(l.held_job_id, j.id) as held_by, l.token_at, x.name as step, x.type as awaited_type, x.due_at as deadline,
  case when j.place is not null then nullif((
    select h.id from "postrider".job h where h.lane_id = j.lane_id and h.place is not null
    order by h.place, h.id limit 1), j.id) end as head
from unnest($1::bigint[]) w(id)
cross join "postrider".unfinished_row_of(w.id) r(id)
cross join lateral (select * from "postrider".job j where j.id = r.id and j.state = 'pending' limit 1) j
join "postrider".subscription s on s.id = j.subscription_id
left join "postrider".queue q on q.name = s.queue collate "C"
left join lateral (select * from "postrider".lane l where l.id = j.lane_id limit 1) l on true
left join lateral (
  select x.name, x.type, x.due_at from "postrider".job_step x
  where x.job_id = j.id and x.finished_at is null and x.due_at <= j.due_at + interval '1 second'
  order by x.due_at desc limit 1) x on true

-- Reads everything that can keep pending jobs from starting. `model/waiting.rs` picks the reason.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Indexes: job_pkey, lane_pkey, job_place_in_lane and a_step_is_stored_once, one probe each per
-- job.
--
-- No row for a job that is not pending.
with {subscription_handled},

{lease_running},

-- The running jobs of each queue. It is evaluated only if a job's queue has a limit.
busy as materialized (
  select s.queue, sum(r.jobs) as jobs
  from running r
  join {schema}.subscription s on s.id = r.subscription_id
  group by s.queue
)

select w.id, {now} as now, j.due_at,
  j.attempt > 0 or j.last_error is not null as was_tried,
  j.unreached_since is not null as is_unreached,
  s.name as subscription,
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  s.queue, s.lane_by, s.deleted_at is not null as is_deleted, s.paused_at is not null as is_paused,
  q.paused_at is not null as is_queue_paused,
  (select r.id
   from {schema}.replay r
   where s.paused_at is not null
     and r.subscription_id = s.id
     and r.is_backfill
     and r.finished_at is null) as backfill,
  -- A tenant's move puts its jobs off beyond `tenant_horizon`.
  (select m.target
   from {schema}.tenant_move m
   where j.due_at > {now} + interval '500 years'
     and m.finished_at is null
     and (m.tenant = j.tenant or m.shard is not null)) as moves_to,
  s.id in (select h.id from handled h) as is_handled,
  case
    when q.running_max is not null
      and q.running_max <= (select b.jobs from busy b where b.queue = s.queue)
      then q.running_max
  end as full_queue,
  case when l.is_full then coalesce(l.running_max, s.lane_running_max) end as full_lane,
  h.held::text as held,
  nullif(h.held_until, 'infinity') as held_until,
  nullif(h.held_job_id, w.id) as held_by, l.token_at, x.name as step, x.type as awaited_type,
  x.due_at as deadline, x.kind as step_kind,
  case when x.name is not null then (
    select jsonb_agg(o order by o.name)
    from (
      select o.name, o.kind, o.type as awaited_type
      from {schema}.job_step o
      where o.job_id = j.id
        and o.name not in ('', x.name)
        and o.finished_at is null
        and o.kind is distinct from 'failure'
        -- A wait that its handler has given up hears no events.
        and (o.type is null or o.subject_hash is not null or o.kind = 'children')
      order by o.type is null, o.name limit 3) o)
  end as other_steps,
  (select k.hold from {schema}.job_step k where k.job_id = j.id and k.name = '') as difference,
  j.behind_job_id as predecessor, j.due_at = {unjudged_due_at} as is_unjudged,
  coalesce(j.lane_id = {schema}.shared_lane(j.subscription_id), false) as is_in_shared_lane,
  case
    when j.lane_id = {schema}.shared_lane(j.subscription_id) then {schema}.first_job_of_key(j, w.id)
    when j.place is not null
      then nullif(
        (select h.id
         from {schema}.job h
         where h.lane_id = j.lane_id and h.place is not null
         order by h.place, h.id
         limit 1),
        j.id)
  end as head
from unnest(:ids::bigint[]) w(id)
cross join {schema}.unfinished_row_of(w.id) r(id)
cross join lateral (
  select *
  from {schema}.job j
  where j.id = r.id and j.state = 'pending'
  limit 1) j
join {schema}.subscription s on s.id = j.subscription_id
left join {schema}.queue q on q.name = s.queue collate "C"
left join lateral (select * from {schema}.lane l where l.id = j.lane_id limit 1) l on true
-- A hold is on the lane of the key, which a job of a batch may not have reached yet.
left join lateral (
  select *
  from {schema}.lane h
  where h.id = (
    select case when s.batch_max is not null and s.lane_by = 'key'
      then {schema}.key_lane_of_job(j, w.id) else j.lane_id end)
  limit 1) h on true
left join lateral (
  select x.name, x.type, x.due_at, x.kind
  from {schema}.job_step x
  where x.job_id = j.id
    and x.finished_at is null
    and x.kind is distinct from 'failure'
    and x.due_at <= j.due_at + interval '1 second'
  order by x.due_at desc
  limit 1) x on true

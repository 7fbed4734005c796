-- Reads what can keep pending jobs from starting. `model/waiting.rs` picks the reason from these
-- columns.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Indexes: job_pkey, lane_pkey, job_place_in_lane and a_step_is_stored_once, one probe each per
-- job.
--
-- No row for a job that is not pending.
--
-- `subscription_handled` gives `handled`, and `lease_running` gives `running`.
with {subscription_handled},

{lease_running},

-- The running jobs of each queue. It is evaluated only if a job's queue has a limit.
busy as materialized (
  select s.queue, sum(r.jobs) as jobs
  from running r
  join {schema}.subscription s on s.id = r.subscription_id
  group by s.queue
)

select asked.id, {now} as now, j.due_at,
  j.attempt > 0 or j.last_error is not null as was_tried,
  j.unreached_since is not null as is_unreached,

  -- The job's subscription and queue.
  s.name as subscription,
  coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) as sink,
  s.queue, s.lane_by,
  s.deleted_at is not null as is_deleted,
  s.paused_at is not null as is_paused,
  q.paused_at is not null as is_queue_paused,
  (select r.id
   from {schema}.replay r
   where s.paused_at is not null
     and r.subscription_id = s.id
     and r.is_backfill
     and r.finished_at is null) as backfill,
  -- The database to which the job's tenant is moving. A move puts its jobs off by a thousand years,
  -- and so beyond `tenant_horizon`, which is 500 years from now.
  (select m.target
   from {schema}.tenant_move m
   where j.due_at > {now} + interval '500 years'
     and m.finished_at is null
     and (m.tenant = j.tenant or m.shard is not null)) as moves_to,
  -- Whether a live process handles the job, and the queue's limit if that is reached.
  s.id in (select h.id from handled h) as is_handled,
  case
    when q.running_max is not null
      and q.running_max <= (select b.jobs from busy b where b.queue = s.queue)
      then q.running_max
  end as full_queue,

  -- Its lane: the limit if that is reached, the hold and the other job that causes it, and the time
  -- from which the rate limit lets the next job start.
  case when l.is_full then coalesce(l.running_max, s.lane_running_max) end as full_lane,
  key_lane.held::text as held,
  nullif(key_lane.held_until, 'infinity') as held_until,
  nullif(key_lane.held_job_id, asked.id) as held_by,
  l.token_at,

  -- The step that has suspended it, up to three other open waits, and the difference from its
  -- earlier runs for which it is held. The row of `job_step` without a name is the job's record.
  wait.name as step,
  wait.type as awaited_type,
  wait.due_at as deadline,
  wait.kind as step_kind,
  case when wait.name is not null then (
    select jsonb_agg(other_wait order by other_wait.name)
    from (
      select other_wait.name, other_wait.kind, other_wait.type as awaited_type
      from {schema}.job_step other_wait
      where other_wait.job_id = j.id
        and other_wait.name not in ('', wait.name)
        and other_wait.finished_at is null
        and other_wait.kind is distinct from 'failure'
        -- Leaves out a wait for events that its handler has given up, which has no `subject_hash`.
        and (other_wait.type is null
          or other_wait.subject_hash is not null
          or other_wait.kind = 'children')
      order by other_wait.type is null, other_wait.name limit 3) other_wait)
  end as other_steps,
  (select k.hold from {schema}.job_step k where k.job_id = j.id and k.name = '') as difference,

  -- Its order. `predecessor` is the job for which a debounced job was put off. `head` is the first
  -- job of its key or lane, unless that is the job itself.
  j.behind_job_id as predecessor,
  j.due_at = {unjudged_due_at} as is_unjudged,
  coalesce(j.lane_id = {schema}.shared_lane(j.subscription_id), false) as is_in_shared_lane,
  case
    when j.lane_id = {schema}.shared_lane(j.subscription_id)
      then {schema}.first_job_of_key(j, asked.id)
    when j.place is not null
      then nullif(
        (select h.id
         from {schema}.job h
         where h.lane_id = j.lane_id and h.place is not null
         order by h.place, h.id
         limit 1),
        j.id)
  end as head
from unnest(:ids::bigint[]) asked(id)
-- The id of the job's row. In a batch, that is the id of the batch's first job.
cross join {schema}.unfinished_row_of(asked.id) its_row(id)
cross join lateral (
  select *
  from {schema}.job j
  where j.id = its_row.id and j.state = 'pending'
  limit 1) j
join {schema}.subscription s on s.id = j.subscription_id
left join {schema}.queue q on q.name = s.queue collate "C"
left join lateral (select * from {schema}.lane l where l.id = j.lane_id limit 1) l on true
-- A held key is marked in the key's own lane, which a job of a batch may not have reached yet.
left join lateral (
  select *
  from {schema}.lane h
  where h.id = (
    select case when s.batch_max is not null and s.lane_by = 'key'
      then {schema}.key_lane_of_job(j, asked.id) else j.lane_id end)
  limit 1) key_lane on true
-- The open wait whose deadline is the job's due time.
left join lateral (
  select wait.name, wait.type, wait.due_at, wait.kind
  from {schema}.job_step wait
  where wait.job_id = j.id
    and wait.finished_at is null
    and wait.kind is distinct from 'failure'
    and wait.due_at <= j.due_at + interval '1 second'
  order by wait.due_at desc
  limit 1) wait on true

-- Frees the slots of jobs that were settled, rescued or returned, and deletes empty lanes. The
-- running jobs are reread under the lane's lock, so this is idempotent and also covers jobs settled
-- elsewhere.
--
-- It also releases held lanes. A lane is *blocked* while its failed job is retried, and is released
-- once that job has finished. It is *parked* if the job was discarded, and is released once an
-- operator has retried the job.
--
-- A lane is *full* if it runs as many jobs as it may, and claims then pass it over. A shared lane
-- is never full, and is due at once if jobs wait in it: their keys may be free now. No lane of a
-- stream is full either, because the stream's owner may take more jobs of a key that is running.
--
-- Parameters:
--   :lanes  bigint[]  lanes that the caller has locked with `lanes_lock`
--
-- Indexes: lane_pkey, and job_pkey with one probe per listed job.
--
-- Always one row: whether the worker should claim again. That is so if any of the lanes expects a
-- job, or if its subscription waits for running jobs before it moves to newly defined lanes.
-- Frequent: keeps its plan behind a pooler.
with moment as materialized (
  select {now} as at
),

-- Each lane with `still_running`, its jobs that are running, and `due_again_at`, the earliest due
-- time of those that are pending again.
examined as materialized (
  select l.id, l.ctid as address, l.next_due_at, l.bucket_full_at, r.due_again_at,
    case
      when r.has_batch then {schema}.jobs_of_rows(r.rows_running)
      else r.rows_running
    end as still_running,
    l.id = {schema}.shared_lane(l.subscription_id) as is_shared,
    {is_stream(subscription => s)} as is_of_stream,
    case
      when s.lane_on_failure is not null then 1
      else coalesce(l.running_max, s.lane_running_max, 1000)
    end as running_max,
    -- A held lane is released if it is blocked and its failed job has left `job`, or if it is
    -- parked and that job is back there.
    coalesce(
      l.held_job_id is not null
        and l.held = case
          when (select j.id from {schema}.job j where j.id = l.held_job_id limit 1) is null
            then 'blocked'
          else 'parked'
        end::{schema}.lane_held,
      false) as is_released,
    l.held,
    s.lanes_change_up_to is not null as is_changing,
    num_nonnulls(l.running_max, l.rate_jobs) as own_limits
  from {schema}.lane l
  left join {schema}.subscription s on s.id = l.subscription_id
  cross join lateral (
    select coalesce(array_agg(j.id) filter (where j.state = 'running'), '{}') as rows_running,
      bool_or(j.state = 'running' and j.batch_size is not null) as has_batch,
      min(j.due_at) filter (where j.state = 'pending') as due_again_at
    from {schema}.job j
    where j.id = any(l.running)) r
  -- The subquery hides the array's length, or each short array would be planned anew.
  where l.id = any((select :lanes)::bigint[])
),

-- The new state of each lane. `is_plain` means that the lane has no limits of its own, and no hold
-- that must be kept.
result as materialized (
  select e.id, e.address, e.still_running,
    cardinality(e.still_running) >= e.running_max
      and not e.is_shared
      and not e.is_of_stream as is_full,
    coalesce(
      -- A shared lane with waiting jobs is due at once.
      case
        when e.is_shared and num_nonnulls(e.next_due_at, e.due_again_at) > 0
          then least(e.next_due_at, (select at from moment))
      end,
      -- Another lane is due with its earliest job, or at once if it has just been released.
      least(
        e.next_due_at, e.due_again_at, case when e.is_released then (select at from moment) end),
      -- An empty lane stays until the bucket of its rate is full.
      case
        when e.still_running = '{}' and e.bucket_full_at > (select at from moment)
          then e.bucket_full_at
      end) as next_due_at,
    e.is_released,
    e.own_limits = 0 and (e.held is null or e.held = 'blocked' or e.is_released) as is_plain
  from examined e
),

-- Deletes the lanes that have nothing left to remember.
deleted as (
  delete from {schema}.lane l
  where l.id = any(array(
    select id
    from result
    where is_plain
      and still_running = '{}'
      and next_due_at is null))
),

-- Stores the new state of the other lanes.
updated as (
  update {schema}.lane l
  set running = r.still_running,
    is_full = r.is_full,
    next_due_at = r.next_due_at,
    version = l.version + 1,
    -- A lane that was full goes behind the waiting lanes. Its `turn_at`, from which claims may
    -- serve it, thus only moves forward. Claims rely on that, because their scan bounds skip
    -- earlier times.
    served_at = case
      when l.is_full and not r.is_full then (select at from moment)
      else l.served_at
    end,
    held = case when not r.is_released then l.held end,
    held_at = case when not r.is_released then l.held_at end,
    held_until = case when not r.is_released then l.held_until end,
    held_reason = case when not r.is_released then l.held_reason end,
    held_job_id = case when not r.is_released then l.held_job_id end
  from result r
  -- Finds the lane by its address, which is stable because the lane is locked.
  where l.ctid = r.address
    and not (r.is_plain and r.still_running = '{}' and r.next_due_at is null)
)

select exists (select from result where next_due_at is not null)
  or exists (select from examined where is_changing) as expects_job

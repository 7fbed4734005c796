-- Enqueues the jobs of ticks and advances the next tick. Of two concurrent callers, the second
-- waits, finds the tick advanced and changes nothing.
--
-- Parameters:
--   :id               integer        of the periodic job
--   :expected_due_at  timestamptz    the next tick, as the caller read it
--   :ticks            timestamptz[]  the ticks to enqueue
--   :next_due_at      timestamptz    the new next tick, or null
--
-- Indexes: periodic_pkey, subscription_name_is_unique.
-- Always one row: `fired`, `no_kind` (the kind is deleted and the ticks are skipped) or `taken`
-- (another process was faster, or the periodic job is paused or has just been renamed).
with due as materialized (
  select p.*
  from {schema}.periodic p
  where p.id = :id
    and p.next_due_at = :expected_due_at
    and p.paused_at is null
    -- Detects a rename of the kind that committed while this statement waited for the lock. `p` is
    -- then the new row, and `was` the one in the snapshot. The snapshot does not know the kind's
    -- new name, so the ticks would be skipped as `no_kind`. This makes the result `taken` instead.
    and p.kind = (select was.kind from {schema}.periodic was where was.id = :id)
  for no key update
),

-- The job kind, or no row if it is deleted.
kind as materialized (
  select s.id,
    coalesce(d.priority, s.priority) as priority,
    named.key,
    {schema}.lane_of(s.id, s.lane_by, '', named.key, is_batched => false) as lane_id,
    s.lane_on_failure is not null as in_order
  from due d
  join {schema}.subscription s on s.name = d.kind and s.source = 'enqueue' and s.deleted_at is null
  cross join lateral (select {key_of_periodic(periodic => d, kind => s)} as key) named
),

-- Draws a job id for each tick, in the order of the ticks.
ticks as materialized (
  select t.tick_at, nextval('{schema_in_literal}.job_id_seq') as job_id
  from kind, (select u.tick_at from unnest(:ticks::timestamptz[]) u(tick_at) order by 1) t
),

-- Records which job each tick got.
marked as (
  insert into {schema}.periodic_tick (periodic_id, tick_at, job_id)
  select :id, t.tick_at, t.job_id
  from ticks t
),

{add_jobs(
  source => ticks t, kind k, due d,
  id => t.job_id,
  subscription_id => k.id,
  origin => 'enqueue',
  priority => k.priority,
  tenant => '',
  created_at => {now},
  arguments => d.arguments,
  idempotency_key => gen_random_uuid(),
  key => k.key,
  tick_at => t.tick_at,
  lane_id => k.lane_id,
  place => case when k.in_order then t.job_id end)},

-- Advances the periodic job. `t` is the latest tick that got a job, if any. A new job clears the
-- stored result of the job before it.
moved as (
  update {schema}.periodic p
  set next_due_at = :next_due_at,
    last_tick_at = coalesce(t.tick_at, p.last_tick_at),
    last_job_id = coalesce(t.job_id, p.last_job_id),
    last_state = case when t.job_id is null then p.last_state end,
    last_finished_at = case when t.job_id is null then p.last_finished_at end,
    last_error = case
      when not exists (select from kind)
        then format('the kind %s is not declared, so its ticks are skipped', p.kind)
      when t.job_id is null then p.last_error
    end
  from due d
  left join (select tick_at, job_id from ticks order by job_id desc limit 1) t on true
  where p.id = d.id
),

-- Deletes the records of ticks after a week.
old as (
  delete from {schema}.periodic_tick o
  where o.periodic_id = :id
    and o.tick_at < :expected_due_at - interval '7 days'
)

select case
  when not exists (select from due) then 'taken'
  when not exists (select from kind) then 'no_kind'
  else 'fired'
end as result

-- Lists the held lanes, oldest hold first, with how many jobs wait in each. An ordered lane whose
-- first job has not reached its sink counts as `failing`, although nothing is stored for it.
--
-- Parameters:
--   :subscription   text         a name, or null for all
--   :rows_max       bigint
--   :count_max      bigint       `waiting` is one more than this if more jobs wait
--   :after_held_at  timestamptz  `held_at` of the previous page's last lane, or null
--   :after_id       bigint       the id of that lane, or null
--
-- Indexes: lane_held, job_next, job_due_in_lane and job_place_in_lane. No row: no further lane is
-- held.
with listed as materialized (
  select *
  from {schema}.subscription s
  where s.deleted_at is null and (:subscription is null or s.name = :subscription)
),

-- The next page of the lanes whose hold is stored.
held as (
  select l.id, s.name as subscription, l.tenant::text, l.key::text, l.held::text, l.held_reason,
    l.held_job_id, l.held_at, nullif(l.held_until, 'infinity') as held_until
  from listed s
  cross join lateral (
    select *
    from {schema}.lane l
    where l.subscription_id = s.id
      and l.held is not null
      -- `>=` adds nothing to the comparison of rows, but can bound the scan of lane_held.
      and (:after_held_at is null
        or l.held_at >= :after_held_at and (l.held_at, l.id) > (:after_held_at, :after_id))
    order by l.held_at, l.id
    limit :rows_max) l
),

-- In each ordered lane of a sink, the first job that has not reached the sink. Such jobs were tried
-- lately and so are due last, which is why the index is read backwards. Stopping at an hour ago
-- skips the entries of finished jobs that an old snapshot keeps.
unreached as (
  select distinct on (j.lane_id) s.name as subscription, j.*
  from listed s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.id, j.lane_id, j.place, j.tenant, j.event_seq, j.event_occurred_at, j.last_error,
      j.unreached_since, j.due_at
    from {schema}.job j
    where j.subscription_id = s.id
      and j.priority = p.priority
      and j.due_at >= now() - interval '1 hour'
    order by j.due_at desc, j.id desc
    limit 10000) j
  where s.lane_on_failure is not null
    and {has_sink(subscription => s)}
    and j.unreached_since is not null
    and j.lane_id <> {schema}.shared_lane(s.id)
  order by j.lane_id, j.place, j.id
),

-- The next page of those lanes, in the columns of `held`, unless they have a stored hold too.
failing as (
  select j.lane_id, j.subscription, j.tenant::text,
    coalesce((select e.key::text from {schema}.event_at(j.event_seq, j.event_occurred_at) e), ''),
    'failing', j.last_error, j.id, j.unreached_since, j.due_at
  from (
    select *
    from unreached j
    where (:after_held_at is null or (j.unreached_since, j.lane_id) > (:after_held_at, :after_id))
      and (select l.held from {schema}.lane l where l.id = j.lane_id) is null
    order by j.unreached_since, j.lane_id
    limit :rows_max) j
)

-- Counts ordered and unordered jobs apart, because each kind has an index of its own.
select l.*, least(ordered.jobs + unordered.jobs, :count_max + 1) as waiting
from (
  select * from held
  union all
  select * from failing
  order by held_at, id
  limit :rows_max) l
cross join lateral (
  {count_jobs(
    which => j.lane_id = l.id and j.place is not null and j.state = 'pending',
    rows_max => :count_max + 1)}) ordered
cross join lateral (
  {count_jobs(
    which => j.lane_id = l.id and j.place is null and j.state = 'pending',
    rows_max => :count_max + 1)}) unordered
order by l.held_at, l.id

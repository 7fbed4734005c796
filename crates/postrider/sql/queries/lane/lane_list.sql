-- Lists the held lanes, oldest hold first, with how many jobs wait in each.
--
-- Parameters:
--   :subscription   text         a name, or null for all
--   :rows_max       bigint
--   :count_max      bigint       `waiting` is one more than this if more jobs wait
--   :after_held_at  timestamptz  `held_at` of the previous page's last lane, or null
--   :after_id       bigint       the id of that lane, or null
--
-- Indexes: lane_held, job_due_in_lane and job_place_in_lane. No row: no further lane is held.
select l.id, s.name as subscription, l.tenant, l.key, l.held::text as held, l.held_reason,
  l.held_job_id, l.held_at,
  nullif(l.held_until, 'infinity') as held_until,
  least(ordered.jobs + unordered.jobs, :count_max + 1) as waiting
from {schema}.subscription s
cross join lateral (
  select *
  from {schema}.lane l
  where l.subscription_id = s.id
    and l.held is not null
    and (:after_held_at is null
      or l.held_at >= :after_held_at and (l.held_at, l.id) > (:after_held_at, :after_id))
  order by l.held_at, l.id
  limit :rows_max) l
cross join lateral (
  {count_jobs(
    which => j.lane_id = l.id and j.place is not null and j.state = 'pending',
    rows_max => :count_max + 1)}) ordered
cross join lateral (
  {count_jobs(
    which => j.lane_id = l.id and j.place is null and j.state = 'pending',
    rows_max => :count_max + 1)}) unordered
where s.deleted_at is null
  and (:subscription is null or s.name = :subscription)
order by l.held_at, l.id
limit :rows_max

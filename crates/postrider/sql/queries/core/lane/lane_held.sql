-- Finds why a lane is held, and by which job. The cause, `held`, is 'paused' by an operator,
-- 'blocked' by a failed job that is retried, 'parked' for a discarded job, or 'failing' because of
-- the receiver. An ordered lane whose first job cannot reach its sink counts as 'failing', although
-- nothing is stored for it.
--
-- Parameters:
--   :subscription_id  integer
--   :tenant           text     the lane's tenant
--   :key              text     the lane's key
--
-- Indexes: lane_pkey, job_place_in_lane. No row: the lane is not held.
select coalesce(l.held::text, 'failing') as held,
  case when l.held is null then j.id else l.held_job_id end as held_job_id
from {schema}.subscription s
left join {schema}.lane l on l.id = {schema}.lane_of(s.id, s.lane_by, :tenant, :key)
-- The lane's first job, if the subscription delivers to a sink.
left join lateral (
  select j.id, j.unreached_since
  from {schema}.job j
  where j.lane_id = {schema}.lane_of(s.id, s.lane_by, :tenant, :key) and j.place is not null
  order by j.place, j.id
  limit 1) j on {has_sink(subscription => s)}
where s.id = :subscription_id and (l.held is not null or j.unreached_since is not null)

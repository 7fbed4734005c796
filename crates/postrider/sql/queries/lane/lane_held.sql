-- Finds why a lane is held, and by which job.
--
-- Parameters:
--   :subscription_id  integer
--   :tenant           text     the lane's tenant
--   :key              text     the lane's key
--
-- Index: lane_pkey. No row: the lane is not held.
select l.held::text as held, l.held_job_id
from {schema}.subscription s
join {schema}.lane l on l.id = {schema}.lane_of(s.id, s.lane_by, :tenant, :key)
where s.id = :subscription_id and l.held is not null

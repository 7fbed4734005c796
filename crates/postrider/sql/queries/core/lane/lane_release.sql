-- Releases a held lane. Returns the cause of the hold and the failed job, if any.
--
-- Parameters:
--   :subscription_id  integer
--   :tenant           text     the lane's tenant
--   :key              text     the lane's key
--   :cause            text     releases only a hold with this cause; null for any
--
-- Index: lane_pkey. No row: there is no such hold.
with held as materialized (
  select l.id, l.held::text as held, l.held_job_id
  from {schema}.subscription s
  join {schema}.lane l on l.id = {schema}.lane_of(s.id, s.lane_by, :tenant, :key)
  where s.id = :subscription_id
    and l.held is not null
    and (:cause is null or l.held::text = :cause)
  for no key update of l
)

update {schema}.lane l
set held = null,
  held_reason = null,
  held_until = null,
  held_at = null,
  held_job_id = null,
  next_due_at = {now},
  version = l.version + 1
from held h
where l.id = h.id
returning h.held, h.held_job_id

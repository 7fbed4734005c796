-- Releases a held lane. Returns the hold's reason and the failed job, if any.
-- $1 subscription, $2 tenant, $3 key, $4 required reason or null for any, $5 clock shift in
-- microseconds.
-- Index: lane_pkey. No row: no such hold.
with held as materialized (
  select l.id, l.held::text as held, l.held_job_id from {schema}.subscription s
  join {schema}.lane l on l.id = {schema}.lane_of(s.id, s.lane_by, $2, $3)
  where s.id = $1 and l.held is not null and ($4 is null or l.held::text = $4)
  for no key update of l
)
update {schema}.lane l
set held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
  next_due_at = now() + $5 * interval '1 microsecond', version = l.version + 1
from held h where l.id = h.id
returning h.held, h.held_job_id

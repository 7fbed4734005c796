-- Deletes an endpoint and its secrets. Clears its lane's limits and releases the lane, so that the
-- lane is deleted once it is empty. The transaction must run `endpoint_lock` first, or this
-- statement might miss the lane.
--
-- Parameters:
--   :id      bigint
--   :tenant  text    the tenant that it must belong to, or null for any
--
-- Indexes: endpoint_pkey, lane_pkey. No row: no such endpoint.
with gone as (
  delete from {schema}.endpoint n
  where n.id = :id and (:tenant is null or n.tenant = :tenant)
  returning n.id, n.tenant
),

freed as (
  update {schema}.lane l
  set running_max = null,
    rate_jobs = null,
    rate_per_ms = null,
    token_at = null,
    bucket_full_at = null,
    held = null,
    held_reason = null,
    held_until = null,
    held_at = null,
    held_job_id = null,
    next_due_at = {now},
    version = l.version + 1
  from gone g
  join {schema}.subscription s on s.name = 'webhook.delivery' and s.deleted_at is null
  where l.id = {schema}.lane_of(s.id, s.lane_by, g.tenant, g.id::text, is_batched => false)
)

select g.id
from gone g

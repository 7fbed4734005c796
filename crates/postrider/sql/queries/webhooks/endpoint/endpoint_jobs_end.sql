-- Discards a chunk of the pending deliveries of a disabled or deleted endpoint.
--
-- Parameters:
--   :endpoint_id  bigint
--   :tenant       text    the endpoint's tenant
--   :reason       text    'disabled' or 'deleted'
--   :error        text    the error that their history will show
--   :limit        bigint
--
-- Index: job_due_in_lane. Always one row: the number discarded.
--
-- The CTE `stage` has the endpoint's `lane_id`.
with {endpoint_lane(endpoint_id => :endpoint_id, tenant => :tenant)},

doomed as materialized (
  select j.id
  from {schema}.job j
  where j.lane_id = (select lane_id from stage)
    -- True for every delivery. It is part of the predicate of job_due_in_lane.
    and j.place is null
    and j.state = 'pending'
    and j.key = :endpoint_id::text
  limit :limit
  for no key update skip locked
),

gone as (
  delete from {schema}.job j
  where j.id = any(array(select id from doomed))
  returning j.*
),

{end_pending_jobs(
  jobs => gone,
  state => 'discarded',
  at => {now},
  reason => :reason::{schema}.end_reason,
  error => :error)}

select count(*) as ended
from gone

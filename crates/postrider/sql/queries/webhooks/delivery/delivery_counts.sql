-- Counts an endpoint's pending, running, completed and discarded deliveries.
--
-- The limits are subqueries, which hides their value. A planner that expects fewer rows than a
-- known limit would read and sort them all. The tests for `is not null` repeat the predicates of
-- the indexes.
--
-- Parameters:
--   :endpoint_id  bigint
--   :tenant       text    the endpoint's tenant
--   :count_max    bigint  the most rows to read per state; `is_cut` says that there may be more
--
-- Indexes: job_of_endpoint, job_history_of_endpoint, lane_pkey, job_pkey. One row per state.
--
-- The CTE `stage` has the `id` of the deliveries' subscription, and the endpoint's `lane_id`.
with {endpoint_lane(endpoint_id => :endpoint_id, tenant => :tenant)}

select 'pending' as state,
  count(*) filter (where j.state = 'pending') as counted,
  count(*) = :count_max as is_cut
from (
  select j.state
  from {schema}.job j
  where j.lane_id = (select lane_id from stage)
    and j.key is not null
    and j.event_seq is not null
  order by j.event_seq desc, j.id desc limit (select :count_max)
) j

union all

select 'running', count(*), false
from {schema}.lane l
cross join unnest(l.running) u(id)
where l.id = (select lane_id from stage)
  and (select j.state from {schema}.job j where j.id = u.id) = 'running'

union all

select 'completed',
  count(*) filter (where h.subscription_id = (select id from stage)),
  count(*) = :count_max
from (
  select h.subscription_id
  from {schema}.job_history h
  where h.state = 'completed'
    and h.key = :endpoint_id::text
    and h.event_seq is not null
  order by h.event_seq desc limit (select :count_max)
) h

union all

select 'discarded',
  count(*) filter (where h.state = 'discarded' and h.subscription_id = (select id from stage)),
  count(*) = :count_max
from (
  select h.state, h.subscription_id
  from {schema}.job_discarded h
  where h.key = :endpoint_id::text and h.event_seq is not null
  order by h.event_seq desc limit (select :count_max)
) h

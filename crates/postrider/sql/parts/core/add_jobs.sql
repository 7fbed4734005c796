-- Inserts pending jobs and wakes their lanes.
--
-- Takes a FROM clause, and an expression over it for each column of `job`:
--   {source}  the text after `from`, with its conditions
--   {id} = nextval('{schema_in_literal}.job_id_seq')
--   {subscription_id}
--   {origin}
--   {priority}
--   {tenant}
--   {created_at}
--   {due_at} = {created_at}
--   {event_seq} = null
--   {event_occurred_at} = null
--   {arguments} = null
--   {headers} = null
--   {idempotency_key} = null
--   {key} = null
--   {tick_at} = null
--   {extra_attempts} = 0
--   {lane_id}             null for a job without a lane
--   {place} = null        the job's position, if its lane is ordered
--   {wake_at} = j.due_at  when to wake a lane, as an expression over the rows of `added`, as `j`
--
-- Gives the CTE `added (id, subscription_id, lane_id, due_at)` and its helper `lanes_woken`.
added as (
  {insert_jobs(
    source => {source},
    id => {id},
    subscription_id => {subscription_id},
    origin => {origin},
    priority => {priority},
    tenant => {tenant},
    created_at => {created_at},
    due_at => {due_at},
    event_seq => {event_seq},
    event_occurred_at => {event_occurred_at},
    arguments => {arguments},
    headers => {headers},
    idempotency_key => {idempotency_key},
    key => {key},
    tick_at => {tick_at},
    extra_attempts => {extra_attempts},
    lane_id => {lane_id},
    place => {place})}
  returning job.id, job.subscription_id, job.lane_id, job.due_at
),

lanes_woken as (
  {wake_lanes(jobs => added, due_at => {wake_at})}
)

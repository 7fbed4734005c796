-- Stores the jobs of events on which a subscription's filter raised an error. Such an event is
-- *unjudged*.
--
-- If the subscription's failure policy is `block` or `park`, later events of the key must not
-- overtake it. Its job then waits in the key's lane, with a due time that never comes, as
-- `functions/core/fan_out/filter_errors.sql` explains. Otherwise the job is discarded.
--
-- Takes:
--   {jobs}    rows with `job_id`, `error`, the subscription's `subscription_id`, `priority` and
--             `lane_on_failure`, and the event's `seq`, `occurred_at`, `tenant` and `key`
--   {origin}
--   {at}      the time of the failure
--
-- Gives the CTEs `discarded_unjudged`, `held_unjudged` and `unjudged_lanes_woken`.
discarded_unjudged as (
  {discard_filter_errors(
    source => {jobs} u where (u.lane_on_failure in ('block', 'park')) is not true,
    id => u.job_id,
    subscription_id => u.subscription_id,
    origin => {origin},
    priority => u.priority,
    tenant => u.tenant,
    event_seq => u.seq,
    event_occurred_at => u.occurred_at,
    at => {at},
    error => u.error)}
),

held_unjudged as (
  {insert_jobs(
    source => {jobs} u where u.lane_on_failure in ('block', 'park'),
    id => u.job_id,
    subscription_id => u.subscription_id,
    origin => {origin},
    priority => u.priority,
    tenant => u.tenant,
    created_at => {at},
    due_at => {unjudged_due_at},
    event_seq => u.seq,
    event_occurred_at => u.occurred_at,
    lane_id => {schema}.lane_of(u.subscription_id, 'key', u.tenant, u.key),
    place => u.seq,
    last_error => u.error)}
  returning job.subscription_id, job.lane_id
),

unjudged_lanes_woken as (
  {wake_lanes(jobs => held_unjudged, due_at => {at})}
)

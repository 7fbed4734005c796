-- Reads the state of an event's job for one subscription.
--
-- Parameters:
--   :event_id      uuid
--   :subscription  text  the subscription's name
--
-- Indexes: event_by_id, the primary keys of fanout and the job tables.
--
-- One row: whether the event is `fanned` out, whether the subscription exists, and the job's id and
-- state. Those two are null if the event has no job for the subscription. No row: no such event.
select f.seq is not null as fanned,
  s.id is not null as subscription_known,
  g.job_id,
  g.state::text as state
from {schema}.event e
left join {schema}.fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
left join {schema}.subscription s
  on s.name = (select {schema}.current_name(:subscription)) and s.deleted_at is null
left join lateral (
  select u.job_id, (select j.state from {find_job(id => u.job_id)} j) as state
  from unnest(f.subscription_ids, f.job_ids) u(subscription_id, job_id)
  where u.subscription_id = s.id
  offset 0
) g on true
where e.id = :event_id
limit 1

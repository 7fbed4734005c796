-- Reads the state of an event's job for one subscription.
--
-- Parameters:
--   :event_id      uuid
--   :subscription  text  the subscription's name
--
-- Indexes: event_by_id, the primary keys of fanout and the job tables. No row: no such event.
select f.seq is not null as fanned,
  s.id is not null as subscription_known,
  g.job_id,
  coalesce(j.state, h.state)::text as state
from {schema}.event e
left join {schema}.fanout f on f.seq = e.seq and f.occurred_at = e.occurred_at
left join {schema}.subscription s on s.name = :subscription and s.deleted_at is null
left join lateral (
  select u.job_id, {schema}.row_of(u.job_id) as row_id
  from unnest(f.subscription_ids, f.job_ids) u(subscription_id, job_id)
  where u.subscription_id = s.id
  offset 0
) g on true
left join lateral (select j.state from {schema}.job j where j.id = g.row_id limit 1) j on true
left join lateral (
  select h.state
  from {schema}.job_history h
  where h.id = g.row_id
  limit 1
) h on true
where e.id = :event_id
limit 1

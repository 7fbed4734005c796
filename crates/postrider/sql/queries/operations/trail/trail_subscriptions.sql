-- Lists the subscriptions for an event's trail, with their settings at its fan-out. A deleted one
-- is listed only if it got a job for the event. `is_later` says that a subscription was created
-- after the fan-out, and `has_changed` that its settings have changed since.
--
-- Parameters:
--   :seq              bigint       of the event
--   :occurred_at      timestamptz  of the event
--   :routing_version  bigint       of the fan-out, or null for the current settings
--
-- Indexes: the primary keys of fanout and replay_job, routing_history_of_row.
-- One row for each job, and one with a null `job_id` for a subscription that got none.
-- No row: there are no subscriptions.
select s.name,
  s.deleted_at is not null as is_deleted,
  got.job_id, got.coalesced_into, got.replay_id,
  coalesce(s.created_routing_version > :routing_version, false) as is_later,
  h.settings is not null as has_changed,
  config.globs, config.tenant, config.filter, config.sink
from {schema}.subscription s
-- The jobs that the event's fan-out and its replays have created.
left join (
  select got.*, null::bigint as replay_id
  from {schema}.fanout f
  cross join unnest(f.subscription_ids, f.job_ids, f.coalesced_into) got(id, job_id, coalesced_into)
  where f.seq = :seq
    and f.occurred_at = :occurred_at
    and f.routing_version = :routing_version
  union all
  select r.subscription_id, m.job_id, null, r.id
  from {schema}.replay_job m
  -- `+ 0` rules out the index on replay_id.
  join {schema}.replay r on r.id = m.replay_id + 0
  where m.event_seq = :seq) got
  on got.id = s.id
-- The settings that were replaced first after the fan-out. Without any, the current ones apply.
left join lateral (
  select h.settings
  from {schema}.routing_history h
  where h.source = 'subscription'
    and h.key = s.id::text
    and h.routing_version >= :routing_version
    and s.created_routing_version <= :routing_version
  order by h.id limit 1) h on true
cross join jsonb_to_record(coalesce(
  h.settings,
  jsonb_build_object('globs', s.globs, 'tenant', s.tenant, 'filter', s.filter, 'sink', s.sink)))
  config(globs text[], tenant text, filter text, sink text)
where s.source = 'events'
  and s.name <> 'webhook.fanout'
  and (s.deleted_at is null or got.job_id is not null)
order by s.name, s.id, got.job_id

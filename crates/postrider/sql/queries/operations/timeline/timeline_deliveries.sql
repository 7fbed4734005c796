-- The jobs that deliver some events: those of their fan-outs and replays, and their webhooks.
--
-- No index finds a webhook's job by its event alone. So this tries the endpoints that may have got
-- the event, as `trail_endpoints` does. `has_untried_endpoints` says that the event's tenant has
-- more than `:endpoints_max`, so that deliveries may be missing.
--
-- Parameters:
--   :seqs            bigint[]
--   :times           timestamptz[]  when each of these events occurred
--   :endpoints_max   bigint         the most endpoints to try for an event, from each list below
--   :deliveries_max  bigint         the most jobs of each event
--
-- Indexes: the primary keys of event, fanout and replay_job, an_endpoint_has_a_glob_once,
-- endpoint_of_tenant, routing_history_deleted, job_of_endpoint, job_history_of_endpoint.
-- No row: none of the events has a job.
with kind as materialized (
  select s.id, s.lane_by
  from {schema}.subscription s
  where s.name = 'webhook.delivery'
)

select wanted.seq, delivery.job_id, e.has_untried_endpoints
from unnest(:seqs, :times) wanted(seq, occurred_at)
cross join lateral (
  select v.tenant, v.type,
    (select true from {schema}.endpoint n where n.tenant = v.tenant offset :endpoints_max limit 1)
      is true as has_untried_endpoints
  from {schema}.event_at(wanted.seq, wanted.occurred_at) v
  offset 0) e
cross join lateral (
  select unnest(f.job_ids) as job_id
  from {schema}.fanout f
  where f.seq = wanted.seq and f.occurred_at = wanted.occurred_at
  union all
  select r.job_id
  from {schema}.replay_job r
  where r.event_seq = wanted.seq
  union all
  select sent.id
  from kind webhooks
  -- The tenant's endpoints: those with a matching glob, the newest, and those deleted since the
  -- event.
  cross join (
    (select g.endpoint_id::text as key
     from {schema}.endpoint_type m
     join {schema}.endpoint_glob g on g.tenant = e.tenant and g.glob = m.glob
     where m.type = e.type
     limit :endpoints_max)
    union
    (select n.id::text
     from {schema}.endpoint n
     where n.tenant = e.tenant
     order by n.id desc limit :endpoints_max)
    union
    (select h.key collate "default"
     from {schema}.routing_history h
     where h.is_deleted
       and h.settings ->> 'tenant' = e.tenant
       and h.replaced_at > wanted.occurred_at
     order by h.replaced_at limit :endpoints_max)) candidate
  -- The key of a webhook's job is the id of its endpoint.
  cross join lateral (
    select j.id
    from {schema}.job j
    where j.lane_id
        = {schema}.lane_of(
          webhooks.id, webhooks.lane_by, e.tenant, candidate.key, is_batched => false)
      and j.event_seq = wanted.seq
      and j.key = candidate.key
    union all
    select h.id
    from {schema}.job_history h
    where h.key = candidate.key
      and h.event_seq = wanted.seq
      and h.subscription_id = webhooks.id offset 0) sent
  limit :deliveries_max) delivery
where delivery.job_id is not null

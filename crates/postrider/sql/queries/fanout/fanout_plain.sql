-- Fans out the oldest owed events if none of their subscriptions filters, coalesces, or has lanes
-- or batches. Otherwise it changes nothing, and reports `has_special` or `has_batched`; the relay
-- then runs `fanout_general.sql`, which explains the terms. The caller holds the routing lock in
-- share mode.
--
-- Parameters:
--   :above       bigint   the scan starts after this seq
--   :events_max  integer
--
-- Always one row, that of the part `fanout_summary`.
-- Frequent: keeps its plan behind a pooler.
with locked as materialized (
  {lock_owed(above => :above, events_max => :events_max)}
),

{read_events(chosen => locked)},

decision as materialized (
  select not exists (select from candidates c where c.is_special or c.is_batched) as is_plain
),

-- Deleting an owed row in the statement that creates its jobs makes the fan-out happen once.
taken as (
  delete from {schema}.owed o
  where o.ctid = any(array(select address from locked)) and (select is_plain from decision)
  returning o.seq, o.occurred_at
),

-- A row for each event and each subscription that gets it. Job ids are drawn here, so that the
-- `fanout` rows need no join with the jobs.
deliveries as materialized (
  select nextval('{schema_in_literal}.job_id_seq') as job_id,
    e.seq, e.occurred_at, e.tenant, c.subscription_id, c.priority
  from events e
  join candidates c on c.type = e.type
  where {serves_tenant(own => c.tenant, tenant => e.tenant)} and (select is_plain from decision)
  -- Ids are drawn after this sort. Without it, a hash join would reverse the order of the events.
  order by e.seq
),

inserted as (
  {insert_jobs(
    source => deliveries d,
    id => d.job_id,
    subscription_id => d.subscription_id,
    origin => 'fanout',
    priority => d.priority,
    tenant => d.tenant,
    created_at => (select {now}),
    event_seq => d.seq,
    event_occurred_at => d.occurred_at)}
),

-- Writes a `fanout` row for each event, also for one that nobody gets.
recorded as (
  insert into {schema}.fanout (
    seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  select t.seq, t.occurred_at, (select {now}), (select version from {schema}.routing),
    coalesce(array_agg(d.subscription_id) filter (where d.job_id is not null), '{}'),
    coalesce(array_agg(d.job_id) filter (where d.job_id is not null), '{}')
  from taken t
  left join deliveries d on d.seq = t.seq
  group by t.seq, t.occurred_at
)

{fanout_summary(
  taken => taken,
  deferred => (select null::bigint as seq where false),
  events => events,
  types => types,
  candidates => candidates,
  jobs => (select count(*) from deliveries))}

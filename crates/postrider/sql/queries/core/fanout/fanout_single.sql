-- Fans out one owed event, the oldest, when a notification has woken the relay. To save latency, it
-- is a whole transaction, and jobs that the relay's own worker can run at once start as running.
--
-- Handles only the common case. It changes nothing and returns no row if nothing is owed, the type
-- is undeclared, a subscription filters, coalesces or has lanes, the routing is changing, or the
-- event is over an hour old. The relay then runs another fan-out.
--
-- Parameters:
--   :above          bigint     the scan starts after this seq
--   :session        uuid       the session of the relay's worker
--   :subscriptions  integer[]  those for which that worker is idle and has slots; a queue that
--                              it knows to be paused has none
--
-- Returns the started jobs in columns like those of `lease_jobs`, or one row without a job. Each
-- row also has `jobs`, the number of jobs created, and `last_seq`, the event's seq. If the started
-- jobs exceed 8 kB, the row has their lease instead of them: a backend sends larger output before
-- the commit, so a stalled relay would keep its locks.
--
-- The relay notifies other processes afterwards, with `fanout_announce`. A notification here would
-- slow the commit, and would reach this process before the response.
--
-- Indexes: owed_pkey, event_is_one of the day's partition, event_type_pkey, a_type_routes_once,
-- subscription_pkey.
-- Frequent: keeps its plan behind a pooler.
with
-- Locks the oldest owed event, and reads it if it is recent and its type is declared.
event as materialized (
  select o.address, e.*
  from (
    select o.ctid as address, o.seq, o.occurred_at
    from {schema}.owed o
    -- `share_routing` takes the routing lock, and is false if the routing is not this snapshot's.
    where o.seq > :above and (select {schema}.share_routing(r.version) from {schema}.routing r)
    order by o.seq
    limit 1
    for no key update skip locked) o
  cross join lateral (
    -- The bounds in days prune partitions when the plan is made. The bounds in hours prune all but
    -- one or two of the rest when it runs.
    --
    -- A statement locks its tables before `share_routing` runs. Naming `event` here, rather than in
    -- a function, locks it before `fanout`. Retention has the same order, so they cannot deadlock.
    select *
    from {schema}.event e
    where e.seq = o.seq and e.occurred_at = o.occurred_at
      and e.occurred_at >= {schema}.planning_day(-1) and e.occurred_at < {schema}.planning_day(3)
      and e.occurred_at between now() - interval '1 hour' and now() + interval '1 hour'
    limit 1) e
  where (select true from {schema}.event_type t where t.type = e.type)
),

-- A row for each subscription that gets the event. Its job `is_started` if the worker takes it.
deliveries as materialized (
  select nextval('{schema_in_literal}.job_id_seq') as job_id, s.*
  from {schema}.route r
  cross join lateral (
    -- `offset 0` forces one probe for each row, however small the table was at planning time.
    select s.id as subscription_id, s.priority,
      s.paused_at is null
        and s.id = any(:subscriptions)
        and (select o.ended_at is null from {schema}.session o where o.id = :session) is true
        as is_started,
      s.coalesces or s.filter is not null or s.lane_by is not null as is_special,
      s.max_attempts, s.backoff, s.timeout_ms, s.former_names
    from {schema}.subscription s
    -- `is true` keeps the planner from reading the whole index of names.
    where s.id = r.subscription_id and (s.deleted_at is null) is true
      and {serves_tenant(own => s.tenant, tenant => (select tenant from event))}
    offset 0) s
  where r.type = (select type from event)
),

-- Deletes the owed row, unless a subscription needs the full fan-out. Every write below depends on
-- this row. An owed row is never updated and is locked here, so its address is stable.
taken as (
  delete from {schema}.owed o
  where o.ctid = (select address from event)
    and not exists (select from deliveries d where d.is_special)
  returning o.seq, o.occurred_at, {now} as at
),

-- Creates a lease, if the worker takes any of the jobs.
leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select :session, array(select d.job_id from deliveries d where d.is_started), now()
  from taken
  where exists (select from deliveries d where d.is_started)
  returning token, {durable_commit} as durability
),

inserted as (
  {insert_jobs(
    source => taken e, deliveries d,
    id => d.job_id,
    subscription_id => d.subscription_id,
    origin => 'fanout',
    priority => d.priority,
    tenant => (select tenant from event),
    created_at => e.at,
    event_seq => e.seq,
    event_occurred_at => e.occurred_at,
    state => case when d.is_started then 'running' else 'pending' end::{schema}.job_state,
    attempt => d.is_started::integer,
    lease_token => case when d.is_started then (select token from leased) end,
    started_at => case when d.is_started then e.at end)}
),

recorded as (
  insert into {schema}.fanout (
    seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  select e.seq, e.occurred_at, e.at, (select version from {schema}.routing),
    array(select d.subscription_id from deliveries d), array(select d.job_id from deliveries d)
  from taken e
  returning seq, fanned_out_at, cardinality(job_ids) as jobs
)

select r.jobs, r.seq as last_seq, (select token from leased) as lease_token,
  d.job_id as id, d.subscription_id, 1 as attempt, 0 as extra_attempts,
  null::integer as attempts_before, 'fanout' as origin, d.priority, r.fanned_out_at as due_at,
  e.id as event_id, e.seq, e.tenant, e.type, e.subject, e.key, e.occurred_at, e.data, e.body,
  e.content_type, e.headers, null::jsonb as arguments, null::timestamptz as tick_at,
  null::integer[] as versions,
  null::smallint as crashes, null::uuid as idempotency_key, d.max_attempts, d.backoff, d.timeout_ms,
  d.former_names
from recorded r
-- Adds the started jobs, but only if all of them fit in 8 kB. Each counts as the text of its values
-- and 400 bytes for the other columns. A payload that is large on disk is not even measured.
left join (
  event e
  join deliveries d
    on d.is_started
    and case when coalesce(pg_column_size(e.data), pg_column_size(e.body)) <= 8000 then
      (select sum(400 + octet_length(
         concat(e.tenant, e.type, e.subject, e.key, e.data, e.body, e.headers, s.backoff)))
       from deliveries s
       where s.is_started) <= 8000
    end) on true

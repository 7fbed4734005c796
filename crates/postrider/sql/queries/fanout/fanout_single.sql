-- Fans out the single event that woke the relay, in its own transaction and with minimal latency.
--
-- Handles only the common case. It changes nothing and returns no row if nothing is owed, the type
-- is undeclared, a subscription filters, coalesces or has lanes, the routing is changing, or the
-- event is over an hour old. The caller then runs a batch.
--
-- $1 lower bound of seq, $2 clock shift in microseconds, $3 session, $4 subscriptions for which the
-- session is idle and has slots.
--
-- Returns the started jobs in the columns of `lease_jobs`, or one row without a job. A backend
-- buffers 8 kB of output until the commit, and nothing may be sent under locks, so for larger jobs
-- only the lease is returned. Other processes are notified afterwards: notifying here would slow
-- the commit, and this process would get the notification before the response.
--
-- Indexes: owed_pkey, event_is_one of the day's partition, event_type_pkey, a_type_routes_once,
-- subscription_pkey.
with fact as materialized (
  select o.place, e.*, now() + $2 * interval '1 microsecond' as at
  from (
    select o.ctid as place, o.seq, o.occurred_at from {schema}.owed o
    where o.seq > $1 and (select {schema}.share_routing(r.version) from {schema}.routing r)
    order by o.seq limit 1
    for no key update skip locked) o
  cross join lateral (
    -- The time range prunes all but one or two partitions. `recent_event` would lock `event` after
    -- `fanout`, the reverse of retention's order, and the routing lock is not held yet.
    select * from {schema}.event e
    where e.seq = o.seq and e.occurred_at = o.occurred_at
      and e.occurred_at >= {schema}.planning_day(-7) and e.occurred_at < {schema}.planning_day(3)
      and e.occurred_at between now() - interval '1 hour' and now() + interval '1 hour'
    limit 1) e
  where (select true from {schema}.event_type t where t.type = e.type)
), wanted as materialized (
  select nextval('{schema_in_literal}.job_id_seq') as job_id, s.id as subscription_id, s.priority,
    s.paused_at is null and s.id = any($4)
      and (select true from {schema}.session o where o.id = $3 and o.ended_at is null) is true as is_started,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special,
    s.max_attempts, s.backoff, s.timeout_ms
  from {schema}.route r cross join lateral (
    -- Forces one probe per row, however small the table was at planning time.
    select * from {schema}.subscription s where s.id = r.subscription_id offset 0) s
  where r.type = (select type from fact) and s.deleted_at is null
    and (s.tenant is null or s.tenant = (select tenant from fact))
), taken as (
  -- An owed row is never updated and is locked here, so its ctid is stable.
  delete from {schema}.owed o
  where o.ctid = (select place from fact) and not exists (select from wanted w where w.is_special)
  returning 1
), leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select $3, array(select w.job_id from wanted w where w.is_started), now() from taken
  where exists (select from wanted w where w.is_started)
  returning token
), jobs as (
  insert into {schema}.job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id,
    origin, priority, tenant, state, attempt, lease_token, started_at)
  select w.job_id, f.seq, f.occurred_at, f.at, f.at, w.subscription_id, 'fanout', w.priority, f.tenant,
    case when w.is_started then 'running' else 'pending' end::{schema}.job_state, w.is_started::integer,
    case when w.is_started then (select token from leased) end, case when w.is_started then f.at end
  from taken, fact f, wanted w
), recorded as (
  insert into {schema}.fanout (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
  select f.seq, f.occurred_at, f.at, (select version from {schema}.routing),
    array(select w.subscription_id from wanted w), array(select w.job_id from wanted w)
  from taken, fact f
  returning cardinality(job_ids) as jobs
)
select r.jobs, (select seq from fact) as last_seq, (select token from leased) as lease_token,
  w.job_id as id, w.subscription_id, 1 as attempt, 0 as extra_attempts, null::integer as attempts_before, 'fanout' as origin, w.priority,
  f.at as due_at, f.id as event_id, f.seq, f.tenant, f.type, f.subject, f.key, f.occurred_at, f.data, f.body,
  f.content_type, f.headers, null::jsonb as arguments, null::timestamptz as tick_at,
  null::smallint as crashes, null::uuid as idempotency_key, w.max_attempts, w.backoff, w.timeout_ms
from recorded r left join (fact f join wanted w on w.is_started
  -- A value that is large on disk is not even read for measuring.
  and case when coalesce(pg_column_size(f.data), pg_column_size(f.body)) <= 8000 then (
    select sum(400 + octet_length(concat(f.tenant, f.type, f.subject, f.key, f.data, f.body, f.headers, s.backoff)))
    from wanted s where s.is_started) <= 8000 end) on true

-- Fan-out of the one event that woke the relay, in a transaction of its own: the shortest way from its commit
-- to its handlers. What the parts of `fanout_batch` do for many events and for every case, this does for the
-- usual one alone. Otherwise it changes nothing and returns no row, and the caller takes that way: when nothing
-- is owed, the type is not declared, a subscription filters, coalesces or has lanes, the routing is
-- being changed, or the event is older than an hour.
-- $1 lower bound of seq, $2 clock shift in microseconds, $3 session, $4 subscriptions that it handles and waits
-- for, and has room for.
-- Returns the jobs that were started, in the columns of `lease_jobs`, or one row without any. A server process keeps
-- 8 kB of an answer to itself until its statement is committed, and no more than that may be sent under its locks:
-- where the jobs do not fit, the one row has their lease alone, and `lease_jobs` reads them. Others are told
-- afterwards: with a notification the commit takes longer, and this process would hear it before the answer.
-- Indexes: owed_pkey, event_is_one of the day's partition, event_type_pkey, a_type_routes_once, subscription_pkey.
with fact as materialized (
  select o.place, e.*, now() + $2 * interval '1 microsecond' as at
  from (
    select o.ctid as place, o.seq, o.occurred_at from {schema}.owed o
    where o.seq > $1 and (select {schema}.share_routing(r.version) from {schema}.routing r)
    order by o.seq limit 1
    for no key update skip locked) o
  cross join lateral (
    -- The hours leave one or two partitions to open.
    select * from {schema}.event e
    where e.seq = o.seq and e.occurred_at = o.occurred_at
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
    -- One probe for each, however few there were when this was planned.
    select * from {schema}.subscription s where s.id = r.subscription_id offset 0) s
  where r.type = (select type from fact) and s.deleted_at is null
    and (s.tenant is null or s.tenant = (select tenant from fact))
), taken as (
  -- A mark is never updated and is locked here, so its place in the table stays what it was.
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
  w.max_attempts, w.backoff, w.timeout_ms
from recorded r left join (fact f join wanted w on w.is_started
  -- What is stored large is not even read to be measured.
  and case when coalesce(pg_column_size(f.data), pg_column_size(f.body)) <= 8000 then (
    select sum(400 + octet_length(concat(f.tenant, f.type, f.subject, f.key, f.data, f.body, f.headers, s.backoff)))
    from wanted s where s.is_started) <= 8000 end) on true

-- Claims due jobs for a session, from the subscription whose first due job (its head) ranks best:
-- by priority, then by due time. A replayed head ranks last. The worker repeats this for each queue
-- with free slots.
-- $1 session, $2 subscriptions that the process handles, $3 maximum jobs, $4 clock shift in
-- microseconds, $5 scan bound per priority. One batch may exceed the maximum.
-- Index: job_next, one probe per subscription and priority, then a range. Both start at $5, to skip
-- entries of finished jobs that an old snapshot keeps from being vacuumed.
-- One row: the lease, whose jobs `lease_jobs` reads after the commit, the subscription's policy, and
-- the earliest due time of any head with the same priority. A lone, small enqueued job with a stored
-- idempotency key comes in that row, which saves an idle worker the read; otherwise `id` is null.
-- No row: nothing is due, or the session has ended.
with pick as materialized (
  select s.id, p.priority, head.due_at, min(head.due_at) over (partition by p.priority) as first_due_at,
    coalesce(s.batch_max, head.batch_size) is not null as is_batched
  from {schema}.subscription s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.due_at, j.batch_size, j.origin = 'replay' and j.attempt = 0 as is_replayed from {schema}.job j
    where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
      and j.due_at >= $5[p.priority] and j.due_at <= now() + $4 * interval '1 microsecond'
    order by j.due_at, j.id limit 1) head
  where s.id = any($2) and s.lane_by is null and s.paused_at is null and s.deleted_at is null
    and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
    and exists (select from {schema}.session o where o.id = $1 and o.ended_at is null)
  -- Ageing: a head that has been due for a minute outranks all priorities in one claim of eight, so
  -- a flood of urgent jobs cannot starve it. Ranking by age alone would put an old bulk backlog
  -- ahead of all urgent work.
  order by case when random() < 0.125
      and head.due_at <= now() + $4 * interval '1 microsecond' - interval '1 minute' then 0
    when head.is_replayed then 5 else p.priority end, head.due_at
  limit 1
), claimed as materialized (
  select j.id, j.ctid as place from {schema}.job j
  where j.subscription_id = (select id from pick) and j.priority = (select priority from pick)
    and j.state = 'pending' and j.due_at <= now() + $4 * interval '1 microsecond'
    -- In this snapshot, no pending job is due before the head.
    and j.due_at >= (select due_at from pick)
  order by j.due_at, j.id
  limit (select case when p.is_batched
    then {schema}.rows_to_claim(p.id, p.priority, p.due_at, now() + $4 * interval '1 microsecond', $3) else $3 end from pick p)
  for no key update skip locked
), leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select $1, case when (select is_batched from pick) then {schema}.claimed_jobs(array_agg(c.id)) else array_agg(c.id) end, now()
  from claimed c having count(*) > 0
  returning token, cardinality(job_ids) = 1 as is_lone
), running as (
  update {schema}.job j
  set state = 'running', lease_token = (select token from leased), -- A count that cannot grow must not hold up the others.
    attempt = least(j.attempt, 2147483646) + 1,
    started_at = now() + $4 * interval '1 microsecond'
  -- By the ctid of the locked version. A job changed after this statement began is not visible
  -- there, so it stays untouched and the lease holds one job fewer.
  where j.ctid = any(array(select place from claimed))
  returning j.id, j.attempt, j.extra_attempts, j.attempts_before, j.crashes, j.due_at, j.tenant, j.key, j.tick_at,
    j.arguments, j.headers, j.idempotency_key
)
select l.token as lease_token, s.max_attempts, s.backoff, s.timeout_ms, s.source = 'enqueue' as is_kind,
  p.first_due_at, p.is_batched, p.id as subscription_id, p.priority::smallint, 'enqueue' as origin, j.*
from leased l left join lateral (
  -- Nothing may be sent under locks, so the row must fit into the backend's 8 kB of output.
  select * from running r where l.is_lone and r.idempotency_key is not null
    and case when pg_column_size(r.arguments) <= 2000 and pg_column_compression(r.arguments) is null
      then octet_length(concat(r.arguments, r.headers)) <= 2000 end
  offset 0) j on true,
  pick p, {schema}.subscription s
where s.id = (select id from pick)

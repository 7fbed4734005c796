-- Claims due jobs of one subscription for a session: of those that have due jobs, the one whose
-- head goes first. Called by the worker, once per queue with room, until nothing is due.
-- $1 session, $2 subscriptions that this process handles, $3 most jobs, $4 clock shift in
-- microseconds, $5 for each priority the time from which on to look. Index: job_due, one probe per
-- subscription and priority, then a range: both from $5 on, since before it lie the entries of
-- finished jobs, which nobody can remove while a session keeps an old snapshot.
-- One row: the lease that holds them, whose jobs `lease_jobs` reads once this is committed, and the policy in
-- force, which is data of the subscription. Nothing due, or the session has ended: no row.
with pick as materialized (
  select s.id, p.priority, head.due_at
  from {schema}.subscription s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.due_at from {schema}.job j
    where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
      and j.due_at >= $5[p.priority] and j.due_at <= now() + $4 * interval '1 microsecond'
    order by j.due_at, j.id limit 1) head
  where s.id = any($2) and s.lane_by is null and s.paused_at is null and s.deleted_at is null
    and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
    and exists (select from {schema}.session o where o.id = $1 and o.ended_at is null)
  -- Ageing: what has been due for a minute goes before everything in one claim of eight.
  order by case when random() < 0.125
      and head.due_at <= now() + $4 * interval '1 microsecond' - interval '1 minute' then 0
    else p.priority end, head.due_at
  limit 1
), claimed as materialized (
  select j.id, j.ctid as place from {schema}.job j
  where j.subscription_id = (select id from pick) and j.priority = (select priority from pick)
    and j.state = 'pending' and j.due_at <= now() + $4 * interval '1 microsecond'
    -- By the same snapshot, nothing that waits was due before the head.
    and j.due_at >= (select due_at from pick)
  order by j.due_at, j.id
  limit $3
  for no key update skip locked
), leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select $1, array_agg(c.id), now() from claimed c having count(*) > 0
  returning token
), running as (
  update {schema}.job j
  set state = 'running', lease_token = (select token from leased), -- A count that cannot grow must not hold up the others.
    attempt = least(j.attempt, 2147483646) + 1,
    started_at = now() + $4 * interval '1 microsecond'
  -- By its place in the table, which is that of the version that is locked. One that was changed after this
  -- statement began is not seen there: it stays as it is, and the lease holds one job less.
  where j.ctid = any(array(select place from claimed))
)
select l.token as lease_token, s.max_attempts, s.backoff, s.timeout_ms
from leased l join {schema}.subscription s on s.id = (select id from pick)

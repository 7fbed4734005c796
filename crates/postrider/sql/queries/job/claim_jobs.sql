-- Claims due jobs for a session, all of one subscription and priority, and puts them under one new
-- lease. The worker repeats this for each queue with free slots. `claim_lanes` does it for
-- subscriptions with lanes.
--
-- Terms:
-- - A head is the earliest due job of a subscription at one priority, from 1 (most urgent) to 4.
-- - A lease records which jobs a session has claimed. Each of them carries the lease's token.
-- - A batch is one row of `job` that stands for several jobs of a batched subscription.
-- - The policy is the subscription's maximum attempts, backoff and timeout.
--
-- Parameters:
--   :session        uuid           the session that claims
--   :subscriptions  integer[]      those that the process handles
--   :jobs_max       bigint         the most jobs to claim; a single batch may exceed it
--   :scan_bounds    timestamptz[]  for each priority, the earliest due time to look for
--
-- Index: job_next, one probe per subscription and priority, then a range. The scan bounds skip the
-- entries of finished jobs that an old snapshot keeps from being vacuumed.
--
-- One row: the lease and the policy. `lease_jobs` or `lease_batches` reads the jobs after the
-- commit. A lone, small enqueued job with a stored idempotency key comes in this row, which saves
-- an idle worker that read; otherwise `id` is null.
--
-- No row: nothing is due, all due jobs of the chosen subscription and priority are locked, or the
-- session has ended.
with
-- At most one row: the subscription and priority whose head ranks best. `first_due_at` is the
-- earliest due time of any head with that priority, for the worker's next scan bound.
pick as materialized (
  select s.id, p.priority, head.due_at,
    min(head.due_at) over (partition by p.priority) as first_due_at,
    coalesce(s.batch_max, head.batch_size) is not null as is_batched
  from {schema}.subscription s
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.due_at, j.batch_size, j.origin = 'replay' and j.attempt = 0 as is_replayed
    from {schema}.job j
    where j.subscription_id = s.id
      and j.priority = p.priority
      and j.state = 'pending'
      and j.due_at >= :scan_bounds[p.priority]
      and j.due_at <= {now}
    order by j.due_at, j.id
    limit 1) head
  where s.id = any(:subscriptions)
    and s.lane_by is null
    and s.paused_at is null
    and s.deleted_at is null
    and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null
    and exists (select from {schema}.session o where o.id = :session and o.ended_at is null)
  -- Heads rank by priority and then by due time, and the first attempt of a replayed job ranks
  -- last. In one claim of eight, a head that has been due for a minute outranks all priorities, so
  -- that a flood of urgent jobs cannot starve it. Ranking by age alone would put an old bulk
  -- backlog ahead of all urgent work.
  order by
    case
      when random() < 0.125 and head.due_at <= {now} - interval '1 minute' then 0
      when head.is_replayed then 5
      else p.priority
    end,
    head.due_at
  limit 1
),

-- Locks the earliest due rows of that subscription and priority. A claim never waits, so it skips
-- locked rows. Where rows may be batches, `rows_to_claim` says how many of them fit `jobs_max`. The
-- column `address` finds the locked version.
claimed as materialized (
  select j.id, j.ctid as address
  from {schema}.job j
  where j.subscription_id = (select id from pick)
    and j.priority = (select priority from pick)
    and j.state = 'pending'
    and j.due_at <= {now}
    -- Starts the scan at the head, because no pending job is due before it in this snapshot.
    and j.due_at >= (select due_at from pick)
  order by j.due_at, j.id
  limit (
    select case
      when p.is_batched then {schema}.rows_to_claim(p.id, p.priority, p.due_at, {now}, :jobs_max)
      else :jobs_max
    end
    from pick p)
  for no key update skip locked
),

-- Creates the lease, if any row was locked. `claimed_jobs` lists every job of the batches, and lets
-- this transaction update their rows without splitting them.
leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select :session,
    case
      when (select is_batched from pick) then {schema}.claimed_jobs(array_agg(c.id))
      else array_agg(c.id)
    end,
    now()
  from claimed c
  having count(*) > 0
  returning token, cardinality(job_ids) = 1 as is_lone
),

-- Starts the jobs, and yields the columns that a lone job needs.
running as (
  update {schema}.job j
  set state = 'running',
    lease_token = (select token from leased),
    -- Caps `attempt`, because an integer overflow in one job would fail the whole claim.
    attempt = least(j.attempt, 2147483646) + 1,
    started_at = {now}
  -- Finds each job by the address of its locked version. If a job changed after this statement
  -- began, that version is not visible, so the job stays untouched and the lease has one job fewer.
  where j.ctid = any(array(select address from claimed))
  returning j.id, j.attempt, j.extra_attempts, j.attempts_before, j.crashes, j.due_at, j.tenant,
    j.key, j.tick_at, j.arguments, j.headers, j.idempotency_key
)

select l.token as lease_token, s.max_attempts, s.backoff, s.timeout_ms,
  s.source = 'enqueue' as is_kind, p.first_due_at, p.is_batched, p.id as subscription_id,
  p.priority::smallint, 'enqueue' as origin, j.*
from leased l
left join lateral (
  -- The lone job is sent only if it fits the backend's 8 kB output buffer. A larger row would be
  -- sent before the commit, and a client that stops reading would keep the jobs locked.
  select *
  from running r
  where l.is_lone
    and r.idempotency_key is not null
    and case
      when pg_column_size(r.arguments) <= 2000 and pg_column_compression(r.arguments) is null
        then octet_length(concat(r.arguments, r.headers)) <= 2000
    end
  offset 0) j on true,
  pick p, {schema}.subscription s
where s.id = (select id from pick)

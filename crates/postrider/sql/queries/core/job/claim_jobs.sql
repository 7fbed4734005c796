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
-- One row, with:
-- - The lease and the policy. `lease_jobs` or `lease_batches` reads the jobs after the commit.
-- - `first_due_at`, the earliest due time among the heads of the claimed priority.
-- - The job itself, if the claim got only one small enqueued job with a stored idempotency key.
--   That saves an idle worker the second read. Otherwise `id` is null.
-- - `has_more`, which is false if another claim would find nothing in this snapshot.
--
-- No row: nothing is due, all due jobs of the chosen subscription and priority are locked, or the
-- session has ended.
-- Frequent: keeps its plan behind a pooler.
with
-- The heads of the subscriptions that this session may run now.
heads as materialized (
  select s.id, head.priority, head.due_at, head.is_replayed,
    coalesce(s.batch_max, head.batch_size) is not null as is_batched
  from (
    -- A row for each subscription and priority.
    select s.id, s.batch_max, generate_series(1, 4) as priority
    from {schema}.subscription s
    -- The subquery yields the subscriptions only if the session has not ended. `is true` keeps the
    -- planner from using session_live, with its dead entries.
    where s.id = any((
        select :subscriptions
        from {schema}.session o
        where o.id = :session and (o.ended_at is null) is true)::integer[])
      and s.lane_by is null
      and s.paused_at is null
      and s.deleted_at is null
      and (select q.paused_at from {schema}.queue q where q.name = s.queue collate "C") is null) s
  cross join lateral (
    select j.priority, j.due_at, j.batch_size, j.origin = 'replay' and j.attempt = 0 as is_replayed
    from {schema}.job j
    where j.subscription_id = s.id
      and j.priority = s.priority
      and j.state = 'pending'
      and j.due_at >= :scan_bounds[s.priority]
      and j.due_at <= {now}
    order by j.due_at, j.id
    limit 1) head
),

-- At most one row: the head that ranks best, with the rows that are locked from there on.
claimed as materialized (
  select best.id, best.priority, best.is_batched, locked.ids, locked.addresses
  from (
    -- Heads rank by priority and then by due time, and the first attempt of a replayed job ranks
    -- last. In one claim of eight, a head that has been due for a minute outranks all priorities,
    -- so that a flood of urgent jobs cannot starve it. Ranking by age alone would put an old bulk
    -- backlog ahead of all urgent work.
    select h.id, h.priority, h.due_at, h.is_batched
    from heads h
    order by
      case
        when random() < 0.125 and h.due_at <= {now} - interval '1 minute' then 0
        when h.is_replayed then 5
        else h.priority
      end,
      h.due_at
    limit 1) best
  cross join lateral (
    -- Locks the earliest due rows of that subscription and priority. A claim never waits, so it
    -- skips locked rows. Where rows may be batches, `rows_to_claim` says how many of them fit
    -- `jobs_max`. The addresses are those of the locked row versions.
    select array_agg(j.id) as ids, array_agg(j.ctid) as addresses
    from (
      select j.id, j.ctid
      from {schema}.job j
      where j.subscription_id = best.id
        and j.priority = best.priority
        and j.state = 'pending'
        -- Starts the scan at the head, because no pending job is due before it in this snapshot.
        and j.due_at between best.due_at and {now}
      order by j.due_at, j.id
      limit case
        when best.is_batched
          then {schema}.rows_to_claim(best.id, best.priority, best.due_at, {now}, :jobs_max)
        else :jobs_max
      end
      for no key update skip locked) j) locked
  where locked.ids is not null
),

-- Creates the lease. `claimed_jobs` lists every job of the batches, and lets this transaction
-- update their rows without splitting them.
leased as (
  insert into {schema}.lease (session_id, job_ids, claimed_at)
  select :session, case when c.is_batched then {schema}.claimed_jobs(c.ids) else c.ids end, now()
  from claimed c
  returning token, {durable_commit} as durability
),

-- Starts the jobs, and yields the columns that the result has if just one job was claimed.
running as (
  update {schema}.job j
  set state = 'running',
    lease_token = (select token from leased),
    -- Caps `attempt`, because an integer overflow in one job would fail the whole claim.
    attempt = least(j.attempt, 2147483646) + 1,
    started_at = {now}
  -- Finds each job by the address of its locked row version. If a job changed after this statement
  -- began, that row version is not visible. The job then stays untouched, and the lease has one job
  -- fewer.
  where j.ctid = any((select addresses from claimed)::tid[])
  returning j.id, j.attempt, j.extra_attempts, j.attempts_before, j.crashes, j.due_at, j.tenant,
    j.key, j.tick_at, j.arguments, j.headers, j.idempotency_key, j.debounced_at,
    j.created_at, j.start_by <= j.started_at as is_expired,
    case when (select cardinality(c.ids) = 1 from claimed c) then {job_versions(job => j)} end
      as versions
)

select (select token from leased) as lease_token, policy.*,
  -- The worker's next scan bound for this priority.
  (select min(h.due_at) from heads h where h.priority = c.priority) as first_due_at,
  c.is_batched, c.id as subscription_id, c.priority, 'enqueue' as origin, r.*,
  -- More may be due if the claim is full, or if there is a second head. With batches, the number of
  -- rows does not tell whether the claim is full.
  c.is_batched or cardinality(c.ids) = :jobs_max or exists (select from heads offset 1) as has_more
from claimed c
cross join lateral (
  select s.max_attempts, s.backoff, s.timeout_ms, s.former_names, s.source = 'enqueue' as is_kind
  from {schema}.subscription s
  where s.id = c.id
  offset 0) policy
-- Adds the job itself, if the claim got just one and it fits the backend's 8 kB output buffer. A
-- larger row would be sent before the commit, and a client that stops reading would keep the jobs
-- locked. `pg_column_size` and `pg_column_compression` rule out large arguments before they are
-- unpacked.
left join (select * from running limit 1) r on cardinality(c.ids) = 1
  and r.idempotency_key is not null
  and r.is_expired is not true
  and case
    when pg_column_size(r.arguments) <= 2000 and pg_column_compression(r.arguments) is null
      then octet_length(concat(r.arguments, r.headers)) <= 2000
  end

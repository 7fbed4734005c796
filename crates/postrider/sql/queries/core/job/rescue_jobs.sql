-- Rescues the running jobs of ended sessions. Jobs that are being settled are skipped.
--
-- A rescued job becomes pending again, or is discarded if the lost attempt was its last. One that
-- was asked to stop is cancelled. These rules decide what the lost attempt costs a job:
--
-- - *Unstarted*: the job returns unchanged, because its handler never got it. That applies to the
--   prefetched jobs behind the first of an ordered lane. It also applies to the jobs that a pull
--   leased to a worker over HTTP just as the worker closed its session.
-- - *Spared*: the attempt does not count, and the job is next claimed alone. That applies to the
--   jobs of a batched subscription that have not failed before and were claimed together. In a
--   stream it applies to a single job too, which may have waited behind an earlier lease.
-- - *Suspect*: the job ran an application's handler, so it may have crashed the process. Its
--   `crashes` go up, and after two an engine runs it alone.
-- - *Excused*: the job is a suspect, but other handlers were running too, so it gets an extra
--   attempt for the lost one. Since it soon runs alone, ten excuses are more than enough.
-- - *Forgiven*: the lost attempt has stored a step and was not the job's last, so the earlier
--   attempts no longer count.
--
-- Rescuing a batch splits it, and the caller repeats the statement for the batch's other jobs.
--
-- Parameters:
--   :leases_max       integer  the most leases to examine
--   :ended_within_us  bigint   the longest time since a session ended; limited because an old
--                              snapshot keeps the dead lease entries of past sessions in the index
--
-- Indexes: lease_of_session, job_pkey.
--
-- Always one row: the tokens of the examined leases, the numbers of rescued and of ended jobs,
-- whether a batch was split, and the subscription of each job that is retried or discarded.
with
-- All leases of the sessions that ended lately. `is_for_later` marks those beyond `:leases_max`.
abandoned as materialized (
  select l.token, l.job_ids, l.session_id, s.name, s.worker_id,
    row_number() over (order by l.token) > :leases_max as is_for_later
  from {schema}.session s
  cross join lateral (select * from {schema}.lease l where l.session_id = s.id offset 0) l
  where s.ended_at > clock_timestamp() - :ended_within_us * interval '1 microsecond'
),

-- The leases to rescue now. If just one lease of a session would be left for later, it is taken
-- too, because the next rescue would think that its job had run alone.
examined as materialized (
  select *
  from (
    select *, count(*) filter (where is_for_later) over (partition by session_id) as left_over
    from abandoned) a
  where not a.is_for_later or a.left_over = 1
  order by a.token
),

-- The subscriptions and kinds that run an application's handler.
with_handler as not materialized (
  select s.id
  from {schema}.subscription s
  where s.sink = 'handler'
    and s.name not in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
),

-- The sessions in which more than one handler was running. A `runner` stands for one running
-- handler. It is the job's id or, because an ordered lane runs one job at a time, the negated id of
-- that lane.
crowded as materialized (
  select a.session_id
  from abandoned a
  cross join unnest(a.job_ids) listed(id)
  cross join lateral (
    select case when j.place is null then j.id else -j.lane_id end as runner, j.subscription_id
    from {schema}.job j
    where j.id = listed.id and j.lease_token = a.token
    limit 1) j
  where a.session_id in (select session_id from examined)
    and (select true from with_handler s where s.id = j.subscription_id)
  group by a.session_id
  having count(distinct j.runner) > 1
),

-- Locks the jobs that are still leased under the examined tokens.
locked as materialized (
  select j.*, l.session_id, l.name,
    cardinality(l.job_ids) > 1 as shares_lease,
    (select w.end_reason = 'stopped' from {schema}.session w where w.id = l.worker_id) is true
      as has_worker_stopped
  from examined l
  cross join unnest(l.job_ids) listed(id)
  cross join lateral (
    select j.id, j.attempt, j.extra_attempts, j.started_at, j.subscription_id,
      j.cancel_requested_at, j.lane_id, j.place, j.lease_token, j.event_seq, j.event_occurred_at,
      j.tenant, j.key, j.last_error, j.batch_size, j.crashes, j.attempts_before
    from {schema}.job j
    where j.id = listed.id and j.lease_token = l.token
    limit 1
    for no key update skip locked) j
),

-- Applies the rules to each job, with a lateral subquery for each rule. `final_state` is null if
-- the job becomes pending again.
judged as materialized (
  select k.id, k.session_id, k.attempt, k.started_at, k.subscription_id,
    case
      when k.cancel_requested_at is not null then 'cancelled'
      -- Under the policy `block`, a job is retried without a limit.
      when s.lane_on_failure = 'block' or is_unstarted or is_spared or is_excused then null
      when k.attempt >= s.max_attempts::bigint + k.extra_attempts then 'discarded'
    end as final_state,
    s.lane_on_failure = 'park' as parks,
    k.lane_id, k.event_seq, k.event_occurred_at, k.tenant, k.key,
    is_unstarted, is_spared, is_excused, is_suspect, forgiven,
    format(
      'attempt %s of %s died with its process (%s)%s',
      k.attempt,
      s.max_attempts::bigint + k.extra_attempts + forgiven,
      k.name,
      case
        when k.crashes >= 2 and not had_neighbours
          then '; the job ran alone, so it is the likely cause'
      end) as error
  from locked k
  join {schema}.subscription s on s.id = k.subscription_id

  cross join lateral (
    select s.batch_max is not null
      and k.last_error is null
      and (k.shares_lease or {is_stream(subscription => s)}) as is_spared) spared

  cross join lateral (
    select k.has_worker_stopped
      or k.place is not null
        and not is_spared
        and exists (
          select from {schema}.job earlier
          where earlier.lane_id = k.lane_id
            and earlier.place is not null
            and (earlier.place, earlier.id) < (k.place, k.id)
            and earlier.lease_token = k.lease_token) as is_unstarted) unstarted

  cross join lateral (
    select not is_unstarted and exists (select from with_handler h where h.id = s.id) as is_suspect,
      k.session_id in (select session_id from crowded) as had_neighbours) suspect

  cross join lateral (
    select is_suspect
      and had_neighbours
      and not is_spared
      and coalesce(k.crashes, 0) < 10 as is_excused) excused

  -- `forgiven` is the number of earlier attempts that stop counting. The first factor is 1 if the
  -- lost attempt has stored a step, and otherwise 0. A step of the last attempt is no progress,
  -- because the handler may have stored a compensation.
  cross join lateral (
    select (k.attempt < s.max_attempts::bigint + k.extra_attempts
        and {made_progress(job => k)})::integer
      * (k.attempt - 1 - coalesce(k.attempts_before, 0)) as forgiven
    offset 0) progress
),

-- Makes jobs pending again.
returned as (
  update {schema}.job j
  set state = 'pending',
    lease_token = null,
    started_at = null,
    cancel_requested_at = null,
    -- Spreads the due times over one second, or over five for a spared job or a later attempt.
    due_at = {now} + random() * case
      when t.attempt = 1 and not t.is_spared then interval '1 second'
      else interval '5 seconds'
    end,
    attempt = j.attempt - (t.is_unstarted or t.is_spared)::integer,
    extra_attempts =
      least(j.extra_attempts::bigint + t.is_excused::integer + t.forgiven, 2147483647),
    attempts_before = case when t.forgiven > 0 then j.attempt - 1 else j.attempts_before end,
    crashes = case when t.is_suspect then least(coalesce(j.crashes, 0) + 1, 100) else j.crashes end,
    ended_because = case when t.is_unstarted then j.ended_because else 'crashed' end,
    last_error = case when t.is_unstarted then j.last_error else t.error end
  from judged t
  where j.id = any(array(select id from judged where final_state is null))
    and j.id = t.id
  returning j.id
),

-- Deletes the jobs that end.
deleted as (
  delete from {schema}.job j
  using judged t
  where j.id = any(array(select id from judged where final_state is not null))
    and j.id = t.id
  returning j.*, t.session_id, t.error, t.final_state
),

-- Parks the ordered lanes whose first job is discarded. The caller frees their slots afterwards.
parked as (
  update {schema}.lane l
  set held = 'parked',
    held_reason = t.error,
    held_job_id = t.id,
    held_at = now(),
    held_until = 'infinity',
    tenant = t.tenant,
    version = l.version + 1,
    key = coalesce(
      t.key, (select e.key::text from {schema}.event_at(t.event_seq, t.event_occurred_at) e), '')
  from judged t
  where l.id = any(array(select lane_id from judged where parks and final_state = 'discarded'))
    and l.id = t.lane_id
    and t.final_state = 'discarded'
),

-- Writes the jobs that end to the history.
in_history as (
  {end_jobs(
    jobs => deleted,
    state => j.final_state::{schema}.job_state,
    at => {now},
    reason => case j.final_state
      when 'cancelled' then {reason_to_stop(job => j)}
      else 'crashed'
    end,
    error => j.error,
    session => j.session_id)}
),

-- Logs the lost attempt of each job that had started.
logged as (
  insert into {schema}.job_attempt
    (job_id, attempt, started_at, finished_at, session_id, outcome, ended_because, error)
  select t.id, t.attempt, t.started_at, {now}, t.session_id, 'lost', 'crashed', t.error
  from judged t
  where not t.is_unstarted
)

select array(select token from examined) as tokens,
  (select count(*) from judged) as rescued,
  exists (select from locked where batch_size is not null) as has_split,
  (select count(*) from judged where final_state is not null) as ended,
  array(select subscription_id from judged where final_state is null and not is_unstarted)
    as retried,
  array(select subscription_id from judged where final_state = 'discarded') as discarded

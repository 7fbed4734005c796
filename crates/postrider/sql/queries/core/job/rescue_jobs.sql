-- Rescues the running jobs of ended sessions: they become pending, or discarded if the lost attempt
-- was their last. If another stored a step, the earlier attempts no longer count. Jobs that are
-- being settled are skipped.
--
-- Any job of an application's handler is a suspect: it may have crashed the process. If several
-- were running, each is excused: it gets an extra attempt for the lost one. After two crashes an
-- engine runs it alone, so ten excuses are more than enough. In an ordered lane only the first job
-- had started; the prefetched jobs behind it return unchanged.
--
-- Jobs of a batched subscription that were claimed together for their first attempt are spared: the
-- attempt does not count, and they are next claimed alone. So is a single job of a stream,
-- which may have waited behind an earlier lease. A batch is split, and the caller repeats this for
-- its other jobs.
--
-- A worker over HTTP that has closed its session did not crash. What a pull leased to it at that
-- moment returns unchanged.
--
-- Parameters:
--   :leases_max       integer  the most leases to examine
--   :ended_within_us  bigint   the longest time since a session ended; limited because an old
--                              snapshot keeps the dead lease entries of past sessions in the index
--
-- Indexes: lease_of_session, job_pkey. Always one row: the tokens examined, the number of jobs, and
-- the subscription of each failed attempt.
with
-- All leases of the sessions that ended lately.
ended as materialized (
  select l.token, l.job_ids, l.session_id, s.name, s.worker_id,
    row_number() over (order by l.token) > :leases_max as is_for_later
  from {schema}.session s
  cross join lateral (select * from {schema}.lease l where l.session_id = s.id offset 0) l
  where s.ended_at > clock_timestamp() - :ended_within_us * interval '1 microsecond'
),

-- The leases to rescue now. A session's last lease is never left for later, because its job would
-- then seem to have run alone.
dead as materialized (
  select *
  from (
    select *, count(*) filter (where is_for_later) over (partition by session_id) as left_over
    from ended) e
  where not e.is_for_later or e.left_over = 1
  order by e.token
),

-- The subscriptions and kinds that run an application's handler.
handled as not materialized (
  select s.id
  from {schema}.subscription s
  where s.sink = 'handler'
    and s.name not in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
),

-- The sessions in which more than one handler was running. An ordered lane counts once, because it
-- runs one job at a time.
crowded as materialized (
  select e.session_id
  from ended e
  cross join unnest(e.job_ids) h(id)
  cross join lateral (
    select case when j.place is null then j.id else -j.lane_id end as runner, j.subscription_id
    from {schema}.job j
    where j.id = h.id and j.lease_token = e.token
    limit 1) j
  where e.session_id in (select session_id from dead)
    and (select true from handled s where s.id = j.subscription_id)
  group by e.session_id
  having count(distinct j.runner) > 1
),

-- Locks the jobs that are still leased under these tokens.
locked as materialized (
  select j.*, d.session_id, d.name,
    cardinality(d.job_ids) > 1 as has_company,
    (select w.end_reason = 'stopped' from {schema}.session w where w.id = d.worker_id) is true
      as has_left
  from dead d
  cross join unnest(d.job_ids) h(id)
  cross join lateral (
    select j.id, j.attempt, j.extra_attempts, j.started_at, j.subscription_id,
      j.cancel_requested_at, j.lane_id, j.place, j.lease_token, j.event_seq, j.event_occurred_at,
      j.tenant, j.key, j.last_error, j.batch_size, j.crashes, j.attempts_before
    from {schema}.job j
    where j.id = h.id and j.lease_token = d.token
    limit 1
    for no key update skip locked) j
),

-- Decides about each job. `final_state` is null if the job becomes pending again.
judged as materialized (
  select k.id, k.session_id, k.attempt, k.started_at, k.subscription_id,
    case
      when k.cancel_requested_at is not null then 'cancelled'
      when s.lane_on_failure = 'block' or b.is_unstarted or p.is_spared or x.is_excused then null
      when k.attempt >= s.max_attempts::bigint + k.extra_attempts then 'discarded'
    end as final_state,
    s.lane_on_failure = 'park' as parks, k.lane_id, k.event_seq, k.event_occurred_at, k.tenant,
    k.key, b.is_unstarted, p.is_spared, x.is_excused, c.is_suspect, f.forgiven,
    format(
      'attempt %s of %s died with its process (%s)%s', k.attempt,
      s.max_attempts::bigint + k.extra_attempts + f.forgiven, k.name,
      case
        when k.crashes >= 2 and not c.had_neighbours
          then '; the job ran alone, so it is the likely cause'
      end) as error
  from locked k
  join {schema}.subscription s on s.id = k.subscription_id
  cross join lateral (
    select s.batch_max is not null
      and k.last_error is null
      and (k.has_company or {is_stream(subscription => s)})
      as is_spared) p
  cross join lateral (
    select k.has_left
      or k.place is not null
        and not p.is_spared
        and exists (
          select from {schema}.job o
          where o.lane_id = k.lane_id
            and o.place is not null
            and (o.place, o.id) < (k.place, k.id)
            and o.lease_token = k.lease_token) as is_unstarted) b
  cross join lateral (
    select not b.is_unstarted and exists (select from handled a where a.id = s.id) as is_suspect,
      k.session_id in (select session_id from crowded) as had_neighbours) c
  cross join lateral (
    select c.is_suspect
      and c.had_neighbours
      and not p.is_spared
      and coalesce(k.crashes, 0) < 10 as is_excused) x
  cross join lateral (
    -- In its last attempt, the handler may have stored a compensation.
    select (k.attempt < s.max_attempts::bigint + k.extra_attempts
        and {made_progress(job => k)})::integer
      * (k.attempt - 1 - coalesce(k.attempts_before, 0)) as forgiven
    offset 0) f
),

-- Makes jobs pending again.
back as (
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
gone as (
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
kept as (
  {end_jobs(
    jobs => gone,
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

select array(select token from dead) as tokens, (select count(*) from judged) as rescued,
  exists (select from locked where batch_size is not null) as has_split,
  (select count(*) from judged where final_state is not null) as ended,
  array(select subscription_id from judged where final_state is null and not is_unstarted)
    as retried,
  array(select subscription_id from judged where final_state = 'discarded') as discarded

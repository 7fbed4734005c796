-- Makes running jobs pending again after an error, snooze or stop, and logs their attempts. A job
-- that was asked to stop is cancelled instead.
--
-- The outcome of each job is one of these, and only 'retry' uses up an attempt:
--   retry      the attempt has failed
--   snoozed    the job has asked to run later
--   unreached  the receiver could not be reached; logged as 'snoozed', with its error
--   released   the attempt was stopped
--   unstarted  the job never reached its consumer; not logged
--
-- Parameters:
--   :ids        bigint[]  the jobs
--   :tokens     bigint[]  the lease of each
--   :delays_us  bigint[]  the time until each is due
--   :outcomes   text[]    the outcome of each
--   :reasons    text[]    why each attempt has ended
--   :errors     text[]    the error of each, or null
--   :session    uuid      the session that ran them
--   :reports    jsonb[]   the report of each attempt, or null
--
-- Index: job_pkey. Returns the ids settled. No row for a job whose token is stale.
-- Frequent: keeps its plan behind a pooler.
with result as materialized (
  select *
  from unnest(
    :ids::bigint[], :tokens::bigint[], :delays_us::bigint[], :outcomes::text[], :reasons::text[],
    :errors::text[], :reports::jsonb[]) r(id, token, delay, outcome, reason, error, report)
),

-- Locks the jobs that are still leased under their tokens.
locked as materialized (
  select j.id, j.attempt, j.started_at,
    j.cancel_requested_at is not null as cancelled,
    case
      when j.cancel_requested_at is null then r.reason::{schema}.end_reason
      else {reason_to_stop(job => j)}
    end as reason,
    r.delay, r.outcome, r.error, r.report
  from {schema}.job j
  join result r on r.id = j.id and r.token = j.lease_token
  where j.id = any(:ids)
    -- Checks that the lease is this session's, because after a restore or a failover that lost
    -- records, another session may get the same id and token. `is true` keeps the planner from
    -- using lease_of_session, with its dead entries.
    and r.token = any(array(
      select l.token
      from {schema}.lease l
      where l.token = any(:tokens) and (l.session_id = :session) is true))
  -- Locks in the same order as `cancel_jobs`, to avoid deadlocks.
  order by j.id
  for no key update of j
),

-- The outcomes without their reports. Those can be large, and `returned` scans this CTE once for
-- each job.
decided as materialized (
  select k.id, k.delay, k.outcome, k.reason, k.error, k.report is not null as has_report
  from locked k
),

-- Makes the jobs pending. It uses a subquery, because a join would read all of `job` if the table
-- was empty when it was last analyzed.
returned as (
  update {schema}.job j
  set state = 'pending',
    lease_token = null,
    started_at = null,
    (start_by, due_at, attempt, crashes, unreached_since, ended_because, last_error) = (
      select
        -- start_by: the deadline to start remains only if the job has not reached its handler. That
        -- includes a debounced job that waits for its predecessor, `behind_job_id`.
        case when k.outcome = 'unstarted' or j.behind_job_id is not null then j.start_by end,

        -- due_at: the unstarted rest of a batch keeps its due time, and so its position among the
        -- due jobs. The setting is 'whole' after a call of `keep_batches_whole`.
        case
          when k.outcome = 'unstarted' and current_setting('postrider.batches', true) = 'whole'
            then j.due_at
          else now() + (:clock_shift + k.delay) * interval '1 microsecond'
        end,

        -- attempt: the claim has counted it, and every outcome but 'retry' gives it back.
        case when k.outcome = 'retry' then j.attempt else j.attempt - 1 end,

        -- crashes: an attempt that died with its worker adds one. A failure or snooze from the
        -- handler clears the count. Any other outcome leaves it as it is.
        case
          when k.reason = 'crashed' then least(coalesce(j.crashes, 0) + 1, 100)
          when k.outcome not in ('retry', 'snoozed') then j.crashes
        end,

        -- unreached_since: cleared once the receiver has answered. A snooze without a report may
        -- come from the engine, and says nothing about the receiver.
        case
          when k.outcome = 'unreached' then coalesce(j.unreached_since, j.started_at)
          when k.outcome <> 'retry' and not k.has_report then j.unreached_since
        end,

        -- ended_because and last_error
        case when k.outcome = 'unstarted' then j.ended_because else k.reason end,
        coalesce(k.error, j.last_error)
      from decided k
      where k.id = j.id
      limit 1)
  where j.id = any(array(select k.id from locked k where not k.cancelled))
),

-- Deletes the jobs that were asked to stop.
deleted as (
  delete from {schema}.job j
  where j.id = any(array(select k.id from locked k where k.cancelled))
  returning j.*
),

-- Writes those to the history as cancelled.
in_history as (
  {end_jobs(
    jobs => deleted,
    state => 'cancelled',
    at => {now},
    reason => {reason_to_stop(job => j)},
    error => coalesce((select k.error from locked k where k.id = j.id limit 1), j.last_error),
    session => :session)}
),

-- Logs the attempts that had started.
logged as (
  insert into {schema}.job_attempt
    (job_id, attempt, started_at, finished_at, session_id, outcome, ended_because, error, report)
  select k.id, k.attempt, k.started_at, {now}, :session,
    case
      when k.cancelled then 'cancelled'
      when k.outcome = 'unreached' then 'snoozed'
      else k.outcome
    end,
    k.reason, k.error, k.report
  from locked k
  where k.outcome <> 'unstarted'
)

select id
from locked

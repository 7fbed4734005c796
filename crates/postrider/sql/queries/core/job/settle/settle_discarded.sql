-- Discards or cancels running jobs, and logs their attempts.
--
-- Parameters:
--   :ids      bigint[]  the jobs
--   :tokens   bigint[]  the lease of each
--   :states   text[]    for each, 'discarded' or 'cancelled'
--   :reasons  text[]    why each has ended
--   :errors   text[]    the error of each, or null
--   :session  uuid      the session that ran them
--   :reports  jsonb[]   the report of each attempt, or null
--
-- Index: job_pkey. Returns the ids settled. No row for a job whose token is stale.
-- Frequent: keeps its plan behind a pooler.
with result as materialized (
  select *
  from unnest(
    :ids::bigint[], :tokens::bigint[], :states::text[], :reasons::text[], :errors::text[],
    :reports::jsonb[]) r(id, token, state, reason, error, report)
),

-- Deletes the jobs that are still leased under their tokens.
deleted as (
  delete from {schema}.job j
  where j.id = any(:ids)
    and (j.id, j.lease_token) in (select id, token from result)
    -- Checks that the lease is this session's, because after a restore or a failover that lost
    -- records, another session may get the same id and token. `is true` keeps the planner from
    -- using lease_of_session, with its dead entries.
    and j.lease_token = any(array(
      select l.token
      from {schema}.lease l
      where l.token = any(:tokens) and (l.session_id = :session) is true))
  returning j.*
),

-- Each of those jobs with its result.
ended as not materialized (
  select d.*, r.state::{schema}.job_state as final_state, r.error,
    -- A job that was asked to stop by a skip, a deletion or an erasure ends for that reason, even
    -- if its attempt has failed meanwhile.
    case
      when d.cancel_requested_at is not null and {reason_to_stop(job => d)} <> 'cancelled'
        then d.ended_because
      else r.reason::{schema}.end_reason
    end as final_reason
  from deleted d
  join result r on r.id = d.id and r.token = d.lease_token
),

in_history as (
  {end_jobs(
    jobs => ended,
    state => j.final_state,
    at => {now},
    reason => j.final_reason,
    error => coalesce(j.error, j.last_error),
    session => :session)}
),

-- Logs their attempts.
logged as (
  insert into {schema}.job_attempt
    (job_id, attempt, started_at, finished_at, session_id, outcome, ended_because, error, report)
  select d.id, d.attempt, d.started_at, {now}, :session, r.state, r.reason::{schema}.end_reason,
    r.error, r.report
  from deleted d
  join result r on r.id = d.id and r.token = d.lease_token
)

select id
from deleted

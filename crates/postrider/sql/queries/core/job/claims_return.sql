-- Makes the jobs of a claim whose response was lost pending again, without using an attempt. The
-- worker runs this before its next claim. A job that was asked to stop is cancelled instead.
--
-- Parameters:
--   :session       uuid
--   :known_tokens  bigint[]  the leases that the process knows of
--
-- Indexes: lease_of_session, job_pkey. Always one row: the tokens to release and the number of jobs
-- made pending.
-- Frequent: keeps its plan behind a pooler.
with
-- The session's leases that the process never heard of.
lost as materialized (
  select l.token, l.job_ids
  from {schema}.lease l
  where l.session_id = :session and l.token <> all(:known_tokens)
),

-- Locks their jobs.
locked as materialized (
  select j.id, j.cancel_requested_at is not null as is_cancelled
  from {schema}.job j
  where j.id = any(array(select unnest(job_ids) from lost))
    and j.lease_token = any(array(select token from lost))
  order by j.id
  for no key update
),

-- Makes the jobs pending, and gives the attempt back.
returned as (
  update {schema}.job j
  set state = 'pending',
    lease_token = null,
    started_at = null,
    cancel_requested_at = null,
    due_at = {now},
    attempt = j.attempt - 1
  where j.id = any(array(select id from locked where not is_cancelled))
  returning j.*
),

-- Deletes the jobs that were asked to stop.
cancelled as (
  delete from {schema}.job j
  where j.id = any(array(select id from locked where is_cancelled))
  returning j.*
),

-- Writes those to the history as cancelled.
in_history as (
  {end_jobs(
    jobs => cancelled,
    state => 'cancelled',
    at => {now},
    reason => {reason_to_stop(job => j)},
    started_at => null,
    attempt => j.attempt - 1)}
)

select array(select token from lost) as tokens,
  (select c.jobs from ({count_jobs(table => returned)}) c) as jobs,
  -- `keep_batches_whole` lets `returned` update a batch without splitting it.
  {schema}.keep_batches_whole(true)

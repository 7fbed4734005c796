-- Reads the jobs that pull clients have leased, with their retry state. Ids and tokens are easy to
-- guess, so the session's random id is what proves that a client owns the lease.
--
-- Parameters:
--   :job_ids       bigint[]
--   :tokens        bigint[]  the lease token of each job
--   :sessions      uuid[]    the session of each job
--   :pull_version  text      what the column `session.version` has for a pull
--
-- Indexes: the primary keys of job, lease and session; job_batches.
--
-- One row for each job. `leased_s` is the seconds since its claim, and `is_cancelled` says that it
-- was asked to stop. `is_batched` says that the job is in a batch, and `takes_batches` that its
-- subscription is batched.
-- No row for a job: its lease has ended, or belongs to another session.
select m.id, l.token, l.session_id, j.attempt, j.extra_attempts, j.attempts_before, j.lane_id,
  s.lane_on_failure, s.max_attempts, s.backoff, s.timeout_ms, s.former_names, j.subscription_id,
  date_part('epoch', now() - j.started_at) as leased_s,
  j.cancel_requested_at is not null as is_cancelled,
  m.is_batched,
  s.batch_max is not null as takes_batches,
  s.source = 'enqueue'
    and now() > pull.started_at + s.timeout_ms * interval '1 millisecond' as has_timed_out
from {schema}.job j
join {schema}.lease l on l.token = j.lease_token
join {schema}.session pull on pull.id = l.session_id and pull.version = :pull_version
-- The limit keeps the planner from finding the jobs by their subscription.
cross join lateral (select * from {schema}.subscription s where s.id = j.subscription_id limit 1) s
cross join lateral (select {jobs_in_row(row => j)}) m
where j.id = any({rows_of_jobs(ids => :job_ids)})
  -- Keeps the jobs that were asked for with the right token and session. `is true` keeps the
  -- planner from turning this test into a join.
  and (
    (m.id, l.token, l.session_id) in (
      select r.id, r.token, r.session_id
      from unnest(:job_ids, :tokens, :sessions) r(id, token, session_id))) is true

-- Groups the errors of some failed jobs of one subscription. Unlike in `job_errors`, the jobs of
-- other subscriptions cannot crowd them out.
--
-- Parameters:
--   :subscription  text     its name
--   :discarded     boolean  true for those that have failed for good, false for the retryable
--   :jobs_max      bigint   the most jobs to read
--
-- Indexes: job_failed, newest first; job_next, next due first.
--
-- The part `error_groups` describes the columns. No row: none of the jobs has an error.
with asked as materialized (
  select s.id, {now} as now
  from {schema}.subscription s
  where s.name = :subscription and s.deleted_at is null
),

-- The discarded jobs, or else the pending jobs that are not due yet.
page as (
  select h.*
  from asked a
  cross join lateral (
    select h.id, h.subscription_id, h.state, h.last_error
    from {schema}.job_discarded h
    -- Uses `between` instead of `=`, so that only job_failed has this order.
    where h.subscription_id between a.id and a.id and {has_failed(job => h)}
    order by h.subscription_id desc, h.id desc
    limit (select :jobs_max)) h
  where :discarded
  union all
  select j.*
  from asked a
  cross join generate_series(1, 4) p(priority)
  cross join lateral (
    select j.id, j.subscription_id, j.state,
      -- Hides the error of a job that a step has suspended, because that job is not retryable.
      case when not {is_suspended(job => j, at => a.now)} then j.last_error end
    from {schema}.job j
    where j.subscription_id = a.id
      and j.priority = p.priority
      and j.state = 'pending'
      and j.due_at > a.now
    order by j.due_at, j.id
    limit (select :jobs_max)) j
  where not :discarded
  limit :jobs_max
),

{similar_errors(jobs => page)}

{error_groups(groups => similar_errors, jobs => page)}

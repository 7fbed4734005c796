-- Reads one job, with the same columns as `job_page`.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: the job does not exist or is past its retention.
with
-- The row that stores the job, which may be that of a batch.
stored as (
  select j.id, j.event_seq, j.event_occurred_at, j.state, j.due_at, j.started_at,
    null::timestamptz as finished_at, j.created_at, j.subscription_id, j.attempt, j.extra_attempts,
    j.origin, j.priority, j.tenant, j.last_error, null::jsonb as output, j.cancel_requested_at,
    (select l.session_id from {schema}.lease l where l.token = j.lease_token) as session_id,
    j.arguments, j.key, j.tick_at, j.batch
  from {schema}.job j
  where j.id = (select {schema}.unfinished_row_of(:id))
  union all
  select h.id, h.event_seq, h.event_occurred_at, h.state, null, h.started_at, h.finished_at,
    h.created_at, h.subscription_id, h.attempt, h.extra_attempts, h.origin, h.priority, h.tenant,
    h.last_error, h.output, null, h.session_id, h.arguments, h.key, h.tick_at, h.batch
  from {schema}.job_history h
  where h.id = (select {schema}.row_of(:id))
),

-- The job itself. In a batch, it has its own event and tenant.
page as (
  select :id as id,
    coalesce(m.event_seq, j.event_seq) as event_seq,
    coalesce(m.tenant, j.tenant) as tenant,
    coalesce(m.event_occurred_at, j.event_occurred_at) as event_occurred_at,
    j.state, j.due_at, j.started_at, j.finished_at, j.created_at, j.subscription_id, j.attempt,
    j.extra_attempts, j.origin, j.priority, j.last_error, j.output, j.cancel_requested_at,
    j.session_id, j.arguments, j.key, j.tick_at
  from stored j
  left join {schema}.members(j.batch) m on m.id = :id
)

{job_summaries(jobs => page)}

-- Reads a job's headers and its own idempotency key.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: there is no such job, or its key is forgotten.
select j.headers,
  {schema}.job_idempotency_key(j.idempotency_key, j.origin, :id, j.created_at) as idempotency_key
from (
  select j.headers, j.idempotency_key, j.origin, j.created_at
  from {schema}.job j
  where j.id = (select {schema}.unfinished_row_of(:id))
  union all
  select h.headers, h.idempotency_key, h.origin, h.created_at
  from {schema}.job_history h
  where h.id = (select {schema}.row_of(:id))
    -- Leaves out an enqueued job that an older program completed: that drops the key, and a derived
    -- key would differ from it.
    and (h.state <> 'completed' or h.origin <> 'enqueue' or h.idempotency_key is not null)) j

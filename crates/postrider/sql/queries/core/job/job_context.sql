-- Reads a job's headers, its deadline and its own idempotency key.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: there is no such job, or its key is forgotten.
select j.headers, (select u.start_by from {schema}.job u where u.id = :id and u.attempt = 0),
  {schema}.job_idempotency_key(j.idempotency_key, j.origin, :id, j.created_at) as idempotency_key
from {find_job(id => :id)} j
-- Leaves out an enqueued job that an older program completed: that drops the key, and a derived key
-- would differ from it.
where j.state <> 'completed' or j.origin <> 'enqueue' or j.idempotency_key is not null

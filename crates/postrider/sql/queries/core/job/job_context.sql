-- Reads a job's headers, its idempotency key and, until its first attempt, its deadline to start.
--
-- Parameters:
--   :id  bigint  the job
--
-- Indexes: the primary keys of job and job_history.
--
-- No row: there is no such job, or its idempotency key is lost.
select j.headers,
  (select u.start_by from {schema}.job u where u.id = :id and u.attempt = 0),
  {schema}.job_idempotency_key(j.idempotency_key, j.origin, :id, j.created_at) as idempotency_key
from {find_job(id => :id)} j
-- Leaves out an enqueued job that an older release has completed. Such a release does not copy the
-- key to the history, and a derived key would differ from the one that the job had.
where j.state <> 'completed' or j.origin <> 'enqueue' or j.idempotency_key is not null

-- A job's headers, and what its idempotency key is made of. $1 id.
-- Indexes: the primary keys of job and job_history. No row: there is none, or its key is forgotten.
select j.headers, {schema}.job_idempotency_key(j.idempotency_key, j.origin, $1, j.created_at) as idempotency_key
from (
  select j.headers, j.idempotency_key, j.origin, j.created_at
  from {schema}.job j where j.id = (select {schema}.unfinished_row_of($1))
  union all
  select h.headers, h.idempotency_key, h.origin, h.created_at
  from {schema}.job_history h where h.id = (select {schema}.row_of($1))
    -- An older program that completes a job drops its key, and a derived one would be another.
    and (h.state <> 'completed' or h.origin <> 'enqueue' or h.idempotency_key is not null)) j

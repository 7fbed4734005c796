-- The lowest id to scan for a page whose filter has no index; null if all jobs are scanned.
-- $1 below this id, $2 stored states or null for any, $3 maximum rows, and jobs in batches, per table.
-- Batches are counted apart, so that other rows need only their index entries.
-- Indexes: the primary keys of job and job_history, job_batches and job_history_batches, backwards.
with finished as materialized (
  select h.id from {schema}.job_history h
  where ($1 is null or h.id < $1) and ($2 is null
    or h.state = 'completed' and 'completed' = any($2)
    or h.state = 'discarded' and 'discarded' = any($2)
    or h.state = 'cancelled' and 'cancelled' = any($2))
  order by h.id desc offset $3 limit 1
)
select greatest(
  (select id from finished),
  (select j.id from {schema}.job j
   where ($1 is null or j.id < $1) and ($2 is null or 'pending' = any($2) or 'running' = any($2))
     -- An older backlog cannot raise the bound.
     and j.id > coalesce((select id from finished), 0)
   order by j.id desc offset $3 limit 1),
  (select j.id from {schema}.job j cross join lateral (select generate_series(1, j.batch_size)) n
   where j.batch_size is not null
     and ($1 is null or j.id < $1) and ($2 is null or 'pending' = any($2) or 'running' = any($2))
   order by j.id desc offset $3 limit 1),
  (select h.id from {schema}.job_history h cross join lateral (select generate_series(1, h.batch_size)) n
   where h.batch_size is not null and h.state = 'completed'
     and ($1 is null or h.id < $1) and ($2 is null or 'completed' = any($2))
   order by h.id desc offset $3 limit 1)) as down_to

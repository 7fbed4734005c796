-- The lowest id to scan for a page whose filter has no index; null if all jobs are scanned.
-- $1 below this id, $2 stored states or null for any, $3 maximum jobs to scan per table.
-- Indexes: the primary keys of job and job_history, backwards.
select greatest(
  (select j.id from {schema}.job j cross join lateral (select generate_series(1, coalesce(j.batch_size, 1))) n
   where ($1 is null or j.id < $1) and ($2 is null or 'pending' = any($2) or 'running' = any($2))
   order by j.id desc offset $3 limit 1),
  (select h.id from {schema}.job_history h cross join lateral (select generate_series(1, coalesce(h.batch_size, 1))) n
   where ($1 is null or h.id < $1) and ($2 is null
     or h.state = 'completed' and 'completed' = any($2)
     or h.state = 'discarded' and 'discarded' = any($2)
     or h.state = 'cancelled' and 'cancelled' = any($2))
   order by h.id desc offset $3 limit 1)) as down_to

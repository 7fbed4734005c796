-- How far down a page of jobs looks whose filter no index serves: the id below which it looks no more.
-- $1 below this id, $2 stored states, null for any; $3 most jobs to look at, of those that are unfinished
-- and of those that are not. Indexes: the primary keys of job and job_history, backwards.
-- Null: it looks at all of them.
select greatest(
  (select j.id from {schema}.job j
   where ($1 is null or j.id < $1) and ($2 is null or 'pending' = any($2) or 'running' = any($2))
   order by j.id desc offset $3 limit 1),
  (select h.id from {schema}.job_history h
   where ($1 is null or h.id < $1) and ($2 is null
     or h.state = 'completed' and 'completed' = any($2)
     or h.state = 'discarded' and 'discarded' = any($2)
     or h.state = 'cancelled' and 'cancelled' = any($2))
   order by h.id desc offset $3 limit 1)) as down_to

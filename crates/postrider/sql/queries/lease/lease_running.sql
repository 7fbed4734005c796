-- First part: the rows of running jobs, found through their leases. $1 row limit.
-- Index: job_pkey. There may be more if it has $1 + 1 rows.
with running as materialized (
  select l.session_id, j.* from {schema}.lease l cross join unnest(l.job_ids) u(id) cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from {schema}.job j
    where j.id = u.id and j.lease_token = l.token limit 1) j
  limit $1 + 1
),

-- First part: the rows of running jobs, found through their leases. $1 limit of the ids looked up, which
-- include those of a batch's other jobs. Index: job_pkey. There may be more if `leased` has $1 + 1 rows.
with leased as materialized (
  select l.session_id, l.token, unnest(l.job_ids) as id from {schema}.lease l limit $1 + 1
), running as materialized (
  select l.session_id, j.* from leased l cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from {schema}.job j
    where j.id = l.id and j.lease_token = l.token limit 1) j
),

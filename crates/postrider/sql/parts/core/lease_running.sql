-- Finds the rows of running jobs through their leases.
--
-- Takes:
--   {ids_max} = null  how many job ids to look up, including those of a batch's other jobs; null
--                     for all
--
-- Gives two CTEs:
--   leased (session_id, token, id)
--     the job ids that the leases list. If it has over `ids_max` rows, `running` is incomplete.
--   running (session_id, id, subscription_id, due_at, started_at, jobs)
--     the rows of `job` that are still leased, each with the number of its jobs
--
-- Index: job_pkey.
leased as materialized (
  select l.session_id, l.token, unnest(l.job_ids) as id
  from {schema}.lease l
  limit {ids_max} + 1
),

running as materialized (
  select l.session_id, j.*
  from leased l
  cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs
    from {schema}.job j
    where j.id = l.id and j.lease_token = l.token
    limit 1) j
)

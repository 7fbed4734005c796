-- Deletes completed jobs from `job`, along with the leases that are then empty, so that a typical
-- settle needs one statement and one synchronous commit. A stale token has no effect.
--
-- Scans read the arrays through subqueries, as in `(select ids)`. That hides their length, or each
-- settle of few jobs would be planned anew.
--
-- Takes:
--   {ids}             the jobs, a bigint[] in ascending order
--   {tokens}          the lease of each
--   {session}         the session that ran them
--   {emptied_tokens}  the leases that may now be empty
--
-- Gives the CTE `completed`, the deleted rows, and its helper `released_leases`.
--
-- Indexes: job_pkey, lease_pkey.

completed as (
  delete from {schema}.job j
  where j.id = any((select {ids})::bigint[])
    -- The job must still have the token that `tokens` gives for it. Otherwise its position is null.
    and {position_of_job(id => j.id, token => j.lease_token, ids => {ids}, tokens => {tokens})} > 0
    -- The token must be this session's, because after a restore or a failover that lost records,
    -- another session may get the same id and token.
    and j.lease_token = any(array(
      select l.token
      from {schema}.lease l
      -- `is true` keeps the planner from using lease_of_session, with its dead entries.
      where l.token = any((select {tokens})::bigint[]) and (l.session_id = {session}) is true))
  -- Names the columns that `record_completed` reads, because each further one slows every settle.
  returning j.id, j.event_seq, j.event_occurred_at, j.tenant,
    {kept_columns},
    j.lease_token, j.started_at, j.attempt, j.extra_attempts, j.last_error, j.batch,
    {schema}.count_batch(j.batch_size) as batch_size
),

-- Deletes the session's leases that have no job but those deleted here.
released_leases as (
  delete from {schema}.lease l
  where l.token = any((select {emptied_tokens})::bigint[])
    -- Means `=`, but keeps the planner from using lease_of_session.
    and l.session_id is not distinct from {session}
    -- No job of the lease may be outside this settle and still carry the lease's token.
    and not exists (
      select from (select unnest(l.job_ids) as id) h
      where {position_of_job(id => h.id, token => l.token, ids => {ids}, tokens => {tokens})}
          is null
        and l.token = (select j.lease_token from {schema}.job j where j.id = h.id))
)

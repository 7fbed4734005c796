-- Deletes completed jobs from `job`, along with the leases that are then empty, so that a typical
-- settle needs one statement and one synchronous commit. A stale token has no effect.
--
-- Arrays are read through subqueries, as in `(select ids)`. That hides their length, or each settle
-- of few jobs would be planned anew.
--
-- Takes:
--   {ids}             the jobs, a bigint[]
--   {tokens}          the lease of each
--   {session}         the session that ran them
--   {emptied_tokens}  the leases that may now be empty
--
-- Gives the CTE `gone`, the deleted rows, and its helpers `pair` and `released`.
--
-- Indexes: job_pkey, lease_pkey.

-- Each job with its token. The token must be this session's, because after a restore or a failover
-- that lost records, another session may get the same id and token. Another session's token becomes
-- 0, which matches nothing; a filter would lower the row estimate and change the join.
pair as materialized (
  select p.id,
    case
      when p.token = any(array(
        select l.token
        from {schema}.lease l
        -- `is true` keeps the planner from using lease_of_session, with its dead entries.
        where l.token = any({tokens}) and (l.session_id = {session}) is true))
        then p.token
      else 0
    end as token
  from (select unnest((select {ids})) as id, unnest((select {tokens})) as token) p
),

gone as (
  delete from {schema}.job j
  where j.id = any((select {ids})::bigint[])
    and (j.id, j.lease_token) in (select id, token from pair)
  -- Names the columns that `record_completed` reads, because each further one slows every settle.
  returning j.id, j.event_seq, j.event_occurred_at, j.tenant,
    {kept_columns},
    j.lease_token, j.started_at, j.attempt, j.extra_attempts, j.last_error, j.batch_size, j.batch
),

-- Deletes the leases that have no job but those deleted here.
released as (
  delete from {schema}.lease l
  where l.token = any({emptied_tokens})
    and not exists (
      select from unnest(l.job_ids) h(id)
      cross join lateral (select j.lease_token from {schema}.job j where j.id = h.id limit 1) j
      where (h.id, l.token) not in (select id, token from pair)
        and j.lease_token = l.token)
)

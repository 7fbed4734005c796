-- Settles completed jobs, first part: deletes them from `job`, along with leases that are now
-- empty, so that a typical batch needs one statement and one synchronous commit.
-- $1 job ids, $2 tokens, $3 session, $4 clock shift in microseconds, $5 tokens of leases that may
-- now be empty.
-- Indexes: job_pkey, lease_pkey. A stale token has no effect.
-- `(select $1)` hides the length of the array, or each small batch would be planned anew.
with pair as materialized (
  -- Another session's token becomes 0, which matches nothing; see settle_pending. A filter would lower
  -- the row estimate and change the join. `is true` avoids lease_of_session and its dead entries.
  select p.id, case when p.token = any(array(
      select l.token from {schema}.lease l where l.token = any($2) and (l.session_id = $3) is true))
    then p.token else 0 end as token
  from (select unnest((select $1)) as id, unnest((select $2)) as token) p
), gone as (
  delete from {schema}.job j
  where j.id = any((select $1)::bigint[]) and (j.id, j.lease_token) in (select id, token from pair)
  returning j.id, j.event_seq, j.event_occurred_at, j.lease_token, j.started_at, j.created_at,
    j.subscription_id, j.attempt, j.extra_attempts, j.origin, j.priority, j.tenant, j.last_error,
    j.arguments, j.headers, j.idempotency_key, j.key, j.tick_at, j.batch_size, j.batch
), released as (
  delete from {schema}.lease l
  where l.token = any($5) and not exists (
    select from unnest(l.job_ids) h(id)
    cross join lateral (select j.lease_token from {schema}.job j where j.id = h.id limit 1) j
    where (h.id, l.token) not in (select id, token from pair) and j.lease_token = l.token)
),

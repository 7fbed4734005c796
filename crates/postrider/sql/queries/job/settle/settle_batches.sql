-- Completes whole batches, at a cost that does not grow with their jobs, and deletes the leases that
-- held nothing else. A batch of the same size has the same jobs, because it can only shrink.
-- $1 ids of their rows, $2 tokens, $3 sizes, $4 session, $5 clock shift in microseconds.
-- Indexes: job_pkey, lease_pkey. One row for each, with whether its lease was deleted. A missing one
-- was split or is stale.
with gone as (
  delete from {schema}.job j
  -- In the order in which a split locks them.
  where j.id = any(array(
      select o.id from (select unnest((select $1)) as id order by 1) w cross join lateral (
        select o.id from {schema}.job o where o.id = w.id and o.lease_token = any($2) for update) o))
    and (select {schema}.keep_batches_whole(true)) is not null
    and ((j.id, j.lease_token, j.batch_size) in (select unnest((select $1)), unnest((select $2)), unnest((select $3)))) is true
    -- See settle_pending for the reason.
    and (select l.session_id from {schema}.lease l where l.token = j.lease_token) = $4
  returning j.*
), kept as (
  insert into {schema}.job_history (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
    subscription_id, attempt, extra_attempts, state, origin, priority, tenant, batch_size, batch)
  select g.id, g.event_seq, g.event_occurred_at, now() + $5 * interval '1 microsecond', g.started_at, g.created_at, $4,
    g.subscription_id, g.attempt, g.extra_attempts, 'completed', g.origin, g.priority, g.tenant,
    {schema}.count_batch(g.batch_size), g.batch
  from gone g
), released as (
  delete from {schema}.lease l
  where l.token = any((select $2)::bigint[])
    and cardinality(l.job_ids) = (select sum(g.batch_size) from gone g where g.lease_token = l.token)
  returning l.token
)
select id, lease_token in (select token from released) as is_released from gone

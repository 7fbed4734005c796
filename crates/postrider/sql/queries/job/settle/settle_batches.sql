-- Completes whole batches, at a cost that does not grow with their jobs, and deletes the leases
-- that had no other job. A batch of the same size has the same jobs, because it can only shrink.
--
-- Parameters:
--   :ids      bigint[]    the rows of the batches
--   :tokens   bigint[]    the lease of each
--   :sizes    smallint[]  the number of jobs that each is expected to have
--   :session  uuid        the session that ran them
--
-- Indexes: job_pkey, lease_pkey. One row for each batch, with whether its lease was deleted. A
-- missing batch was split, or its token is stale.
with
-- Deletes the batches that are unchanged and still leased.
gone as (
  delete from {schema}.job j
  -- Locks the rows in id order, as a split does, to avoid deadlocks.
  where j.id = any(array(
      select o.id
      from (select unnest((select :ids)) as id order by 1) w
      cross join lateral (
        select o.id
        from {schema}.job o
        where o.id = w.id and o.lease_token = any(:tokens)
        for update) o))
    and (select {schema}.keep_batches_whole(true)) is not null
    and ((j.id, j.lease_token, j.batch_size) in (
      select unnest((select :ids)), unnest((select :tokens)), unnest((select :sizes)))) is true
    -- Checks that the lease is this session's, because after a restore or a failover that lost
    -- records, another session may get the same id and token.
    and (select l.session_id from {schema}.lease l where l.token = j.lease_token) = :session
  returning j.*, {schema}.count_batch(j.batch_size)
),

-- Writes each batch to the history as one row.
kept as (
  {record_completed(jobs => gone, session => :session)}
),

-- Deletes the leases whose jobs were all in these batches.
released as (
  delete from {schema}.lease l
  where l.token = any((select :tokens)::bigint[])
    and cardinality(l.job_ids)
      = (select sum(g.batch_size) from gone g where g.lease_token = l.token)
  returning l.token
)

select id, lease_token in (select token from released) as is_released
from gone

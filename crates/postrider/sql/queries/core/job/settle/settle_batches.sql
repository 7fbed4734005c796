-- Completes whole batches, at a cost that does not grow with their jobs, and deletes the leases
-- that had no other job. The caller gives each batch's size instead of its jobs. That is enough,
-- because a batch can only shrink, so one with the expected size has the expected jobs.
--
-- Parameters:
--   :ids      bigint[]    the rows of the batches, which may also be single jobs
--   :tokens   bigint[]    the lease of each
--   :sizes    smallint[]  the number of jobs that each is expected to have
--   :session  uuid        the session that ran them
--
-- Indexes: job_pkey, lease_pkey. One row for each batch, with whether its lease was deleted.
--
-- No row at all, and no change, if any batch is locked, was split or has a stale token. That batch
-- may have earlier jobs of a key than the others. If only the others were completed, a crash would
-- repeat the earlier jobs after the later ones.
-- Frequent: keeps its plan behind a pooler.
with
-- Locks the batches that are unchanged and still leased. It waits for none, because it may be part
-- of a fan-out.
whole as materialized (
  select j.id
  from (
    -- The subqueries hide the length of the arrays, or each short array would be planned anew.
    select unnest((select :ids)) as id,
      unnest((select :tokens)) as token,
      unnest((select :sizes)) as size) w
  cross join lateral (
    select j.id
    from {schema}.job j
    where j.id = w.id and j.lease_token = w.token and coalesce(j.batch_size, 1) = w.size
    for update skip locked) j
  -- Checks that the lease is this session's, because after a restore or a failover that lost
  -- records, another session may get the same id and token.
  where (select l.session_id from {schema}.lease l where l.token = w.token) = :session
),

-- Deletes the batches, if all of them are whole. `keep_batches_whole` is called for its effect:
-- without it, deleting a row would end only its first job.
deleted as (
  delete from {schema}.job j
  where j.id = any(array(select id from whole))
    and (select count(*) from whole) = cardinality(:ids)
    and (select {schema}.keep_batches_whole(true)) is not null
  returning j.*, {schema}.count_batch(j.batch_size)
),

-- Writes each batch to the history as one row.
in_history as (
  {record_completed(jobs => deleted, session => :session)}
),

-- Deletes the leases whose jobs were all in these batches.
released as (
  delete from {schema}.lease l
  where l.token = any((select :tokens)::bigint[])
    and cardinality(l.job_ids)
      = (select sum(coalesce(g.batch_size, 1)) from deleted g where g.lease_token = l.token)
  returning l.token
)

select id, lease_token in (select token from released) as is_released
from deleted

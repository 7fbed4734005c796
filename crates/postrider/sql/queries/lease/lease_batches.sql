-- Reads the rows of a batched subscription's lease, each with the lists of its jobs. `lease_events`
-- reads their events.
--
-- Parameters:
--   :token      bigint   the lease
--   :with_keys  boolean  whether to read the hashes of the jobs' keys
--
-- Indexes: lease_pkey, job_pkey. A missing job was rescued.
-- Frequent: keeps its plan behind a pooler.
select j.id, j.subscription_id, j.attempt, j.extra_attempts, j.attempts_before, j.lease_token,
  j.origin::text as origin, j.priority, j.due_at, j.started_at, j.lane_id, j.crashes,
  j.last_error is not null as has_failed,
  {job_versions(job => j)} as versions,
  {schema}.job_idempotency_key(j.idempotency_key, j.origin, j.id, j.created_at) as idempotency_key,
  coalesce((j.batch).ids, array[j.id]) as ids,
  coalesce((j.batch).seqs, array[j.event_seq]) as seqs,
  coalesce((j.batch).times, array[j.event_occurred_at]) as times,
  case when :with_keys then {key_hashes(row => j)} end as key_hashes
from {schema}.job j
where j.id = any((select l.job_ids from {schema}.lease l where l.token = :token)::bigint[])
  and j.lease_token = :token
order by j.id

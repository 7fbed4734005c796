-- Reads the rows of a batched subscription's lease, each with the lists of its jobs. `lease_events`
-- reads their events.
--
-- Parameters:
--   :token      bigint   the lease
--   :with_keys  boolean  whether to read the lanes of the jobs' keys
--
-- Indexes: lease_pkey, job_pkey. No row for a job that has been rescued meanwhile.
-- Frequent: keeps its plan behind a pooler.
select {lease_batch_columns(row => j, with_keys => :with_keys)}
from {schema}.job j
where j.id = any((select l.job_ids from {schema}.lease l where l.token = :token)::bigint[])
  and j.lease_token = :token
order by j.id

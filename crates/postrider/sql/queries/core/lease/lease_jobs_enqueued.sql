-- Reads a lease of enqueued jobs like `lease_jobs`, without opening the partitions of `event`. The
-- columns of the event and of the policy are null.
--
-- Parameters:
--   :token  bigint  the lease
--
-- Indexes: lease_pkey, job_pkey. No row for a job that has been rescued meanwhile.
-- Frequent: keeps its plan behind a pooler.
select {lease_job_columns(job => j, event => e, subscription => s)}
from {schema}.job j
-- Rows of nulls stand in for the event and the subscription.
cross join (select (null::{schema}.event).*) e
cross join (select (null::{schema}.subscription).*) s
where j.id = any((select l.job_ids from {schema}.lease l where l.token = :token)::bigint[])
  and j.lease_token = :token

-- Continues `lease_jobs` after a claim of enqueued jobs, without opening the partitions of `event`.
-- The columns of the event and of the policy are null.
from {schema}.job j
cross join (select (null::{schema}.event).*) e
cross join (select (null::{schema}.subscription).*) s
where j.id = any((select l.job_ids from {schema}.lease l where l.token = $1)::bigint[]) and j.lease_token = $1

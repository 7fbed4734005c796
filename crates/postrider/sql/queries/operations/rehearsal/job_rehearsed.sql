-- Reads an unfinished job with steps for a rehearsal, as a claim would, with its whole payload. A
-- *rehearsal* tries new code on the unfinished jobs before it is deployed.
--
-- Parameters:
--   :id  bigint
--
-- Indexes: job_pkey, event_is_one of the day's partition. No row: the job has ended.
select {lease_job_columns(job => j, event => e, subscription => s, with_large => true)}
from {schema}.job j
left join {schema}.event_at(j.event_seq, j.event_occurred_at) e on true
cross join lateral (select * from {schema}.subscription s where s.id = j.subscription_id limit 1) s
where j.id = :id

-- Reads a lease's jobs with their small payloads, in the usual case. The columns of an event older
-- than a week are null; `lease_jobs_any_age` finds it.
--
-- Parameters:
--   :token          bigint   the lease
--   :with_policies  boolean  whether to read each job's policy, which a claim has already returned
--
-- Indexes: lease_pkey, job_pkey, event_is_one of the day's partition. No row for a job that has
-- been rescued meanwhile.
-- Frequent: keeps its plan behind a pooler.
select {lease_job_columns(job => j, event => e, subscription => s)}
from {schema}.job j
left join lateral (
  select *
  from {schema}.recent_event(j.event_seq, j.event_occurred_at)
  limit 1) e on true
left join lateral (
  select *
  from {schema}.subscription s
  where s.id = j.subscription_id and :with_policies
  limit 1) s on true
where j.id = any((select l.job_ids from {schema}.lease l where l.token = :token)::bigint[])
  and j.lease_token = :token

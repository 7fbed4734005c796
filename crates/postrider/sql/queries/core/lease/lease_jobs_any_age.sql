-- Reads a lease's jobs like `lease_jobs`, but finds events of any age, with one lookup for each of
-- their days.
--
-- Parameters:
--   :token          bigint   the lease
--   :with_policies  boolean  whether to read each job's policy, which a claim has already returned
--
-- Indexes: lease_pkey, job_pkey, event_is_one of each day's partition. No row for a job that has
-- been rescued meanwhile.
select {lease_job_columns(job => j, event => e, subscription => s)}
from (
  -- The lease's jobs, with one row for each day on which their events occurred.
  select array_agg(j) as jobs,
    array_agg(j.event_seq) as seqs,
    min(j.event_occurred_at) as first,
    max(j.event_occurred_at) as last
  from {schema}.job j
  where j.id = any((select l.job_ids from {schema}.lease l where l.token = :token)::bigint[])
    and j.lease_token = :token
    -- This condition is always true, because a partitioned table has no rows of its own. It locks
    -- `event`, which `events_of_day` requires.
    and not exists (select from only {schema}.event)
  group by date_trunc('day', j.event_occurred_at, 'UTC')) d
-- Uses a full join because that is never a nested loop, which would be quadratic here.
cross join (unnest(d.jobs) j full join {schema}.events_of_day(d.seqs, d.first, d.last) e
  on e.seq = j.event_seq)
left join lateral (
  select *
  from {schema}.subscription s
  where s.id = j.subscription_id and :with_policies
  limit 1) s on true

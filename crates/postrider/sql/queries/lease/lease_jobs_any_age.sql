-- Continues `lease_jobs` for events of any age, with one lookup for each of their days.
from (
  select array_agg(j) as jobs, array_agg(j.event_seq) as seqs,
    min(j.event_occurred_at) as first, max(j.event_occurred_at) as last
  from {schema}.job j
  where j.id = any((select l.job_ids from {schema}.lease l where l.token = $1)::bigint[]) and j.lease_token = $1
    -- Always true; takes the lock that `events_of_day` requires.
    and not exists (select from only {schema}.event)
  group by date_trunc('day', j.event_occurred_at, 'UTC')) d
-- A full join is never a nested loop, which would be quadratic here.
cross join (unnest(d.jobs) j full join {schema}.events_of_day(d.seqs, d.first, d.last) e
  on e.seq = j.event_seq)
left join lateral (
  select * from {schema}.subscription s
  where s.id = j.subscription_id and $2 limit 1) s on true

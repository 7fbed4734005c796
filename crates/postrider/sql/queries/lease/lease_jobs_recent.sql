-- Continues `lease_jobs` for the usual case. The columns of an event older than a week are null.
from {schema}.job j
left join lateral (
  select * from {schema}.recent_event(j.event_seq, j.event_occurred_at) limit 1) e on true
left join lateral (
  select * from {schema}.subscription s
  where s.id = j.subscription_id and $2 limit 1) s on true
where j.id = any((select l.job_ids from {schema}.lease l where l.token = $1)::bigint[]) and j.lease_token = $1

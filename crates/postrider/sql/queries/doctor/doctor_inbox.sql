-- The inbox's retention and the age of the oldest undelivered event, estimated from the first jobs
-- and fan-out failures. $1 rows to scan of each, $2 clock shift in microseconds.
-- Indexes: job_pkey and fanout_failure_pkey from their start. Always one row.
select (extract(epoch from s.inbox_retention) * 1000)::bigint as remembered_ms,
  (extract(epoch from clock_timestamp() + $2 * interval '1 microsecond' - oldest.at) * 1000)::bigint
    as oldest_age_ms
from {schema}.setting s
cross join (
  select min(waiting.at) as at from (
    (select j.event_occurred_at as at from {schema}.job j order by j.id limit $1)
    union all
    (select f.occurred_at from {schema}.fanout_failure f order by f.seq limit $1)) waiting) oldest

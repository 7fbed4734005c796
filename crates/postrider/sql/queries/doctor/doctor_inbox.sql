-- How old the oldest event is that is still to be delivered, and how long the inbox remembers events. The
-- first jobs tell, and events whose fan-out fails. $1 rows looked at of each, $2 clock shift in microseconds.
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

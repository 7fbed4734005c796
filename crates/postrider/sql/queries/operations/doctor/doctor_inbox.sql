-- Reads the inbox's retention, and estimates the age of the oldest undelivered event from the first
-- jobs and fan-out failures.
--
-- Parameters:
--   :scan_max  bigint  how many jobs to scan, and how many failures
--
-- Indexes: job_pkey and fanout_failure_pkey from their start.
--
-- Always one row. `remembered_ms` is the retention. `oldest_age_ms` is null if the scans found no
-- event. `is_partial` says that they read at least `:scan_max` rows together, so that an older
-- event may have been missed.
select (extract(epoch from s.inbox_retention) * 1000)::bigint as remembered_ms,
  (
    extract(epoch from clock_timestamp() + :clock_shift * interval '1 microsecond' - oldest.at)
      * 1000
  )::bigint as oldest_age_ms,
  oldest.rows_read >= :scan_max as is_partial
from {schema}.setting s
cross join (
  select min(waiting.at) as at, count(*) as rows_read
  from (
    (select j.event_occurred_at as at from {schema}.job j order by j.id limit :scan_max)
    union all
    (select f.occurred_at from {schema}.fanout_failure f order by f.seq limit :scan_max)
  ) waiting
) oldest

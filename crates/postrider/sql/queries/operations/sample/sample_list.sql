-- Lists the last sample in each interval of `:step_us` microseconds, oldest first, for the charts.
-- `sample_take` describes the columns.
--
-- Parameters:
--   :since    timestamptz
--   :step_us  bigint
--
-- Index: sample_pkey, a range.
select distinct on (date_bin(:step_us * interval '1 microsecond', s.at, 'epoch')) s.at,
  s.recorded, s.enqueued, s.completed, s.failed, s.owed, s.owed_age_ms, s.unfinished, s.batched,
  s.failures
from {schema}.sample s
where s.at >= :since
order by date_bin(:step_us * interval '1 microsecond', s.at, 'epoch'), s.at desc

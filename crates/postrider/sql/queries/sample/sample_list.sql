-- The last sample of each step, in order. $1 since, $2 step in microseconds. Index: sample_pkey, a range.
select distinct on (date_bin($2 * interval '1 microsecond', s.at, 'epoch'))
  s.at, s.recorded, s.enqueued, s.completed, s.failed, s.owed, s.owed_age_ms, s.unfinished, s.batched
from {schema}.sample s
where s.at >= $1
order by date_bin($2 * interval '1 microsecond', s.at, 'epoch'), s.at desc

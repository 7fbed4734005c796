-- Lists a subscription's figures for the last `:steps` intervals of time, oldest first, up to the
-- current one. `seconds` is the part of an interval that its counts cover. `mean_ms` and
-- `longest_ms` are durations of attempts, and `lag_ms` is the highest measured age of a due job.
--
-- An unknown figure is null. The counts are unknown if a sample `is_partial`, which means that an
-- older release, which counts nothing, also ran the subscription's jobs.
--
-- Parameters:
--   :name      text    of the subscription
--   :steps     bigint  the number of intervals
--   :step_us   bigint  the length of each
--   :delay_us  bigint  how late counts arrive on average
--
-- Index: subscription_sample_pkey, two ranges. No row: not found.
with asked as materialized (
  select s.id, s.created_at, t.now, t.step,
    date_bin(t.step, t.now, 'epoch') - (:steps - 1) * t.step as since
  from {schema}.subscription s, (select {now}, :step_us * interval '1 microsecond') t(now, step)
  where s.name = :name and s.deleted_at is null
),

-- The sums of each interval. A row of subscription 0 marks a time at which lags were measured.
summed as materialized (
  select date_bin(a.step, s.at, 'epoch') as at,
    bool_or(s.subscription_id = 0) as has_lag,
    bool_or(s.is_partial) as is_partial,
    sum(s.completed) as completed, sum(s.failed) as failed, sum(s.discarded) as discarded,
    nullif(sum(s.timed), 0) as timed, sum(s.total_us) as total_us, max(s.longest_us) as longest_us,
    max(s.lag_ms) as lag_ms
  from asked a,
    lateral (
      select *
      from {schema}.subscription_sample s
      where s.subscription_id = any(array[0, a.id]) and s.at >= a.since offset 0) s
  -- Ignores the marks of the intervals that ended before the subscription was created.
  where s.subscription_id <> 0 or date_bin(a.step, s.at, 'epoch') + a.step > a.created_at
  group by 1
)

select slot.at,
  greatest(
    0,
    extract(
      epoch from least(slot.at + a.step, a.now - :delay_us * interval '1 microsecond')
      - greatest(slot.at, a.created_at)))::float8 as seconds,
  case when not s.is_partial then s.completed::bigint end as completed,
  case when not s.is_partial then s.failed::bigint end as failed,
  case when not s.is_partial then s.discarded::bigint end as discarded,
  round(s.total_us / s.timed)::float8 / 1000 as mean_ms,
  case when s.timed > 0 then s.longest_us::float8 / 1000 end as longest_ms,
  case when s.has_lag then s.lag_ms end as lag_ms
from asked a
cross join generate_series(a.since, a.now, a.step) slot(at)
left join summed s on s.at = slot.at
order by slot.at

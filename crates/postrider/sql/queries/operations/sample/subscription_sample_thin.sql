-- Merges samples of one minute into samples of 15 minutes after an hour, and into samples of 90
-- minutes after a day, which leaves a subscription about 270 rows. One process does this at a time,
-- because two concurrent merges could deadlock.
--
-- Parameters:
--   :rows_max  bigint  the most rows of each length
--
-- Indexes: subscription_sample_age, subscription_sample_pkey. One row.
with bound as materialized (
  -- The times before which samples are merged. No row while another process merges.
  select date_bin('15 minutes', t.now - interval '1 hour', 'epoch') as hour,
    date_bin('90 minutes', t.now - interval '24 hours', 'epoch') as day
  from (select {now}) t(now)
  where pg_try_advisory_xact_lock(hashtextextended({schema_literal} || '.subscription_sample', 11))
),

-- Deletes the samples to merge. `merged` is the length in minutes of the sample that replaces each.
gone as (
  delete from {schema}.subscription_sample s
  where s.ctid = any(array(
    select o.ctid
    from bound b,
      lateral (values (1, b.hour), (15, b.day)) l(minutes, before),
      lateral (
        select o.ctid
        from {schema}.subscription_sample o
        where o.minutes = l.minutes and o.at < l.before
        order by o.at limit :rows_max for update skip locked) o))
  returning s.*, case when s.at < (select b.day from bound b) then 90 else 15 end as merged
),

kept as (
  insert into {schema}.subscription_sample as s (
    subscription_id, at, minutes, is_partial, completed, failed, discarded, timed, total_us,
    longest_us, lag_ms)
  select g.subscription_id, date_bin(g.merged * interval '1 minute', g.at, 'epoch'), g.merged,
    bool_or(g.is_partial), sum(g.completed), sum(g.failed), sum(g.discarded), sum(g.timed),
    sum(g.total_us), max(g.longest_us), max(g.lag_ms)
  from gone g
  group by 1, 2, 3
  on conflict (subscription_id, at, minutes) do update
  set completed = s.completed + excluded.completed,
    failed = s.failed + excluded.failed,
    discarded = s.discarded + excluded.discarded,
    timed = s.timed + excluded.timed,
    total_us = s.total_us + excluded.total_us,
    longest_us = greatest(s.longest_us, excluded.longest_us),
    lag_ms = greatest(s.lag_ms, excluded.lag_ms),
    is_partial = s.is_partial or excluded.is_partial
)

select count(*) as looked_at from gone

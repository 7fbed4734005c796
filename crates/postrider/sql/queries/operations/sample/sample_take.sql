-- Stores the current ten-second *sample*, a row of figures for the charts. `owed` and `unfinished`
-- count the events and jobs that there are now. The other counts are running totals, so that the
-- difference between two samples gives a rate:
--
--   recorded, enqueued  the last seq of an event, and the last id of a job
--   completed           the rows of completed jobs, where a batch is one row
--   batched             the further jobs of those batches
--   failed              the logged attempts, including those that merely snoozed
--   failures            the attempts that really failed
--
-- The totals come from sequences and the server's statistics, so few rows are read: the unfinished
-- batches, and the table `job` while it is at most 8 MiB.
--
-- Parameters:
--   :owed         bigint  the number of owed events
--   :owed_age_ms  bigint  the age of the oldest
--   :count_max    bigint  from this count on, `:owed` is only a lower bound
--
-- One row. `has_alerts` says that an alert may have to be cleared, sent or deleted, and
-- `lacks_lags` that `subscription_sample_take` has not run in this minute. No row: another process
-- stored the sample.
with moment as materialized (
  select date_bin(
    '10 seconds', clock_timestamp() + :clock_shift * interval '1 microsecond', 'epoch') as at
),

-- The rows that were ever inserted into the partitions of these two tables.
written as materialized (
  select p.parent, sum(pg_stat_get_tuples_inserted(i.inhrelid)) as written
  from (values ('job_completed'), ('job_attempt')) p(parent)
  join pg_inherits i on i.inhparent = to_regclass({schema_literal} || '.' || p.parent)
  group by p.parent
)

insert into {schema}.sample (
  at, recorded, enqueued, completed, failed, owed, owed_age_ms, unfinished, batched, failures)
select m.at,
  -- recorded, enqueued, completed and failed
  (select last_value from {schema}.event_seq),
  (select last_value from {schema}.job_id_seq),
  coalesce((select w.written from written w where w.parent = 'job_completed'), 0),
  coalesce((select w.written from written w where w.parent = 'job_attempt'), 0),
  -- owed, which is estimated if its count was cut short
  case
    when :owed < :count_max then :owed
    else greatest(:owed, pg_stat_get_live_tuples(to_regclass({schema_literal} || '.owed')))
  end,
  :owed_age_ms,
  -- unfinished: the rows of `job`, and the further jobs in those that are batches
  case
    when pg_relation_size(to_regclass({schema_literal} || '.job')) <= 8 << 20
      then (select count(*) from {schema}.job)
    else pg_stat_get_live_tuples(to_regclass({schema_literal} || '.job'))
  end + (
    select coalesce(sum(b.further_jobs), 0)
    from {newest_batches(batches_max => 100000)} b),
  -- batched and failures. An unused sequence has the `last_value` 1, but counts as 0.
  (select last_value - (not is_called)::integer from {schema}.batched_count),
  (select last_value - (not is_called)::integer from {schema}.failure_count)
from moment m
where not exists (select from {schema}.sample s where s.at = m.at)
on conflict do nothing
returning
  exists (
    select from {schema}.alert a
    where a.cleared_at is null or a.told = 'raised' or a.cleared_at < {now} - interval '30 days'
  ) as has_alerts,
  -- A row of subscription 0 marks a minute in which lags were measured.
  not exists (
    select from {schema}.subscription_sample s
    where s.subscription_id = 0 and s.at = date_bin('1 minute', {now}, 'epoch')
  ) as lacks_lags

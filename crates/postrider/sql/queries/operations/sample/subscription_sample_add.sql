-- Adds a process's counts to the minutes in which their attempts ended. The arrays are parallel.
-- Rows are locked in key order.
--
-- Parameters:
--   :subscription_ids  integer[]
--   :from_now_us       bigint[]   when the attempts ended, from `now()`, with the clock shift
--   :completed         bigint[]
--   :failed            bigint[]
--   :discarded         bigint[]
--   :timed             bigint[]   the attempts whose duration was measured
--   :total_us          bigint[]   the sum of those durations
--   :longest_us        bigint[]
--
-- Index: subscription_sample_pkey. No result.
insert into {schema}.subscription_sample as s (
  subscription_id, at, completed, failed, discarded, timed, total_us, longest_us)
select c.id,
  date_bin('1 minute', now() + c.from_now * interval '1 microsecond', 'epoch'),
  sum(c.completed), sum(c.failed), sum(c.discarded), sum(c.timed), sum(c.total_us),
  max(c.longest_us)
from unnest(
  :subscription_ids, :from_now_us, :completed, :failed, :discarded, :timed, :total_us, :longest_us)
  c(id, from_now, completed, failed, discarded, timed, total_us, longest_us)
group by 1, 2
order by 1, 2
on conflict (subscription_id, at, minutes) do update
set completed = s.completed + excluded.completed,
  failed = s.failed + excluded.failed,
  discarded = s.discarded + excluded.discarded,
  timed = s.timed + excluded.timed,
  total_us = s.total_us + excluded.total_us,
  longest_us = greatest(s.longest_us, excluded.longest_us)

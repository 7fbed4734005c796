-- Ticks of the periodic job that were doubled or follow a gap.
select format('the tick of %s came %s after the previous one instead of 2 s', tick_at::time(0), gap)
from (
  select tick_at, tick_at - lag(tick_at) over (order by tick_at) as gap
  from (
    select tick_at, subscription_id from postrider.job
    union all
    select tick_at, subscription_id from postrider.job_history) j
  where tick_at is not null
    and subscription_id in (select id from postrider.subscription where name = 'ticks')) t
where gap <> interval '2 seconds'

-- One row: the number of compared times and ticks, and the first problem with the number of all.
with jobs as (
  select key, arguments, headers, tick_at, subscription_id from postrider.job
  union all
  select key, arguments, headers, tick_at, subscription_id from postrider.job_history where state <> 'cancelled'
), times as (
  select (arguments ->> 'id')::uuid as id, date_trunc('second', (headers ->> 'postrider-timer')::timestamptz) as at, count(*) as jobs
  from jobs where headers ? 'postrider-timer' group by 1, 2
), compared as (
  select case when t.jobs is distinct from 1 then format('the time %s of row %s has had %s runs', at, id, coalesce(t.jobs, 0)) end as problem
  from times t
  full join (select id, date_trunc('second', at) as at from torture.appointment where at is not null) r using (id, at)
  union all
  select case when count(*) <> count(distinct tick_at) or max(tick_at) - min(tick_at) <> (count(*) - 1) * interval '1 minute'
    then format('%s has had %s runs for the minutes from %s to %s', key, count(*), min(tick_at), max(tick_at)) end
  from jobs where key like 'schedule:%' group by key)
select count(*), min(problem) || format(' (wrong times: %s)', count(problem)) from compared

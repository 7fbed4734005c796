-- A subscription with overdue jobs runs some of them, unless they are paused, held or throttled.
select null::bigint, w.id, case when w.since < {deadline}
    and w.subscription_id not in (select distinct subscription_id from {schema}.job where state = 'running')
    and w.subscription_id not in (
      select distinct subscription_id from {schema}.job_history where finished_at > {deadline})
  then format('%s runs none of its due jobs (%s, waiting for up to %s); check that it has a worker with free slots',
    s.name, w.jobs, date_trunc('second', now() - w.since)) end
from (
  select j.subscription_id, min(j.id) as id, sum(coalesce({batch_size}, 1)) as jobs,
    min(greatest(j.due_at, j.created_at, l.turn_at)) as since
  from {schema}.job j left join {schema}.lane l on l.id = j.lane_id
  where j.state = 'pending' and greatest(j.due_at, l.turn_at, l.held_until) <= now()
  group by j.subscription_id) w
join {schema}.subscription s on s.id = w.subscription_id
left join {schema}.queue q on q.name = s.queue collate "C"
where s.paused_at is null and q.paused_at is null and s.deleted_at is null

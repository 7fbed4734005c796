-- The number of jobs in each displayed state. Where no index separates two states or finds a
-- subscription's jobs, at most $5 rows are read, and `is_cut` says that there are more.
-- $1 clock shift in microseconds, $2 subscription and $3 queue or null for any, $4 count limit.
-- Indexes: job_next, job_pkey, job_discarded_of_subscription, the primary key of job_history.
-- One row per state.
with interest as materialized (
  select s.id from {schema}.subscription s
  where ($2 is null or s.name = $2) and ($3 is null or s.queue = $3)
), later as materialized (
  select j.was_tried from interest s cross join generate_series(1, 4) p(priority) cross join lateral (
    select (j.attempt > 0 or j.last_error is not null)
      and (select true from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between now() + $1 * interval '1 microsecond' and j.due_at + interval '1 second' limit 1) is null as was_tried
    from {schema}.job j
    where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
      and j.due_at > now() + $1 * interval '1 microsecond'
    order by j.due_at, j.id limit $5) j
  limit $5
)
select 'pending' as state, least(count(*) + coalesce(sum(j.batch_size - 1), 0), $4 + 1) as jobs, false as is_cut from (
  select j.batch_size from interest s cross join generate_series(1, 4) p(priority) cross join lateral (
    select j.batch_size from {schema}.job j
    where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
      and j.due_at <= now() + $1 * interval '1 microsecond'
    order by j.due_at desc, j.id desc limit $4 + 1) j
  limit $4 + 1) j
union all
select 'scheduled', count(*) filter (where not was_tried), count(*) = $5 from later
union all
select 'retryable', count(*) filter (where was_tried), count(*) = $5 from later
union all
select 'running', coalesce(sum(j.jobs) filter (where j.subscription_id in (select id from interest)), 0), count(*) = $5 from (
  select j.* from {schema}.lease l cross join unnest(l.job_ids) u(id) cross join lateral (
    select j.subscription_id, coalesce(j.batch_size, 1) as jobs from {schema}.job j
    where j.id = u.id and j.lease_token = l.token limit 1) j
  limit $5) j
union all
select 'completed', coalesce(sum(h.jobs) filter (where h.subscription_id in (select id from interest)), 0), count(*) = $5 from (
  select h.subscription_id, coalesce(h.batch_size, 1) as jobs from {schema}.job_history h
  where h.state = 'completed' order by h.id desc limit $5) h
union all
select 'discarded', count(*), false from (
  select from interest s cross join lateral (
    select from {schema}.job_discarded h
    -- A range, so that only job_discarded_of_subscription has this order.
    where h.subscription_id between s.id and s.id and h.state = 'discarded'
    order by h.subscription_id, h.id limit $4 + 1) h
  limit $4 + 1) h
union all
select 'cancelled', count(*) filter (where h.state = 'cancelled' and h.subscription_id in (select id from interest)),
  count(*) = $5
from (select h.state, h.subscription_id from {schema}.job_discarded h order by h.id desc limit $5) h

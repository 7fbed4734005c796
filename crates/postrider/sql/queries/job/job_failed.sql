-- First half: some failed jobs of one subscription. Unlike in job_list, those of others cannot crowd them out.
-- $1 clock shift in microseconds, $2 subscription, $3 discarded or else retryable, $4 maximum rows.
-- Indexes: job_discarded_of_subscription, newest first; job_next, next due first.
with asked as materialized (
  select s.id, now() + $1 * interval '1 microsecond' as now from {schema}.subscription s
  where s.name = $2 and s.deleted_at is null
), page as (
  select h.* from asked a cross join lateral (
    select h.id, h.subscription_id, h.state, h.last_error from {schema}.job_discarded h
    -- A range, so that only job_discarded_of_subscription has this order.
    where h.subscription_id between a.id and a.id and h.state = 'discarded'
    order by h.subscription_id desc, h.id desc limit (select $4)) h
  where $3
  union all
  select j.* from asked a cross join generate_series(1, 4) p(priority) cross join lateral (
    -- A job that a step has suspended is not retryable.
    select j.id, j.subscription_id, j.state, case when (
      select true from {schema}.job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between a.now and j.due_at + interval '1 second' limit 1) is null then j.last_error end
    from {schema}.job j
    where j.subscription_id = a.id and j.priority = p.priority and j.state = 'pending' and j.due_at > a.now
    order by j.due_at, j.id limit (select $4)) j
  where not $3
  limit $4
)

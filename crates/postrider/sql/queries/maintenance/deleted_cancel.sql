-- Cancels jobs of deleted subscriptions: waiting ones at once, running ones are asked to stop.
-- $1 maximum jobs, $2 clock shift in microseconds. Index: job_next, one range per deleted subscription.
with locked as materialized (
  select j.id, j.state, j.batch_size from {schema}.subscription s
  join lateral (
    select id, state, cancel_requested_at, batch_size from {schema}.job j
    where j.subscription_id = s.id
      and (j.state = 'pending' or j.cancel_requested_at is null)
    order by j.priority, j.due_at, j.id
    limit $1 for no key update skip locked) j on true
  where s.deleted_at is not null
  limit $1
), doomed as materialized (
  select * from locked where batch_size is null
  union all
  (select * from locked where batch_size is not null limit 100)
), gone as (
  delete from {schema}.job j where j.id = any(array(select id from doomed where state = 'pending'))
    and j.state = 'pending'
  returning j.*
), asked as (
  update {schema}.job j set cancel_requested_at = now()
  where j.id = any(array(select id from doomed where state = 'running')) and j.state = 'running'
), kept as (
  insert into {schema}.job_history
    (id, event_seq, event_occurred_at, finished_at, started_at, created_at, subscription_id,
     attempt, extra_attempts, attempts_before, state, origin, priority, tenant, last_error,
     arguments, key, tick_at)
  select g.id, g.event_seq, g.event_occurred_at, now() + $2 * interval '1 microsecond', null,
    g.created_at, g.subscription_id, g.attempt, g.extra_attempts, g.attempts_before, 'cancelled', g.origin,
    g.priority, g.tenant, coalesce(g.last_error, 'the subscription was deleted'), g.arguments, g.key,
    g.tick_at
  from gone g
)
-- A batch is only split, so another round must follow.
select (select count(*) from gone) as cancelled,
  (select case when count(batch_size) > 0 then $1 else count(*) end from doomed) as looked_at

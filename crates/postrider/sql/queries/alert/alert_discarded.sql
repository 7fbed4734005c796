-- The subscriptions that have discarded jobs, how many, and the newest.
-- $1 count limit, $2 maximum subscriptions, $3 clock shift in microseconds.
-- Index: job_discarded_of_subscription, a probe for each of them and a range of $1 + 1 entries.
-- `jobs` is one over $1 when there are more.
with recursive step as (
  select 1 as nth, (select min(h.subscription_id) from {schema}.job_discarded h
    where h.state = 'discarded') as subscription_id
  union all
  select step.nth + 1, (select min(h.subscription_id) from {schema}.job_discarded h
    where h.state = 'discarded' and h.subscription_id > step.subscription_id)
  from step where step.subscription_id is not null and step.nth < $2
)
select s.name as subscription, counted.jobs, newest.id as job_id, newest.last_error as error,
  newest.finished_at > now() + $3 * interval '1 microsecond' - interval '1 hour' as is_recent
from step
join {schema}.subscription s on s.id = step.subscription_id and s.deleted_at is null
cross join lateral (
  select count(*) as jobs from (
    select from {schema}.job_discarded h
    where h.subscription_id = step.subscription_id and h.state = 'discarded' limit $1 + 1) listed) counted
cross join lateral (
  select h.id, h.last_error, h.finished_at from {schema}.job_discarded h
  -- A range, so that the primary key cannot supply the order.
  where h.subscription_id between step.subscription_id and step.subscription_id and h.state = 'discarded'
  order by h.subscription_id desc, h.id desc limit 1) newest
order by newest.finished_at desc, s.name

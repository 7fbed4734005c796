-- The subscriptions that have discarded jobs, how many, and the newest.
-- $1 count limit, $2 maximum subscriptions, $3 clock shift in microseconds, $4 subscription or null for all.
-- Index: job_discarded_of_subscription, a probe for each of them and a range of $1 + 1 entries.
-- `jobs` is one over $1 when there are more.
with recursive newest as (
  -- Walks the index backwards, from each subscription's newest job to that of the one before.
  select 0 as nth, coalesce(
      (select s.id + 1 from {schema}.subscription s where s.name = $4 and s.deleted_at is null),
      2147483647) as subscription_id,
    null::bigint as id, null::text as last_error, null::timestamptz as finished_at
  union all
  select n.nth + 1, h.* from newest n cross join lateral (
    select h.subscription_id, h.id, h.last_error, h.finished_at from {schema}.job_discarded h
    where h.subscription_id < n.subscription_id and h.state = 'discarded'
    order by h.subscription_id desc, h.id desc limit 1) h
  where n.nth < case when $4 is null then $2 else 1 end
)
select s.name as subscription, counted.jobs, n.id as job_id, n.last_error as error,
  n.finished_at > now() + $3 * interval '1 microsecond' - interval '1 hour' as is_recent
from newest n
join {schema}.subscription s on s.id = n.subscription_id and s.deleted_at is null and ($4 is null or s.name = $4)
cross join lateral (
  select count(*) as jobs from (
    select from {schema}.job_discarded h
    where h.subscription_id = n.subscription_id and h.state = 'discarded' limit $1 + 1) listed) counted
order by n.finished_at desc, s.name

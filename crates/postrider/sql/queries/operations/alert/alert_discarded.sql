-- Lists the subscriptions with jobs that have failed for good, each with the number of those jobs
-- and the newest of them. `is_recent` says that this job ended within the last hour. Two columns
-- say whether any of the newest 20 would be risky to retry:
--
--   has_left_children  it is a child whose parent has gone on without it
--   is_out_of_order    the later jobs of its key have not waited for it
--
-- Parameters:
--   :count_max     bigint  where a count stops; `jobs` is one higher if there are more
--   :limit         bigint  the maximum number of subscriptions
--   :subscription  text    one subscription's name, or null for all
--
-- Index: job_failed; for each subscription, one probe and the counted entries.
with recursive
-- Each subscription's newest failed job. Walks the index backwards, from one subscription's
-- newest job to that of the subscription before it.
newest as (
  -- The first row only starts the walk. Its `subscription_id` is just above that of
  -- `:subscription`, or else above all ids.
  select 0 as nth,
    coalesce(
      (
        select s.id + 1
        from {schema}.subscription s
        where s.name = :subscription and s.deleted_at is null
      ),
      2147483647
    ) as subscription_id,
    null::bigint as id, null::text as last_error, null::timestamptz as finished_at

  union all

  select n.nth + 1, h.*
  from newest n
  cross join lateral (
    select h.subscription_id, h.id, h.last_error, h.finished_at
    from {schema}.job_discarded h
    where h.subscription_id < n.subscription_id and {has_failed(job => h)}
    order by h.subscription_id desc, h.id desc limit 1
  ) h
  where n.nth < case when :subscription is null then :limit else 1 end
)

select s.name as subscription, counted.jobs, n.id as job_id, n.last_error as error,
  n.finished_at > {now} - interval '1 hour' as is_recent,
  -- Both subqueries use `between` instead of `=`, so that only the index job_failed has their
  -- order.
  exists (
    select
    from (
      select h.id
      from {schema}.job_discarded h
      where h.subscription_id between s.id and s.id
        and {has_failed(job => h)}
        and s.source = 'enqueue'
      order by h.subscription_id desc, h.id desc
      limit 20) h
    where {has_parent_moved_on(job => h.id)}) as has_left_children,
  exists (
    select
    from (
      select h.id, h.subscription_id
      from {schema}.job_discarded h
      where h.subscription_id between s.id and s.id
        and {has_failed(job => h)}
        and s.lane_on_failure is not null
      order by h.subscription_id desc, h.id desc
      limit 20) h
    where {has_key_gone_on(job => h)}) as is_out_of_order
from newest n
join {schema}.subscription s
  on s.id = n.subscription_id
    and s.deleted_at is null
    and (:subscription is null or s.name = :subscription)
cross join lateral (
  select count(*) as jobs
  from (
    select from {schema}.job_discarded h
    where h.subscription_id = n.subscription_id and {has_failed(job => h)}
    limit :count_max + 1
  ) listed
) counted
order by n.finished_at desc, s.name

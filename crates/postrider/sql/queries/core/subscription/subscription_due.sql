-- Counts the due jobs that wait in each of some subscriptions. If `jobs` is over `count_max`, it is
-- a lower bound.
--
-- Parameters:
--   :leased_max     bigint     the most leased jobs to look up
--   :subscriptions  integer[]
--   :count_max      bigint     the most jobs to count for each
--
-- Index: job_next, four ranges per subscription. One row per subscription.
with
-- Gives the CTEs `leased`, the job ids in the leases, and `running`, the rows of those jobs.
{lease_running(ids_max => :leased_max)},

-- Gives the CTE `by_index`, which says whether a count from the index `is_exact`, or at least a
-- lower bound (`is_bound`). A lower bound is enough if it is over `:count_max`.
{job_countable(leased => leased, ids_max => :leased_max)}

-- Counts from the index alone where `by_index` allows it, and otherwise from the rows.
select s.id,
  case
    when b.is_exact or b.is_bound and indexed.jobs > :count_max then indexed.jobs
    else (
      select c.jobs
      from (
        {count_jobs(
          for_each => generate_series(1, 4) p(priority),
          which => j.subscription_id = s.id
            and j.priority = p.priority
            and j.state = 'pending'
            and j.due_at <= {now}
            order by j.due_at desc, j.id desc,
          rows_max => (select :count_max + 1))}) c)
  end::bigint as jobs
from by_index b
-- Each subscription with the number of its running jobs, which have index entries too.
cross join (
  select s.id, count(r.id) as running
  from unnest(:subscriptions) s(id)
  left join running r on r.subscription_id = s.id and r.due_at <= {now}
  group by s.id) s
-- The count from the index.
cross join lateral (
  select count(*) - s.running as jobs
  from (
    select from generate_series(1, 4) p(priority)
    cross join lateral (
      select from {schema}.job j
      where j.subscription_id = s.id and j.priority = p.priority and j.due_at <= {now}
      order by j.due_at desc
      limit :count_max + 1 + s.running) j
    limit :count_max + 1 + s.running) j) indexed

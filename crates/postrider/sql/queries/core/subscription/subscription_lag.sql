-- Measures the backlog of subscriptions. `jobs` counts the pending jobs, due or not. If it is over
-- `count_max`, it is a lower bound, and `about` is an estimate from the server's statistics.
-- `oldest_age_ms` is how long the oldest due job has been due, or null if none is.
--
-- Parameters:
--   :leased_max     bigint     the most leased jobs to look up
--   :subscriptions  integer[]
--   :count_max      bigint     the most waiting jobs to count for each
--
-- Index: job_next, with at most `count_max` + 1 waiting jobs and four probes per subscription. One
-- row per subscription.
with
-- Gives the CTEs `leased`, the job ids in the leases, and `running`, the rows of those jobs.
{lease_running(ids_max => :leased_max)},

-- Gives the CTE `by_index`, which says whether a count from the index `is_exact`, or at least a
-- lower bound (`is_bound`). A lower bound is enough if it is over `:count_max`.
{job_countable(leased => leased, ids_max => :leased_max)},

-- The rows of `job` per subscription, according to the server's statistics.
estimate as materialized (
  select m.subscription_id,
    (m.part * pg_stat_get_live_tuples(to_regclass({schema_literal} || '.job')))::bigint as jobs
  from pg_stats p
  cross join lateral unnest(p.most_common_vals::text::integer[], p.most_common_freqs)
    m(subscription_id, part)
  where p.tablename = 'job'
    and p.attname = 'subscription_id'
    and quote_ident(p.schemaname) = {schema_literal}::regnamespace::text
),

-- The waiting jobs of each subscription: from the index alone where `by_index` allows it, and
-- otherwise from their rows.
counted as materialized (
  select s.id,
    case
      when b.is_exact or b.is_bound and indexed.jobs > :count_max then indexed.jobs
      else (
        select c.jobs
        from (
          {count_jobs(
            which => j.subscription_id = s.id and j.state = 'pending'
              order by j.priority, j.due_at, j.id,
            rows_max => :count_max + 1)}) c)
    end as jobs
  from by_index b
  -- Each subscription with the number of its running jobs, which have index entries too.
  cross join (
    select s.id, count(r.id) as running
    from unnest(:subscriptions) s(id)
    left join running r on r.subscription_id = s.id
    group by s.id) s
  -- The count from the index.
  cross join lateral (
    select count(*) - s.running as jobs
    from (
      select from {schema}.job j
      where j.subscription_id = s.id
      -- Asks for the index's order, or a large table would be scanned sequentially.
      order by j.priority
      limit :count_max + 1 + s.running) j) indexed
)

select s.id, s.jobs,
  case
    when s.jobs > :count_max
      then greatest(
        s.jobs,
        -- Multiplies by the average number of jobs in a row, because the statistics count rows.
        (select e.jobs from estimate e where e.subscription_id = s.id) * case
          when (select is_exact from by_index) then 1
          else (
            select c.jobs::numeric / nullif(c.rows_read, 0)
            from (
              {count_jobs(
                which => j.subscription_id = s.id order by j.priority,
                rows_max => 100)}) c)
        end)::bigint
  end as about,
  case
    when s.jobs > 0
      then (
        select (extract(epoch from {now} - min(head.due_at)) * 1000)::bigint
        from generate_series(1, 4) p(priority)
        cross join lateral (
          select j.due_at
          from {schema}.job j
          where j.subscription_id = s.id
            and j.priority = p.priority
            and j.state = 'pending'
            and j.due_at <= {now}
          order by j.due_at, j.id
          limit 1) head)
  end as oldest_age_ms
from counted s

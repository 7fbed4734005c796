-- Last part: the backlog of subscriptions. `jobs` is over $4 if there are more; `about` is then an
-- estimate from the server's statistics. `oldest_age_ms` is null if nothing is due.
-- $2 clock shift in microseconds, $3 subscriptions, $4 count limit.
-- Index: job_next, with $4 + 1 waiting jobs and four probes per subscription at most.
estimate as materialized (
  select m.subscription_id, (m.part * pg_stat_get_live_tuples(to_regclass({schema_literal} || '.job')))::bigint as jobs
  from pg_stats p
  cross join lateral unnest(p.most_common_vals::text::integer[], p.most_common_freqs) m(subscription_id, part)
  where p.tablename = 'job' and p.attname = 'subscription_id'
    and quote_ident(p.schemaname) = {schema_literal}::regnamespace::text
), counted as materialized (
  select s.id, case when b.is_exact or b.is_bound and indexed.jobs > $4 then indexed.jobs else (
      select coalesce(sum(coalesce(j.batch_size, 1)), 0) from (
        select j.batch_size from {schema}.job j where j.subscription_id = s.id and j.state = 'pending'
        order by j.priority, j.due_at, j.id limit $4 + 1) j) end as jobs
  from by_index b cross join (
    select s.id, count(r.id) as running from unnest($3) s(id) left join running r on r.subscription_id = s.id group by s.id) s
  cross join lateral (
    select count(*) - s.running as jobs from (
      select from {schema}.job j where j.subscription_id = s.id
      -- Index order; otherwise a large table would be scanned sequentially.
      order by j.priority limit $4 + 1 + s.running) j) indexed
)
select s.id, s.jobs,
  case when s.jobs > $4 then greatest(s.jobs, (select e.jobs from estimate e where e.subscription_id = s.id)
    -- The statistics count a batch as one.
    * case when (select is_exact from by_index) then 1 else (select avg(coalesce(j.batch_size, 1)) from (
      select j.batch_size from {schema}.job j where j.subscription_id = s.id order by j.priority limit 100) j) end)::bigint
  end as about,
  case when s.jobs > 0 then (
    select (extract(epoch from now() + $2 * interval '1 microsecond' - min(head.due_at)) * 1000)::bigint
    from generate_series(1, 4) p(priority) cross join lateral (
      select j.due_at from {schema}.job j
      where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
        and j.due_at <= now() + $2 * interval '1 microsecond'
      order by j.due_at, j.id limit 1) head) end as oldest_age_ms
from counted s

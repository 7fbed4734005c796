-- The backlog of live subscriptions. `waiting` is $1 + 1 if there are more jobs; `about` is then an
-- estimate from the server's statistics, or null. `oldest_age_ms` is null if nothing is due.
-- $1 count limit, $2 clock shift in microseconds, $3 subscriptions.
-- Index: job_next, at most $1 + 1 entries and four probes per subscription.
with estimate as materialized (
  select m.subscription_id, (m.part * pg_stat_get_live_tuples(to_regclass({schema_literal} || '.job')))::bigint as jobs
  from pg_stats p
  cross join lateral unnest(p.most_common_vals::text::integer[], p.most_common_freqs) m(subscription_id, part)
  where p.tablename = 'job' and p.attname = 'subscription_id'
    and quote_ident(p.schemaname) = {schema_literal}::regnamespace::text
)
select s.id, least(waiting.jobs, $1 + 1) as jobs,
  case when waiting.stored > $1 then greatest(estimate.jobs, $1) * waiting.jobs / waiting.stored
    when waiting.jobs > $1 then waiting.jobs end as about,
  (extract(epoch from now() + $2 * interval '1 microsecond' - oldest.due_at) * 1000)::bigint as oldest_age_ms
from {schema}.subscription s
cross join lateral (
  select count(*) as stored, count(*) + coalesce(sum(counted.batch_size - 1), 0) as jobs from (
    select j.batch_size from {schema}.job j
    where j.subscription_id = s.id and j.state = 'pending'
    -- Index order; otherwise a large table would be scanned sequentially.
    order by j.subscription_id, j.priority, j.due_at, j.id limit $1 + 1) counted) waiting
cross join lateral (
  select min(head.due_at) as due_at
  from generate_series(1, 4) p(priority)
  cross join lateral (
    select j.due_at from {schema}.job j
    where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
      and j.due_at <= now() + $2 * interval '1 microsecond'
    order by j.due_at, j.id limit 1) head) oldest
left join estimate on estimate.subscription_id = s.id
where s.deleted_at is null and s.id = any($3)

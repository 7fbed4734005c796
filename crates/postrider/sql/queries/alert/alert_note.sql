-- Records the current problems. $1 causes, $2 subjects, $3 details, $4 clock shift in microseconds.
-- Indexes: alert_is_raised_once, alert_cleared.
-- Returns the alerts raised or cleared; continuing alerts are only refreshed.
with found as materialized (
  select f.cause, f.about, f.details, clock_timestamp() + $4 * interval '1 microsecond' as at
  from unnest($1::text[], $2::text[], $3::jsonb[]) f(cause, about, details)
  order by f.cause, f.about
), seen as (
  insert into {schema}.alert as a (cause, about, details, raised_at, seen_at)
  select f.cause, f.about, f.details, f.at, f.at from found f
  on conflict (cause, about) where cleared_at is null
  do update set details = excluded.details, seen_at = greatest(a.seen_at, excluded.seen_at)
  returning a.cause, a.about, a.raised_at = a.seen_at as is_new
), cleared as (
  update {schema}.alert a set cleared_at = clock_timestamp() + $4 * interval '1 microsecond'
  where a.cleared_at is null
    and a.seen_at < clock_timestamp() + $4 * interval '1 microsecond' - interval '1 minute'
    and not exists (select from found f where f.cause = a.cause and f.about = a.about)
  returning a.cause, a.about
), forgotten as (
  delete from {schema}.alert a
  where a.cleared_at < clock_timestamp() + $4 * interval '1 microsecond' - interval '30 days'
)
select 'raised' as change, s.cause, s.about from seen s where s.is_new
union all
select 'cleared', c.cause, c.about from cleared c

-- Records the current problems as alerts. Returns the alerts that it raised or cleared; an alert
-- that continues is only refreshed. Each array has one element per problem.
--
-- Parameters:
--   :causes          text[]
--   :abouts          text[]   what each problem is about
--   :details         jsonb[]
--   :examined_shift  bigint   the clock's shift in microseconds when the problems were examined
--
-- Indexes: alert_is_raised_once, alert_cleared.
with found as materialized (
  select f.cause, f.about, f.details,
    clock_timestamp() + :examined_shift * interval '1 microsecond' as at
  from unnest(:causes::text[], :abouts::text[], :details::jsonb[]) f(cause, about, details)
  order by f.cause, f.about
),

-- Raises an alert for each new problem, and refreshes the alerts of the others. A refresh advances
-- only `seen_at`, so the two times are equal only in a new alert.
seen as (
  insert into {schema}.alert as a (cause, about, details, raised_at, seen_at)
  select f.cause, f.about, f.details, f.at, f.at
  from found f
  on conflict (cause, about) where cleared_at is null do update
  set details = excluded.details, seen_at = greatest(a.seen_at, excluded.seen_at)
  returning a.cause, a.about, a.raised_at = a.seen_at as is_new
),

-- Clears the alerts whose problem has not been seen for a minute.
cleared as (
  update {schema}.alert a
  set cleared_at = clock_timestamp() + :examined_shift * interval '1 microsecond'
  where a.cleared_at is null
    and a.seen_at
      < clock_timestamp() + :examined_shift * interval '1 microsecond' - interval '1 minute'
    and not exists (select from found f where f.cause = a.cause and f.about = a.about)
  returning a.cause, a.about
),

-- Deletes the alerts that were cleared long ago.
forgotten as (
  delete from {schema}.alert a
  where a.cleared_at
    < clock_timestamp() + :examined_shift * interval '1 microsecond' - interval '30 days'
)

select 'raised' as change, s.cause, s.about
from seen s
where s.is_new
union all
select 'cleared', c.cause, c.about
from cleared c

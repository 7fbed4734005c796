-- Estimates the events and bytes that each type adds per day, from about 2,000 pages of yesterday
-- and today. The size of these days, with indexes and fan-out records, is divided among the types
-- by the size of their rows. A new schema counts as at least an hour old.
--
-- No row: no recent events.
with size as materialized (
  select sum(pg_total_relation_size(t.id)) filter (where pg_relation_size(t.id) > 0) as bytes,
    least(
      1,
      2000 * 8192.0 / greatest(sum(pg_relation_size(t.id)) filter (where p = 'event'), 1)) as part
  from unnest(array['event', 'fanout']) p, generate_series(0, 1) n,
    to_regclass(format(
      '%s.%s_%s', {schema_literal}, p, to_char((now() at time zone 'UTC')::date - n, 'YYYYMMDD')))
      t(id)
),

sampled as materialized (
  -- 300 bytes stand for the fixed columns, the index entries and the fan-out record.
  select e.type, count(*) as events, min(e.occurred_at) as first,
    sum(
      300
      + pg_column_size(e.subject)
      + pg_column_size(e.key)
      + coalesce(pg_column_size(e.headers), 0)
      + coalesce(pg_column_size(e.body), pg_column_size(e.data), 0)) as weight
  from {schema}.event e tablesample system ((select 100 * part from size)) repeatable (0)
  where e.occurred_at >= {schema}.planning_day(-1)
    and e.occurred_at < {schema}.planning_day(1)
  group by e.type
),

-- The number of days that the sample covers.
period as materialized (
  select greatest(
    extract(
      epoch from now()
      - least(
        (select min(first) from sampled), greatest({schema}.planning_day(-1), min(m.applied_at)))),
    3600) / 86400 as days
  from {schema}.migration m
)

select s.type,
  ceil(s.events / z.part / p.days)::bigint as events_per_day,
  coalesce(z.bytes * s.weight / sum(s.weight) over () / p.days, 0)::bigint as bytes_per_day
from sampled s, size z, period p

-- Estimates the events and bytes that each type adds per day, from about 2,000 pages of yesterday
-- and today. The size of these days, with indexes and fan-out records, is divided among the types
-- by the size of their rows. The period counts as at least an hour, even in a newer schema.
--
-- No row: no recent events.
with
-- The `bytes` of the two days' partitions, and the `fraction` of the events' pages to sample.
size as materialized (
  select sum(pg_total_relation_size(t.id)) filter (where pg_relation_size(t.id) > 0) as bytes,
    least(
      1,
      2000 * 8192.0 / greatest(sum(pg_relation_size(t.id)) filter (where parent = 'event'), 1))
      as fraction
  from unnest(array['event', 'fanout']) parent,
    generate_series(0, 1) days_ago,
    to_regclass(format(
      '%s.%s_%s',
      {schema_literal},
      parent,
      to_char((now() at time zone 'UTC')::date - days_ago, 'YYYYMMDD'))) t(id)
),

-- The sampled events of each type, and their `weight` in bytes. 300 bytes stand for the fixed
-- columns, the index entries and the fan-out record.
sampled as materialized (
  select e.type, count(*) as events, min(e.occurred_at) as first,
    sum(
      300
      + pg_column_size(e.subject)
      + pg_column_size(e.key)
      + coalesce(pg_column_size(e.headers), 0)
      + coalesce(pg_column_size(e.body), pg_column_size(e.data), 0)) as weight
  from {schema}.event e tablesample system ((select 100 * fraction from size)) repeatable (0)
  where e.occurred_at >= {schema}.planning_day(-1)
    and e.occurred_at < {schema}.planning_day(1)
  group by e.type
),

-- The number of days that the sample covers. It begins yesterday, or when the schema was installed
-- if that was later and no event is older.
period as materialized (
  select greatest(
    extract(epoch from now() - least(
      (select min(first) from sampled),
      greatest({schema}.planning_day(-1), min(m.applied_at)))),
    3600) / 86400 as days
  from {schema}.migration m
)

select s.type,
  ceil(s.events / z.fraction / p.days)::bigint as events_per_day,
  coalesce(z.bytes * s.weight / sum(s.weight) over () / p.days, 0)::bigint as bytes_per_day
from sampled s, size z, period p

-- Counts events kept beyond their retention: in the default partition, and in partitions that are a
-- day overdue because many of their events are pinned, or that stay for other types.
-- $1 count limit; the result is $1 + 1 if there are more.
select count(*) as events from (
  select from {schema}.event_default
  union all
  select from {schema}.event e
  where e.occurred_at
      < now() - (select r.longest from {schema}.retention_range() r) - interval '2 days'
    and e.tableoid <> to_regclass('{schema_in_literal}.event_default')
  union all
  select from {schema}.day_inventory i, generate_series(1, least(i.pinned, $1 + 1))
  where i.day in (select day from {schema}.partitions_of('event'))
  limit $1 + 1) counted

-- Counts events kept beyond their retention: in the default partition, and in partitions that are a
-- day overdue because many of their events are pinned.
-- $1 count limit; the result is $1 + 1 if there are more.
select count(*) as events from (
  select from {schema}.event_default
  union all
  select from {schema}.event e
  where e.occurred_at
      < now() - (select s.event_retention from {schema}.setting s) - interval '2 days'
    and e.tableoid <> to_regclass('{schema_in_literal}.event_default')
  limit $1 + 1) counted

-- How many events are kept beyond their day: in the default partition, and in days that are over
-- their retention since yesterday and stay, because much of them is kept. $1 count at most; one
-- over it when there are more.
select count(*) as events from (
  select from {schema}.event_default
  union all
  select from {schema}.event e
  where e.occurred_at
      < now() - (select s.event_retention from {schema}.setting s) - interval '2 days'
    and e.tableoid <> to_regclass('{schema_in_literal}.event_default')
  limit $1 + 1) counted

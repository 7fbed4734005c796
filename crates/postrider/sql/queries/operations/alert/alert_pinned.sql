-- Counts the events that are kept beyond their retention because they are *pinned*: they are not
-- fanned out yet, or have a job that is unfinished or can be retried. Of a partition that is
-- overdue as a whole, all events count. See `functions/retention/retention.sql`.
--
-- Parameters:
--   :count_max  bigint  where the count stops; the result is one higher if there are more
--
-- Always one row.
with in_default as materialized (
  select e.type, e.occurred_at from {schema}.event_default e limit :count_max + 1
),

-- The time before which the events of each type have expired.
expiry as materialized (
  select e.type, {now} - {schema}.retention_of(e.type) as before from in_default e group by e.type
)

select count(*) as events
from (
  -- The expired events in the default partition. The other events there are not pinned: they
  -- were recorded before their day had a partition.
  select from in_default e join expiry x using (type) where e.occurred_at < x.before

  union all

  -- The events in partitions that are a day overdue, because many of their events are pinned.
  select
  from {schema}.event e
  where e.occurred_at
      < now() - (select r.longest from {schema}.retention_range() r) - interval '2 days'
    and e.tableoid <> to_regclass('{schema_in_literal}.event_default')

  union all

  -- The pinned events in the partitions that stay for types with a longer retention. Retention has
  -- counted them in `day_inventory`, and `generate_series` turns that count into rows.
  select
  from {schema}.day_inventory i, generate_series(1, least(i.pinned, :count_max + 1))
  where i.day in (select day from {schema}.partitions_of('event'))

  limit :count_max + 1
) counted

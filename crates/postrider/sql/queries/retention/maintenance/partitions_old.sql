-- Lists the partitions that may have expired rows, as a table and a day, oldest first. Fan-out
-- records expire with their events. Within a day, `event` comes last, because discarded jobs pin
-- their events.
--
-- Reads the catalog of partitions, the rules and the inventories.
with moment as materialized (
  select (clock_timestamp() + :clock_shift * interval '1 microsecond') at time zone 'UTC' as at
),

-- The retention of each type that an inventory lists.
of_type as materialized (
  select t.type, {schema}.retention_of(t.type) as retention
  from (select distinct jsonb_object_keys(i.types) as type from {schema}.day_inventory i) t
),

-- The days whose inventory shows that no type has expired, no event is pinned, and no copy is being
-- made. A day's *inventory* counts its events by type; see `retention_rules.sql`.
unexpired as materialized (
  select i.day
  from {schema}.day_inventory i
  cross join jsonb_object_keys(i.types) k(type)
  join of_type t on t.type = k.type
  where i.copying is null and i.pinned = 0
  group by i.day
  having i.day + 1 + min(t.retention) > (select at from moment)
)

select p.parent, d.day
from (select * from {schema}.setting limit 1) s
cross join {schema}.retention_range() r
-- Each table with its shortest retention.
cross join lateral (
  values ('event', r.shortest), ('job_completed', s.completed_retention),
    ('job_discarded', s.discarded_retention), ('job_attempt', s.discarded_retention))
  p(parent, retention)
-- The days for which it has a partition. Those of `fanout` count for `event`.
cross join lateral (
  select day
  from {schema}.partitions_of(p.parent)
  union
  select day
  from {schema}.partitions_of('fanout')
  where p.parent = 'event') d
-- A day of events with an inventory is judged by the types that it has, and any other by its age.
where case
  when p.parent = 'event' and d.day in (select day from {schema}.day_inventory)
    then d.day not in (select day from unexpired)
  else d.day + 1 + p.retention <= (select at from moment)
end
order by d.day, p.parent = 'event', p.parent

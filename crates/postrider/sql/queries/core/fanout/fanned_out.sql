-- Counts how many of the given events exist, and how many are fanned out.
--
-- Parameters:
--   :event_ids  uuid[]
--
-- Indexes: event_by_id and the primary key of fanout in each partition. The lateral subqueries
-- force one probe per id, because the planner misjudges new partitions. Always one row.
select count(distinct e.id) as known,
  count(distinct e.id) filter (where f.found) as fanned
from unnest(:event_ids::uuid[]) w(id)
cross join lateral (
  select e.id, e.seq, e.occurred_at
  from {schema}.event e
  where e.id = w.id
  offset 0
) e
left join lateral (
  select true as found
  from {schema}.fanout f
  where f.seq = e.seq and f.occurred_at = e.occurred_at
  limit 1
) f on true

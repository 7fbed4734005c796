-- Fan-out, second part, after `taken (seq, occurred_at)`: the events and their candidate
-- subscriptions.
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
fact as materialized (
  -- Read the whole event once: opening its partitions is the main cost of a small fan-out.
  select e.*, now() + $3 * interval '1 microsecond' as at
  from taken t cross join {schema}.event_at(t.seq, t.occurred_at) e
), types as materialized (
  select distinct f.type from fact f
), interest as materialized (
  -- Only this batch's types, so that the join stays small however many are declared.
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.coalesces, s.filter,
    s.paused_at is not null as is_paused, s.batch_max,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from {schema}.route r
  join {schema}.subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
),

-- Fan-out, second part, after `taken (seq, occurred_at)`: the events, and who may want them.
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
fact as materialized (
  -- The whole event, so that nothing after this looks into its many partitions again: to open them is
  -- most of what the fan-out of a single event costs.
  select e.*, now() + $3 * interval '1 microsecond' as at
  from taken t cross join lateral (
    select * from {schema}.event e where e.seq = t.seq and e.occurred_at = t.occurred_at limit 1) e
), types as materialized (
  select distinct f.type from fact f
), interest as materialized (
  -- Of the types at hand alone, so that the join below is small whatever is declared.
  select r.type, s.id as subscription_id, s.tenant, s.priority, s.coalesces, s.filter,
    s.paused_at is not null as is_paused,
    s.coalesces or s.filter is not null or s.lane_by is not null as is_special
  from {schema}.route r
  join {schema}.subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
),

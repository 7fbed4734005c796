-- Deletes the wake-ups and streams of deleted subscriptions, and their lanes in which no job runs.
--
-- Parameters:
--   :rows_max  bigint  the most lanes, and the most wake-ups, to delete
--
-- Indexes: lane_turn, lane_held and lane_call_due, a range of each for each deleted subscription.
--
-- Always one row: the larger of the two numbers deleted.
with
-- The lanes of deleted subscriptions that are held, or have a time in `turn_at` at which a claim
-- would serve them.
lanes as materialized (
  select l.id
  from {schema}.subscription s
  cross join lateral (
    (select l.id
     from {schema}.lane l
     where l.subscription_id = s.id and l.turn_at is not null
     limit :rows_max)
    union
    (select l.id
     from {schema}.lane l
     where l.subscription_id = s.id and l.held is not null
     limit :rows_max)) l
  where s.deleted_at is not null
  limit :rows_max
),

-- Locks the wake-ups of deleted subscriptions.
wake_ups as materialized (
  select c.address
  from {schema}.subscription s
  cross join lateral (
    select c.ctid as address
    from {schema}.lane_call c
    where c.subscription_id = s.id
    limit :rows_max
    for update skip locked) c
  where s.deleted_at is not null
  limit :rows_max
),

deleted_lanes as (
  delete from {schema}.lane l
  where l.id = any(array(select id from lanes)) and l.running = '{}'
  returning 1
),

deleted_wake_ups as (
  delete from {schema}.lane_call c
  where c.ctid = any(array(select address from wake_ups))
  returning 1
),

deleted_streams as (
  delete from {schema}.stream t
  using {schema}.subscription s
  where s.id = t.subscription_id and s.deleted_at is not null
)

select greatest((select count(*) from deleted_lanes), (select count(*) from deleted_wake_ups))
  as looked_at

-- Deletes the calls and streams of deleted subscriptions, and their lanes in which no job runs.
--
-- Parameters:
--   :rows_max  bigint  the most lanes, and the most calls, to delete
--
-- Indexes: lane_turn, lane_held and lane_call_due, a range of each for each deleted subscription.
--
-- Always one row: the larger of the two numbers deleted.
with
-- The lanes of deleted subscriptions that have a turn or a hold.
over as materialized (
  select l.id
  from {schema}.subscription s
  cross join lateral (
    (select l.id
     from {schema}.lane l
     where l.subscription_id = s.id and l.turn_at is not null
     limit :rows_max)
    union (
      select l.id
      from {schema}.lane l
      where l.subscription_id = s.id and l.held is not null
      limit :rows_max)) l
  where s.deleted_at is not null
  limit :rows_max
),

-- The addresses of their calls.
unheard as materialized (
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

gone as (
  delete from {schema}.lane l
  where l.id = any(array(select id from over)) and l.running = '{}'
  returning 1
),

silent as (
  delete from {schema}.lane_call c
  where c.ctid = any(array(select address from unheard))
  returning 1
),

ownerless as (
  delete from {schema}.stream t
  using {schema}.subscription s
  where s.id = t.subscription_id and s.deleted_at is not null
)

select greatest((select count(*) from gone), (select count(*) from silent)) as looked_at

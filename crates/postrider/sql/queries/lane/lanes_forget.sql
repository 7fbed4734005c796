-- Deletes lanes and calls of deleted subscriptions of which no job runs. $1 maximum rows of each.
-- Indexes: lane_turn, lane_held and lane_call_due, a range of each for each deleted subscription.
with over as materialized (
  select l.id from {schema}.subscription s
  cross join lateral (
    (select l.id from {schema}.lane l where l.subscription_id = s.id and l.turn_at is not null limit $1)
    union
    (select l.id from {schema}.lane l where l.subscription_id = s.id and l.held is not null limit $1)) l
  where s.deleted_at is not null
  limit $1
), unheard as materialized (
  select c.place from {schema}.subscription s
  cross join lateral (
    select c.ctid as place from {schema}.lane_call c where c.subscription_id = s.id
    limit $1 for update skip locked) c
  where s.deleted_at is not null
  limit $1
), gone as (
  delete from {schema}.lane l where l.id = any(array(select id from over)) and l.running = '{}' returning 1
), silent as (
  delete from {schema}.lane_call c where c.ctid = any(array(select place from unheard)) returning 1
)
select greatest((select count(*) from gone), (select count(*) from silent)) as looked_at

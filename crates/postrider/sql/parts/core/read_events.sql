-- Reads the events of a fan-out, and finds the subscriptions that their types are routed to.
--
-- Takes:
--   {chosen}  the events, as rows with `seq` and `occurred_at`
--
-- Gives four CTEs:
--   chosen_list  one row: the events' `seqs` in ascending order, their `times`, and the earliest
--                and latest of those times
--   events       a row for each event that exists, with the columns that decide its routes and lane
--   types        the distinct types of these events
--   candidates   a row for each type and subscription. `selects` says that the subscription filters
--                or coalesces, so that it may not get a job for each event.
--
-- Indexes: event_is_one of the day's partition, a_type_routes_once, subscription_pkey.
chosen_list as materialized (
  select array_agg(c.seq) as seqs, array_agg(c.occurred_at) as times,
    min(c.occurred_at) as first_at, max(c.occurred_at) as last_at
  from (select c.seq, c.occurred_at from {chosen} c order by c.seq) c
),

events as materialized (
  select e.*
  from chosen_list c, {schema}.event_keys(c.seqs, c.times, c.first_at, c.last_at) e
),

types as materialized (
  select distinct e.type collate "C" as type from events e
),

-- Has only the types of these events, so that the join stays small however many are declared.
candidates as materialized (
  select r.type, s.id as subscription_id, s.tenant, s.lane_by, s.batch_max,
    s.lane_on_failure is not null as in_order,
    s.name = 'webhook.fanout' as is_for_endpoints,
    s.coalesces or s.filter is not null as selects
  from {schema}.route r
  join {schema}.subscription s on s.id = r.subscription_id
  where r.type = any(array(select type from types)) and s.deleted_at is null
)

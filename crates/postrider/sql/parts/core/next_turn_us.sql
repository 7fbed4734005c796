-- The microseconds from the time `after` until the next turn of a lane of some subscriptions. A
-- lane's *turn* is the time from which a claim may serve it.
--
-- Takes:
--   {subscriptions}  an integer[]
--   {after}          the time
--
-- Gives a query of one value, which is null if no lane has such a turn. Index: lane_turn.
select (extract(epoch from min(n.turn_at) - {after}) * 1000000)::bigint
from unnest({subscriptions}) w(id)
cross join lateral (
  select l.turn_at
  from {schema}.lane l
  where l.subscription_id = w.id and l.turn_at > {after} and l.turn_at < 'infinity'
  order by l.turn_at
  limit 1) n

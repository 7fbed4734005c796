-- Raises the version of the *routing*, which is the types, the subscriptions and the routes between
-- them. Called last in the transaction that changes the routing.
--
-- Also sets `batch_max`, the most events for one fan-out, so that a fan-out creates at most 10,000
-- jobs even if all its events are of the type with the most subscriptions.
--
-- Reads the whole of route.
update {schema}.routing
set version = version + 1,
  batch_max = greatest(
    1,
    10000 / greatest(
      1,
      (select coalesce(max(c.routes), 1)
       from (select count(*) as routes from {schema}.route r group by r.type) c)))
returning version

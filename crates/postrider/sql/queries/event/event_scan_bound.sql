-- The lowest seq to scan for a page whose filter has no index; null if all events are scanned.
-- $1 below this seq or null, $2 maximum events to scan.
-- Index: event_is_one of each partition, backwards.
select (select e.seq from {schema}.event e where ($1 is null or e.seq < $1)
  order by e.seq desc offset $2 limit 1) as down_to

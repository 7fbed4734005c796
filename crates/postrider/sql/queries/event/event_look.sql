-- How far down a page of events looks whose filter no index serves: the seq below which it looks no more.
-- $1 below this seq or null, $2 most events to look at. Index: event_is_one of each partition, backwards.
-- Null: it looks at all of them.
select (select e.seq from {schema}.event e where ($1 is null or e.seq < $1)
  order by e.seq desc offset $2 limit 1) as down_to

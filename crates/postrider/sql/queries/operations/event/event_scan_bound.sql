-- Finds the lowest seq to scan for a page of events whose filter has no index. Without this bound,
-- a filter that few events match would read them all.
--
-- Parameters:
--   :before    bigint  only events with a lower seq, or null for all
--   :scan_max  bigint  the maximum number of events to scan
--
-- Index: event_is_one of each partition, backwards. Always one row: null if all events are scanned.
select (
  select e.seq
  from {schema}.event e
  where (:before is null or e.seq < :before)
  order by e.seq desc offset :scan_max limit 1
) as down_to

-- Reads the events of a batched subscription's jobs.
--
-- Parameters:
--   :seqs      bigint[]       the events, in ascending order
--   :times     timestamptz[]  the time of each
--   :earliest  timestamptz    the earliest of these times
--   :latest    timestamptz    the latest
--
-- Index: event_is_one of the day's partition. No row for an event that was deleted by hand.
select {event_columns(event => e)}
from {schema}.read_events(:seqs, :times, :earliest, :latest) e

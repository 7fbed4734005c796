-- Reads events of one day. A payload that may be large is null, and `lease_payloads` reads it.
--
-- Parameters:
--   :seqs      bigint[]     the events
--   :earliest  timestamptz  the earliest of their times
--   :latest    timestamptz  the latest of their times
--
-- Index: event_is_one of the day's partition. No row for an event that was deleted by hand.
-- Frequent: keeps its plan behind a pooler.
select e.id as event_id, e.seq, e.tenant, e.type, e.subject, e.key, e.occurred_at, e.content_type,
  e.headers,
  case
    when pg_column_size(e.data) <= 2000 and pg_column_compression(e.data) is null then e.data
  end as data,
  case
    when pg_column_size(e.body) <= 2000 and pg_column_compression(e.body) is null then e.body
  end as body
from {schema}.events_at(:seqs, :earliest, :latest) e

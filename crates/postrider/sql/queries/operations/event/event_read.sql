-- Reads a whole event.
--
-- Parameters:
--   :seq          bigint
--   :occurred_at  timestamptz
--
-- Index: event_is_one of one partition. No row: the event is gone.
select e.id as event_id, e.seq, e.tenant, e.type, e.subject, e.key, e.occurred_at, e.data, e.body,
  e.content_type, e.headers
from {schema}.event_at(:seq, :occurred_at) e

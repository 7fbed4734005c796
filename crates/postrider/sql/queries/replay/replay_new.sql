-- First part: a replay that starts now, as `new.r`. $1 an object with the columns that the caller
-- sets.
with new as materialized (
  select jsonb_populate_record(null::{schema}.replay, jsonb_build_object(
    'phase', 'counting', 'events', 0, 'after_seq', coalesce(($1 ->> 'since_seq')::bigint - 1, 0),
    'last_seq', (select s.last_value from {schema}.event_seq s),
    'routing_version', (select o.version + 1 from {schema}.routing o)) || $1) as r
)

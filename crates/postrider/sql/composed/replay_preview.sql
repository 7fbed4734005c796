-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   replay/replay_new.sql
--   replay/replay_preview.sql

-- First part: a replay that starts now, as `new.r`. $1 an object with the columns that the caller
-- sets.
with new as materialized (
  select jsonb_populate_record(null::"postrider".replay, jsonb_build_object(
    'phase', 'counting', 'events', 0, 'after_seq', coalesce(($1 ->> 'since_seq')::bigint - 1, 0),
    'last_seq', (select s.last_value from "postrider".event_seq s),
    'routing_version', (select o.version + 1 from "postrider".routing o)) || $1) as r
)
-- Last part: counts one batch without storing anything. Always one row, whose `state` is the $1 of
-- the next batch. If times do not follow sequence numbers, it reads many partitions of
-- "postrider".event and "postrider".fanout (naming them here makes the store wait for a slot).
select to_jsonb(c) as state, c.phase <> 'counting' as is_complete, c.events, c.oldest_at, c.newest_at
from new cross join lateral "postrider".replay_count(new.r) c

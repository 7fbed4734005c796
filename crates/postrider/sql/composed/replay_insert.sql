-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   replay/replay_new.sql
--   replay/replay_insert.sql

-- First part: a replay that starts now, as `new.r`. $1 an object with the columns that the caller
-- sets.
with new as materialized (
  select jsonb_populate_record(null::"postrider".replay, jsonb_build_object(
    'phase', 'counting', 'events', 0, 'after_seq', coalesce(($1 ->> 'since_seq')::bigint - 1, 0),
    'last_seq', (select s.last_value from "postrider".event_seq s),
    'routing_version', (select o.version + 1 from "postrider".routing o)) || $1) as r
)
, started as (
  -- Last part: stores the replay, and pauses the subscription of a backfill. The caller holds the
  -- routing lock exclusively and then raises the routing version, which fixes the set of events.
  -- Index: one_replay_sends_at_a_time. No row: another replay of the subscription is still sending.
  insert into "postrider".replay (subscription_id, is_backfill, since, since_seq, until, globs, type_pattern,
    key, tenant, missed_only, routing_version, rate, backlog_max, after_seq, last_seq)
  select n.subscription_id, n.is_backfill, n.since, n.since_seq, n.until, n.globs, n.type_pattern,
    n.key, n.tenant, n.missed_only, n.routing_version, n.rate, n.backlog_max, n.after_seq, n.last_seq
  from (select (r).* from new) n
  on conflict do nothing
  returning id, subscription_id, is_backfill
), paused as (
  update "postrider".subscription s set paused_at = now()
  from started r where s.id = r.subscription_id and r.is_backfill
)
select id from started

-- Stores a replay, and pauses the subscription of a backfill. The caller holds the routing lock
-- exclusively and then raises the routing version, which fixes the set of events.
--
-- Parameters:
--   :replay  jsonb  an object with the columns of `replay` that the caller sets
--
-- Index: one_replay_sends_at_a_time. No row: another replay of the subscription is still sending.
with {replay_new(columns => :replay)},

started as (
  insert into {schema}.replay (
    subscription_id, is_backfill, since, since_seq, until, globs, type_pattern, key, tenant,
    missed_only, routing_version, rate, backlog_max, after_seq, last_seq)
  select n.subscription_id, n.is_backfill, n.since, n.since_seq, n.until, n.globs, n.type_pattern,
    n.key, n.tenant, n.missed_only, n.routing_version, n.rate, n.backlog_max, n.after_seq,
    n.last_seq
  -- `replay_new` gives the CTE `new`, whose column `r` is a whole row of `replay`.
  from (select (r).* from new) n
  on conflict do nothing
  returning id, subscription_id, is_backfill
),

paused as (
  update {schema}.subscription s
  set paused_at = now()
  from started r
  where s.id = r.subscription_id and r.is_backfill
)

select id from started

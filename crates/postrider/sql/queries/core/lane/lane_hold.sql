-- Holds a lane: no job starts until the given time, and running jobs continue.
--
-- If the lane is already held, the cause of that hold decides:
-- - With the same cause, the hold that ends later counts.
-- - With the cause 'failing', the new hold replaces it.
-- - With any other cause, it stays, and the statement changes nothing.
--
-- Parameters:
--   :subscription_id  integer
--   :tenant           text         the lane's tenant
--   :key              text         the lane's key
--   :cause            text         'paused' (by an operator) or 'failing' (the receiver)
--   :reason           text         the text that operators see
--   :is_requested     boolean      whether the receiver has asked for the hold
--   :until            timestamptz  the end of the hold, or null to hold until released
--
-- Index: lane_pkey. No row: another hold takes precedence, or the subscription is deleted or has no
-- lanes.
insert into {schema}.lane as l
  (id, subscription_id, tenant, key, held, held_reason, is_hold_requested, held_until, held_at)
select {schema}.lane_of(s.id, s.lane_by, :tenant, :key),
  s.id, :tenant, :key, :cause::{schema}.lane_held, :reason, :is_requested,
  coalesce(:until, 'infinity'), now()
from {schema}.subscription s
where s.id = :subscription_id
  and s.lane_by is not null
  and s.deleted_at is null
on conflict (id) do update
set tenant = :tenant,
  key = :key,
  held = excluded.held,
  held_reason = case
    when l.held = excluded.held and l.held_until > excluded.held_until then l.held_reason
    else :reason
  end,
  is_hold_requested = case
    when l.held = excluded.held and l.held_until > excluded.held_until then l.is_hold_requested
    else :is_requested
  end,
  held_until = greatest(
    excluded.held_until, case when l.held = excluded.held then l.held_until end),
  held_at = case when l.held = excluded.held then l.held_at else now() end,
  version = l.version + 1
where l.held is null or l.held = excluded.held or l.held = 'failing'
returning l.id

-- Holds a lane: no job starts until the given time, and running jobs continue. A hold with a
-- stronger reason, or with the same reason and a later end, takes precedence.
-- $1 subscription, $2 tenant, $3 key, $4 'paused' (by an operator) or 'failing' (the receiver), $5
-- readable reason, $6 end time, or null to hold until released.
-- Index: lane_pkey. No row: another hold takes precedence, or the subscription has no lanes.
insert into {schema}.lane as l
  (id, subscription_id, tenant, key, held, held_reason, held_until, held_at)
select {schema}.lane_of(s.id, s.lane_by, $2, $3), s.id, $2, $3, $4::{schema}.lane_held, $5, coalesce($6, 'infinity'), now()
from {schema}.subscription s
where s.id = $1 and s.lane_by is not null and s.deleted_at is null
on conflict (id) do update
set tenant = $2, key = $3, held = excluded.held,
  held_reason = case when l.held = excluded.held and l.held_until > excluded.held_until
    then l.held_reason else $5 end,
  held_until = greatest(excluded.held_until, case when l.held = excluded.held then l.held_until end),
  held_at = case when l.held = excluded.held then l.held_at else now() end, version = l.version + 1
where l.held is null or l.held = excluded.held or l.held = 'failing'
returning l.id

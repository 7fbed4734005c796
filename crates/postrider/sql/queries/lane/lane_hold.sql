-- Holds a lane: none of its jobs starts before a time. What runs goes on. $1 subscription, $2 tenant,
-- $3 key, $4 why in a word ('paused' by a person, 'failing' for a receiver that fails), $5 the reason
-- for people, $6 until when, null until somebody releases it. Index: lane_pkey.
-- One that is held for a stronger reason stays so, and one that is held for the same reason until later stays
-- held until then. No row: that, or the subscription has no lanes.
insert into {schema}.lane as l
  (id, subscription_id, tenant, key, held, held_reason, held_until, held_at)
select {schema}.lane_of(s.id, s.lane_by, $2, $3), s.id, $2, $3, $4::{schema}.lane_held, $5, coalesce($6, 'infinity'), now()
from {schema}.subscription s
where s.id = $1 and s.lane_by is not null and s.deleted_at is null
on conflict (id) do update
set tenant = $2, key = $3, held = excluded.held, held_reason = $5,
  held_until = greatest(excluded.held_until, case when l.held = excluded.held then l.held_until end),
  held_at = case when l.held = excluded.held then l.held_at else now() end, version = l.version + 1
where l.held is null or l.held = excluded.held or l.held = 'failing'
returning l.id

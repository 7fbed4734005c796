-- Lists alerts: the active ones first, then by severity and age.
--
-- Parameters:
--   :includes_cleared  boolean
--   :limit             bigint
--
-- The table is small: one row per cause, kept for a month.
select a.id, a.cause, a.about, a.details, a.raised_at, a.seen_at, a.cleared_at
from {schema}.alert a
where :includes_cleared or a.cleared_at is null
order by a.cleared_at is not null,
  -- These causes are less severe.
  a.cleared_at is null and a.cause in ('failing_endpoint', 'held_snapshot', 'pinned_events'),
  a.raised_at desc, a.id desc
limit :limit

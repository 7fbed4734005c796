-- Lists alerts: active first, then by severity and age.
-- $1 whether to include cleared alerts, $2 maximum rows.
-- The table is small: one row per cause, kept for a month.
select a.id, a.cause, a.about, a.details, a.raised_at, a.seen_at, a.cleared_at
from {schema}.alert a
where $1 or a.cleared_at is null
order by a.cleared_at is not null,
  a.cleared_at is null and a.cause in ('failing_endpoint', 'held_snapshot', 'pinned_events'), a.raised_at desc, a.id desc
limit $2
